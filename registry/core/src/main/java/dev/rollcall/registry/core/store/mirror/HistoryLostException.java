package dev.rollcall.registry.core.store.mirror;

/** The changes after a revision cannot be read: the store has compacted them, or has another history. */
public final class HistoryLostException extends RuntimeException {
    public HistoryLostException(String reason) {
        super(reason, null, false, false);
    }
}
