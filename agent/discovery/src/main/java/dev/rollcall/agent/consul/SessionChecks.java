package dev.rollcall.agent.consul;

import dev.rollcall.registry.model.CheckSummary;
import dev.rollcall.registry.model.Instance;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.table.ServiceView;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Finds the health checks of a session in the records of its node's instances. */
final class SessionChecks {
    private SessionChecks() {}

    /**
     * The state of the checks of a session.
     *
     * @param services names of the services that have the checks
     * @param failure Consul's text for the first check that is missing or critical; null if there is none
     * @param conclusive false if a check is missing or has no result yet, which a restart of its agent can cause
     */
    record State(Set<String> services, @Nullable String failure, boolean conclusive) {}

    /** Searches these services. A warning is no failure, and neither is maintenance mode. */
    static State of(Session session, List<ServiceView> services) {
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
                            return new State(
                                    found,
                                    "Check '" + check.id() + "' is in critical state",
                                    check.status() == Status.CRITICAL);
                        }
                    }
                }
            }
        }
        return new State(
                found,
                missing.isEmpty()
                        ? null
                        : "Missing check '" + missing.iterator().next() + "' registration",
                missing.isEmpty());
    }
}
