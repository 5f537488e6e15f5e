package dev.rollcall.agent.http.consul;

import dev.rollcall.registry.table.TableSnapshot;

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
    synchronized long of(Topic topic, TableSnapshot snapshot) {
        if (snapshot.generation() > generation) {
            generation = snapshot.generation();
            minIndex = snapshot.revision();
            highestBeforeRestore = highest;
        }
        highest = Math.max(highest, latest(snapshot));
        return Math.max(topic.index().applyAsLong(snapshot), minIndex);
    }

    /** Whether it is unknown what a client with this index has seen: the index is in the future, or of another history. */
    synchronized boolean isUnknown(long known, Topic topic, TableSnapshot snapshot) {
        return known != of(topic, snapshot) && (known > latest(snapshot) || known <= highestBeforeRestore);
    }

    /**
     * Returns the index for a client that has brought one. A later index of another agent must not decrease. It is not
     * confirmed either, because the client may have got it before a restore that this agent has not seen.
     */
    long after(long known, Topic topic, TableSnapshot snapshot) {
        long index = of(topic, snapshot);
        return known <= index || isUnknown(known, topic, snapshot) ? index : latest(snapshot);
    }

    /** The index of the table exceeds the revision after a suspect was removed. */
    private static long latest(TableSnapshot snapshot) {
        return Math.max(snapshot.revision(), snapshot.index());
    }
}
