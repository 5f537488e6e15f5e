package dev.rollcall.agent.store.etcd.serving;

import dev.rollcall.agent.store.port.MemberRuntime;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.mvcc.ResponseSizeCheck;
import io.vertx.core.Future;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/**
 * Runs heavy reads on threads of their own, so that they block neither event loops nor file operations and metrics.
 * Refuses reads when too many are running or queued, or their responses take too much memory. Any event loop.
 */
public final class ReadWorkers {

    private final MemberRuntime runtime;
    private final MemberRuntime.Workers threads;
    private final int pendingMax;
    private final long waitNanos;
    private final AtomicInteger pending = new AtomicInteger();
    private final ReadBudget budget;

    /**
     * @param name name of the threads; instances with the same name share them
     * @param waitMs limit of the time in the queue; a read that waited longer is refused, because its client has timed
     *     out
     */
    public ReadWorkers(MemberRuntime runtime, String name, int threads, int pendingMax, long waitMs, long budgetBytes) {
        this.runtime = runtime;
        this.threads = runtime.workers(name, threads);
        this.pendingMax = pendingMax;
        this.waitNanos = TimeUnit.MILLISECONDS.toNanos(waitMs);
        this.budget = new ReadBudget(budgetBytes);
    }

    /** Number of running and queued reads. */
    public int pending() {
        return pending.get();
    }

    /** Memory reserved for responses. */
    public long responseBytes() {
        return budget.takenBytes();
    }

    /** Runs the next step of a read that has begun, which is never refused. The caller limits their number. */
    <T> Future<T> resume(Callable<T> step) {
        return threads.run(step);
    }

    /**
     * Runs a read. Completes on the caller's event loop. Fails with {@code TOO_MANY_REQUESTS} if the read was not
     * started.
     */
    public <T> Future<T> run(Function<ResponseSizeCheck, T> read) {
        if (pending.incrementAndGet() > pendingMax) {
            pending.decrementAndGet();
            return Future.failedFuture(EtcdError.TOO_MANY_REQUESTS.exception());
        }
        ReadBudget.Share share = budget.new Share();
        long deadline = runtime.nanoTime() + waitNanos;
        Callable<T> task = () -> {
            try {
                if (runtime.nanoTime() - deadline >= 0) {
                    throw EtcdError.TOO_MANY_REQUESTS.exception();
                }
                return read.apply(share);
            } finally {
                pending.decrementAndGet();
            }
        };
        return threads.run(task).andThen(ended -> share.close());
    }
}
