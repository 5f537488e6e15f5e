package dev.rollcall.registry.model;

import static dev.rollcall.registry.model.Validation.check;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Validates the named ports of a service. The maps are immutable and keep their order. */
public final class NamedPorts {
    private static final int MAX = 32;

    private NamedPorts() {}

    /** Parses the values of a flag that have the form {@code NAME=PORT}, and skips the others. */
    public static Map<String, Integer> ofFlag(List<String> values) {
        Map<String, Integer> ports = Map.of();
        for (String value : values) {
            String[] parts = value.split("=", 2);
            ports = parts.length == 1 ? ports : with(ports, parts[0].strip(), number(parts[1]));
        }
        return ports;
    }

    /** Returns the value of a flag that has no name, else the first port. */
    public static int defaultOfFlag(List<String> values) {
        List<String> plain =
                values.stream().filter(value -> !value.contains("=")).toList();
        check(plain.size() <= 1, "only one port can be the default: name the others, as in grpc=9090");
        return plain.isEmpty() ? ofFlag(values).values().stream().findFirst().orElse(0) : number(plain.get(0));
    }

    private static int number(String text) {
        try {
            return Integer.parseInt(text.strip());
        } catch (NumberFormatException malformed) {
            throw new InvalidServiceException("'" + text + "' is not a port: write 8080 or grpc=9090");
        }
    }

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
        check(!ports.containsKey(name), "the port '%s' is named twice: give each port its own name", name);
        check(ports.size() < MAX, "too many named ports: use at most " + MAX);
        Map<String, Integer> more = new LinkedHashMap<>(ports);
        more.put(name, number);
        return SmallMap.copyOf(more);
    }

    /**
     * Returns the ports that a client can select, of an object of numbers or of Consul's list. It leaves out the others, because a
     * stored record may have any such value. Consul's names may have underscores.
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
