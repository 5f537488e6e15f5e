package dev.rollcall.agent.discovery.catalog;

import java.util.concurrent.TimeUnit;

/**
 * Aborts a query that exceeds its time limit, including its time in the queue. Called for every test, so it reads the
 * clock only occasionally.
 */
final class Deadline implements Runnable {
    private static final long TIMEOUT_S = 8;
    private static final int INTERVAL = 64;

    private final long startNanos = System.nanoTime();
    private int calls;

    @Override
    public void run() {
        if (calls++ % INTERVAL == 0 && System.nanoTime() - startNanos > TimeUnit.SECONDS.toNanos(TIMEOUT_S)) {
            throw new CatalogException(
                    "the query took longer than " + TIMEOUT_S + " s: make the filter simpler, or try again later");
        }
    }
}
