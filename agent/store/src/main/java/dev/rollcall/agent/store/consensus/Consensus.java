package dev.rollcall.agent.store.consensus;

import dev.rollcall.agent.store.metrics.MemberEvents;
import dev.rollcall.agent.store.peer.PeerTransport;
import dev.rollcall.agent.store.port.MemberRuntime;
import dev.rollcall.raft.codec.MessageCodec;
import dev.rollcall.raft.core.Entry;
import dev.rollcall.raft.core.Membership;
import dev.rollcall.raft.core.Message;
import dev.rollcall.raft.core.ProposeResult;
import dev.rollcall.raft.core.RaftStatus;
import dev.rollcall.raft.core.Role;
import dev.rollcall.raft.core.SnapshotMeta;
import dev.rollcall.raft.core.SoftState;
import dev.rollcall.raft.driver.RaftDriver;
import dev.rollcall.raft.driver.StateMachine;
import dev.rollcall.raft.driver.Transport;
import dev.rollcall.storage.apply.Command;
import dev.rollcall.storage.sqlite.SnapshotCounts;
import dev.rollcall.storage.sqlite.SqliteLog;
import dev.rollcall.storage.sqlite.SqliteSnapshots;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The raft thread. Passes ticks, messages and completions to the driver, and flushes the driver once per batch. All
 * access to the driver is posted to this thread.
 */
public final class Consensus implements RaftPort, SerialExecutor.Work, Transport, StateMachine, SqliteLog.Completions {
    public static final long TICK_NANOS = 10_000_000;
    private static final int TICKS_PER_TIMER = 5;
    /** Limit of queued peer messages. More are dropped, and Raft sends them again. */
    static final int MAX_INBOX = 16_384;
    /** An event loop that has posted at most this many tasks runs them inline; for more, it wakes the raft thread. */
    static final int INLINE_TASKS_MAX = 16;

    /** The apply thread, as seen by the raft thread. */
    public interface Applier {
        /** Applies committed entries, then calls {@link Consensus#applied}. */
        void apply(List<Entry> committed);

        void leadership(SoftState now);

        /** Replaces the state by this snapshot. Later entries follow it. */
        void restored(SnapshotMeta snapshot);

        /**
         * Called for each 10 ms.
         *
         * @param due false if the tick may wait for the next call of any method
         */
        void tick(boolean due);
    }

    /** What the raft thread calls. These objects need this one for their construction. */
    public record Parts(
            RaftDriver driver, PeerTransport peers, Applier applier, LinearizableReads reads, MemberChanges changes) {}

    private final MemberRuntime runtime;
    private final SerialExecutor executor;
    /** Number of tasks that an event loop has posted since its last inline run; 0 if none is scheduled. */
    private final ThreadLocal<int[]> postedTasks = ThreadLocal.withInitial(() -> new int[1]);

    private final ProposalBatcher batcher;
    private final Fatal fatal;
    private final MemberEvents events;
    private final List<RaftComponent> components = new ArrayList<>();
    private @Nullable Parts parts;
    private @Nullable SoftState changed;
    /** Ticks since the last call of the components' timers. */
    private int ticks;

    private boolean coarse;
    private volatile long lastLeader;

    /** When the leader last changed, or was lost. */
    private volatile @Nullable Long leaderChangedNanos;

    /** Number of installed snapshots. Reports of the apply thread from before the last one are ignored. */
    private int generation;

    private volatile @Nullable RaftStatus status;

    public Consensus(MemberRuntime runtime, Fatal fatal, MemberEvents events) {
        this.runtime = runtime;

        this.fatal = fatal;
        this.events = events;
        this.executor = new SerialExecutor(runtime, "raft", TICK_NANOS, this, fatal);
        this.batcher = new ProposalBatcher(() -> runtime.setTimer(ProposalBatcher.DELAY_MAX_MS, id -> post(() -> {})));
    }

    /** Connects the components. Must be called before {@link #start}. */
    public void connect(Parts all, List<? extends RaftComponent> others) {
        parts = all;
        components.addAll(others);
        components.add(all.reads); // last, so that a round requested by another component begins in the same batch
        status = all.driver.status();
    }

