package dev.rollcall.registry.core.liveness;

import dev.rollcall.registry.core.table.records.RecordReader.InstanceName;
import dev.rollcall.registry.core.table.records.SortedInstances;
import dev.rollcall.registry.core.table.records.StoredLists;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.Evidence;
import dev.rollcall.registry.model.InstanceDetails;
import dev.rollcall.registry.model.InstanceOrigin;
import dev.rollcall.registry.model.Rank;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Split;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.pacing.MissingAgents;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Knows which records of one table are unconfirmed, and gives each its {@link Evidence}: the reason, and the result of its probes. A {@link
 * ProbeRound} keeps it up to date. Has no I/O, and is confined to one thread.
 *
 * <p>Only the lists that have {@link ProbeResults} are marked for a missing agent or for a reason of the whole table. So a service that no
 * client uses costs nothing.
 */
public final class UnconfirmedRecords {
    private static final int MAX_MISSING = 10_000;

    /** By service. */
    final Map<String, ProbeResults> results = new HashMap<>();

    /** The instances of this agent whose status the store lacks, by service and id. */
    private final Map<String, Map<String, ServiceInstance>> own = new HashMap<>();

    /** The instances whose agent is missing, by service and id. */
    private final Map<String, Map<String, Missing>> missing = new HashMap<>();

    private final Set<String> withSuspects = new HashSet<>();
    /** The services of which a record says itself that it is unconfirmed. */
    private final Set<String> withOwnReasons = new HashSet<>();
    /** How many records of a service are suspects of another site or have a reason of their own. Without any, its list is not read. */
    private final Map<String, Integer> remarkable = new HashMap<>();

    /** The services whose marks have changed since the last {@link #takeChanged}. */
    private final Set<String> changed = new HashSet<>();

    private final StoredLists stored;
    /** Why the whole table is unconfirmed. */
    private Evidence.Reason ofTable = Evidence.Reason.NONE;

    private int missingCount;

    /** @param agent the run that is missing. The record of a later one is confirmed */
    private record Missing(AgentIdentity agent, long untilMs) {}

    UnconfirmedRecords(StoredLists stored) {
        this.stored = stored;
    }

    public Set<String> servicesWithSuspects() {
        return withSuspects;
    }

    /** Whether a service has unconfirmed endpoints also while the table is current. */
    public boolean concerns(String service) {
        return withSuspects.contains(service) || missing.containsKey(service) || hasOwnReasons(service);
    }

    /** Returns the services that {@link #concerns} applies to, and those that are still probed. */
    public Stream<String> concerned() {
        return Stream.of(services(), missing.keySet(), withOwnReasons).flatMap(Set::stream);
    }

    /** Whether a service has a record that is handed over, or that has a guessed address. */
    public boolean hasOwnReasons(String service) {
        return withOwnReasons.contains(service);
    }

    private static Evidence.Reason ownReasonOf(ServiceInstance instance) {
        if (instance.liveness().handedOver()) {
            return Evidence.Reason.HANDOVER;
        }
        return isGuessed(instance) ? Evidence.Reason.ADDRESS_GUESSED : Evidence.Reason.NONE;
    }

    /** Whether an instance is on the bridge of a container. Only a probe can tell whether this host reaches it. */
    static boolean isGuessed(ServiceInstance instance) {
        return !instance.details().attributes().seenAs().isEmpty();
    }

    /** Returns the services that are probed, or that have suspects or an overruled record. */
    public Set<String> services() {
        Set<String> all = new HashSet<>(results.keySet());
        all.addAll(own.keySet());
        all.addAll(withSuspects);
        return all;
    }

    public boolean isEmpty() {
        return ofTable == Evidence.Reason.NONE
                && withSuspects.isEmpty()
                && withOwnReasons.isEmpty()
                && own.isEmpty()
                && missing.isEmpty()
                && results.isEmpty();
    }

    /** Returns the services whose lists have to be marked again. */
    public Set<String> takeChanged() {
        Set<String> taken = Set.copyOf(changed);
        changed.clear();
        return taken;
    }

