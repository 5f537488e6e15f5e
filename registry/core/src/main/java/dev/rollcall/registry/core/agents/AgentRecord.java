package dev.rollcall.registry.core.agents;

import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.AgentTrust;
import dev.rollcall.registry.model.DnsLabel;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.JsonInput;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.model.NodeState;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * What one run of an agent says about itself, in the key {@code rollcall/agents/<user>/<id>/<start>}. That key has no lease, so
 * that it outlasts a crash. A second one with {@link #ALIVE} appended has the agent's lease.
 *
 * @param address empty while it is unknown
 * @param role voter, learner or client
 * @param started null for a member that has written no record
 * @param services the names of its services
 * @param uses the services that its clients have used in the last hour
 * @param usesMore whether {@code uses} has reached its limit
 * @param vanished when its lease was found to have expired; null before
 * @param conflicts its instances, as {@code service/id}, that another agent has registered
 * @param datacenter as it was given; empty for none, and null if the agent has not told
 * @param seenAs the address that the members see, if it has instances at {@code address} behind a container's NAT; otherwise empty
 * @param trust its certificates and authorities
 */
public record AgentRecord(
        String id,
        String address,
        String role,
        String zone,
        String version,
        @Nullable Instant started,
        List<String> services,
        int instances,
        List<String> uses,
        boolean usesMore,
        @Nullable Instant vanished,
        NodeState node,
        List<String> conflicts,
        @Nullable String datacenter,
        String seenAs,
        AgentTrust trust) {
    public static final String PREFIX = "rollcall/agents/";
    public static final String ALIVE = "/alive";

    /** The value of the key {@link #ALIVE} after a stop with a handover; otherwise it is empty. */
    public static final String HANDED_OVER = "handover";

    /** Maximum number of {@link #services}, and of {@link #uses}. */
    public static final int MAX_NAMES = 1_000;

    public static final int MAX_CONFLICTS = 10;

    /** How long an agent that has vanished stays listed. */
    static final Duration VANISHED_FOR = Duration.ofHours(1);

    private static final int MAX_CHARACTERS = 288 << 10;

    /**
     * Returns the prefix that the agents of a user write.
     *
     * @param user empty for none
     */
    public static String prefixOf(String user) {
        return PREFIX + (user.isEmpty() ? "-" : URLEncoder.encode(user, StandardCharsets.UTF_8)) + "/";
    }

    /** Returns the key of a run of an agent. Each run has its own, so that two agents with one name do not compete. */
    public static String key(String user, AgentIdentity agent) {
        return prefixOf(user) + URLEncoder.encode(agent.id(), StandardCharsets.UTF_8) + "/" + agent.epoch();
    }

    /** Returns the part of a key that all runs of an agent share. */
    public static String agentOf(String key) {
        return key.substring(0, key.lastIndexOf('/') + 1);
    }

    public String encode() {
        JsonObject json = toJson().put("uses", new JsonArray(uses)).put("usesMore", usesMore);
        return (node.equals(NodeState.NONE) ? json : json.put("node", new JsonObject(node.encode()))).encode();
    }

    /** Returns the record without its uses and its node. */
    JsonObject toJson() {
        JsonObject json = JsonObject.of("id", id, "address", address, "role", role, "zone", zone, "version", version)
                .put("started", started == null ? null : started.toString())
                .put("services", new JsonArray(services))
                .put("instances", instances);
        if (datacenter != null) {
            json.put("datacenter", datacenter);
        }
        if (!seenAs.isEmpty()) {
            json.put("seenAs", seenAs);
        }
        if (!conflicts.isEmpty()) {
            json.put("conflicts", new JsonArray(conflicts));
        }
        trust.addTo(json);
        return vanished == null ? json : json.put("vanished", vanished.toString());
    }

    /** Returns null if a value is no record. Any client of the store may have written it. */
    static @Nullable AgentRecord decode(String value) {
        if (value.length() > MAX_CHARACTERS) {
            return null;
        }
        try {
            JsonReader json = new JsonReader(JsonInput.object("it", value)).require("instances");
            return new AgentRecord(
                    new AgentIdentity(json.text("id"), 0).id(),
                    text(json, "address"),
                    text(json, "role"),
                    text(json, "zone"),
                    text(json, "version"),
                    json.time("started"),
                    names(json, "services", DnsLabel::isLegal, MAX_NAMES),
                    json.number("instances"),
                    names(json, "uses", DnsLabel::isLegal, MAX_NAMES),
                    json.flag("usesMore"),
                    json.has("vanished") ? json.time("vanished") : null,
                    NodeState.decode(json.object("node")),
                    names(json, "conflicts", name -> name.matches("[a-z0-9-]{1,63}/[a-z0-9-]{1,63}"), MAX_CONFLICTS),
                    json.has("datacenter") ? text(json, "datacenter") : null,
                    text(json, "seenAs"),
                    AgentTrust.of(json));
        } catch (InvalidServiceException malformed) {
            return null;
        }
    }

    private static String text(JsonReader json, String field) {
        String text = json.text(field);
        return text.substring(0, Math.min(text.length(), 512));
    }

    private static List<String> names(JsonReader json, String field, Predicate<String> valid, int max) {
        return json.texts(field).stream().filter(valid).limit(max).toList();
    }

    /** Returns the record with other values of what a reader decides, and without its uses and its node. */
    AgentRecord shown(String newRole, List<String> readable) {
        Predicate<String> isReadable = name -> readable.contains(name.substring(0, name.indexOf('/')));
        return new AgentRecord(
                id,
                address,
                newRole,
                zone,
                version,
                started,
                readable,
                instances,
                List.of(),
                usesMore,
                vanished,
                NodeState.NONE,
                conflicts.stream().filter(isReadable).toList(),
                datacenter,
                seenAs,
                trust);
    }
}
