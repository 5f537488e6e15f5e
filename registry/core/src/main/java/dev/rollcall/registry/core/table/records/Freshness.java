package dev.rollcall.registry.core.table.records;

/** How current a list is, from the best state to the worst. */
public enum Freshness {
    /** A quorum has confirmed the list in the last nine seconds, and the store responds. */
    CURRENT,
    /** The last call to the store has failed, for example during an election. */
    INTERRUPTED,
    /** No quorum has confirmed the list for longer than an election takes. From here on, its records are unconfirmed. */
    OLD,
    /** No quorum has ever confirmed the list: it is that of one member, or there is none yet. */
    STALE,
    /** The agent has read the list from its disk. */
    SAVED;

    /** A renewal or a probe confirms the lists at least every 5 s, so at this age one has had no response for 4 s. */
    public static final long OLD_AFTER_MS = 9_000;

    /** Whether this state is the given one, or a worse one. */
    public boolean isAtBest(Freshness limit) {
        return compareTo(limit) >= 0;
    }
}
