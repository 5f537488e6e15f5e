package dev.rollcall.registry.core.checks;

import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.platform.loop.EventLoop;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Fails a check whose service has not reported its status within the TTL. */
final class ReportTimer implements ResultSource {
    /** The TTL of a status that does not expire. */
    static final Duration NEVER = Duration.ofMillis(Long.MAX_VALUE);

    /** A timer that is later than this ran after a stall of the agent, which could not receive reports meanwhile. */
    private static final long MAX_LATE_MS = 1_000;

    private final EventLoop loop;
    private final Duration ttl;
    private final Consumer<CheckResult> onExpired;
    /** Start of the TTL, in milliseconds since 1970. */
    private long renewedAtMs;

    private long timer = -1;
    private boolean stopped;

    ReportTimer(EventLoop loop, Duration ttl, Consumer<CheckResult> onExpired) {
        this.loop = loop;
        this.ttl = ttl;
        this.onExpired = onExpired;
        this.renewedAtMs = loop.currentTimeMillis();
    }

    long renewedAtMs() {
        return renewedAtMs;
    }

    /** Continues the TTL that an earlier run of the agent has started. Must be called before {@link #start}. */
    void resume(long earlierMs) {
        renewedAtMs = Math.min(renewedAtMs, earlierMs);
    }

    /** Returns the rest of the TTL, which is not positive after its end. */
    long remainingMs() {
        return ttl.toMillis() - Math.max(0, loop.currentTimeMillis() - renewedAtMs);
    }

    CheckResult expiry() {
        return new CheckResult(Outcome.FAIL, "no report within " + ttl.toMillis() + " ms");
    }

    /** Waits for the rest of the TTL. */
    @Override
    public void start() {
        expireAfter(Math.max(0, remainingMs()));
    }

    /** Starts the whole TTL again. */
    void renew() {
        renewedAtMs = loop.currentTimeMillis();
        expireAfter(ttl.toMillis());
    }

    private void expireAfter(long delayMs) {
        if (ttl.equals(NEVER)) {
            return;
        }
        loop.cancel(timer);
        long startNanos = loop.nanoTime();
        timer = loop.after(delayMs, () -> {
            long lateMs = TimeUnit.NANOSECONDS.toMillis(loop.nanoTime() - startNanos) - delayMs;
            if (stopped) {
                return;
            }
            if (lateMs > MAX_LATE_MS) {
                // The reports that arrived during the stall are read in this time.
                expireAfter(Math.min(ttl.toMillis(), lateMs));
            } else {
                onExpired.accept(expiry());
            }
        });
    }

    @Override
    public void stop() {
        stopped = true;
        loop.cancel(timer);
    }
}
