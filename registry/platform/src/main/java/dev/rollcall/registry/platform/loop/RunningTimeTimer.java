package dev.rollcall.registry.platform.loop;

import java.util.concurrent.TimeUnit;

/**
 * A timer that counts only the time in which its event loop ran. A process that is suspended, collects garbage or loads
 * classes on a busy host cannot receive a response, and an ordinary timer would blame the other side for it.
 *
 * <p>The time is measured in short steps. A late step counts as at most two steps; the rest is stall time. Thread-safe.
 */
public final class RunningTimeTimer {
    private static final int MIN_STEPS = 10;
    private static final long MAX_STEP_MS = 100;

    private final EventLoop loop;
    private final long delayMs;
    private final long stepMs;
    private final Runnable action;
    private long lastStepNanos;
    private long runningNanos;
    private long stalledNanos;
    private long timer;
    private boolean cancelled;

    private RunningTimeTimer(EventLoop loop, long delayMs, Runnable action) {
        this.loop = loop;
        this.delayMs = delayMs;
        this.stepMs = Math.max(1, Math.min(MAX_STEP_MS, delayMs / MIN_STEPS));
        this.action = action;
        this.lastStepNanos = loop.nanoTime();
    }

    /** Runs the action on the loop, once the loop has run for the delay. */
    public static RunningTimeTimer start(EventLoop loop, long delayMs, Runnable action) {
        RunningTimeTimer started = new RunningTimeTimer(loop, delayMs, action);
        started.scheduleStep();
        return started;
    }

    /** The action may still run if it is already due. */
    public synchronized void cancel() {
        cancelled = true;
        loop.cancel(timer);
    }

    /** How long the loop has not run since the start. */
    public synchronized long stalledMs() {
        countTime();
        return TimeUnit.NANOSECONDS.toMillis(stalledNanos);
    }

    private synchronized void scheduleStep() {
        if (!cancelled) {
            timer = loop.after(stepMs, this::step);
        }
    }

    private void step() {
        if (isDue()) {
            action.run();
        } else {
            scheduleStep();
        }
    }

    private synchronized boolean isDue() {
        countTime();
        return !cancelled && runningNanos >= TimeUnit.MILLISECONDS.toNanos(delayMs);
    }

    private void countTime() {
        long elapsedNanos = loop.nanoTime() - lastStepNanos;
        long countedNanos = Math.min(elapsedNanos, TimeUnit.MILLISECONDS.toNanos(2 * stepMs));
        lastStepNanos += elapsedNanos;
        runningNanos += countedNanos;
        stalledNanos += elapsedNanos - countedNanos;
    }
}
