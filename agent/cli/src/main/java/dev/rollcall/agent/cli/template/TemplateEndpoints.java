package dev.rollcall.agent.cli.template;

import dev.rollcall.client.wire.JsonMap;
import dev.rollcall.net.Authority;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Converts an endpoint list into the maps that a template sees. */
final class TemplateEndpoints {
    private TemplateEndpoints() {}

    /** As for gateways, a service without a port is no endpoint. */
    static List<Object> of(JsonMap event) {
        return event.require("endpoints").children("endpoints").stream()
                .filter(record -> record.number("port", 0) != 0)
                .sorted(Comparator.comparing(record -> record.text("id", "")))
                .<Object>map(TemplateEndpoints::endpoint)
                .toList();
    }

    /** Templates get every field that the agent sends. */
    private static Map<String, Object> endpoint(JsonMap record) {
        Map<String, Object> fields =
                new TreeMap<>(record.require("id").require("address").fields());
        int port = (int) record.number("port", 0);
        fields.put("port", port);
        fields.putIfAbsent("name", record.text("service", ""));
        fields.putIfAbsent("registeredId", record.text("id", ""));
        fields.put("hostport", new Authority(record.text("address", ""), port).toString());
        // Agents of 0.2.0 can send the weight 0, which nginx rejects.
        fields.put("weight", (int) Math.max(1, record.number("weight", 0)));
        fields.put("meta", new TreeMap<>(record.child("meta").fields()));
        fields.put("ports", new TreeMap<>(record.child("ports").fields()));
        return fields;
    }
}
