package dev.rollcall.common.store;

/** The changes after a revision cannot be read: the store has compacted them, or has another history. */
public final class HistoryLostException extends RuntimeException {
    private final long compactRevision;

    public HistoryLostException(String reason) {
        this(reason, 0);
    }

    public HistoryLostException(String reason, long compactRevision) {
        super(reason, null, false, false);
        this.compactRevision = compactRevision;
    }

    /** Returns the revision up to which the store is compacted; 0 if it is unknown. */
    public long compactRevision() {
        return compactRevision;
    }
}
