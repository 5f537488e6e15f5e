package dev.rollcall.registry.table;

import dev.rollcall.registry.model.Doubt;
import dev.rollcall.registry.model.Instance;
import dev.rollcall.registry.model.InstanceDetails;
import dev.rollcall.registry.model.InstanceOrigin;
import dev.rollcall.registry.model.Rank;
import dev.rollcall.registry.model.Split;
import dev.rollcall.registry.model.Status;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * What this agent knows about the records of one table beyond the store. It gives each unconfirmed instance its {@link Doubt},
 * from which {@link Ranks} decides. {@link DoubtReview} keeps it up to date. Has no I/O, and is confined to one thread.
 */
final class Doubts {

    /** The instances of this agent whose status the store lacks, by service and id. */
    private final Map<String, Map<String, Instance>> own = new HashMap<>();

    private final Set<String> withSuspects = new HashSet<>();

    /** Why the whole table is unconfirmed. */
    private Doubt.Reason reason = Doubt.Reason.NONE;

    private Reaches reaches = Reaches.NONE;

    /** The results of the probes, by service and {@code host:port}. Other services keep their objects, and need no memory. */
    record Reaches(Map<String, Map<String, Doubt.Reach>> byService) {
        static final Reaches NONE = new Reaches(Map.of());

        Doubt.Reach of(String service, String hostPort) {
            return byService.getOrDefault(service, Map.of()).getOrDefault(hostPort, Doubt.Reach.UNKNOWN);
        }
    }

    Reaches reaches() {
        return reaches;
    }

    Set<String> servicesWithSuspects() {
        return withSuspects;
    }

    /** Returns the services that are probed, or that have suspects or an overruled record. */
    Set<String> services() {
        Set<String> all = new HashSet<>(reaches.byService().keySet());
        all.addAll(own.keySet());
        all.addAll(withSuspects);
        return all;
    }

    boolean isEmpty() {
        return reason == Doubt.Reason.NONE
                && withSuspects.isEmpty()
                && own.isEmpty()
                && reaches.byService().isEmpty();
    }

    /** Returns the services whose lists have to be marked again. */
    Set<String> update(Doubt.Reason nextReason, Reaches nextReaches) {
        Set<String> changed = new HashSet<>(reaches.byService().keySet());
        changed.addAll(nextReaches.byService().keySet());
        changed.removeIf(name -> reason == nextReason
                && Objects.equals(
                        reaches.byService().get(name), nextReaches.byService().get(name)));
        reason = nextReason;
        reaches = nextReaches;
        return changed;
    }

    /** See {@link EndpointTable#overrule}. Returns whether the list of its service has to be marked again. */
    boolean overrule(Instance latest, boolean written) {
        boolean known = own.getOrDefault(latest.service(), Map.of()).containsKey(latest.id());
        if (written && !known) {
            return false;
        }
        Map<String, Instance> byId = own.computeIfAbsent(latest.service(), name -> new HashMap<>());
        return !latest.equals(byId.put(latest.id(), latest));
    }

    /** Forgets the instances of this agent that overrule no record. */
    void forgetAgreed(TableSnapshot snapshot) {
        own.forEach((service, byId) -> {
            // During an outage, a list that is loaded later can still have the old record.
            if (snapshot.holds(service) || reason == Doubt.Reason.NONE) {
                byId.keySet()
                        .retainAll(snapshot.view(service).instances().stream()
                                .filter(one -> one.details().doubt().reason() == Doubt.Reason.OWN_CHECK)
                                .map(Instance::id)
                                .collect(Collectors.toSet()));
            }
        });
        own.values().removeIf(Map::isEmpty);
    }

    /** Returns the stored instances and the suspects of a service with their doubts. */
    List<Instance> mark(String service, List<Instance> instances) {
        if (instances.stream().anyMatch(one -> one.status() == Status.SUSPECT)) {
            withSuspects.add(service);
        } else {
            withSuspects.remove(service);
        }
        boolean probed = reaches.byService().containsKey(service);
        // Only the lists that are probed are marked again when the reason of the table ends.
        Doubt.Reason ofTable = probed ? reason : Doubt.Reason.NONE;
        boolean doubted = probed || withSuspects.contains(service) || own.containsKey(service);
        return doubted ? instances.stream().map(one -> mark(one, ofTable)).toList() : instances;
    }

    /** Returns a view of a site whose link is lost. {@link Ranks} has to know of that also before a client uses the service. */
    ServiceView ofLostLink(ServiceView view) {
        return reason == Doubt.Reason.LINK_LOST && reaches.byService().containsKey(view.name())
                ? view
                : view.with(view.instances().stream()
                        .map(one -> mark(one, Doubt.Reason.LINK_LOST))
                        .toList());
    }

    /** Whether two lists differ only in doubts that change no {@link Rank}. */
    static boolean haveSameEffect(List<Instance> first, List<Instance> second) {
        IntPredicate same = at -> {
            Instance one = first.get(at);
            Instance other = second.get(at);
            return Rank.of(one, Split.NONE) == Rank.of(other, Split.NONE)
                    && other.equals(one.withDetails(
                            one.details().withDoubt(other.details().doubt())));
        };
        return first.size() == second.size() && IntStream.range(0, first.size()).allMatch(same);
    }

    /** Returns why an endpoint is unconfirmed in a table that is unconfirmed for this reason. */
    static Doubt.Reason reasonOf(Instance endpoint, Doubt.Reason ofTable) {
        boolean expired = endpoint.status() == Status.SUSPECT && ofTable != Doubt.Reason.LINK_LOST;
        return expired ? Doubt.Reason.LEASE_EXPIRED : ofTable;
    }

    private Instance mark(Instance listed, Doubt.Reason ofTable) {
        Instance latest = own.getOrDefault(listed.service(), Map.of()).get(listed.id());
        if (latest != null && overrules(latest, listed)) {
            InstanceDetails details = listed.details()
                    .withChecks(latest.details().checks())
                    .withReason(latest.details().reason())
                    .withDoubt(new Doubt(Doubt.Reason.OWN_CHECK, Doubt.Reach.UNKNOWN));
            return listed.toBuilder()
                    .status(latest.status())
                    .tags(latest.tags())
                    .details(details)
                    .build();
        }
        Doubt.Reason why = reasonOf(listed, ofTable);
        if (why == Doubt.Reason.NONE || !listed.isEndpoint()) {
            return listed;
        }
        Doubt doubt = new Doubt(why, reaches.of(listed.service(), listed.hostPort()));
        return doubt.equals(listed.details().doubt())
                ? listed
                : listed.withDetails(listed.details().withDoubt(doubt));
    }

    private static boolean overrules(Instance latest, Instance listed) {
        boolean isOwn = listed.details().origin() == InstanceOrigin.AGENT
                && latest.agent().owns(listed.agent())
                && latest.hostPort().equals(listed.hostPort());
        boolean differs = listed.status() == Status.SUSPECT
                ? latest.status() == Status.CRITICAL || latest.status() == Status.DRAINING
                : latest.status() != listed.status() || !latest.tags().equals(listed.tags());
        return isOwn && differs;
    }
}
