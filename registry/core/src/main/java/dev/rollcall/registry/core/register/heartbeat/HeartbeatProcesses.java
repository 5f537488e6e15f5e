package dev.rollcall.registry.core.register.heartbeat;

import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.core.liveness.Prober;
import dev.rollcall.registry.core.liveness.ProcessWatch;
import dev.rollcall.registry.core.table.records.RecordReader.InstanceName;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.model.PortProtocol;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices the end of the processes whose heartbeats reach this agent, before their leases end. Confined to its loop.
 *
 * <p>The agent need not run beside them, and a firewall may reject it at any time. So a heartbeat outranks every probe, and a port that was
 * open and fails needs a second witness: the process's connection closes at that moment, its heartbeat is overdue, or the port opens again
 * while the process has no connection.
 */
final class HeartbeatProcesses {
    private static final Logger LOG = LoggerFactory.getLogger(HeartbeatProcesses.class);

    private static final long REVIEW_MS = 1_000;
    private static final Prober.Pace OPEN = new Prober.Pace(1_000, 1_000, 1_000, true);
    private static final Prober.Pace UNTIL_OPEN = new Prober.Pace(0, Prober.INTERVAL_MS, Prober.INTERVAL_MS, true);

    /** For so long after a heartbeat, a port is tried that has not been open. One that opens later may belong to another program. */
    private static final long OPENING_MS = 10_000;

    /** A heartbeat can be this late, for example through another registry, and so come from a process that has just ended. */
    private static final long LATE_HEARTBEAT_MS = 2_000;

    /** A connection that closes sooner after its response was meant for one request. */
    private static final long HELD_MS = 250;

    /** If more fail at once, the likely cause is the network of this agent. */
    private static final int FAILING_PERCENT = 10;

    private static final long NEVER = Long.MAX_VALUE;

    private final EventLoop loop;
    private final Prober prober;
    private final int maxInstances;
    private final Records records;
    private final Map<InstanceName, Sending> processes = new HashMap<>();
    private final IdentityHashMap<Future<?>, Set<Sending>> byConnection = new IdentityHashMap<>();
    private final LongAdder ended = new LongAdder();
    private volatile int open;
    private boolean reviewing;

    /** The records of the instances. */
    interface Records {
        /** Returns the time since the last heartbeat at any agent, up to a second too long. */
        Future<Long> silenceMs(InstanceName name);

        /** Takes an instance out of traffic until its next heartbeat. Returns whether the record has changed. */
        Future<Boolean> setPortClosed(InstanceName name, Predicate<ServiceInstance> wasProbed);
    }

    /** @param maxInstances for further ones, heartbeats alone decide */
    HeartbeatProcesses(EventLoop loop, Prober prober, int maxInstances, Records records) {
        this.loop = loop;
        this.prober = prober;
        this.maxInstances = maxInstances;
        this.records = records;
    }

    /** Differs for another process at the same port. */
    private static int definitionOf(ServiceInstance instance) {
        return Objects.hash(instance.hostPort(), instance.details().attributes().texts());
    }

    /** Notes a heartbeat or a registration. */
    void heardFrom(ServiceInstance instance, Sender sender) {
        InstanceName name = new InstanceName(instance.service(), instance.id());
        Sending known = processes.get(name);
        if (known != null && known.definition != definitionOf(instance)) {
            known.forget();
        }
        if (instance.port() != 0 && (processes.containsKey(name) || processes.size() < maxInstances)) {
            processes
                    .computeIfAbsent(
                            name,
                            first -> new Sending(
                                    name, instance, sender.intervalMs().applyAsLong(instance)))
                    .heard(sender.connection());
            reviewLater();
        }
    }

    void forget(ServiceInstance instance) {
        Sending known = processes.get(new InstanceName(instance.service(), instance.id()));
        if (known != null) {
            known.forget();
        }
    }

    private final class Sending {
        final InstanceName name;
        final int definition;
        final long ttlMs;
        final long overdueMs;
        final ProcessWatch watch;

        @Nullable
        Future<?> connection;

        /** Whether the close of its connection is unusual. Many clients close theirs between two heartbeats. */
        boolean holdsConnections = true;

        long heardMs;
        long connectedMs;
        long openMs;

        /** When its open port began to fail; only a heartbeat ends a refusal. */
        long failedMs = NEVER;

        boolean refused;
        boolean reopened;

        /** Whether it has failed together with too many others. */
        boolean together;

        boolean deciding;

        Sending(InstanceName name, ServiceInstance instance, long intervalMs) {
            this.name = name;
            this.definition = definitionOf(instance);
            this.ttlMs = instance.ttlSeconds() * 1_000L;
            this.overdueMs = intervalMs + Math.max(1_000, intervalMs / 10);
            this.watch = new ProcessWatch(
                    loop, prober, new HostPort(instance.address(), instance.port()), this::end, this::probed);
        }

