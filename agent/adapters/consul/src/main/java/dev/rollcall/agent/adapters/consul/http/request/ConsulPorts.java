package dev.rollcall.agent.adapters.consul.http.request;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Writes named ports as Consul's list {@code Ports}, which needs exactly one default. */
public final class ConsulPorts {
    private ConsulPorts() {}

    /** A default port without a name gets one that no other port can have, and that no client can select. */
    public static List<Map<String, Object>> of(Map<?, ?> ports, Object defaultPort) {
        List<Map<String, Object>> list = new ArrayList<>();
        int chosen = List.copyOf(ports.values()).indexOf(defaultPort);
        ports.forEach((name, port) -> list.add(port(name, port, list.size() == chosen)));
        if (chosen < 0 && !list.isEmpty()) {
            list.add(port("_default", defaultPort, true));
        }
        return list;
    }

    /** Sorted, so that all agents compute the same hash of a service. */
    private static Map<String, Object> port(Object name, Object port, boolean isDefault) {
        return new TreeMap<>(Map.of("Name", name, "Port", port, "Default", isDefault));
    }
}
