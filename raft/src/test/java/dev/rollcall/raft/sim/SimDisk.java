package dev.rollcall.raft.sim;

import dev.rollcall.raft.core.LogWrite;
import dev.rollcall.raft.driver.LogStore;
import java.util.ArrayDeque;
import java.util.SplittableRandom;

/**
 * Simulated disk. Writes are queued, and one fsync covers all that are queued when it starts. The disk may be slow or
 * stuck, and writes may fail. A crash keeps the durable data and any prefix of the pending writes. An error stops the
 * process, as in production, after any prefix of the pending writes.
 */
final class SimDisk implements LogStore {
    private final SimNode node;
    private final Timeline timeline;
    private final SplittableRandom random;
    private final Simulation simulation;
    private final DurableLog durable = new DurableLog();
    private final ArrayDeque<LogWrite> queue = new ArrayDeque<>();
    private boolean syncing;
    private boolean stuck;
    private boolean failing;
    private boolean damaged;
    private long slownessMicros;
    private int generation;

    SimDisk(SimNode node, Simulation simulation, SplittableRandom random) {
        this.node = node;
        this.timeline = simulation.timeline();
        this.random = random;
        this.simulation = simulation;
    }

    DurableLog durable() {
        return durable;
    }

    @Override
    public void append(LogWrite write) {
        simulation.invariants().written(node, write);
        queue.add(write);
        beginSync();
    }

    @Override
    public void load(long first, long lastInclusive, int maxBytes) {
        simulation.coverage().count(Counter.DISK_LOADS);
        int expected = generation;
        timeline.after(100 + random.nextInt(5_000), () -> {
            if (expected != generation) {
                return;
            }
            if (damaged) {
                node.halt("stops because of a damaged disk");
                return;
            }
            var entries = durable.load(first, lastInclusive, maxBytes);
            node.input("loaded", first, d -> d.entriesLoaded(first, entries));
        });
    }

    boolean isStuck() {
        return stuck;
    }

    void stuck(boolean now) {
        stuck = now;
        beginSync();
    }

    void slowness(long micros) {
        slownessMicros = micros;
    }

    /** Makes the next write fail. */
    void failNext(boolean now) {
        failing = now;
    }

    /** Flips bits in old durable data; checksums detect that at the next read. */
    void damage() {
        damaged = true;
    }

    boolean damaged() {
        return damaged;
    }

    /** Loses a random suffix of the pending writes. */
    void crash() {
        int survive = random.nextInt(queue.size() + 1);
        if (survive < queue.size()) {
            simulation.coverage().count(Counter.LOST_WRITES);
        }
        for (int i = 0; i < survive; i++) {
            makeDurable(queue.removeFirst());
        }
        queue.clear();
        syncing = false;
        generation++;
    }

    private void beginSync() {
        if (syncing || stuck || queue.isEmpty()) {
            return;
        }
        syncing = true;
        int covered = queue.size();
        int expected = generation;
        timeline.after(100 + random.nextInt(2_000) + slownessMicros, () -> endSync(expected, covered));
    }

    private void endSync(int expected, int covered) {
        if (expected != generation) {
            return;
        }
        if (stuck) {
            timeline.after(5_000, () -> endSync(expected, covered));
            return;
        }
        if (failing) {
            failing = false;
            simulation.coverage().count(Counter.APPEND_ERRORS);
            node.halt("stops because of a disk error");
            return;
        }
        syncing = false;
        long seq = 0;
        boolean reportEach = random.nextBoolean();
        for (int i = 0; i < covered; i++) {
            LogWrite write = queue.removeFirst();
            makeDurable(write);
            seq = write.seq();
            if (reportEach && i < covered - 1) {
                complete(seq);
            }
        }
        complete(seq);
        beginSync();
    }

    private void complete(long seq) {
        node.input("persisted", seq, d -> {
            node.observed().persisted(seq);
            d.persisted(seq);
        });
    }

    private void makeDurable(LogWrite write) {
        durable.write(write);
        simulation.invariants().durable(node, write);
        if (write.snapshot() != null) {
            node.installSnapshot(write.snapshot());
        }
    }
}
