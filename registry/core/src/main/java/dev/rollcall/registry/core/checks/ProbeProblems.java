package dev.rollcall.registry.core.checks;

import dev.rollcall.registry.platform.loop.EventLoop;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks faults of the agent that prevent health checks from running, such as too many open files. Logs one line when a
 * fault begins and one when it ends. Modified on one loop, readable from any thread.
 */
public final class ProbeProblems {
    private static final Logger LOG = LoggerFactory.getLogger(ProbeProblems.class);
    /** A fault that recurs within this time is logged as one fault. */
    private static final long MERGE_MS = 5_000;

    private final EventLoop loop;
    private final LongAdder inconclusive = new LongAdder();
    /** Checks whose last probe was inconclusive, with the reason. */
    private final Map<HealthCheck, String> affected = new LinkedHashMap<>();

    private volatile @Nullable Current current;
    private @Nullable Instant loggedSince;
    private long endTimer = -1;

    /**
     * A fault that currently prevents checks from running.
     *
     * @param since time at which the fault began
     * @param reason failure reason of the first affected check
     * @param checks number of affected checks
     */
    public record Current(Instant since, String reason, int checks) {
        /** Returns one line for operators. */
        public String text() {
            return checks + (checks == 1 ? " check" : " checks") + " cannot be run since " + since + ": " + reason;
        }
    }

    ProbeProblems(EventLoop loop) {
        this.loop = loop;
    }

    /** Returns the current fault; null if all checks can run. */
    public @Nullable Current current() {
        return current;
    }

    /** Returns the number of inconclusive probes since the start. */
    public long inconclusiveProbes() {
        return inconclusive.sum();
    }

    void inconclusive(HealthCheck check, String reason) {
        inconclusive.increment();
        affected.put(check, reason);
        loop.cancel(endTimer);
        if (loggedSince == null) {
            loggedSince = Instant.now();
            LOG.warn("health checks cannot be run, services keep their last status: {}: {}", check, reason);
        }
        update();
    }

    /** Removes a check after a conclusive probe or when it stops. */
    void resolved(HealthCheck check) {
        if (affected.remove(check) != null) {
            update();
            if (affected.isEmpty()) {
                loop.cancel(endTimer);
                endTimer = loop.after(MERGE_MS, this::logEnd);
            }
        }
    }

    private void logEnd() {
        Instant since = loggedSince;
        if (affected.isEmpty() && since != null) {
            loggedSince = null;
            Duration outage = Duration.between(since, Instant.now());
            LOG.info("health checks run again, after {} s", outage.toSeconds());
        }
    }

    private void update() {
        Current before = current;
        Instant since = before == null ? Instant.now() : before.since();
        current = affected.isEmpty()
                ? null
                : new Current(since, affected.values().iterator().next(), affected.size());
    }
}
