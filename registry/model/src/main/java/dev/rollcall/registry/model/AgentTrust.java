package dev.rollcall.registry.model;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What an agent reports about its certificates, so that {@code doctor} can examine it without a connection to it. The lists have
 * short ids of outside authorities, and are empty if they are unknown or do not apply.
 *
 * @param enrolled whether it runs with {@code --init} or has joined with an invitation
 * @param insecure whether it is enrolled and has {@code --insecure}
 * @param outside whether it is enrolled and has certificates of an outside authority
 * @param servers the authorities that it trusts at the client ports of members
 * @param peers the authorities that it trusts at their peer ports
 * @param clients the authorities that its own client port trusts
 * @param chain those of the certificate that it presents at the client ports of members
 * @param expiring the end of that certificate if it is near or past; otherwise null
 */
public record AgentTrust(
        boolean enrolled,
        boolean insecure,
        boolean outside,
        List<String> servers,
        List<String> peers,
        List<String> clients,
        List<String> chain,
        @Nullable Instant expiring) {
    /** A longer list counts as unknown. */
    private static final int MAX_IDS = 16;

    private static final Predicate<String> IS_ID =
            Pattern.compile("[0-9a-f]{8}:[0-9a-f]{0,16}").asMatchPredicate();

    /** An agent without TLS, or one that reports nothing. */
    public static final AgentTrust NONE =
            new AgentTrust(false, false, false, List.of(), List.of(), List.of(), List.of(), null);

    private static final String FIELD = "trust";
    private static final int OBJECT_BYTES = 160;
    private static final int ID_BYTES = 80;

    public AgentTrust {
        servers = known(servers);
        peers = known(peers);
        clients = known(clients);
        chain = known(chain);
    }

    private static List<String> known(List<String> ids) {
        return ids.size() <= MAX_IDS && ids.stream().allMatch(IS_ID) ? ids : List.of();
    }

    /** Reads the field of {@link #addTo}. Any client of the store may have written it. */
    public static AgentTrust of(JsonReader agent) {
        try {
            JsonReader json = agent.child(FIELD);
            return json.source().isEmpty()
                    ? NONE
                    : new AgentTrust(
                            json.flag("enrolled"),
                            json.flag("insecure"),
                            json.flag("outside"),
                            json.texts("servers"),
                            json.texts("peers"),
                            json.texts("clients"),
                            json.texts("chain"),
                            json.has("expiring") ? json.time("expiring") : null);
        } catch (InvalidServiceException malformed) {
            return NONE;
        }
    }

    /** Adds a field to the description of an agent, unless there is nothing to report. Returns that description. */
    public JsonObject addTo(JsonObject agent) {
        JsonObject json = JsonObject.of("enrolled", enrolled, "insecure", insecure, "outside", outside)
                .put("servers", new JsonArray(servers))
                .put("peers", new JsonArray(peers))
                .put("clients", new JsonArray(clients))
                .put("chain", new JsonArray(chain))
                .put("expiring", expiring == null ? null : expiring.toString());
        json.getMap()
                .values()
                .removeIf(value -> value == null
                        || Boolean.FALSE.equals(value)
                        || (value instanceof JsonArray ids && ids.isEmpty()));
        return json.isEmpty() ? agent : agent.put(FIELD, json);
    }

    /** Returns the estimated memory that a record needs for this value. */
    public long heapBytes() {
        long ids =
                Stream.of(servers, peers, clients, chain).mapToLong(List::size).sum();
        return equals(NONE) ? 0 : OBJECT_BYTES + ID_BYTES * ids;
    }
}
