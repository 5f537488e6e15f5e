package dev.rollcall.raft.bench;

import dev.rollcall.raft.core.SnapshotMeta;
import dev.rollcall.raft.driver.SnapshotStore;

/** Snapshot store of a cluster that never truncates its logs, and so never needs a snapshot. */
final class UnsupportedSnapshotStore implements SnapshotStore {
    @Override
    public void prepare() {
        throw fault();
    }

    @Override
    public void read(long to, SnapshotMeta copy, long offset, int length) {
        throw fault();
    }

    @Override
    public void release(SnapshotMeta copy) {
        throw fault();
    }

    @Override
    public long received(SnapshotMeta snapshot) {
        throw fault();
    }

    @Override
    public void write(SnapshotMeta snapshot, long offset, byte[] bytes) {
        throw fault();
    }

    @Override
    public void verify(SnapshotMeta snapshot) {
        throw fault();
    }

    @Override
    public void discard(SnapshotMeta snapshot) {
        throw fault();
    }

    private static IllegalStateException fault() {
        return new IllegalStateException("snapshot requested, but this member does not support snapshots");
    }
}
