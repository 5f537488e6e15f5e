package dev.rollcall.agent.consul;

import dev.rollcall.registry.model.CheckSummary;
import dev.rollcall.registry.model.Instance;
import dev.rollcall.registry.model.NodeState;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.table.ServiceView;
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
     */
    record State(
            Set<String> services, boolean ofNode, @Nullable String failure, boolean conclusive) {}

    /** Searches these services, then these checks of the node. A warning is no failure, and neither is maintenance mode. */
    static State of(Session session, List<ServiceView> services, List<NodeState.Check> nodeChecks) {
        Set<String> missing = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        missing.addAll(session.serviceChecks());
        Set<String> found = new HashSet<>();
        for (ServiceView service : services) {
            for (Instance instance : service.instances()) {
                // The record of a suspect has expired.
                if (instance.status() == Status.SUSPECT
                        || !session.isOf(instance.agent().id())) {
                    continue;
                }
                for (CheckSummary check : instance.details().checks()) {
                    if (missing.remove(check.id())) {
                        found.add(service.name());
                        if (!check.status().getsTraffic()) {
                            return critical(check.id(), check.status());
                        }
                    }
                }
            }
        }
        boolean ofNode = !missing.isEmpty();
        for (NodeState.Check check : nodeChecks) {
            if (missing.remove(check.id()) && !check.status().getsTraffic()) {
                return critical(check.id(), check.status());
            }
        }
        return new State(
                found,
                ofNode,
                missing.isEmpty()
                        ? null
                        : "Missing check '" + missing.iterator().next() + "' registration",
                missing.isEmpty());
    }

    private static State critical(String id, Status status) {
        return new State(Set.of(), false, "Check '" + id + "' is in critical state", status == Status.CRITICAL);
    }
}
