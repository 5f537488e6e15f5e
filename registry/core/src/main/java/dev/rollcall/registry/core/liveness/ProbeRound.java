package dev.rollcall.registry.core.liveness;

import dev.rollcall.registry.model.Evidence;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.model.Liveness;
import dev.rollcall.registry.model.PortProtocol;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.pacing.Crowd;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has the {@link Prober} probe the unconfirmed endpoints of the services in use, and gives the {@link UnconfirmedRecords} the results that
 * count. It serves a table together with its copies of other sites. Each round starts from the lists. Confined to their loop.
 *
 * <p>Two further probes show whether this agent's network tells the truth:
 *
 * <ul>
 *   <li>It may be the one that is cut off. So a failure counts only beside a probe of the same service that has succeeded, or when all its
 *       endpoints have failed. While only single instances are unconfirmed, that success can be at a confirmed endpoint, called a control.
 *   <li>A mesh may accept all its connections. So a success proves nothing if a port that no one uses, called the decoy, is open too.
 * </ul>
 */
public final class ProbeRound {
    /** It is reserved for a protocol that has no servers. */
    public static final int DECOY_PORT = 1;

    private static final Logger LOG = LoggerFactory.getLogger(ProbeRound.class);

    private static final int MAX_ADDRESSES = 10_000;

    /** A probed instance needs about a quarter of this, so that all of them fit into the spare memory of the table. */
    private static final long TABLE_BYTES_PER_ADDRESS = 2_048;

    /** More than one, because a confirmed endpoint may have just died too. */
    private static final int CONTROLS = 2;

    /** An instance often ends a moment after its agent. So an urgent probe is repeated after this time, and then after twice as long. */
    private static final long FIRST_REPEAT_MS = 200;

    private final Prober prober;
    private final long intervalMs;
    private final Listener listener;
    private final Map<Prober.Target, Probed> probed = new HashMap<>();
    private final LongAdder results = new LongAdder();

    /** Differs between agents, so that they do not all choose the same controls. */
    private final int firstControl;

    private Predicate<ServiceInstance> hidden = any -> false;
    private boolean limited;

    public interface Listener {
        /** @param changed whether the port had another result before */
        void probed(String hostPort, Evidence.Finding finding, boolean changed);
    }

    /**
     * A table at the time of a round.
     *
     * @param reason why all its records are unconfirmed
     * @param ageMs for how long they have been so
     * @param used the services that clients use, and that may have unconfirmed endpoints
     * @param named whether clients have asked for a service by its name, and not only for a list of all
     */
    public record Source(
            Corrections table, Evidence.Reason reason, long ageMs, Set<String> used, Predicate<String> named) {}

    /**
     * The endpoints of one service at one site.
     *
     * @param confirmed those that need no probe
     */
    private record Group(
            Source source, String service, List<ServiceInstance> unconfirmed, List<ServiceInstance> confirmed) {
        UnconfirmedRecords records() {
            return source.table().unconfirmed;
        }

        boolean isSingledOut(ServiceInstance instance) {
            return records().reasonOf(instance).singlesOut();
        }

        Optional<Prober.Target> decoy() {
            return unconfirmed.stream()
                    .filter(one -> records().reasonOf(one).needsProof())
                    .findFirst()
                    .map(one -> new Prober.Target(
                            new HostPort(one.address(), DECOY_PORT),
                            targetOf(one).protocol()));
        }
    }

    /**
     * What a port is probed for.
     *
     * @param users the agents that may probe it too
     * @param urgent whether its instance has just been singled out
     */
    private record Need(Crowd users, boolean urgent, boolean named) {
        /** Returns the need of a port that two services have. */
        Need and(Need other) {
            return new Need(
                    users.agents() >= other.users.agents() ? users : other.users,
                    urgent || other.urgent,
                    named || other.named);
        }
    }

    private final class Probed {
        final Prober.Watch watch;
        Evidence.@Nullable Finding finding;

        Probed(Prober.Target target, Need need) {
            watch = prober.watch(target, paceOf(need), outcome -> {
                Evidence.Finding before = finding;
                finding = switch (outcome) {
                    case PASS, WARN -> Evidence.Finding.REACHED;
                    case REFUSED, DROPPED -> Evidence.Finding.REFUSED;
                    case SILENT, FAIL -> Evidence.Finding.SILENT;
                    case INCONCLUSIVE -> Evidence.Finding.UNKNOWN;
                };
                results.increment();
                listener.probed(target.address().toString(), finding, finding != before);
            });
        }
    }

    /** @param intervalMs between two probes of an endpoint whose service has few users */
    public ProbeRound(Prober prober, RandomGenerator random, long intervalMs, Listener listener) {
        this.prober = prober;
        this.intervalMs = intervalMs;
        this.listener = listener;
        this.firstControl = random.nextInt(1 << 20);
    }

