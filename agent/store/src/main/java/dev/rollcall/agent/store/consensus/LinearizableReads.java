package dev.rollcall.agent.store.consensus;

import dev.rollcall.agent.store.port.MemberRuntime;
import dev.rollcall.agent.store.port.ReadIndex;
import dev.rollcall.raft.core.SoftState;
import dev.rollcall.storage.api.EtcdError;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Linearizable reads with ReadIndex. All waiting reads share one round; reads that arrive during a round wait for the
 * next one. A round that fails, for example because the leader changed, is repeated under a new id until the reads'
 * deadlines.
 *
 * <p>The methods of {@link ReadIndex} and {@link #confirm} may be called from any thread, everything else on the raft thread.
 */
public final class LinearizableReads implements ReadIndex, RaftComponent {
    /** Limit of pending reads. More are refused. */
    static final int MAX_WAITING = 100_000;

    /** Outlasts the default interval of heartbeats. An agent doubts a voter that responds much later. */
    private static final int MAX_DEFERRAL_TIMERS = 3;

    /** Continues confirmed reads. */
    public interface Applied {
        /** Runs the actions on the apply thread when this index is applied. */
        void whenApplied(long index, List<Consumer<CompletionBatch>> actions);
    }

    private record Pending(long deadlineNanos, Consumer<CompletionBatch> confirmed, Runnable failed) {}

    /** The reads of a confirmed round, which wait for the apply thread. It may be blocked, or lack their entry for long. */
    private record Confirmed(List<Pending> reads, AtomicBoolean applied) {}

    private final MemberRuntime runtime;
    private final long requestTimeoutMs;
    private final RaftPort raft;
    private final Applied applied;
    private final Queue<Pending> queued = new ConcurrentLinkedQueue<>();
    private final PeriodicRequests<Pending> periodic = new PeriodicRequests<>();
    private final AtomicInteger pendingCount = new AtomicInteger();
    private final LongAdder timedOut = new LongAdder();
    private final LongAdder failures = new LongAdder();
    private final CompletionBatch responses = new CompletionBatch();
    private final Queue<Confirmed> unapplied = new ArrayDeque<>();
    /** They wait for a round that costs no messages of its own. */
    private final List<Pending> deferred = new ArrayList<>();

    private int deferredTimers;
    private List<Pending> inRound = new ArrayList<>();
    /** Id of the current round, 0 if there is none. */
    private long round;

    private long lastRound;
    private volatile boolean stopped;

    public LinearizableReads(MemberRuntime runtime, long requestTimeoutMs, RaftPort raft, Applied applied) {
        this.runtime = runtime;
        this.requestTimeoutMs = requestTimeoutMs;
        this.raft = raft;
        this.applied = applied;
    }

    /** Number of pending reads. */
    public int pending() {
        return pendingCount.get();
    }

    /** Number of reads that timed out. Any thread. */
    public long timedOut() {
        return timedOut.sum();
    }

    /** Number of failed rounds. Any thread. */
    public long failures() {
        return failures.sum();
    }

    @Override
    public Future<Void> await(long timeoutMs) {
        return await(timeoutMs, null);
    }

    @Override
    public Future<Void> awaitPeriodic(long timeoutMs, Object connection) {
        return await(timeoutMs, connection);
    }

    /** @param source null if the read must not be held */
    private Future<Void> await(long timeoutMs, @Nullable Object source) {
        if (stopped) {
            return Future.failedFuture(EtcdError.STOPPED.exception());
        }
        if (pendingCount.get() >= MAX_WAITING) {
            return Future.failedFuture(EtcdError.TOO_MANY_REQUESTS.exception());
        }
        Executor loop = runtime.callerLoop();
        Promise<Void> promise = Promise.promise();
        long wait = timeoutMs <= 0 ? requestTimeoutMs : Math.min(timeoutMs, requestTimeoutMs);
        pendingCount.incrementAndGet();
        Pending read = new Pending(
                runtime.nanoTime() + TimeUnit.MILLISECONDS.toNanos(wait),
                out -> out.add(loop, promise::tryComplete),
                () -> responses.add(loop, () -> promise.tryFail(EtcdError.TIMEOUT.exception())));
        if (source == null || !periodic.hold(read, source)) {
            queued.add(read);
            raft.post(() -> {});
        }
        return promise.future();
    }

    /**
     * Requests a ReadIndex round that begins after this call. It proves that this member reads the latest state once it
     * has applied the returned index, and, on a leader, that it is still leader. Any thread.
     *
     * @param confirmed runs on the apply thread
     * @param failed runs on the raft thread if the deadline passes first. {@code confirmed} may still follow
     */
    public void confirm(long deadlineNanos, Consumer<CompletionBatch> confirmed, Runnable failed) {
        pendingCount.incrementAndGet();
        queued.add(new Pending(deadlineNanos, confirmed, failed));
    }

    /** Like {@link #confirm}, but waits for the next heartbeat or the round of another read. Raft thread only. */
    public void confirmLater(long deadlineNanos, Consumer<CompletionBatch> confirmed, Runnable failed) {
        pendingCount.incrementAndGet();
        deferredTimers = deferred.isEmpty() ? 0 : deferredTimers;
        deferred.add(new Pending(deadlineNanos, confirmed, failed));
    }

    private boolean isDeferralOver() {
        return !deferred.isEmpty() && (!raft.awaitsHeartbeat() || deferredTimers >= MAX_DEFERRAL_TIMERS);
    }

    @Override
    public void beforeFlush() {
        if (round == 0 && (!queued.isEmpty() || isDeferralOver())) {
            inRound.addAll(deferred);
            deferred.clear();
            Pending next;
            while ((next = queued.poll()) != null) {
                inRound.add(next);
            }
            startRound();
        }
        responses.flush();
    }

    private void startRound() {
        round = ++lastRound;
        raft.readIndex(round);
    }

    void ready(long id, long index) {
        if (id == round) {
            int count = inRound.size();
            Confirmed confirmed = new Confirmed(inRound, new AtomicBoolean());
            List<Consumer<CompletionBatch>> actions = new ArrayList<>(count + 1);
            // The apply thread holds them also after their timeout, so they count for the limit until then.
            actions.add(out -> {
                confirmed.applied().set(true);
                pendingCount.addAndGet(-count);
            });
            inRound.forEach(read -> actions.add(read.confirmed()));
            forgetApplied();
            unapplied.add(confirmed);
            inRound = new ArrayList<>();
            round = 0;
            applied.whenApplied(index, actions);
            if (!queued.isEmpty()) {
                raft.post(() -> {});
            }
        }
    }

    void failed(long id) {
        if (id == round) {
            failures.increment();
            round = 0; // repeated by the next timer call or together with the next read
        }
    }

    @Override
    public void leadership(SoftState now) {
        retry();
    }

    @Override
    public void onTimer(long nowNanos) {
        deferredTimers++;
        periodic.release(queued);
        pendingCount.addAndGet(
                -failOverdue(inRound, nowNanos) - failOverdue(queued, nowNanos) - failOverdue(deferred, nowNanos));
        forgetApplied();
        unapplied.forEach(confirmed -> failOverdue(confirmed.reads(), nowNanos));
        unapplied.removeIf(confirmed -> confirmed.reads().isEmpty());
        retry();
    }

    private void forgetApplied() {
        while (!unapplied.isEmpty() && unapplied.element().applied().get()) {
            unapplied.remove();
        }
    }

    /** Removes them and returns their number. Other threads may add to the queue meanwhile. */
    private int failOverdue(Collection<Pending> reads, long nowNanos) {
        long before = timedOut.sum();
        reads.removeIf(read -> {
            boolean overdue = read.deadlineNanos() - nowNanos <= 0;
            if (overdue) {
                timedOut.increment();
                read.failed().run();
            }
            return overdue;
        });
        return (int) (timedOut.sum() - before);
    }

    private void retry() {
        if (round == 0 && !inRound.isEmpty()) {
            startRound();
        }
    }

    /** Fails the pending reads. Call it after the raft thread has stopped. */
    public void stop() {
        stopped = true;
        periodic.release(queued);
        inRound.forEach(read -> read.failed().run());
        queued.forEach(read -> read.failed().run());
        deferred.forEach(read -> read.failed().run());
        forgetApplied();
        unapplied.forEach(
                confirmed -> confirmed.reads().forEach(read -> read.failed().run()));
        responses.flush();
    }
}
