package dev.rollcall.agent.adapters.xds;

import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.model.Split;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Names the clusters among which gRPC divides the calls of a split.
 *
 * <p>Within one cluster, gRPC uses only the localities that are connected, so the first call of a channel goes to the fastest
 * endpoint, whatever its weight. Among weighted clusters it chooses before it connects (gRFC A28).
 */
final class Parts {
    /** The part of all endpoints of a service without a split. */
    static final String NONE = "";

    private static final String SEPARATOR = "|part=";
    private static final int TOTAL_WEIGHT = 100_000;

    private Parts() {}

    /** Names a result of {@link Split#partOf}. No label has an underscore. */
    static String name(String tag) {
        return tag.equals(Split.REST) ? "_rest" : Labels.of(tag);
    }

    static String cluster(String target, String part) {
        return target + SEPARATOR + part;
    }

    static String targetOf(String resource) {
        int at = resource.lastIndexOf(SEPARATOR);
        return at <= 0 ? resource : resource.substring(0, at);
    }

    static String partOf(String resource) {
        int at = resource.lastIndexOf(SEPARATOR);
        return at <= 0 ? NONE : resource.substring(at + SEPARATOR.length());
    }

    /** Returns the weight of each part that has some of these endpoints. */
    static Map<String, Integer> weights(Split split, List<Assignments.Endpoint> used) {

        Map<String, Integer> weights = new TreeMap<>();
        if (used.isEmpty()) {
            // A client keeps the endpoints of its clusters while a restarted agent has none, so the route must still
            // name them.
            Stream.concat(split.percents().keySet().stream(), Stream.of(Split.REST))
                    .filter(tag -> split.percentOf(tag) > 0)
                    .forEach(tag -> weights.put(name(tag), split.percentOf(tag)));
        }
        double total = used.stream().mapToDouble(one -> (double) one.weight()).sum();
        used.stream()
                .collect(Collectors.groupingBy(
                        Assignments.Endpoint::part, Collectors.summingDouble(one -> (double) one.weight())))
                .forEach((part, sum) -> weights.put(part, (int) Math.max(1, Math.round(TOTAL_WEIGHT * sum / total))));
        return weights;
    }
}