    /**
     * Lets an idle member with a leader wake up only for its timers, if heartbeats are rare enough. Must be called before
     * {@link #start}.
     */
    public void adaptTo(int heartbeatMs) {
        coarse = heartbeatMs * 1_000_000L >= 2 * TICKS_PER_TIMER * TICK_NANOS;
    }

    /** Whether this member knew a leader within this time. Any thread. */
    public boolean hadLeaderWithin(long ms) {
        if (lastLeader != 0) {
            return true;
        }
        Long lostNanos = leaderChangedNanos;
        return lostNanos != null && runtime.nanoTime() - lostNanos < TimeUnit.MILLISECONDS.toNanos(ms);
    }

    /** Whether this member has known no leader since its start. Any thread. */
    public boolean awaitsFirstLeader() {
        return leaderChangedNanos == null;
    }

    public void start() {
        executor.start();
    }

    public void stop() {
        executor.stop();
    }

    @Override
    public void post(Runnable task) {
        executor.add(task);
        wake();
    }

    @Override
    public void postProposal(Runnable task, int sizeBytes) {
        post(() -> batcher.add(task, sizeBytes));
    }

    /** Wakes the raft thread. An event loop first reads all pending input, then runs a small number of tasks itself. */
    private void wake() {
        Executor here = runtime.eventLoopThread() != null ? runtime.callerLoop() : null;
        if (here == null) {
            executor.wake();
            return;
        }
        int[] count = postedTasks.get();
        if (count[0]++ == 0) {
            here.execute(() -> {
                int tasks = count[0];
                count[0] = 0;
                if (tasks <= INLINE_TASKS_MAX) {
                    executor.runInline();
                } else {
                    executor.wake();
                }
            });
        }
    }

    @Override
    public SoftState softState() {
        return driver().softState();
    }

    @Override
    public long commitIndex() {
        return status().commit();
    }

    @Override
    public boolean awaitsHeartbeat() {
        return driver().awaitsHeartbeat();
    }

    @Override
    public ProposeResult propose(byte[] command) {
        return driver().propose(List.of(command));
    }

    @Override
    public ProposalResult proposeChange(Command command) {
        return required(parts).changes.propose(command, driver());
    }

    @Override
    public void readIndex(long id) {
        driver().readIndex(id);
    }

    /** Raft thread. */
    public RaftDriver driver() {
        return required(parts).driver;
    }

    /** Status as of the last flush. Any thread. */
    public RaftStatus status() {
        return required(status);
    }

    /**
     * Queues a message from a peer. Any thread.
     *
     * @return false if it was dropped because the queue is full
     */
    public boolean receive(Message message) {
        boolean taken = executor.offer(() -> driver().receive(message), MAX_INBOX);
        if (taken) {
            wake();
        }
        return taken;
    }

    /** Reports that a peer's process has stopped. Any thread. */
    public void peerGone(long peer) {
        executor.post(() -> driver().peerGone(peer));
    }

    /**
     * Sets the cluster configuration that is in force from the next applied entry on. Any thread, before {@link
     * #applied}.
     *
     * @param of number of snapshots the apply thread has installed
     */
    public void configure(Membership membership, int of) {
        executor.post(() -> {
            if (of == generation) {
                driver().configure(membership);
            }
        });
    }

    /**
     * Reports that everything up to this index is applied. Any thread.
     *
     * @param of number of snapshots the apply thread has installed
     * @param entries number of newly applied entries. Only the limit on unapplied entries depends on it, so a small
     *     number does not wake the raft thread but waits for its next task or tick.
     */
    public void applied(long index, int of, int entries) {
        executor.add(() -> {
            if (of == generation) {
                driver().applied(index);
            }
        });
        if (entries > INLINE_TASKS_MAX) {
            wake();
        }
    }

    @Override
    public void tick() {
        driver().tick();
        ticks = (ticks + 1) % TICKS_PER_TIMER;
        required(parts).applier.tick(ticks == 0 && status().softState().role() == Role.LEADER);
        if (ticks == 0) {
            long now = runtime.nanoTime();
            components.forEach(component -> component.onTimer(now));
        }
    }

    /** An election needs each tick on time, because members begin it one or two ticks apart. */
    @Override
    public int idleTicks() {
        return coarse && lastLeader != 0 ? TICKS_PER_TIMER - ticks : 1;
    }

