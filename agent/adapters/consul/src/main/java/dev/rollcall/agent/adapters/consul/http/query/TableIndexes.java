package dev.rollcall.agent.adapters.consul.http.query;

import dev.rollcall.registry.core.table.Lookup;

/** The indexes that this agent gives to clients, and what it knows about those that clients bring. Thread-safe. */
final class TableIndexes {
    private long generation = -1;
    /**
     * The table does not know the revisions of deletions before its first list, so the index of each topic is at least the
     * first known revision. It therefore never decreases when an agent restarts.
     */
    private long minIndex;
    /** Highest index that a client can have got from this agent. */
    private long highest;
    /** {@link #highest} when the store was last restored; 0 if it was not. */
    private long highestBeforeRestore;

    /** Returns the index of a topic. */
    synchronized <S extends Lookup.Result> long of(Topic<S> topic, S list) {
        if (list.version().generation() > generation) {
            generation = list.version().generation();
            minIndex = list.version().revision();
            highestBeforeRestore = highest;
        }
        highest = Math.max(highest, latest(list.version()));
        return Math.max(topic.index().applyAsLong(list), minIndex);
    }

    /** Whether it is unknown what a client with this index has seen: the index is in the future, or of another history. */
    synchronized <S extends Lookup.Result> boolean isUnknown(long known, Topic<S> topic, S list) {
        return known != of(topic, list) && (known > latest(list.version()) || known <= highestBeforeRestore);
    }

    /**
     * Returns the index for a client that has brought one. A later index of another agent must not decrease. It is not
     * confirmed either, because the client may have got it before a restore that this agent has not seen.
     */
    <S extends Lookup.Result> long after(long known, Topic<S> topic, S list) {
        long index = of(topic, list);
        return known <= index || isUnknown(known, topic, list) ? index : latest(list.version());
    }

    /** The index of the table exceeds the revision after a suspect was removed. */
    private static long latest(Lookup.Version version) {
        return Math.max(version.revision(), version.index());
    }
}