        void heard(@Nullable Future<?> through) {
            heardMs = loop.monotonicMs();
            watch.heard(failedMs == NEVER || heardMs - openMs <= LATE_HEARTBEAT_MS + OPEN.intervalMs());
            failedMs = NEVER;
            refused = false;
            reopened = false;
            together = false;
            watch.probe(PortProtocol.NONE, watch.hasOpened() ? OPEN : UNTIL_OPEN);
            if (Objects.equals(through, connection)) {
                holdsConnections |= through != null;
            } else {
                connect(through);
            }
        }

        private void connect(@Nullable Future<?> next) {
            Set<Sending> sharing = byConnection.get(connection);
            if (sharing != null) {
                sharing.remove(this);
            }
            connection = next;
            connectedMs = loop.monotonicMs();
            if (next != null) {
                boolean isNew = !byConnection.containsKey(next);
                byConnection
                        .computeIfAbsent(next, first -> new LinkedHashSet<>())
                        .add(this);
                if (isNew) {
                    next.onComplete(closed -> loop.run(() ->
                            Objects.requireNonNull(byConnection.remove(next)).forEach(Sending::disconnected)));
                }
            }
        }

        private void disconnected() {
            long nowMs = loop.monotonicMs();
            boolean isSign = holdsConnections && nowMs - connectedMs >= HELD_MS;
            if (isSign && watch.hasOpened() && nowMs - LATE_HEARTBEAT_MS < failedMs) {
                watch.disconnected();
            }
            holdsConnections = false;
            connection = null;
        }

        private void probed(Outcome outcome) {
            if (outcome == Outcome.PASS) {
                openMs = loop.monotonicMs();
                reopened = refused;
                failedMs = refused ? failedMs : NEVER;
                watch.probe(PortProtocol.NONE, OPEN);
            } else if (watch.hasOpened()) {
                failedMs = Math.min(failedMs, loop.monotonicMs());
                refused |= outcome == Outcome.REFUSED;
            }
        }

        /** A killed process refuses at one port, and a host that vanishes is silent at all of them. */
        String cause() {
            return refused ? watch.address().toString() : watch.address().host();
        }

        void review(long nowMs) {
            boolean hasFailed = refused || (watch.hasOpened() && watch.isSilent() && !together);
            if (nowMs - heardMs >= ttlMs) {
                forget();
            } else if (!watch.hasOpened() && nowMs - heardMs >= OPENING_MS) {
                watch.rest();
            } else if (hasFailed && !deciding && (isReplaced() || nowMs - heardMs > overdueMs)) {
                deciding = true;
                records.silenceMs(name).onComplete(silence -> {
                    deciding = false;
                    if (silence.succeeded() && failedMs != NEVER) {
                        decide(nowMs - silence.result(), nowMs);
                    }
                });
            }
        }

        private boolean isReplaced() {
            return reopened && !together && connection == null;
        }

        /** Its heartbeats may go to another agent by now. */
        private void decide(long renewedMs, long askedMs) {
            heardMs = Math.max(heardMs, renewedMs);
            if (renewedMs > failedMs + LATE_HEARTBEAT_MS) {
                forget();
            } else if (isReplaced() || askedMs - renewedMs > overdueMs + 1_000) {
                end();
            }
        }

        private void end() {
            long lastHeardMs = heardMs;
            records.setPortClosed(name, stored -> definitionOf(stored) == definition && heardMs == lastHeardMs)
                    .onComplete(
                            changed -> {
                                if (changed) {
                                    ended.increment();
                                    LOG.info(
                                            "{}/{}: its process at {} has ended; no traffic until its next heartbeat",
                                            name.service(),
                                            name.id(),
                                            watch.address());
                                }
                                if (heardMs == lastHeardMs) {
                                    forget();
                                }
                            },
                            cause -> LOG.debug("{}/{}: its end is not written", name.service(), name.id(), cause));
        }

        void forget() {
            processes.remove(name, this);
            watch.close();
            connect(null);
        }
    }

    private void reviewLater() {
        if (!reviewing && !processes.isEmpty()) {
            reviewing = true;
            loop.after(REVIEW_MS, this::review);
        }
    }

    private void review() {
        reviewing = false;
        List<Sending> all = List.copyOf(processes.values());
        List<Sending> opened = all.stream().filter(one -> one.watch.hasOpened()).toList();
        List<Sending> failing =
                opened.stream().filter(one -> one.failedMs != NEVER).toList();
        long hosts = opened.stream()
                .map(one -> one.watch.address().host())
                .distinct()
                .count();
        if (failing.stream().map(Sending::cause).distinct().count() > Math.max(1, hosts * FAILING_PERCENT / 100)) {
            failing.forEach(one -> one.together = true);
        }
        open = opened.size();
        long nowMs = loop.monotonicMs();
        all.forEach(one -> one.review(nowMs));
        open = processes.isEmpty() ? 0 : open;
        reviewLater();
    }

    /** Thread-safe. */
    int open() {
        return open;
    }

    /** Thread-safe. */
    long ended() {
        return ended.sum();
    }

    void close() {
        List.copyOf(processes.values()).forEach(Sending::forget);
    }
}
