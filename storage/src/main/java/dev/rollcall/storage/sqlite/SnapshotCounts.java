package dev.rollcall.storage.sqlite;

import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;

/** Snapshot counters since the process started. Any thread. */
public final class SnapshotCounts {
    /** Steps of a snapshot transfer between members. */
    public enum Step {
        /** Creating a copy of the state for followers. */
        COPY,
        /** Reading a copy for a follower, at the rate at which it is sent. */
        SEND,
        /** Receiving a snapshot, including the check of the file's checksum. */
        RECEIVE,
        /** Reading a received snapshot and verifying every row, until it can replace the state. */
        INSTALL
    }

    private record Count(LongAdder done, LongAdder bytes, LongAdder nanos) {}

    private final Map<Step, Count> counts = new EnumMap<>(Step.class);

    SnapshotCounts() {
        for (Step step : Step.values()) {
            counts.put(step, new Count(new LongAdder(), new LongAdder(), new LongAdder()));
        }
    }

    private Count of(Step step) {
        return Objects.requireNonNull(counts.get(step));
    }

    void bytes(Step step, long bytes) {
        of(step).bytes.add(bytes);
    }

    void done(Step step, long sinceNanos) {
        of(step).nanos.add(System.nanoTime() - sinceNanos);
        of(step).done.increment();
    }

    /** Number of completed steps. */
    public long done(Step step) {
        return of(step).done.sum();
    }

    /** Bytes processed, including those of unfinished steps. */
    public long bytes(Step step) {
        return of(step).bytes.sum();
    }

    /** Total duration of the completed steps. */
    public double seconds(Step step) {
        return of(step).nanos.sum() / 1e9;
    }
}