    void changed(String service) {
        changed.add(service);
    }

    /**
     * Applies a notice of the voters about the record with this key. Returns whether the table has that record. One without an epoch has no
     * agent: its process renews the lease itself, at any interval.
     */
    public boolean agentMissing(String key, boolean isMissing, long nowMs) {
        ServiceInstance instance = storedAt(key);
        if (instance != null && instance.agent().epoch() != 0) {
            setMissing(instance, isMissing ? nowMs + MissingAgents.NOTICE_MS : nowMs);
        }
        return instance != null;
    }

    private @Nullable ServiceInstance storedAt(String key) {
        InstanceName name = InstanceName.of(key);
        return name == null ? null : stored.instance(name.service(), name.id());
    }

    private void setMissing(ServiceInstance instance, long untilMs) {
        Map<String, Missing> byId = missing.computeIfAbsent(instance.service(), first -> new HashMap<>());
        if (missingCount < MAX_MISSING || byId.containsKey(instance.id())) {
            missingCount += byId.put(instance.id(), new Missing(instance.agent(), untilMs)) == null ? 1 : 0;
            changed.add(instance.service());
        }
    }

    /**
     * Takes an endpoint for dead whose record is older than what this agent knows. Its lease has a new TTL, which confirms nothing, so
     * its agent counts as missing until the voters can tell.
     */
    void presumeDead(ServiceInstance instance, long nowMs) {
        if (missingCount < MAX_MISSING) {
            setMissing(instance, nowMs + MissingAgents.NOTICE_MS);
            results.computeIfAbsent(instance.service(), first -> new ProbeResults())
                    .presumeDead(instance);
        }
    }

    /** Takes the endpoint with this key for dead, because it was {@link #unreachable} in an earlier run of the agent. */
    public void presumeDead(String key, long nowMs) {
        ServiceInstance instance = storedAt(key);
        if (instance != null) {
            presumeDead(instance, nowMs);
        }
    }

    /** Returns an instance whose record has ended with its failed probe, so that it does not come back as a suspect. */
    ServiceInstance withLastFailure(ServiceInstance lost) {
        ProbeResults probed = results.get(lost.service());
        Evidence.Finding finding = probed == null ? Evidence.Finding.UNKNOWN : probed.of(lost);
        return finding.hasFailed() ? lost.withEvidence(new Evidence(Evidence.Reason.LEASE_EXPIRED, finding)) : lost;
    }

    /** Returns the stored instances whose last probe has failed. */
    public Stream<ServiceInstance> unreachable() {
        return results.entrySet().stream()
                .flatMap(service -> stored.instances(service.getKey()).stream()
                        .filter(instance -> service.getValue().of(instance).hasFailed()));
    }

    /** Sets why the whole table is unconfirmed, and ends the notices whose time is over. */
    void update(Evidence.Reason next, long nowMs) {
        if (next != ofTable) {
            changed.addAll(results.keySet());
            if (next == Evidence.Reason.NONE) {
                // Failures without any success may be those of a firewall, and end with the outage.
                results.values().removeIf(probed -> !probed.hasSuccesses());
                // A new leader extends all leases, also those of the agents that have died in the outage.
                unreachable()
                        .filter(instance -> instance.site().isEmpty())
                        .toList()
                        .forEach(instance -> setMissing(instance, nowMs + MissingAgents.NOTICE_MS));
            }
            ofTable = next;
        }
        missing.forEach((service, byId) -> {
            byId.forEach((id, notice) -> {
                if (notice.untilMs() <= nowMs) {
                    agentReturned(stored.instance(service, id), notice.agent());
                }
            });
            int before = byId.size();
            if (byId.values().removeIf(notice -> notice.untilMs() <= nowMs)) {
                missingCount -= before - byId.size();
                changed.add(service);
            }
        });
        missing.values().removeIf(Map::isEmpty);
    }

