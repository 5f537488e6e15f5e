package dev.rollcall.agent.store.apply;

import dev.rollcall.agent.store.consensus.CompletionBatch;
import dev.rollcall.agent.store.consensus.Consensus;
import dev.rollcall.agent.store.consensus.Fatal;
import dev.rollcall.agent.store.consensus.LinearizableReads;
import dev.rollcall.agent.store.consensus.Proposals;
import dev.rollcall.agent.store.consensus.ResponseMemory;
import dev.rollcall.agent.store.consensus.SerialExecutor;
import dev.rollcall.agent.store.lease.LeaderLeases;
import dev.rollcall.agent.store.metrics.MemberEvents;
import dev.rollcall.agent.store.port.MemberRuntime;
import dev.rollcall.agent.store.port.RevisionNotifier;
import dev.rollcall.raft.core.Entry;
import dev.rollcall.raft.core.EntryKind;
import dev.rollcall.raft.core.SnapshotMeta;
import dev.rollcall.raft.core.SoftState;
import dev.rollcall.storage.apply.CommandKind;
import dev.rollcall.storage.apply.CommandResult;
import dev.rollcall.storage.apply.ReplicatedState;
import dev.rollcall.storage.apply.StateBatch;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The apply thread, the only writer of the replicated state. For each batch of committed entries it changes the state
 * in memory, submits the changes to the state writer, notifies watchers and completes responses. It may have to wait
 * for the state writer, so no event loop applies entries, although that would save a thread switch.
 */
