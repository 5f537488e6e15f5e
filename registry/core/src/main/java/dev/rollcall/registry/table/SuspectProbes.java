package dev.rollcall.registry.table;

import dev.rollcall.registry.check.CheckResult.Outcome;
import dev.rollcall.registry.check.Probes;
import dev.rollcall.registry.loop.EventLoopExecutor;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.model.Instance;
import java.util.Comparator;
import java.util.PriorityQueue;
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

    private final HeldServices.Table table;
    private final EventLoopExecutor loop;
    private final Function<EventLoopExecutor, Probes> newProbes;
    private final long intervalMs;
    private final EndpointTable owner;
    private final PriorityQueue<Target> queue = new PriorityQueue<>(Comparator.comparingLong(Target::dueMs));
    private @Nullable Probes probes;
    private int running;
    private boolean ticking;
    private boolean closed;

    private record Target(Instance instance, long dueMs) {}

    SuspectProbes(EndpointTable owner, Function<EventLoopExecutor, Probes> newProbes, long intervalMs) {
        this.owner = owner;
        this.table = owner.parts;
        this.loop = table.loop();
        this.newProbes = newProbes;
        this.intervalMs = intervalMs;
    }

    /** Adds a suspect. One without a port cannot be probed, and so remains a suspect. */
    void add(Instance suspect) {
        if (suspect.port() == 0) {
            return;
        }
        queue.add(new Target(suspect, loop.monotonicMs() + loop.random().nextLong(intervalMs)));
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
        long nowMs = loop.monotonicMs();
        while (running < MAX_RUNNING && !queue.isEmpty() && queue.element().dueMs() <= nowMs) {
            Instance suspect = queue.remove().instance();
            if (!table.protection().isSuspect(suspect)) {
                continue;
            }
            if (owner.isUsed(suspect.service())) {
                probe(suspect);
            } else {
                queue.add(next(suspect));
            }
        }
    }

    private void probe(Instance suspect) {
        running++;
        if (probes == null) {
            probes = newProbes.apply(loop);
        }
        HostPort target = new HostPort(suspect.address(), suspect.port());
        probes.of(CheckDefinition.tcp(target.toString()).build()).run().onSuccess(result -> {
            running--;
            if (closed) {
                return;
            }
            // If this agent has lost the store, a failed probe may be its own failure.
            boolean doubtful = result.outcome() == Outcome.FAIL && owner.isOutdated();
            table.protection().probed(suspect, doubtful ? Outcome.INCONCLUSIVE : result.outcome());
            table.events().protectionChanged();
            queue.add(next(suspect));
            tickLater();
        });
    }

    private Target next(Instance suspect) {
        long jitterMs = loop.random().nextLong(intervalMs / 5);
        return new Target(suspect, loop.monotonicMs() + intervalMs - jitterMs);
    }
}
