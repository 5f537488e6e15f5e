package dev.rollcall.agent.adapters.consul;

import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.model.CheckSummary;
import dev.rollcall.registry.model.NodeState;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Finds the health checks of a session in the records of its node's instances, and of the node itself. */
final class SessionChecks {
    private SessionChecks() {}

    /**
     * The state of the checks of a session.
     *
     * @param services names of the services that have the checks
     * @param ofNode whether a check is none of a service
     * @param failure Consul's text for the first check that is missing or critical; null if there is none
     * @param conclusive false if a check is missing or has no result yet, which a restart of its agent can cause
     * @param missing whether the failure is a missing check
     */
    record State(
            Set<String> services, boolean ofNode, @Nullable String failure, boolean conclusive, boolean missing) {}

    private record Claim(ServiceInstance instance, CheckSummary check) {}

    /** Searches these checks of the node, then these services. A warning is no failure, and neither is maintenance mode. */
    static State of(Session session, List<ServiceView> services, List<NodeState.Check> nodeChecks) {
        TreeSet<String> missing = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        missing.addAll(session.serviceChecks());
        boolean ofNode = nodeChecks.stream().anyMatch(check -> missing.contains(check.id()));
        for (NodeState.Check check : nodeChecks) {
            if (missing.remove(check.id()) && !check.status().getsTraffic()) {
                return critical(check.id(), check.status());
            }
        }
        Set<String> found = new HashSet<>();
        for (Claim claim : claims(session, services, missing)) {
            CheckSummary check = claim.check();
            if (missing.remove(check.id())) {
                found.add(claim.instance().service());
                if (!check.status().getsTraffic()) {
                    return critical(check.id(), check.status());
                }
            }
        }
        String failure = missing.isEmpty() ? null : "Missing check '" + missing.first() + "' registration";
        return new State(found, ofNode, failure, missing.isEmpty(), !missing.isEmpty());
    }

    /** Several services can claim an id. Those of an agent come first, then those that pass, so that no claim blocks a session. */
    private static List<Claim> claims(Session session, List<ServiceView> services, Set<String> ids) {
        return services.stream()
                .flatMap(service -> service.instances().stream())
                // The record of a suspect has expired.
                .filter(instance -> instance.status() != Status.SUSPECT
                        && session.isOf(instance.agent().id()))
                .flatMap(instance -> instance.details().checks().stream()
                        .filter(check -> ids.contains(check.id()))
                        .map(check -> new Claim(instance, check)))
                .sorted(Comparator.comparing(
                                (Claim claim) -> claim.instance().details().external())
                        .thenComparing(claim -> !claim.check().status().getsTraffic()))
                .toList();
    }

    private static State critical(String id, Status status) {
        return new State(Set.of(), false, "Check '" + id + "' is in critical state", status == Status.CRITICAL, false);
    }
}
