package dev.rollcall.agent.store.consensus;

import dev.rollcall.raft.core.SoftState;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.LongSupplier;

/**
 * Counts the elections and the stalls of the last ten minutes. {@code doctor} reads the metrics once, so it cannot derive a
 * rate from counters. Thread-safe.
 */
public final class LeaderStability {
    /** The interval between two calls of {@link #sample}. */
    public static final long SAMPLE_MS = 30_000;

    private static final int SAMPLES = 20;

    private final LongSupplier stalls;

    /** The totals at earlier times, oldest first. */
    private final Deque<Totals> samples = new ArrayDeque<>();

    private long elections;

    /** The term of the last known leader; 0 before the first one. */
    private long term;

    private record Totals(long elections, long stalls) {}

    /** @param stalls returns how often this member has stalled as the leader since its start */
    public LeaderStability(LongSupplier stalls) {
        this.stalls = stalls;
        samples.add(new Totals(0, 0));
    }

    /** Neither the first leader nor one that is found again in the same term counts as an election. */
    public synchronized void leaderChanged(SoftState now) {
        if (now.leader() != 0 && now.term() > term) {
            elections += term == 0 ? 0 : 1;
            term = now.term();
        }
    }

    public synchronized void sample() {
        samples.addLast(new Totals(elections, stalls.getAsLong()));
        if (samples.size() > SAMPLES) {
            samples.removeFirst();
        }
    }

    public synchronized long recentElections() {
        return elections - samples.getFirst().elections();
    }

    public synchronized long recentStalls() {
        return stalls.getAsLong() - samples.getFirst().stalls();
    }
}
