package dev.rollcall.agent.cli.migrate;

import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/** Runs blocking requests on a few threads, so that a store can commit them together. One thread submits. */
final class Workers implements AutoCloseable {
    private static final int THREADS = 8;
    private static final int ATTEMPTS = 8;
    private static final long FIRST_PAUSE_MS = 100;

    private final ExecutorService threads = Executors.newFixedThreadPool(THREADS);
    private final ArrayDeque<CompletableFuture<Void>> running = new ArrayDeque<>();

    /** Blocks while all threads are busy. Throws the exception of an earlier task. */
    void submit(Runnable task) {
        awaitAllBut(2 * THREADS);
        running.add(CompletableFuture.runAsync(task, threads));
    }

    /** Waits for all tasks, and throws the exception of the first that has failed. */
    void await() {
        awaitAllBut(0);
    }

    private void awaitAllBut(int left) {
        while (running.size() > left) {
            try {
                running.remove().join();
            } catch (CompletionException e) {
                throw e.getCause() instanceof RuntimeException cause ? cause : e;
            }
        }
    }

    /** Pauses after a failed attempt, counted from 1. Returns false if it was the last; the pauses take 13 s in all. */
    static boolean backOff(int attempt) {
        if (attempt >= ATTEMPTS) {
            return false;
        }
        try {
            TimeUnit.MILLISECONDS.sleep(FIRST_PAUSE_MS << (attempt - 1));
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
