package dev.rollcall.client.wire;

import dev.rollcall.client.balance.Placement;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The content of an event.
 *
 * @param items the endpoints of a target, or the names of all services
 * @param standby endpoints of the next failover site, for requests that can reach none of the items
 * @param otherSites the sites, besides this one, whose endpoints are among the items
 * @param whyEmpty the agent's message for a list without endpoints; otherwise empty
 */
public record Listing<T>(List<T> items, List<T> standby, Set<String> otherSites, String whyEmpty) {
    /** Creates a listing of this site alone. */
    public Listing(List<T> items) {
        this(items, List.of(), Set.of(), "");
    }

    /** Returns the message for a request that finds no endpoint. */
    public String noEndpoints(String target) {
        return "service " + target + " has no endpoints" + (whyEmpty.isEmpty() ? "" : ": " + whyEmpty);
    }

    /** Returns the items, followed by the standby. */
    public List<T> withStandby() {
        return standby.isEmpty()
                ? items
                : Stream.concat(items.stream(), standby.stream()).toList();
    }

    /** Returns the placement of each server by its key. */
    public Map<String, Placement> placements(Function<T, String> key, Function<T, String> site) {
        Map<String, Placement> placements = new HashMap<>();
        standby.forEach(server -> placements.put(key.apply(server), Placement.STANDBY));
        for (T server : items) {
            boolean remote = otherSites.contains(site.apply(server));
            placements.put(key.apply(server), remote ? Placement.REMOTE : Placement.LOCAL);
        }
        return placements;
    }

    /** Reads the endpoints of a target. The reader converts the records of one list. */
    public static <T> Listing<T> ofEndpoints(JsonMap event, Function<List<JsonMap>, List<T>> reader) {
        return new Listing<>(
                reader.apply(event.children("endpoints")),
                reader.apply(event.children("standby")),
                Set.copyOf(event.texts("failedOverTo")),
                event.text("message", ""));
    }
}
