package dev.rollcall.agent.adapters.http.discovery;

import dev.rollcall.registry.model.ServiceInstance;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.regex.Pattern;

/**
 * Encodes instances as scrape targets. Source: Prometheus, "HTTP SD"; tags are written as {@code consul_sd} does it.
 */
final class PrometheusTargets {
    private static final String PREFIX = "__meta_rollcall_";
    private static final Pattern NOT_IN_LABEL_NAMES = Pattern.compile("[^a-zA-Z0-9_]");

    private PrometheusTargets() {}

    static String encode(ServiceInstance instance) {
        JsonObject labels = new JsonObject()
                .put(PREFIX + "service", instance.service())
                .put(PREFIX + "id", instance.id())
                .put(PREFIX + "name", instance.registeredName())
                .put(PREFIX + "registered_id", instance.registeredId())
                .put(PREFIX + "status", instance.status().text())
                .put(PREFIX + "zone", instance.zone())
                .put(PREFIX + "agent", instance.agent().id())
                // With a comma on both sides of each tag, a regular expression finds whole tags.
                .put(PREFIX + "tags", instance.tags().isEmpty() ? "" : "," + String.join(",", instance.tags()) + ",");
        if (!instance.site().isEmpty()) {
            labels.put(PREFIX + "site", instance.site());
        }
        instance.meta()
                .forEach((key, value) -> labels.put(
                        PREFIX + "meta_" + NOT_IN_LABEL_NAMES.matcher(key).replaceAll("_"), value));
        instance.ports()
                .forEach((name, port) -> labels.put(PREFIX + "port_" + name.replace('-', '_'), port.toString()));
        return JsonObject.of("targets", JsonArray.of(instance.hostPort()), "labels", labels)
                .encode();
    }
}
