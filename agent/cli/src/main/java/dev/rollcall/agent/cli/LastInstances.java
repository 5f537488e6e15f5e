package dev.rollcall.agent.cli;

import dev.rollcall.registry.model.JsonReader;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Warns of what follows when a command takes instances out of traffic: a service has none left, or clients still call them. */
final class LastInstances {
    /** For all lookups together, because a script may be waiting to stop its host. */
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private static final Set<String> HEALTHY = Set.of("passing", "warning");

    private LastInstances() {}

    /** Never fails, because the change has been made. */
    static void warn(AgentHttp http, List<InstanceName> removed, Consumer<String> warnings) {
        warn(http, removed, "?all=true", "instances", (service, ids, list) -> warn(service, ids, list, warnings));
    }

    /** Warns of the keys that processes have written themselves, which a drain leaves. Never fails. */
    static void warnOfKeys(AgentHttp http, List<InstanceName> drained, Consumer<String> warnings) {
        warn(http, drained, "/keys", "keys", (service, ids, found) -> {
            Map<String, String> keys = found.textMap("keys");
            ids.stream()
                    .filter(keys::containsKey)
                    .forEach(id -> warnings.accept(service + "/" + id
                            + " still gets the calls of clients that read its key "
                            + keys.get(id) + ", which only its process withdraws: stop that, or let the clients read"
                            + " a prefix of 'rollcall publish' that it does not write"));
            if (!keys.keySet().containsAll(ids)) {
                found.texts("unread")
                        .forEach(prefix -> warnings.accept("if the process has a key of its own below " + prefix
                                + ", clients that read it still call; this agent may not read that prefix"));
            }
        });
    }

    private interface Examiner {
        void examine(InstanceName service, Set<String> ids, JsonReader response);
    }

    private static void warn(
            AgentHttp http, List<InstanceName> removed, String route, String field, Examiner examiner) {
        Map<InstanceName, Set<String>> services = removed.stream()
                .collect(Collectors.groupingBy(
                        one -> new InstanceName(one.service(), ""),
                        LinkedHashMap::new,
                        Collectors.mapping(InstanceName::id, Collectors.toSet())));
        long beganNanos = System.nanoTime();
        services.forEach((service, ids) -> {
            Duration left = TIMEOUT.minusNanos(System.nanoTime() - beganNanos);
            try {
                if (left.toMillis() > 0) {
                    examiner.examine(service, ids, http.send("GET", service.servicePath() + route, "", field, left));
                }
            } catch (CommandException e) {
                // A user who may change an instance need not be able to read its service.
            }
        });
    }

    /** @param removed the list can lag behind the change, so these ids never count */
    private static void warn(InstanceName service, Set<String> removed, JsonReader list, Consumer<String> warnings) {
        boolean served = AgentHttp.localInstances(list)
                .anyMatch(one -> HEALTHY.contains(one.text("status")) && !removed.contains(one.text("id")));
        if (!served) {
            List<String> sites = list.texts("failedOverTo");
            String effect = sites.isEmpty() ? "" : " at this site, and fails over to " + String.join(", ", sites);
            warnings.accept(service + " has no healthy instance left" + effect + ": see rollcall instances " + service);
        }
    }
}
