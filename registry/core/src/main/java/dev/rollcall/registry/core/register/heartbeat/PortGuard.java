package dev.rollcall.registry.core.register.heartbeat;

import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.core.checks.Probes;
import dev.rollcall.registry.core.liveness.Prober;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Probes the ports of the instances whose heartbeats reach this agent, and reports those that close. Confined to its loop.
 *
 * <p>The agent need not run beside an instance, and may have no route to it. So a port counts only after it has been open, and a heartbeat
 * outranks every probe. A port that is not known to be open is tried for a short time after each heartbeat, by a prober of its own, so
 * that thousands of silent ones do not delay the others.
 */
final class PortGuard {

    private static final Logger LOG = LoggerFactory.getLogger(PortGuard.class);
    private static final long INTERVAL_MS = 1_000;

    /** For how long a port is probed after a heartbeat or a failure. One that opens later may belong to another program. */
    private static final long PATIENCE_MS = 10_000;

    /** A heartbeat can be this late, for example through another registry, and so come from a process that has just ended. */
    private static final long LATE_HEARTBEAT_MS = 2_000;

    private static final int SILENT_PROBES = 3;

    /** If more of the hosts are silent, the likely cause is the network of this agent. */
    private static final int SILENT_HOSTS_PERCENT = 10;

    private static final long BATCH_MS = 50;

    private final EventLoop loop;
    private final int maxPorts;
    private final Writer writer;
    private final Prober guarding;
    private final Prober trying;
    private final Map<String, Port> ports = new HashMap<>();
    private final LongAdder closed = new LongAdder();
    private volatile int guarded;
    private int instances;
    private boolean trustsSilence;
    private long timer = -1;
    private long reviewMs = Long.MAX_VALUE;

    /** Records that the port of an instance has closed or is open again. */
    interface Writer {

        /** Returns whether the record has changed. */
        Future<Boolean> setPortClosed(String service, String id, Predicate<ServiceInstance> wasProbed, boolean closed);
    }

    private record Name(String service, String id) {}

    /** @param definition differs for another process at the same port */
    private record Heard(int definition, long untilMs) {}

    private static final class Port {
        final String host;
        final Map<Name, Heard> instances = new HashMap<>(2);
        boolean guarded;
        long heardMs;
        long openMs;
        int failures;
        boolean silent;

        /** When the failures began to count; null if they do not. */
        @Nullable
        Long closedMs;

        Port(String host) {
            this.host = host;
        }

        void reset(boolean isGuarded) {
            guarded = isGuarded;
            failures = 0;
            silent = false;
            closedMs = null;
        }
    }

    /** @param maxPorts for further instances, heartbeats alone decide */
    PortGuard(EventLoop loop, Function<EventLoop, Probes> probes, int maxPorts, Writer writer) {
        this.loop = loop;
        this.maxPorts = maxPorts;
        this.writer = writer;
        this.guarding =
                new Prober(loop, probes, INTERVAL_MS, (address, outcome, changed) -> probed(address, outcome, true));
        this.trying = new Prober(
                loop, probes, Prober.INTERVAL_MS, (address, outcome, changed) -> probed(address, outcome, false));
    }

    private static int definitionOf(ServiceInstance instance) {
        return Objects.hash(instance.hostPort(), instance.details().attributes().texts());
    }

    /** Notes a heartbeat or a registration. */
    void heardFrom(ServiceInstance instance) {
        Name name = new Name(instance.service(), instance.id());
        Port known = ports.get(instance.hostPort());
        Heard before = known == null ? null : known.instances.get(name);
        if (instance.port() == 0 || (before == null && instances >= maxPorts)) {
            return;
        }
        long nowMs = loop.monotonicMs();
        Port port = ports.computeIfAbsent(instance.hostPort(), first -> new Port(instance.address()));
        Heard now = new Heard(definitionOf(instance), nowMs + instance.ttlSeconds() * 1_000L);
        port.instances.put(name, now);
        instances += before == null ? 1 : 0;
        port.heardMs = nowMs;
        // A new process may register before it listens.
        boolean isNew = before == null || before.definition() != now.definition();
        if (isNew || (port.failures > 0 && nowMs - port.openMs > LATE_HEARTBEAT_MS)) {
            port.reset(false);
        }
        if (!port.guarded) {
            reviewIn(BATCH_MS);
        }
    }

