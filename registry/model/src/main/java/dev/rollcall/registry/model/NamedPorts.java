package dev.rollcall.registry.model;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Validates the named ports of a service. The maps are immutable and keep their order. */
@API(status = API.Status.INTERNAL)
public final class NamedPorts {
    private static final int MAX = 32;

    private NamedPorts() {}

    static Map<String, Integer> copyOf(Map<String, Integer> ports) {
        if (ports instanceof SmallMap) {
            return ports;
        }
        Map<String, Integer> valid = Map.of();
        for (Map.Entry<String, Integer> port : ports.entrySet()) {
            valid = with(valid, port.getKey(), port.getValue());
        }
        return valid;
    }

    static Map<String, Integer> with(Map<String, Integer> ports, String given, int number) {
        String name = given.toLowerCase(Locale.ROOT);
        if (!isName(name)) {
            throw new InvalidServiceException("port name '" + JsonReader.shortened(given)
                    + "' is not valid: use 1 to 63 letters, digits and inner hyphens, starting with a letter");
        }
        HostPort.requirePort("the " + name + " port", number);
        Map<String, Integer> more = new LinkedHashMap<>(ports);
        if (more.put(name, number) != null) {
            throw new InvalidServiceException("the port '" + name + "' is named twice: give each port its own name");
        }
        if (more.size() > MAX) {
            throw new InvalidServiceException("too many named ports: use at most " + MAX);
        }
        return SmallMap.copyOf(more);
    }

    /**
     * Returns the ports that a client can select, of an object of numbers or of Consul's list. It leaves out the others, because releases
     * accept any such value. Consul's names may have underscores.
     */
    public static Map<String, Integer> usable(@Nullable Object json) {
        Map<String, Integer> ports = new LinkedHashMap<>();
        if (json instanceof JsonObject byName) {
            byName.forEach(port -> addUsable(ports, port.getKey(), port.getValue()));
        } else if (json instanceof JsonArray list) {
            for (Object element : list) {
                if (element instanceof JsonObject port && port.getValue("Name") instanceof String name) {
                    addUsable(ports, name, port.getValue("Port"));
                }
            }
        }
        return SmallMap.copyOf(ports);
    }

    private static void addUsable(Map<String, Integer> ports, String given, @Nullable Object value) {
        String name = given.toLowerCase(Locale.ROOT);
        boolean fits = ports.size() < MAX && isName(name.replace('_', '-'));
        if (fits && value instanceof Integer number && number >= 1 && number <= 65_535) {
            ports.putIfAbsent(name, number);
        }
    }

    /** The first letter tells {@code web:grpc} from {@code web:9090}. */
    private static boolean isName(String name) {
        return DnsLabel.isLegal(name) && Character.isLetter(name.charAt(0));
    }
}
