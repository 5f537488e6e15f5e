package dev.rollcall.agent.cli;

import dev.rollcall.registry.model.JsonReader;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Warns of services whose last healthy instance a command has taken out of traffic. */
final class LastInstances {
    /** For all lookups together, because a script may be waiting to stop its host. */
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private static final Set<String> HEALTHY = Set.of("passing", "warning");

    private LastInstances() {}

    /** Never fails, because the change has been made. */
    static void warn(AgentHttp http, List<InstanceName> removed, Consumer<String> warnings) {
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
                    String path = service.servicePath() + "?all=true";
                    warn(service, ids, http.send("GET", path, "", "instances", left), warnings);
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
