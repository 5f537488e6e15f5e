package dev.rollcall.registry.core.liveness;

import dev.rollcall.registry.model.Doubt;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.storage.api.pacing.Crowd;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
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
 * Gives the {@link Prober} the unconfirmed endpoints of the services in use, and the {@link UnconfirmedRecords} its results. It serves a
 * table together with its copies of other sites. Each round starts from the lists. Confined to their loop.
 *
 * <p>This agent may be the one that is cut off, so a failure counts only beside a probe of the same service that has succeeded, or when all
 * its endpoints have failed. While only some agents are missing or some addresses are guessed, that success can be at a confirmed endpoint, called a control.
 */
public final class ProbeRound {
    private static final Logger LOG = LoggerFactory.getLogger(ProbeRound.class);

    private static final int MAX_ADDRESSES = 10_000;

    /** A probed instance needs about a quarter of this, so that all of them fit into the spare memory of the table. */
    private static final long TABLE_BYTES_PER_ADDRESS = 2_048;

    /** More than one, because a confirmed endpoint may have just died too. */
    private static final int CONTROLS = 2;

    private final Prober prober;
    /** Differs between agents, so that they do not all choose the same controls. */
    private final int firstControl;

    private Predicate<ServiceInstance> hidden = any -> false;
    private boolean limited;

    /**
     * A table at the time of a round.
     *
     * @param reason why all its records are unconfirmed
     * @param ageMs for how long they have been so
     * @param used the services that clients use, and that may have unconfirmed endpoints
     */
    public record Source(Corrections table, Doubt.Reason reason, long ageMs, Set<String> used) {}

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

        /** Whether the reason concerns this instance alone, so that the other endpoints can be confirmed. */
        boolean isSingledOut(ServiceInstance instance) {
            Doubt.Reason reason = records().reasonOf(instance);
            return reason == Doubt.Reason.AGENT_MISSING || reason == Doubt.Reason.ADDRESS_GUESSED;
        }
    }

    public ProbeRound(Prober prober, RandomGenerator random) {
        this.prober = prober;
        this.firstControl = random.nextInt(1 << 20);
    }

    /** Sets the instances whose address leads to another program on this host, so that their probes prove nothing. */
    public void setHidden(Predicate<ServiceInstance> instances) {
        hidden = instances;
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
        Map<String, Prober.Pace> addresses = new LinkedHashMap<>();
        for (Group group : groups) {
            Crowd crowd = new Crowd(users.applyAsLong(group.service()));
            group.unconfirmed()
                    .forEach(one -> addresses.merge(
                            one.hostPort(), new Prober.Pace(crowd, group.isSingledOut(one)), Prober.Pace::and));
            if (needsControl(group)) {
                controlsOf(group)
                        .forEach(
                                one -> addresses.merge(one.hostPort(), new Prober.Pace(crowd, true), Prober.Pace::and));
            }
        }
        prober.follow(addresses);
        Set<String> reached = servicesWith(groups, this::isReached);
        Set<String> pending = servicesWith(groups, one -> reachOf(one) == null);
        // If failures counted one by one, all traffic would go to the endpoints that happen to be probed last.
        groups.forEach(
                group -> update(group, reached.contains(group.service()), pending.contains(group.service()), nowMs));
        forgetOthers(sources, groups, limit);
    }

    private Doubt.@Nullable Reach reachOf(ServiceInstance instance) {
        return hidden.test(instance) ? Doubt.Reach.HIDDEN : prober.reach(instance.hostPort());
    }

    private boolean isReached(ServiceInstance instance) {
        return reachOf(instance) == Doubt.Reach.REACHED;
    }

    /** Whether the probe of an instance that is singled out has failed, and that does not count yet. */
    private boolean needsControl(Group group) {
        ProbeResults results = group.records().results.get(group.service());
        return group.unconfirmed().stream().noneMatch(this::isReached)
                && group.unconfirmed().stream().anyMatch(one -> {
                    Doubt.Reach reach = reachOf(one);
                    return reach != null
                            && reach.hasFailed()
                            && group.isSingledOut(one)
                            && (results == null || !results.of(one).hasFailed());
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
        Function<ServiceInstance, Doubt.@Nullable Reach> counted = one -> {
            boolean hasControls = group.isSingledOut(one) && !group.confirmed().isEmpty();
            boolean counts = hasControls ? reachedHere : (anyReached || !anyPending);
            return counts ? reachOf(one) : null;
        };
        boolean first = !group.records().results.containsKey(group.service());
        ProbeResults results = group.records().results.computeIfAbsent(group.service(), none -> new ProbeResults());
        var probed = new ProbeResults.Probed(
                counted, anyReached || reachedHere, nowMs - group.source().ageMs(), nowMs);
        if (results.update(group.unconfirmed(), group.confirmed().size(), probed) || first) {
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
                boolean idle = (source.reason() != Doubt.Reason.NONE || records.concerns(service))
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

    /** Returns the smallest services first, so that the largest ones give way at the limit. */
    private List<Group> groupsOf(List<Source> sources, long limit) {
        record Used(Source source, String service, List<ServiceInstance> instances) {}
        List<Used> all = sources.stream()
                .flatMap(source -> source.used().stream()
                        .map(service -> new Used(source, service, source.table().withSuspects(service))))
                .sorted(Comparator.comparingInt((Used one) -> one.instances().size())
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
                if (records.reasonOf(one) == Doubt.Reason.NONE) {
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
