package dev.rollcall.agent.store.sim;

import dev.rollcall.agent.store.apply.ApplyLoop;
import dev.rollcall.agent.store.consensus.RaftComponent;
import dev.rollcall.agent.store.port.DiscoveryKeys;
import dev.rollcall.raft.core.LogWrite;
import dev.rollcall.raft.core.SnapshotMeta;
import dev.rollcall.raft.driver.LogStore;
import dev.rollcall.raft.driver.RaftDriver;
import dev.rollcall.storage.apply.MemoryStateFile;
import dev.rollcall.storage.apply.ReplicatedState;
import dev.rollcall.storage.apply.StateBatch;
import dev.rollcall.storage.apply.StateLimits;
import dev.rollcall.storage.mvcc.ValueLoader;
import dev.rollcall.storage.row.StateMeta;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The log writer and the state writer of one process. As with SQLite, the state file never gets ahead of the durable log, and the log
 * keeps what the state file has not synced.
 */
final class SimDisk implements LogStore, ApplyLoop.StateFile, RaftComponent {
    private final Simulation world;
    private final SimMember member;
    private final SimHost host;
    private final StateLimits limits;
    private final int keptEntries;
    private final ArrayDeque<LogWrite> writes = new ArrayDeque<>();
    private final ArrayDeque<StateBatch> batches = new ArrayDeque<>();
    private final Map<SnapshotMeta, SimStateFile> received = new HashMap<>();

    /** The file that the apply thread uses. It changes later than that of the host. */
    private SimStateFile file;

    SimDisk(Simulation world, SimMember member, SimHost host) {
        this.world = world;
        this.member = member;
        this.host = host;
        this.file = host.stateFile;
        this.limits = world.oneIn(2) ? new StateLimits(1_024, 2_048) : StateLimits.DEFAULTS;
        this.keptEntries = world.anyOf(List.of(0, 20, 200, 5_000));
    }

    MemoryStateFile content() {
        return file.written;
    }

    ReplicatedState recover() {
        MemoryStateFile content = content();
        ValueLoader values = row -> {
            world.journal.count(Seen.VALUES_FROM_DISK);
            member.runtime.preempt();
            return content.value(row);
        };
        return ReplicatedState.recover(content.image(), values, limits.counting(new DiscoveryKeys()));
    }

    @Override
    public void append(LogWrite write) {
        writes.add(write);
        if (writes.size() == 1) {
            syncLog();
        }
    }

    private void syncLog() {
        int covered = writes.size();
        member.runtime.later(host.diskMicros(), () -> {
            for (int i = 0; i < covered; i++) {
                member.consensus.persisted(persistNext());
            }
            member.consensus.committed(0, covered);
            if (!writes.isEmpty()) {
                syncLog();
            }
        });
    }

    private long persistNext() {
        LogWrite write = writes.remove();
        host.log.write(write);
        SnapshotMeta snapshot = write.snapshot();
        if (snapshot != null) {
            host.stateFile = new SimStateFile(SimSnapshots.contentOf(world, snapshot));
            received.put(snapshot, host.stateFile);
        }
        return write.seq();
    }

    void crash() {
        for (int kept = world.random.nextInt(writes.size() + 1); kept > 0; kept--) {
            persistNext();
        }
        world.journal.countIf(!writes.isEmpty(), Seen.LOST_LOG_WRITES);
    }

    @Override
    public void load(long first, long last, int maxBytes) {
        member.runtime.later(
                host.diskMicros(), () -> member.consensus.loaded(first, host.log.load(first, last, maxBytes)));
    }

    @Override
    public void submit(StateBatch batch) {
        batches.add(batch);
    }

    /** Writes the state file from now on. */
    void flushLater() {
        member.runtime.later(world.random.nextInt(250_000) + host.diskMicros(), () -> {
            while (!batches.isEmpty() && isInLog(batches.element().meta())) {
                file.write(batches.remove());
            }
            member.applyLoop.flushed(file.written.meta().applied());
            if (world.oneIn(3)) {
                file.sync();
            }
            flushLater();
        });
    }

    private boolean isInLog(StateMeta meta) {
        long index = meta.applied();
        return index <= host.log.base()
                || (index <= host.log.lastIndex() && host.log.entry(index).term() == meta.term());
    }

    @Override
    public void install(SnapshotMeta snapshot) {
        world.journal.major(host, "installs a snapshot at entry " + snapshot.index());
        world.journal.count(Seen.SNAPSHOTS_INSTALLED);
        world.journal.countIf(member.proposals.pending() > 0, Seen.SNAPSHOTS_WITH_PENDING_WRITES);
        batches.clear();
        file = Objects.requireNonNull(received.remove(snapshot));
        member.state.adopt(recover());
        member.runtime.preempt();
    }

    @Override
    public void onTimer(long nowNanos) {
        RaftDriver driver = member.consensus.driver();
        long wanted = Math.min(driver.status().log().applied() - keptEntries, driver.truncatableThrough());
        long through = Math.min(wanted, file.syncedIndex());
        if (through > host.log.base()) {
            host.log.truncateThrough(through);
            member.consensus.truncated(through);
        }
    }
}
