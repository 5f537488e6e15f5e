package dev.rollcall.registry.core.liveness;

import dev.rollcall.registry.core.checks.CheckResult;
import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.core.checks.Probes;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.Doubt;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.storage.api.pacing.Crowd;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Opens a TCP connection to each of a set of addresses, again and again. It sends nothing, because records are untrusted. Confined
 * to its loop.
 *
 * <p>All agents lose the store at the same moment, and may probe the same instance. So the interval grows with the users of its service, and
 * each agent probes at its own random phase of it, also for the first time.
 */
public final class Prober {

    static final int MAX_RUNNING = 64;
    public static final long INTERVAL_MS = 2_500;

    /** An instance often ends a moment after its agent. So an urgent probe is repeated after this time, and then after twice as long. */
    private static final long FIRST_REPEAT_MS = 200;

    /** Includes the kernel's second attempt after one second, so that one lost packet is no failure. */
    private static final Duration TIMEOUT = Duration.ofMillis(1_500);

    private static final long TICK_MS = 100;
    private static final int MAX_STARTS_PER_TICK = 20;

    private final EventLoop loop;
    private final Function<EventLoop, Probes> newProbes;
    private final long minIntervalMs;
    private final Listener listener;
    private final double phase;
    private final Map<String, Address> addresses = new HashMap<>();
    private final PriorityQueue<Address> queue = new PriorityQueue<>(
            Comparator.comparingLong((Address one) -> one.dueMs).thenComparingLong(one -> one.number));
    private final LongAdder started = new LongAdder();
    private @Nullable Probes probes;
    private long added;
    private int running;
    private long timer = -1;
    private long tickMs = Long.MAX_VALUE;
    private long lastTickMs = Long.MIN_VALUE;

    /**
     * How often an address is probed.
     *
     * @param users the agents that may probe it too
     * @param urgent whether its agent has just gone missing, while those of the other instances are there
     */
    record Pace(Crowd users, boolean urgent) {
        /** Returns the pace of an address that two services have. */
        Pace and(Pace other) {
            return new Pace(users.agents() >= other.users.agents() ? users : other.users, urgent || other.urgent);
        }
    }

    public interface Listener {
        /** @param changed whether {@link #reach} has another result than before */
        void probed(String address, Outcome outcome, boolean changed);
    }

    private static final class Address {
        final String hostPort;
        final long number;
        long dueMs;
        /** The interval after the next probe, unless its users need a longer one. */
        long intervalMs;

        Crowd users = Crowd.NONE;
        Doubt.@Nullable Reach reach;

        Address(String hostPort, long number, long dueMs, long intervalMs) {
            this.hostPort = hostPort;
            this.number = number;
            this.dueMs = dueMs;
            this.intervalMs = intervalMs;
        }
    }

    public Prober(EventLoop loop, Function<EventLoop, Probes> newProbes, long minIntervalMs, Listener listener) {
        this.loop = loop;
        this.newProbes = newProbes;
        this.minIntervalMs = minIntervalMs;
        this.listener = listener;
        this.phase = loop.random().nextDouble();
    }

    /** Like {@link #follow(Map)}, for addresses that few other agents probe. */
    public void follow(Set<String> wanted) {
        Pace alone = new Pace(Crowd.NONE, false);
        follow(wanted.stream().collect(Collectors.toMap(hostPort -> hostPort, hostPort -> alone)));
    }

    /** Probes these addresses from now on, new ones in their order, and forgets all others. */
    void follow(Map<String, Pace> wanted) {
        if (addresses.keySet().retainAll(wanted.keySet())) {
            queue.removeIf(one -> !wanted.containsKey(one.hostPort));
        }
        wanted.forEach((hostPort, pace) ->
                addresses.computeIfAbsent(hostPort, first -> add(hostPort, pace)).users = pace.users());
        tickLater();
    }

    private Address add(String hostPort, Pace pace) {
        long nowMs = loop.monotonicMs();
        long periodMs = Math.max(
                1, pace.urgent() ? pace.users().firstProbeMs() : pace.users().endpointProbeMs());
        long dueMs = nowMs + Math.floorMod(Math.round(phase * (double) periodMs) - nowMs, periodMs);
        Address address = new Address(
                hostPort, added++, dueMs, pace.urgent() ? Math.min(FIRST_REPEAT_MS, minIntervalMs) : minIntervalMs);
        queue.add(address);
        return address;
    }

    /** Returns the number of addresses that are probed. */
    public int addresses() {
        return addresses.size();
    }

    /** Returns the result of the last probe of an address; null before its first one has ended. */
    Doubt.@Nullable Reach reach(String hostPort) {
        Address address = addresses.get(hostPort);
        return address == null ? null : address.reach;
    }

    /** Returns the number of probes since the start. Thread-safe. */
    public long started() {
        return started.sum();
    }

    public void close() {
        follow(Map.of());
        if (probes != null) {
            probes.close();
        }
    }

    private void tickLater() {
        long nowMs = loop.monotonicMs();
        long nextMs = queue.isEmpty()
                ? Long.MAX_VALUE
                : Math.max(Math.max(nowMs + 1, lastTickMs + TICK_MS), queue.element().dueMs);
        if (nextMs < tickMs) {
            loop.cancel(timer);
            tickMs = nextMs;
            timer = loop.after(nextMs - nowMs, () -> {
                tickMs = Long.MAX_VALUE;
                lastTickMs = loop.monotonicMs();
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
        address.dueMs = loop.monotonicMs() + Math.max(address.intervalMs, address.users.endpointProbeMs());
        address.intervalMs = Math.min(minIntervalMs, 2 * address.intervalMs);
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