    /** Otherwise the first agent that returns would take the traffic of all instances whose agents are still missing. */
    private void agentReturned(@Nullable ServiceInstance instance, AgentIdentity agent) {
        if (instance != null && instance.agent().equals(agent) && ofTable == Evidence.Reason.NONE) {
            results.computeIfPresent(
                    instance.service(), (service, probed) -> probed.areRefutedBy(instance) ? null : probed);
        }
    }

    /**
     * Lets the status and the tags of an instance of this agent outrank its stored record, until that agrees. Returns whether the list of
     * its service has to be marked again.
     *
     * @param written whether the store has them, so that they only replace those of an earlier call
     */
    public boolean overrule(ServiceInstance latest, boolean written) {
        boolean known = own.getOrDefault(latest.service(), Map.of()).containsKey(latest.id());
        if (written && !known) {
            return false;
        }
        Map<String, ServiceInstance> byId = own.computeIfAbsent(latest.service(), name -> new HashMap<>());
        return !latest.equals(byId.put(latest.id(), latest));
    }

    /** Forgets the instances of this agent that overrule no record. */
    void forgetAgreed(Function<String, List<ServiceInstance>> listed) {
        own.forEach((service, byId) -> {
            // During an outage, a list that is loaded later can still have the old record.
            if (stored.holds(service) || ofTable == Evidence.Reason.NONE) {
                byId.keySet()
                        .retainAll(listed.apply(service).stream()
                                .filter(this::isOverruled)
                                .map(ServiceInstance::id)
                                .collect(Collectors.toSet()));
            }
        });
        own.values().removeIf(Map::isEmpty);
    }

    /** The table has got a record. If its owner has withdrawn it, the owner also decides when it returns, and not an earlier probe. */
    void written(ServiceInstance record) {
        count(record, 1);
        ProbeResults probed = results.get(record.service());
        if (probed != null && !mayGetTraffic(record)) {
            probed.forget(record);
        }
    }

    /** The table has lost a record, or gets another version of it. */
    void replaced(ServiceInstance record) {
        count(record, -1);
    }

    private void count(ServiceInstance record, int change) {
        if (record.status() == Status.SUSPECT || ownReasonOf(record) != Evidence.Reason.NONE) {
            remarkable.merge(record.service(), change, (known, more) -> known + more == 0 ? null : known + more);
        }
    }

    void allReplaced() {
        remarkable.clear();
    }

    /** Returns the stored instances and the suspects of a service with their evidence. */
    @SuppressWarnings("ReferenceEquality") // a list with suspects is a copy
    List<ServiceInstance> mark(String service, List<ServiceInstance> instances) {
        boolean ordinary = instances == stored.instances(service) && !remarkable.containsKey(service);
        if (!ordinary && instances.stream().anyMatch(one -> one.status() == Status.SUSPECT)) {
            withSuspects.add(service);
        } else {
            withSuspects.remove(service);
        }
        if (!ordinary && instances.stream().anyMatch(one -> ownReasonOf(one) != Evidence.Reason.NONE)) {
            withOwnReasons.add(service);
        } else {
            withOwnReasons.remove(service);
        }
        boolean probed = results.containsKey(service);
        if (!probed && !withSuspects.contains(service)) {
            return own.containsKey(service)
                    ? overruled(instances, own.get(service).keySet())
                    : instances;
        }
        return instances.stream()
                .map(one -> mark(one, probed || one.status() == Status.SUSPECT ? reasonOf(one) : Evidence.Reason.NONE))
                .toList();
    }

    private List<ServiceInstance> overruled(List<ServiceInstance> instances, Set<String> ownIds) {
        SortedInstances marked = new SortedInstances(instances);
        for (String id : ownIds) {
            ServiceInstance listed = SortedInstances.find(instances, id);
            if (listed != null) {
                marked.put(mark(listed, Evidence.Reason.NONE));
            }
        }
        return marked.toList();
    }