    void forget(ServiceInstance instance) {
        Port port = ports.get(instance.hostPort());
        if (port != null && port.instances.remove(new Name(instance.service(), instance.id())) != null) {
            instances--;
        }
    }

    private void probed(String address, Outcome outcome, boolean byGuard) {
        Port port = ports.get(address);
        if (port == null || port.guarded != byGuard || outcome == Outcome.INCONCLUSIVE) {
            return;
        }
        if (outcome == Outcome.PASS) {
            if (port.closedMs != null) {
                report(address, port, false);
            }
            if (!port.guarded) {
                reviewIn(BATCH_MS);
            }
            port.reset(true);
            port.openMs = loop.monotonicMs();
        } else if (port.guarded) {
            failed(address, port, outcome != Outcome.REFUSED);
        }
    }

    private void failed(String address, Port port, boolean silent) {
        long nowMs = loop.monotonicMs();
        port.failures++;
        port.silent = silent;
        if (port.closedMs == null && (!silent || (port.failures >= SILENT_PROBES && trustsSilence))) {
            port.closedMs = nowMs;
        }
        if (port.closedMs != null && nowMs - port.closedMs <= LATE_HEARTBEAT_MS) {
            report(address, port, true);
        } else if (port.failures > SILENT_PROBES
                && nowMs - (port.closedMs == null ? port.openMs : port.closedMs) > PATIENCE_MS) {
            port.reset(false);
        }
    }

    private void report(String address, Port port, boolean isClosed) {
        port.instances.forEach((name, heard) -> writer.setPortClosed(
                        name.service(), name.id(), stored -> definitionOf(stored) == heard.definition(), isClosed)
                .onComplete(
                        changed -> {
                            if (changed && isClosed) {
                                closed.increment();
                                LOG.info(
                                        "{}/{}: {} accepts no connections; no traffic until its next heartbeat",
                                        name.service(),
                                        name.id(),
                                        address);
                            }
                        },
                        cause -> LOG.debug(
                                "{}/{}: the state of its port is not written", name.service(), name.id(), cause)));
    }

    private void reviewIn(long delayMs) {
        long dueMs = loop.monotonicMs() + delayMs;
        if (dueMs < reviewMs) {
            loop.cancel(timer);
            reviewMs = dueMs;
            timer = loop.after(delayMs, this::review);
        }
    }

    /** Forgets the instances that no longer send heartbeats here or cannot be reached, and tells the probers their ports. */
    private void review() {
        reviewMs = Long.MAX_VALUE;
        long nowMs = loop.monotonicMs();
        ports.values().forEach(port -> port.instances.values().removeIf(heard -> heard.untilMs() <= nowMs));
        ports.values()
                .removeIf(port -> port.instances.isEmpty() || (!port.guarded && nowMs - port.heardMs >= PATIENCE_MS));
        Set<String> open = new HashSet<>();
        Set<String> tried = new HashSet<>();
        Set<String> hosts = new HashSet<>();
        Set<String> silentHosts = new HashSet<>();
        instances = 0;
        ports.forEach((address, port) -> {
            instances += port.instances.size();
            if (port.guarded) {
                open.add(address);
                hosts.add(port.host);
            } else {
                tried.add(address);
            }
            if (port.silent) {
                silentHosts.add(port.host);
            }
        });
        trustsSilence = silentHosts.size() <= Math.max(1, hosts.size() * SILENT_HOSTS_PERCENT / 100);
        if (!trustsSilence) {
            // Otherwise the last of them would count, after the others have left the guard.
            ports.values().stream()
                    .filter(port -> port.silent && port.closedMs == null)
                    .forEach(port -> port.reset(false));
        }
        guarded = open.size();
        guarding.follow(open);
        trying.follow(tried);
        if (!ports.isEmpty()) {
            reviewIn(INTERVAL_MS);
        }
    }

    /** Thread-safe. */
    int guarded() {
        return guarded;
    }

    /** Thread-safe. */
    long closed() {
        return closed.sum();
    }

    void close() {
        loop.cancel(timer);
        reviewMs = Long.MIN_VALUE;
        guarding.close();
        trying.close();
    }
}
