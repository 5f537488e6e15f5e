package dev.rollcall.common.registration;

import dev.rollcall.net.Authority;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Translates a registration for agents before 0.3.0, which take it only through Consul's API. */
final class ConsulFallback {
    /** Rollcall's weight for each unit of Consul's. */
    private static final int WEIGHT_UNIT = 100;

    /** The other keys differ only in case, which that API ignores. */
    private static final Map<String, String> RENAMED = Map.of(
            "command", "Args",
            "headers", "Header",
            "rise", "SuccessBeforePassing",
            "fall", "FailuresBeforeCritical",
            "initial-status", "Status",
            "deregister-after", "DeregisterCriticalServiceAfter");

    private ConsulFallback() {}

    static Map<String, Object> service(Map<String, Object> entry, List<Map<String, Object>> checks) {
        Map<String, Object> service = new HashMap<>(entry);
        service.put("checks", checks.stream().map(ConsulFallback::check).toList());
        if (service.remove("zone") instanceof String zone) {
            service.put("Locality", Map.of("Zone", zone));
        }
        if (service.remove("ports") instanceof Map<?, ?> ports && !ports.isEmpty()) {
            service.put("Ports", ConsulPorts.of(ports, entry.getOrDefault("port", 0)));
        }
        if (service.remove("wan-address") instanceof String text) {
            Authority wan = Authority.parseWan(text);
            Map<String, ?> tagged = Map.of("Address", wan.host(), "Port", Math.max(0, wan.port()));
            service.put("TaggedAddresses", Map.of("wan", tagged));
        }
        // Those agents have no warm-up.
        service.remove("warm-up");
        int weight = service.remove("weight") instanceof Integer given ? given : WEIGHT_UNIT;
        // Agents before 0.2.0 know only the first form.
        if (weight % WEIGHT_UNIT == 0) {
            service.put("Weights", Map.of("Passing", weight / WEIGHT_UNIT, "Warning", weight / WEIGHT_UNIT));
        } else {
            service.put("RollcallWeight", weight);
        }
        return service;
    }

    private static Map<String, Object> check(Map<String, Object> entry) {
        // That API has other defaults than Rollcall.
        Map<String, Object> check = new HashMap<>(Map.of("SuccessBeforePassing", 2, "FailuresBeforeCritical", 3));
        check.putAll(Map.of("interval", "2s", "timeout", entry.containsKey("command") ? "10s" : "1s"));
        check.put("DisableRedirects", true);
        entry.forEach((key, value) -> check.put(RENAMED.getOrDefault(key, key), value));
        if (check.remove("tls-verify") instanceof Boolean verify) {
            check.putAll(Map.of("TCPUseTLS", true, "GRPCUseTLS", true, "TLSSkipVerify", !verify));
        }
        // Those agents know a heartbeat by its name, and then let checks without a status begin as starting.
        check.remove("heartbeat");
        check.remove("Status", "starting");
        return check;
    }
}