    /** Sets the instances whose address leads to another program on this host, so that their probes prove nothing. */
    public void setHidden(Predicate<ServiceInstance> instances) {
        hidden = instances;
    }

    /** Returns the number of ports that are probed. */
    public int ports() {
        return probed.size();
    }

    /** Returns the number of probes since the start. Thread-safe. */
    public long probes() {
        return results.sum();
    }

    public void close() {
        follow(Map.of());
    }

    /** Prepares the tables for a round. It is all that an agent without probes needs. */
    public static void begin(List<Source> sources, long nowMs) {
        for (Source source : sources) {
            source.table().unconfirmed.update(source.reason(), nowMs);
            source.table().unconfirmed.forgetAgreed(source.table()::withSuspects);
        }
    }

    /**
     * Runs a round after {@link #begin}.
     *
     * @param users returns how many agents may probe the endpoints of a service too
     * @param tableBytes the limit of the local table
     */
    public void run(List<Source> sources, ToLongFunction<String> users, long tableBytes, long nowMs) {
        long limit = Math.min(MAX_ADDRESSES, tableBytes / TABLE_BYTES_PER_ADDRESS);
        List<Group> groups = groupsOf(sources, limit);

        Map<Prober.Target, Need> needs = new LinkedHashMap<>();
        for (Group group : groups) {
            Crowd crowd = new Crowd(users.applyAsLong(group.service()));
            boolean named = group.source().named().test(group.service());
            BiConsumer<Prober.Target, Boolean> add =
                    (target, urgent) -> needs.merge(target, new Need(crowd, urgent, named), Need::and);
            group.decoy().ifPresent(decoy -> add.accept(decoy, false));
            group.unconfirmed().forEach(one -> add.accept(targetOf(one), group.isSingledOut(one)));
            if (needsControl(group)) {
                controlsOf(group).forEach(one -> add.accept(targetOf(one), true));
            }
        }
        follow(needs);

        Set<String> reached = servicesWith(groups, this::isReached);
        Set<String> pending = servicesWith(groups, one -> findingOf(one) == null);
        // If failures counted one by one, all traffic would go to the endpoints that happen to be probed last.
        groups.forEach(
                group -> update(group, reached.contains(group.service()), pending.contains(group.service()), nowMs));
        forgetOthers(sources, groups, limit);
    }

    /**
     * A failing instance is known to respond badly, and is kept for its open port. A server of an unknown protocol may serve and still fail
     * its probe, or count it as a failed login, so it gets one only after its lease has ended.
     */
    private static Prober.Target targetOf(ServiceInstance instance) {
        Liveness liveness = instance.liveness();
        boolean asks = !liveness.portOpen() && (liveness.speaks().isRequest() || instance.status() == Status.SUSPECT);
        return new Prober.Target(
                new HostPort(instance.address(), instance.port()), asks ? liveness.speaks() : PortProtocol.NONE);
    }

    private void follow(Map<Prober.Target, Need> needs) {
        probed.forEach((target, one) -> {
            if (!needs.containsKey(target)) {
                one.watch.close();
            }
        });
        probed.keySet().retainAll(needs.keySet());
        needs.forEach((target, need) -> probed.computeIfAbsent(target, first -> new Probed(target, need))
                .watch
                .setPace(paceOf(need)));
    }

    /** The interval grows with the users of a service, and each of them probes at its own phase of it, also for the first time. */
    private Prober.Pace paceOf(Need need) {
        long sharedMs = need.users().endpointProbeMs();
        long firstMs = need.urgent() ? Math.min(FIRST_REPEAT_MS, intervalMs) : intervalMs;
        return new Prober.Pace(
                prober.phaseMs(need.urgent() ? need.users().firstProbeMs() : sharedMs),
                Math.max(firstMs, sharedMs),
                Math.max(intervalMs, sharedMs),
                !need.named());
    }

    /** Returns null before the first probe has ended. */
    private Evidence.@Nullable Finding findingAt(Prober.Target target) {
        Probed known = probed.get(target);
        return known == null ? null : known.finding;
    }

    private Evidence.@Nullable Finding findingOf(ServiceInstance instance) {
        return hidden.test(instance) ? Evidence.Finding.HIDDEN : findingAt(targetOf(instance));
    }

    private boolean isReached(ServiceInstance instance) {
        return findingOf(instance) == Evidence.Finding.REACHED;
    }

