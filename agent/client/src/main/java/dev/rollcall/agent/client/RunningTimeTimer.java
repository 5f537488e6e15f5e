package dev.rollcall.agent.client;

import io.vertx.core.Vertx;

/**
 * A timer that runs in steps, so that a stall of its event loop uses up only one of them. The first connection of a JVM
 * loads classes there, which takes seconds on a busy host and says nothing about the endpoint. Thread-safe.
 */
final class RunningTimeTimer {
    private static final long STEP_MS = 100;

    private final Vertx vertx;
    private final Runnable action;
    private long leftMs;
    private long timer;
    private boolean cancelled;

    RunningTimeTimer(Vertx vertx, long delayMs, Runnable action) {
        this.vertx = vertx;
        this.leftMs = delayMs;
        this.action = action;
    }

    /** Starts the next step. */
    synchronized void start() {
        if (!cancelled) {
            long stepMs = Math.min(STEP_MS, leftMs);
            leftMs -= stepMs;
            Runnable next = leftMs > 0 ? this::start : action;
            timer = vertx.setTimer(stepMs, id -> next.run());
        }
    }

    synchronized void cancel() {
        cancelled = true;
        vertx.cancelTimer(timer);
    }
}
