package dev.rollcall.agent.store.sim;

import dev.rollcall.raft.core.SnapshotMeta;
import dev.rollcall.raft.driver.SnapshotStore;
import dev.rollcall.storage.apply.MemoryStateFile;
import dev.rollcall.storage.member.MemberTable;
import dev.rollcall.storage.row.StateMeta;
import dev.rollcall.storage.sqlite.SqliteSnapshots;

/**
 * Copies of the state file. One byte travels in their place, and the checksum is their number. The simulator of Raft covers
 * interrupted and damaged transfers.
 */
record SimSnapshots(Simulation world, SimMember member, SqliteSnapshots.Completions raft) implements SnapshotStore {
    static MemoryStateFile contentOf(Simulation world, SnapshotMeta snapshot) {
        return world.snapshots.get((int) snapshot.checksum());
    }

    @Override
    public void prepare() {
        copyOnceWritten(member.state.applied());
    }

    private void copyOnceWritten(long index) {
        onDisk(() -> {
            StateMeta meta = member.disk.content().meta();
            if (meta.applied() < index) {
                copyOnceWritten(index);
                return;
            }
            MemoryStateFile copy = member.disk.content().copy();
            MemberTable members = new MemberTable();
            copy.image().members().forEach(members::put);
            world.snapshots.add(copy);
            raft.prepared(new SnapshotMeta(
                    meta.applied(), meta.term(), members.membership(), 1, world.snapshots.size() - 1L));
        });
    }

    @Override
    public void read(long to, SnapshotMeta copy, long offset, int length) {
        onDisk(() -> raft.read(to, copy, offset, new byte[length]));
    }

    @Override
    public void release(SnapshotMeta copy) {}

    @Override
    public long received(SnapshotMeta snapshot) {
        return 0;
    }

    @Override
    public void write(SnapshotMeta snapshot, long offset, byte[] chunk) {
        onDisk(() -> raft.written(snapshot, offset + chunk.length));
    }

    @Override
    public void verify(SnapshotMeta snapshot) {
        onDisk(() -> raft.verified(snapshot, true));
    }

    @Override
    public void discard(SnapshotMeta snapshot) {}

    private void onDisk(Runnable completion) {
        member.runtime.later(member.host.diskMicros(), completion);
    }
}