    @Override
    public void afterBatch() {
        runProposals();
        components.forEach(RaftComponent::beforeFlush);
        RaftDriver raft = driver();
        raft.flush();
        status = raft.status();
        SoftState now = changed;
        if (now != null) {
            changed = null;
            if (now.leader() != lastLeader) {
                leaderChangedNanos = runtime.nanoTime();
                lastLeader = now.leader();
                events.leaderChanged(now);
            }
            required(parts).applier.leadership(now);
            components.forEach(component -> component.leadership(now));
            executor.post(() -> {}); // flushes what the components have just proposed
        }
    }

    private void runProposals() {
        if (status().followers().isEmpty()) {
            batcher.run(); // a follower only forwards them, and the log of a single member groups them itself
        } else {
            RaftStatus now = driver().status();
            batcher.runIfDue(now.lastIndex() - now.commit(), runtime.nanoTime());
        }
    }

    @Override
    public void send(List<Message> messages) {
        PeerTransport out = required(parts).peers;
        for (Message message : messages) {
            if (message instanceof Message.SnapshotChunk) {
                out.sendSnapshot(message.to(), MessageCodec.encode(message));
            } else {
                boolean urgent = !(message instanceof Message.AppendRequest);
                out.send(message.to(), MessageCodec.encode(message), urgent);
            }
        }
    }

    @Override
    public void apply(List<Entry> committed) {
        required(parts).applier.apply(committed);
    }

    @Override
    public void restored(SnapshotMeta snapshot) {
        generation++;
        components.forEach(RaftComponent::restored);
        required(parts).applier.restored(snapshot);
    }

    @Override
    public void leadershipChanged(SoftState now) {
        changed = now;
    }

    @Override
    public void readReady(long id, long index) {
        required(parts).reads.ready(id, index);
    }

    @Override
    public void readFailed(long id) {
        required(parts).reads.failed(id);
    }

    @Override
    public void persisted(long seq) {
        executor.add(() -> driver().persisted(seq)); // the log writer calls committed() next, which wakes the thread
    }

    @Override
    public void loaded(long first, List<Entry> entries) {
        executor.post(() -> driver().entriesLoaded(first, entries));
    }

    @Override
    public void written(long nanos, long bytes) {
        events.logWritten(nanos, bytes);
    }

    @Override
    public void committed(long commitNanos, int entries) {
        events.logCommitted(commitNanos);
        executor.wake();
    }

    @Override
    public void truncated(long throughIndex) {
        executor.post(() -> driver().truncatedThrough(throughIndex));
    }

    /** Receives the results of snapshot transfers for the driver. */
    public SqliteSnapshots.Completions snapshots() {
        return new SqliteSnapshots.Completions() {
            private long sender;

            @Override
            public void transferBegan(SnapshotCounts.Step step, long to) {
                if (step == SnapshotCounts.Step.RECEIVE) {
                    sender = status().softState().leader();
                }
                events.snapshotBegan(step, to == 0 ? sender : to);
            }

            @Override
            public void transferEnded(SnapshotCounts.Step step, long to, boolean complete, long nanos) {
                events.snapshotEnded(step, to == 0 ? sender : to, complete, nanos);
            }

            @Override
            public void prepared(SnapshotMeta copy) {
                executor.post(() -> driver().snapshotPrepared(copy));
            }

            @Override
            public void unavailable() {
                executor.post(() -> driver().snapshotUnavailable());
            }

            @Override
            public void read(long to, SnapshotMeta copy, long offset, byte[] bytes) {
                executor.post(() -> driver().snapshotRead(to, copy, offset, bytes));
            }

            @Override
            public void written(SnapshotMeta snapshot, long through) {
                executor.post(() -> driver().snapshotWritten(snapshot, through));
            }

            @Override
            public void verified(SnapshotMeta snapshot, boolean good) {
                executor.post(() -> driver().snapshotVerified(snapshot, good));
            }
        };
    }

    @Override
    public void failed(Throwable cause) {
        fatal.stop("the log writer", cause);
    }

    private static <T> T required(@Nullable T component) {
        if (component == null) {
            throw new IllegalStateException("raft: tasks run before connect()");
        }
        return component;
    }
}
