package dev.rollcall.registry.core.checks;

import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.platform.loop.EventLoop;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Runs a probe periodically. The first one starts after a random delay of up to a tenth of the interval, at most 2 s. Each following
 * probe starts one interval after the start of the previous one, but never while that is still running.
 */
final class ProbeSchedule implements ResultSource {
    private static final long MAX_FIRST_DELAY_MS = 2_000;

    private final EventLoop loop;
    private final Probe probe;
    private final LongSupplier intervalMs;
    private final Consumer<CheckResult> onResult;
    private long timer = -1;
    private boolean stopped;

    ProbeSchedule(EventLoop loop, Probe probe, LongSupplier intervalMs, Consumer<CheckResult> onResult) {
        this.loop = loop;
        this.probe = probe;
        this.intervalMs = intervalMs;
        this.onResult = onResult;
    }

    @Override
    public void start() {
        long spreadMs = Math.max(1, Math.min(intervalMs.getAsLong() / 10, MAX_FIRST_DELAY_MS));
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
                try {
                    onResult.accept(result);
                } finally {
                    // The result can change the interval, or stop the check.
                    timer = stopped ? timer : loop.after(intervalMs.getAsLong() - elapsedMs, this::runProbe);
                }
            }
        });
    }

    private static CheckResult failedProbe(Throwable cause) {
        return new CheckResult(Outcome.INCONCLUSIVE, "the agent could not run the probe: " + cause);
    }
}
