package dev.rollcall.registry.model;

import static dev.rollcall.registry.model.Validation.check;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * The metadata and the checks of a host, which Consul calls a node. The record of each instance on it has a copy, so that the
 * list of one service is complete without the list of all nodes.
 *
 * @param id a UUID; empty to derive it from the name
 * @param taggedAddresses empty to derive them from the address
 */
public record NodeState(
        String id, Map<String, String> meta, Map<String, String> taggedAddresses, List<NodeState.Check> checks) {
    public static final NodeState NONE = new NodeState("", Map.of(), Map.of(), List.of());

    /** Id of the check that stands for the maintenance mode. */
    public static final String MAINTENANCE = "_node_maintenance";

    /** Id of the check that shows whether an agent runs. Only one that a client has registered is stored. */
    public static final String AGENT_CHECK = "serfHealth";

    /** Stored form: up to 0.5.0, {@link #AGENT_CHECK} is stored under this id. */
    private static final String STORED_AGENT_CHECK = "_serfHealth";

    /** Maximum number of checks, without {@link #MAINTENANCE}. */
    public static final int MAX_CHECKS = 32;

    private static final String UUID_PATTERN = "[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}";
    private static final int MAX_PAIRS = 64;
    private static final int MAX_PAIR_BYTES = 16 << 10;
    private static final int MAX_ID_BYTES = 256;
    private static final int MAX_TEXT_BYTES = 1 << 10;

    /** A check of a node. Longer texts are truncated. */
    public record Check(String id, String name, String type, Status status, String notes, String output) {
        public Check {
            boolean fits = !id.isEmpty() && Footprint.inJson(id) <= MAX_ID_BYTES;
            check(fits, "the id of a check of a node has 1 to " + MAX_ID_BYTES + " bytes");
            id = id.equals(STORED_AGENT_CHECK) ? AGENT_CHECK : id;
            name = truncated(name, MAX_ID_BYTES);
            type = truncated(type, MAX_ID_BYTES / 8);
            notes = truncated(notes, MAX_TEXT_BYTES);
            output = truncated(output, MAX_TEXT_BYTES);
        }

        public boolean isMaintenance() {
            return id.equals(MAINTENANCE);
        }
    }

    /** @throws InvalidServiceException if a limit is exceeded */
    public NodeState {
        id = id.toLowerCase(Locale.ROOT);
        check(id.isEmpty() || id.matches(UUID_PATTERN), "Bad node ID: use a UUID, or leave it out");
        meta = pairs("Node metadata", meta);
        taggedAddresses = pairs("Tagged addresses", taggedAddresses);
        if (checks.stream().filter(check -> !check.isMaintenance()).count() > MAX_CHECKS
                || checks.stream().map(Check::id).distinct().count() < checks.size()) {
            throw new InvalidServiceException("a node has at most " + MAX_CHECKS + " checks, each with its own id");
        }
        checks = List.copyOf(checks);
    }

    private static Map<String, String> pairs(String what, Map<String, String> pairs) {
        if (pairs.isEmpty()) {
            return Map.of();
        }
        check(pairs.size() <= MAX_PAIRS, "%s cannot contain more than " + MAX_PAIRS + " key/value pairs", what);
        long bytes = pairs.entrySet().stream()
                .mapToLong(pair -> Footprint.inJson(pair.getKey()) + Footprint.inJson(pair.getValue()))
                .sum();
        boolean valid = bytes <= MAX_PAIR_BYTES && !pairs.containsKey("");
        check(valid, "%s cannot contain an empty key, or more than " + MAX_PAIR_BYTES + " bytes", what);
        return Collections.unmodifiableMap(new TreeMap<>(pairs));
    }

    private static String truncated(String text, int maxBytes) {
        String kept = text;
        while (Footprint.inJson(kept) > maxBytes) {
            int length = Math.min(maxBytes, kept.length() * 3 / 4);
            kept = kept.substring(0, Character.isHighSurrogate(kept.charAt(length - 1)) ? length - 1 : length);
        }
        return kept;
    }

    public NodeState withChecks(List<Check> others) {
        return new NodeState(id, meta, taggedAddresses, others);
    }

    /** Returns the statuses that the instances on this node share. The maintenance mode drains them instead. */
    public List<Status> statuses() {
        return checks.stream()
                .filter(check -> !check.isMaintenance())
                .map(Check::status)
                .toList();
    }

    /** Returns why an instance has a status, if a check of this node is the cause; otherwise an empty text. */
    public String reason(Status status) {
        return checks.stream()
                .filter(check -> status != Status.PASSING && check.status() == status && !check.isMaintenance())
                .map(check -> "the check " + check.id() + " of its node is " + status.text())
                .findFirst()
                .orElse("");
    }

    /** Returns a JSON object; an empty text for {@link #NONE}. */
    public String encode() {
        if (equals(NONE)) {
            return "";
        }
        JsonArray encoded = new JsonArray();
        checks.forEach(check -> encoded.add(new JsonObject()
                .put("id", check.id())
                .put("name", check.name())
                .put("type", check.type())
                .put("status", check.status().text())
                .put("notes", check.notes())
                .put("output", check.output())));
        JsonObject json = JsonObject.of("id", id, "meta", meta, "taggedAddresses", taggedAddresses, "checks", encoded);
        return json.encode();
    }

    /**
     * Reads the result of {@link #encode}.
     *
     * @throws InvalidServiceException if the text is not valid
     */
    public static NodeState decode(String text) {
        return text.isEmpty() ? NONE : decode(JsonInput.object("node", text));
    }

    /** @throws InvalidServiceException if a field is not valid */
    public static NodeState decode(JsonObject json) {
        return json.isEmpty() ? NONE : new RecordDecoder(json).node();
    }
}
