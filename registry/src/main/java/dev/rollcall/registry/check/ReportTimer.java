package dev.rollcall.registry.check;

import dev.rollcall.registry.check.CheckResult.Outcome;
import dev.rollcall.registry.loop.EventLoopExecutor;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Fails a check whose service has not reported its status within the TTL. */
final class ReportTimer implements ResultSource {
    /** A timer that is later than this ran after a stall of the agent, which could not receive reports meanwhile. */
    private static final long MAX_LATE_MS = 1_000;

    private final EventLoopExecutor loop;
    private final Duration ttl;
    private final Consumer<CheckResult> onExpired;
    private long timer = -1;
    private boolean stopped;

    ReportTimer(EventLoopExecutor loop, Duration ttl, Consumer<CheckResult> onExpired) {
        this.loop = loop;
        this.ttl = ttl;
        this.onExpired = onExpired;
    }

    /** Starts the TTL, again after each report. */
    @Override
    public void start() {
        loop.cancel(timer);
        long startNanos = loop.nanoTime();
        timer = loop.after(ttl.toMillis(), () -> {
            long lateMs = TimeUnit.NANOSECONDS.toMillis(loop.nanoTime() - startNanos) - ttl.toMillis();
            if (stopped) {
                return;
            }
            if (lateMs > MAX_LATE_MS) {
                start();
            } else {
                onExpired.accept(new CheckResult(Outcome.FAIL, "no report within " + ttl.toMillis() + " ms"));
            }
        });
    }

    @Override
    public void stop() {
        stopped = true;
        loop.cancel(timer);
    }
}
