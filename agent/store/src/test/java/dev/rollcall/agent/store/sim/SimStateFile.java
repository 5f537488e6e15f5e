package dev.rollcall.agent.store.sim;

import dev.rollcall.storage.apply.MemoryStateFile;
import dev.rollcall.storage.apply.StateBatch;
import java.util.ArrayDeque;

/** A state file whose latest transactions are not synced. */
final class SimStateFile {
    final MemoryStateFile written;

    private final MemoryStateFile synced;
    private final ArrayDeque<StateBatch> unsynced = new ArrayDeque<>();

    SimStateFile(MemoryStateFile content) {
        this.synced = content.copy();
        this.written = content.copy();
    }

    void write(StateBatch batch) {
        written.write(batch);
        unsynced.add(batch);
    }

    void sync() {
        unsynced.forEach(synced::write);
        unsynced.clear();
    }

    long syncedIndex() {
        return synced.meta().applied();
    }

    SimStateFile afterCrash(Simulation world) {
        int kept = world.random.nextInt(unsynced.size() + 1);
        world.journal.countIf(kept < unsynced.size(), Seen.LOST_STATE_BATCHES);
        unsynced.stream().limit(kept).forEach(synced::write);
        return new SimStateFile(synced);
    }
}
