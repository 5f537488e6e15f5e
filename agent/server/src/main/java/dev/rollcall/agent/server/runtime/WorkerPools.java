package dev.rollcall.agent.server.runtime;

import io.vertx.core.spi.ExecutorServiceFactory;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedTransferQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Creates the worker pools of Vert.x so that they start a thread only if all others are busy. The default pool starts one for
 * each task until it is full, so a few periodic checks would keep 20 threads and their stacks.
 */
public final class WorkerPools implements ExecutorServiceFactory {
    private static final long IDLE_TIMEOUT_S = 60;

    @Override
    public ExecutorService createExecutor(ThreadFactory threads, Integer concurrency, Integer maxConcurrency) {
        HandOffQueue queue = new HandOffQueue();
        // The one core thread never ends, so a queued task always has a thread.
        return new ThreadPoolExecutor(
                1, maxConcurrency, IDLE_TIMEOUT_S, TimeUnit.SECONDS, queue, threads, (task, pool) -> {
                    if (pool.isShutdown()) {
                        throw new RejectedExecutionException("the worker pool is closed");
                    }
                    queue.put(task);
                });
    }

    /** Accepts an offer only if a thread is waiting. The pool otherwise starts a thread, or rejects the task if it is full. */
    private static final class HandOffQueue extends LinkedTransferQueue<Runnable> {
        @Override
        public boolean offer(Runnable task) {
            return tryTransfer(task);
        }
    }
}