public final class ApplyLoop
        implements SerialExecutor.Work, Consensus.Applier, LinearizableReads.Applied, RevisionNotifier {
    private static final int COMPACTION_ROWS = 256;
    /** Further ticks are dropped: leases must not expire because of time that a blocked apply thread has missed. */
    private static final int MAX_PENDING_TICKS = 10;

    /** The state file, as seen by the apply thread. */
    public interface StateFile {
        /** Queues a batch for the current file, and calls {@link ApplyLoop#flushed} once it is written. May block. */
        void submit(StateBatch batch);

        /** Replaces the file and the state by those of a received snapshot. */
        void install(SnapshotMeta snapshot);
    }

    private record PendingReads(long index, List<Consumer<CompletionBatch>> actions) {}

    private final MemberRuntime runtime;
    private final SerialExecutor executor;
    private final ReplicatedState state;
    private final StateFile file;
    private final Consensus consensus;
    private final LeaderLeases leases;
    private final ResponseMemory responseMemory;
    private final Runnable membersChanged;
    private final MemberEvents events;
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private final Queue<PendingReads> pendingReads = new ArrayDeque<>();
    private final CompletionBatch responses = new CompletionBatch();
    private final AtomicInteger pendingTicks = new AtomicInteger();
    private @Nullable Proposals proposals;

    private int generation;
    private long lastTerm;
    private long published;
    private long membersVersion;
    private boolean hasUnsealedChanges;
    /** 0 while no compaction is running. */
    private long compactingSinceNanos;

    private volatile long applied;

    /**
     * @param membersChanged called on the apply thread after a batch that changed the members table, must not block
     */
    public ApplyLoop(
            MemberRuntime runtime,
            ReplicatedState state,
            StateFile file,
            Consensus consensus,
            LeaderLeases leases,
            ResponseMemory responseMemory,
            Runnable membersChanged,
            MemberEvents events,
            Fatal fatal) {
        this.events = events;
        this.membersChanged = membersChanged;
        this.membersVersion = state.members().version();
        this.state = state;
        this.file = file;
        this.runtime = runtime;
        this.consensus = consensus;
        this.leases = leases;
        this.responseMemory = responseMemory;
        this.applied = state.applied();
        this.lastTerm = state.appliedTerm();
        this.published = state.kv().revision();
        // Lease time is driven by the raft thread's ticks. This interval only limits how long the thread sleeps.
        this.executor = new SerialExecutor(runtime, "apply", TimeUnit.SECONDS.toNanos(1), this, fatal);
    }

    public void start(Proposals pending) {
        proposals = pending;
        executor.start();
    }

    public void stop() {
        executor.stop();
    }

    /** Index of the last applied entry. Any thread. */
    public long applied() {
        return applied;
    }

    /** Proposes the expiry of leases, unless this member is no longer the leader of this term. */
    public void proposeExpiry(byte[] body, long term) {
        consensus.post(() -> {
            if (!proposals().proposeAsLeader(CommandKind.LEASE_EXPIRE, body, term)) {
                executor.post(leases::expiryNotProposed);
            }
        });
    }

    private Proposals proposals() {
        return Objects.requireNonNull(proposals, "apply: tasks run before start()");
    }

    @Override
    public void apply(List<Entry> committed) {
        executor.post(() -> applyBatch(committed));
    }

    private void applyBatch(List<Entry> committed) {
        Proposals pending = proposals();
        for (Entry entry : committed) {
            long beganNanos = runtime.nanoTime();
            CommandResult outcome = state.apply(entry, responseMemory);
            if (entry.term() > lastTerm) {
                lastTerm = entry.term();
                consensus.post(() -> pending.termApplied(entry.term()));
            }
            leases.applied(entry.term());
            if (entry.kind() == EntryKind.CONFIG && (outcome == null || outcome.error() == null)) {
                consensus.configure(state.members().membership(), generation);
            }
            if (outcome != null) {
                events.applied(outcome.kind(), outcome.error() == null, runtime.nanoTime() - beganNanos);
                pending.completed(outcome, responses);
            }
        }
        hasUnsealedChanges = true;
        applied = committed.get(committed.size() - 1).index();
        consensus.applied(applied, generation, committed.size());
    }

    @Override
    public void restored(SnapshotMeta snapshot) {
        executor.post(() -> install(snapshot));
    }

    /**
     * Installs a snapshot. Entries queued before it are already applied or dropped; later entries follow the snapshot.
     */
    private void install(SnapshotMeta snapshot) {
        file.install(snapshot);
        hasUnsealedChanges = false;
        compactingSinceNanos = 0;
        generation++;
        lastTerm = state.appliedTerm();
        applied = state.applied();
    }

    @Override
    public void afterBatch() {
        compact();
        completeReads();
        leases.afterApply();
        long revision = state.kv().revision();
        if (revision != published) {
            published = revision;
            listeners.forEach(Runnable::run);
        }
        if (state.members().version() != membersVersion) {
            membersVersion = state.members().version();
            membersChanged.run();
        }
        responses.flush();
        // Last, because it may block.
        if (hasUnsealedChanges) {
            hasUnsealedChanges = false;
            file.submit(state.seal());
        }
    }

    private void compact() {
        if (!state.compactionPending()) {
            return;
        }
        long beganNanos = runtime.nanoTime();
        if (compactingSinceNanos == 0) {
            compactingSinceNanos = beganNanos;
        }
        state.compactStep(COMPACTION_ROWS);
        hasUnsealedChanges = true;
        long endedNanos = runtime.nanoTime();
        events.compactionStep(endedNanos - beganNanos);
        if (!state.compactionPending()) {
            events.compacted(endedNanos - compactingSinceNanos);
            compactingSinceNanos = 0;
        }
        executor.post(() -> {}); // queues the next step behind the waiting tasks
    }

    @Override
    public void whenApplied(long index, List<Consumer<CompletionBatch>> actions) {
        executor.post(() -> {
            pendingReads.add(new PendingReads(index, actions));
            completeReads();
        });
    }

    private void completeReads() {
        PendingReads next;
        while ((next = pendingReads.peek()) != null && next.index() <= applied) {
            pendingReads.remove();
            next.actions().forEach(action -> action.accept(responses));
        }
    }

    @Override
    public void leadership(SoftState now) {
        executor.post(() -> leases.leadership(now));
    }

    @Override
    public void tick() {
        // Only the ticks of the raft thread count.
    }

    @Override
    public void tick(boolean due) {
        if (pendingTicks.getAndIncrement() == 0) {
            executor.add(this::leaseTicks);
        }
        if (due) {
            executor.wake();
        }
    }

    private void leaseTicks() {
        for (int left = Math.min(pendingTicks.getAndSet(0), MAX_PENDING_TICKS); left > 0; left--) {
            leases.tick();
        }
    }

    @Override
    public Runnable onPublished(Runnable listener) {
        listeners.add(listener);
        return () -> listeners.remove(listener);
    }

    /** The state file is durable up to this index. Any thread. */
    public void flushed(long index) {
        executor.post(() -> state.flushed(index));
    }
}
