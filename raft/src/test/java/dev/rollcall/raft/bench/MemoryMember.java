package dev.rollcall.raft.bench;

import dev.rollcall.raft.core.Entry;
import dev.rollcall.raft.core.LogWrite;
import dev.rollcall.raft.core.Membership;
import dev.rollcall.raft.core.Message;
import dev.rollcall.raft.core.ProposeResult;
import dev.rollcall.raft.core.RaftConfig;
import dev.rollcall.raft.core.RecoveredLog;
import dev.rollcall.raft.core.Role;
import dev.rollcall.raft.core.SnapshotMeta;
import dev.rollcall.raft.core.SoftState;
import dev.rollcall.raft.driver.LogStore;
import dev.rollcall.raft.driver.RaftDriver;
import dev.rollcall.raft.driver.StateMachine;
import dev.rollcall.raft.driver.Transport;
import java.util.ArrayDeque;
import java.util.List;
import java.util.SplittableRandom;

/** Member of a {@link MemoryCluster}: a driver with minimal ports. */
final class MemoryMember implements LogStore, Transport, StateMachine {
    private final MemoryCluster cluster;
    private final ArrayDeque<Message> inbox = new ArrayDeque<>();
    private final RaftDriver driver;
    private long written;
    private long persisted;
    private long delivered;
    private long applied;
    private long commands;
    private boolean dirty;

    MemoryMember(long id, Membership membership, MemoryCluster cluster) {
        this.cluster = cluster;
        this.driver = new RaftDriver(
                RaftConfig.defaults(id),
                membership,
                RecoveredLog.EMPTY,
                0,
                this,
                this,
                this,
                new UnsupportedSnapshotStore(),
                new SplittableRandom(id));
    }

    boolean leads() {
        return driver.softState().role() == Role.LEADER;
    }

    /** Number of commands delivered to the state machine. */
    long commandsApplied() {
        return commands;
    }

    /** Highest index delivered to the state machine. */
    long lastApplied() {
        return delivered;
    }

    void tick() {
        driver.tick();
        dirty = true;
    }

    ProposeResult propose(byte[] command) {
        dirty = true;
        return driver.propose(List.of(command));
    }

    void receive(Message message) {
        inbox.add(message);
    }

    /** Processes all messages and completions, then flushes once. Returns false if there was nothing to do. */
    boolean step() {
        boolean progressed = dirty || !inbox.isEmpty();
        dirty = false;
        for (Message message = inbox.poll(); message != null; message = inbox.poll()) {
            driver.receive(message);
        }
        if (written > persisted) {
            progressed = true;
            persisted = written;
            driver.persisted(persisted);
        }
        if (delivered > applied) {
            progressed = true;
            applied = delivered;
            driver.applied(applied);
        }
        if (progressed) {
            driver.flush();
        }
        return progressed;
    }

    @Override
    public void append(LogWrite write) {
        written = write.seq();
    }

    @Override
    public void load(long first, long lastInclusive, int maxBytes) {
        throw new IllegalStateException("entries " + first + " to " + lastInclusive + " are not stored");
    }

    @Override
    public void send(List<Message> messages) {
        messages.forEach(cluster::send);
    }

    @Override
    public void apply(List<Entry> committed) {
        delivered = committed.get(committed.size() - 1).index();
        for (Entry entry : committed) {
            if (entry.data().length > 0) {
                commands++;
            }
        }
    }

    @Override
    public void restored(SnapshotMeta snapshot) {
        throw new IllegalStateException("snapshots are not supported");
    }

    @Override
    public void leadershipChanged(SoftState now) {}

    @Override
    public void readReady(long id, long index) {}

    @Override
    public void readFailed(long id) {}
}