    /** Whether the probe of an instance that is singled out has failed, and that does not count yet. */
    private boolean needsControl(Group group) {
        ProbeResults known = group.records().results.get(group.service());
        return group.unconfirmed().stream().noneMatch(this::isReached)
                && group.unconfirmed().stream().anyMatch(one -> {
                    Evidence.Finding finding = findingOf(one);
                    return finding != null
                            && finding.hasFailed()
                            && group.isSingledOut(one)
                            && (known == null || !known.of(one).hasFailed());
                });
    }

    private Stream<ServiceInstance> controlsOf(Group group) {
        List<ServiceInstance> all = group.confirmed();
        return IntStream.range(0, Math.min(CONTROLS, all.size()))
                .mapToObj(at -> all.get((firstControl + at) % all.size()));
    }

    private void update(Group group, boolean anyReached, boolean anyPending, long nowMs) {
        boolean reachedHere =
                Stream.concat(group.unconfirmed().stream(), controlsOf(group)).anyMatch(this::isReached);
        boolean intercepted = group.decoy()
                .map(this::findingAt)
                .filter(Evidence.Finding.REACHED::equals)
                .isPresent();
        Function<ServiceInstance, Evidence.@Nullable Finding> counted = one -> {
            if (intercepted && isReached(one)) {
                return Evidence.Finding.INTERCEPTED;
            }
            if (isReached(one) && prober.spares(targetOf(one))) {
                return Evidence.Finding.SPARED;
            }
            boolean hasControls = group.isSingledOut(one) && !group.confirmed().isEmpty();
            boolean counts = hasControls ? reachedHere : (anyReached || !anyPending);
            return counts ? findingOf(one) : null;
        };
        boolean first = !group.records().results.containsKey(group.service());
        ProbeResults known = group.records().results.computeIfAbsent(group.service(), none -> new ProbeResults());
        var input = new ProbeResults.Probed(
                counted, anyReached || reachedHere, nowMs - group.source().ageMs(), nowMs);
        if (known.update(group.unconfirmed(), group.confirmed().size(), input) || first) {
            group.records().changed(group.service());
        }
    }

    /** Keeps the failures in services that are no longer probed. A client that looks up rarely would get them each time. */
    private static void forgetOthers(List<Source> sources, List<Group> groups, long limit) {
        long left = limit;
        for (Source source : sources) {
            UnconfirmedRecords records = source.table().unconfirmed;
            Map<String, ProbeResults> others = new HashMap<>(records.results);
            groups.stream()
                    .filter(group -> group.records().equals(records))
                    .forEach(group -> others.remove(group.service()));
            for (Map.Entry<String, ProbeResults> last : others.entrySet()) {
                String service = last.getKey();
                boolean idle = (source.reason() != Evidence.Reason.NONE || records.concerns(service))
                        && !source.used().contains(service);
                if (idle && last.getValue().size() <= left && last.getValue().hasFailures()) {
                    left -= last.getValue().size();
                } else {
                    records.results.remove(service);
                    records.changed(service);
                }
            }
        }
    }

    private static Set<String> servicesWith(List<Group> groups, Predicate<ServiceInstance> condition) {
        return groups.stream()
                .filter(group -> group.unconfirmed().stream().anyMatch(condition))
                .map(Group::service)
                .collect(Collectors.toSet());
    }

    /** Returns the services that clients have named first, and the smallest of those. The others give way at the limit. */
    private List<Group> groupsOf(List<Source> sources, long limit) {
        record Used(Source source, String service, List<ServiceInstance> instances) {}
        List<Used> all = sources.stream()
                .flatMap(source -> source.used().stream()
                        .map(service -> new Used(source, service, source.table().withSuspects(service))))
                .sorted(Comparator.comparing((Used one) -> !one.source().named().test(one.service()))
                        .thenComparingInt(one -> one.instances().size())
                        .thenComparing(Used::service))
                .toList();
        long left = limit;
        List<Group> groups = new ArrayList<>();
        for (Used used : all) {
            UnconfirmedRecords records = used.source().table().unconfirmed;
            List<ServiceInstance> unconfirmed = new ArrayList<>();
            List<ServiceInstance> confirmed = new ArrayList<>();
            for (ServiceInstance one : used.instances()) {
                if (one.port() == 0 || !records.mayGetTraffic(one)) {
                    continue;
                }
                if (records.reasonOf(one) == Evidence.Reason.NONE) {
                    confirmed.add(one);
                } else if (unconfirmed.size() < left) {
                    unconfirmed.add(one);
                }
            }
            left -= unconfirmed.size();
            if (!unconfirmed.isEmpty()) {
                groups.add(new Group(used.source(), used.service(), unconfirmed, confirmed));
            }
        }
        if (left == 0 && !limited && !all.isEmpty()) {
            LOG.warn(
                    "probes: the limit of {} unconfirmed endpoints is reached; the largest services keep dead endpoints",
                    limit);
        }
        limited = left == 0;
        return groups;
    }
}
