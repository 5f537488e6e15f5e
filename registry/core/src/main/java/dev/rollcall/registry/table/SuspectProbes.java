package dev.rollcall.registry.table;

import dev.rollcall.registry.check.CheckResult.Outcome;
import dev.rollcall.registry.check.Probe;
import dev.rollcall.registry.check.Probes;
import dev.rollcall.registry.loop.EventLoopExecutor;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.model.Instance;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Opens a TCP connection to each suspect every few seconds, with jitter. Probes only services that clients of
 * this agent use, and at most {@link #MAX_RUNNING} instances at a time, because every agent probes the same suspects.
 * Confined to its loop.
 */
final class SuspectProbes {
    static final int MAX_RUNNING = 32;
    static final long INTERVAL_MS = 5_000;
    private static final long TICK_MS = 100;

    private final EventLoopExecutor loop;
    private final Function<EventLoopExecutor, Probes> newProbes;
    private final long intervalMs;
    private final Suspects suspects;
    private final PriorityQueue<Target> queue = new PriorityQueue<>(Comparator.comparingLong(Target::dueMs));
    private @Nullable Probes probes;
    private int running;
    private boolean ticking;
    private boolean closed;

    private record Target(Instance instance, long dueMs) {}

    /** The table that contains the suspects. */
    interface Suspects {
        boolean isSuspect(Instance instance);

        /** Whether clients of this agent use a service. */
        boolean isUsed(String service);

        /** Whether this agent is connected to the store. Otherwise a failed probe may be its own failure. */
        boolean isConnected();

        void probed(Instance suspect, Outcome outcome);
    }

    SuspectProbes(
            EventLoopExecutor loop, Function<EventLoopExecutor, Probes> newProbes, long intervalMs, Suspects suspects) {
        this.loop = loop;
        this.newProbes = newProbes;
        this.intervalMs = intervalMs;
        this.suspects = suspects;
    }

    /** Adds a suspect. One without a port cannot be probed, and so remains a suspect. */
    void add(Instance suspect) {
        if (suspect.port() == 0) {
            return;
        }
        queue.add(new Target(suspect, nowMs() + loop.random().nextLong(intervalMs)));
        tickLater();
    }

    void close() {
        closed = true;
        queue.clear();
        if (probes != null) {
            probes.close();
        }
    }

    private void tickLater() {
        if (!ticking && !closed && !queue.isEmpty()) {
            ticking = true;
            loop.after(TICK_MS, () -> {
                ticking = false;
                startDueProbes();
                tickLater();
            });
        }
    }

    private void startDueProbes() {
        long nowMs = nowMs();
        while (running < MAX_RUNNING && !queue.isEmpty() && queue.element().dueMs() <= nowMs) {
            Instance suspect = queue.remove().instance();
            if (!suspects.isSuspect(suspect)) {
                continue;
            }
            if (suspects.isUsed(suspect.service())) {
                probe(suspect);
            } else {
                queue.add(next(suspect));
            }
        }
    }

    private void probe(Instance suspect) {
        running++;
        probe(new HostPort(suspect.address(), suspect.port())).run().onSuccess(result -> {
            running--;
            if (closed) {
                return;
            }
            boolean unreachable = result.outcome() == Outcome.FAIL;
            suspects.probed(suspect, unreachable && !suspects.isConnected() ? Outcome.INCONCLUSIVE : result.outcome());
            queue.add(next(suspect));
            tickLater();
        });
    }

    private Probe probe(HostPort target) {
        Probes open = probes;
        if (open == null) {
            open = newProbes.apply(loop);
            probes = open;
        }
        return open.of(CheckDefinition.tcp(target.toString()).build());
    }

    private long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(loop.nanoTime());
    }

    private Target next(Instance suspect) {
        long jitterMs = loop.random().nextLong(intervalMs / 5);
        return new Target(suspect, nowMs() + intervalMs - jitterMs);
    }
}
