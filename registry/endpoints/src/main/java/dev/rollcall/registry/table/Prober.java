package dev.rollcall.registry.table;

import dev.rollcall.common.crowd.Crowd;
import dev.rollcall.registry.check.CheckResult;
import dev.rollcall.registry.check.CheckResult.Outcome;
import dev.rollcall.registry.check.Probes;
import dev.rollcall.registry.loop.EventLoopExecutor;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.Doubt;
import dev.rollcall.registry.model.InvalidServiceException;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Opens a TCP connection to each of a set of addresses, again and again. It sends nothing, because records are untrusted. Confined
 * to its loop.
 *
 * <p>All agents lose the store at the same moment, and may probe the same instance. So the interval grows with their number, and
 * each agent probes at its own random phase of it, also for the first time.
 */
final class Prober {

    static final int MAX_RUNNING = 64;
    static final long INTERVAL_MS = 2_500;

    /** Includes the kernel's second attempt after one second, so that one lost packet is no failure. */
    private static final Duration TIMEOUT = Duration.ofMillis(1_500);

    private static final long TICK_MS = 100;
    private static final int MAX_STARTS_PER_TICK = 20;

    private final EventLoopExecutor loop;
    private final Function<EventLoopExecutor, Probes> newProbes;
    private final long minIntervalMs;
    private final Listener listener;
    private final double phase;
    private final Map<String, Address> addresses = new HashMap<>();
    private final PriorityQueue<Address> queue = new PriorityQueue<>(
            Comparator.comparingLong((Address one) -> one.dueMs).thenComparingLong(one -> one.number));
    private final LongAdder started = new LongAdder();
    private @Nullable Probes probes;
    private long periodMs;
    private long added;
    private int running;
    private long timer = -1;
    private long tickMs = Long.MAX_VALUE;

    interface Listener {
        /** @param changed whether {@link #reach} has another result than before */
        void probed(String address, Outcome outcome, boolean changed);
    }

    private static final class Address {
        final String hostPort;
        final long number;
        long dueMs;
        Doubt.@Nullable Reach reach;

        Address(String hostPort, long number, long dueMs) {
            this.hostPort = hostPort;
            this.number = number;
            this.dueMs = dueMs;
        }
    }

    Prober(
            EventLoopExecutor loop,
            Function<EventLoopExecutor, Probes> newProbes,
            long minIntervalMs,
            Listener listener) {
        this.loop = loop;
        this.newProbes = newProbes;
        this.minIntervalMs = minIntervalMs;
        this.listener = listener;
        this.phase = loop.random().nextDouble();
    }

    /**
     * Probes these addresses from now on, new ones in their order, and forgets all others.
     *
     * @param agents how many agents may probe them too
     */
    void follow(Set<String> wanted, long agents) {
        periodMs = Math.max(1, new Crowd(agents).endpointProbeMs());
        if (addresses.keySet().retainAll(wanted)) {
            queue.removeIf(one -> !wanted.contains(one.hostPort));
        }
        long nowMs = loop.monotonicMs();
        long dueMs = nowMs + Math.floorMod(Math.round(phase * (double) periodMs) - nowMs, periodMs);
        for (String hostPort : wanted) {
            if (!addresses.containsKey(hostPort)) {
                Address address = new Address(hostPort, added++, dueMs);
                addresses.put(hostPort, address);
                queue.add(address);
            }
        }
        tickLater();
    }

    /** Returns the result of the last probe of an address; null before its first one has ended. */
    Doubt.@Nullable Reach reach(String hostPort) {
        Address address = addresses.get(hostPort);
        return address == null ? null : address.reach;
    }

    /** Returns the number of probes since the start. Thread-safe. */
    long started() {
        return started.sum();
    }

    void close() {
        follow(Set.of(), 0);
        if (probes != null) {
            probes.close();
        }
    }

    private void tickLater() {
        long nowMs = loop.monotonicMs();
        long nextMs = queue.isEmpty() ? Long.MAX_VALUE : Math.max(nowMs + TICK_MS, queue.element().dueMs);
        if (nextMs < tickMs) {
            loop.cancel(timer);
            tickMs = nextMs;
            timer = loop.after(nextMs - nowMs, () -> {
                tickMs = Long.MAX_VALUE;
                for (int i = 0; i < MAX_STARTS_PER_TICK && running < MAX_RUNNING && isAnyDue(); i++) {
                    probe(queue.remove());
                }
                tickLater();
            });
        }
    }

    private boolean isAnyDue() {
        return !queue.isEmpty() && queue.element().dueMs <= loop.monotonicMs();
    }

    private void probe(Address address) {
        running++;
        started.increment();
        address.dueMs = loop.monotonicMs() + Math.max(minIntervalMs, periodMs);
        connect(address.hostPort).onSuccess(outcome -> {
            running--;
            if (address.equals(addresses.get(address.hostPort))) {
                Doubt.Reach before = address.reach;
                address.reach = switch (outcome) {
                    case PASS, WARN -> Doubt.Reach.REACHED;
                    case REFUSED -> Doubt.Reach.REFUSED;
                    case FAIL -> Doubt.Reach.SILENT;
                    case INCONCLUSIVE -> Doubt.Reach.UNKNOWN;
                };
                queue.add(address);
                tickLater();
                listener.probed(address.hostPort, outcome, address.reach != before);
            }
        });
    }

    private Future<Outcome> connect(String hostPort) {
        if (probes == null) {
            probes = newProbes.apply(loop);
        }
        try {
            return probes.of(CheckDefinition.tcp(hostPort).timeout(TIMEOUT).build())
                    .run()
                    .map(CheckResult::outcome);
        } catch (InvalidServiceException unusable) {
            return Future.succeededFuture(Outcome.INCONCLUSIVE);
        }
    }
}