    /** Returns the copies of a site whose link is lost. Their ranks depend on that also before a client uses the service. */
    public List<ServiceInstance> ofLostLink(String service, List<ServiceInstance> copies) {
        return ofTable == Evidence.Reason.LINK_LOST && results.containsKey(service)
                ? copies
                : copies.stream()
                        .map(one -> mark(one, Evidence.Reason.LINK_LOST))
                        .toList();
    }

    /** Whether two lists differ only in evidence that changes no {@link Rank}. */
    public static boolean haveSameEffect(List<ServiceInstance> first, List<ServiceInstance> second) {
        IntPredicate same = at -> {
            ServiceInstance one = first.get(at);
            ServiceInstance other = second.get(at);
            return one.equals(other)
                    || (Rank.of(one, Split.NONE) == Rank.of(other, Split.NONE)
                            && other.equals(one.withEvidence(other.evidence())));
        };
        return first.size() == second.size() && IntStream.range(0, first.size()).allMatch(same);
    }

    /** Whether an instance gets traffic, or may get it under the rule that keeps failing ones. */
    boolean mayGetTraffic(ServiceInstance instance) {
        return instance.isEndpoint()
                || (instance.liveness().portOpen()
                        && stored.rules(instance.service()).protectBelow() > 0);
    }

    /** Returns why the record of an instance is unconfirmed. */
    Evidence.Reason reasonOf(ServiceInstance instance) {
        if (instance.status() == Status.SUSPECT) {
            boolean lostLink = ofTable == Evidence.Reason.LINK_LOST && results.containsKey(instance.service());
            return lostLink ? Evidence.Reason.LINK_LOST : Evidence.Reason.LEASE_EXPIRED;
        }
        Missing notice = missing.getOrDefault(instance.service(), Map.of()).get(instance.id());
        boolean isMissing = notice != null && notice.agent().equals(instance.agent());
        if (ofTable != Evidence.Reason.NONE) {
            return ofTable;
        }
        return isMissing && !instance.liveness().handedOver() ? Evidence.Reason.AGENT_MISSING : ownReasonOf(instance);
    }

    private ServiceInstance mark(ServiceInstance listed, Evidence.Reason why) {
        if (isOverruled(listed)) {
            ServiceInstance latest = Objects.requireNonNull(ownLike(listed));
            InstanceDetails details = listed.details()
                    .withChecks(latest.details().checks())
                    .withReason(latest.details().reason())
                    .withLiveness(
                            listed.liveness().withPortOpen(latest.liveness().portOpen()));
            return listed.toBuilder()
                    .status(latest.status())
                    .tags(latest.tags())
                    .details(details)
                    .evidence(new Evidence(Evidence.Reason.OWN_CHECK, Evidence.Finding.UNKNOWN))
                    .build();
        }
        if (why == Evidence.Reason.NONE || !mayGetTraffic(listed)) {
            return listed;
        }
        ProbeResults probed = results.get(listed.service());
        Evidence evidence = new Evidence(why, probed == null ? listed.evidence().finding() : probed.of(listed));
        // A guess is right on most networks, so it is shown only where it is wrong.
        boolean harmless =
                why == Evidence.Reason.ADDRESS_GUESSED && !evidence.finding().hasFailed();
        return harmless ? listed : listed.withEvidence(evidence);
    }

    private @Nullable ServiceInstance ownLike(ServiceInstance listed) {
        return own.getOrDefault(listed.service(), Map.of()).get(listed.id());
    }

    private boolean isOverruled(ServiceInstance listed) {
        ServiceInstance latest = ownLike(listed);
        if (latest == null) {
            return false;
        }
        boolean isOwn = listed.details().origin() == InstanceOrigin.AGENT
                && latest.agent().owns(listed.agent())
                && latest.hostPort().equals(listed.hostPort());
        boolean differs = listed.status() == Status.SUSPECT
                ? latest.status() == Status.CRITICAL || latest.status() == Status.DRAINING
                : latest.status() != listed.status()
                        || !latest.tags().equals(listed.tags())
                        || latest.liveness().portOpen() != listed.liveness().portOpen();
        return isOwn && differs;
    }
}
