package dev.rollcall.agent.discovery.catalog;

import java.util.concurrent.TimeUnit;

/**
 * Aborts a query that exceeds its time limit, including its time in the queue. Called for every test, so it reads the
 * clock only occasionally.
 */
final class Deadline implements Runnable {
    static final long TIMEOUT_MS = 8_000;

    private static final int INTERVAL = 64;

    private final long startNanos = System.nanoTime();
    private int calls;

    @Override
    public void run() {
        if (calls++ % INTERVAL == 0 && System.nanoTime() - startNanos > TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MS)) {
            throw new CatalogException("the query took longer than " + TIMEOUT_MS / 1_000
                    + " s: make the filter simpler, or try again later");
        }
    }
}
