package dev.rollcall.agent.testing.bench.compare;

import dev.rollcall.agent.cli.CommandException;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Threads for blocking requests that run at the same time. */
final class LoadThreads implements AutoCloseable {
    private final ExecutorService pool;

    LoadThreads(int threads) {
        pool = Executors.newFixedThreadPool(threads);
    }

    <T> Future<T> start(Callable<T> task) {
        return pool.submit(task);
    }

    static <T> T await(Future<T> task) throws InterruptedException {
        try {
            return task.get();
        } catch (ExecutionException e) {
            throw new CommandException("the benchmark has failed: " + e.getCause());
        }
    }

    @Override
    public void close() {
        pool.shutdownNow();
    }
}
