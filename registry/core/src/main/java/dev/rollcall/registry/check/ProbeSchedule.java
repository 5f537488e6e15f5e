package dev.rollcall.registry.check;

import dev.rollcall.registry.check.CheckResult.Outcome;
import dev.rollcall.registry.loop.EventLoopExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Runs a probe periodically. The first one starts after a random delay of up to a tenth of the interval, at most 2 s. Each following
 * probe starts one interval after the start of the previous one, but never while that is still running.
 */
final class ProbeSchedule implements ResultSource {
    private static final long MAX_FIRST_DELAY_MS = 2_000;

    private final EventLoopExecutor loop;
    private final Probe probe;
    private final long intervalMs;
    private final Consumer<CheckResult> onResult;
    private long timer = -1;
    private boolean stopped;

    ProbeSchedule(EventLoopExecutor loop, Probe probe, long intervalMs, Consumer<CheckResult> onResult) {
        this.loop = loop;
        this.probe = probe;
        this.intervalMs = intervalMs;
        this.onResult = onResult;
    }

    @Override
    public void start() {
        long spreadMs = Math.max(1, Math.min(intervalMs / 10, MAX_FIRST_DELAY_MS));
        timer = loop.after(loop.random().nextLong(spreadMs), this::runProbe);
    }

    @Override
    public void stop() {
        stopped = true;
        loop.cancel(timer);
    }

    private void runProbe() {
        if (stopped) {
            return;
        }
        long startNanos = loop.nanoTime();
        // An exception here is a fault of the agent, not of the service; the check continues.
        probe.run().otherwise(ProbeSchedule::failedProbe).onSuccess(result -> {
            if (!stopped) {
                long elapsedMs = TimeUnit.NANOSECONDS.toMillis(loop.nanoTime() - startNanos);
                timer = loop.after(intervalMs - elapsedMs, this::runProbe);
                onResult.accept(result);
            }
        });
    }

    private static CheckResult failedProbe(Throwable cause) {
        return new CheckResult(Outcome.INCONCLUSIVE, "the agent could not run the probe: " + cause);
    }
}
