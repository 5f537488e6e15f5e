package dev.rollcall.agent.adapters.consul;

import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.model.NodeState;
import dev.rollcall.registry.platform.settings.GoDuration;
import dev.rollcall.registry.platform.settings.Spelling;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The parameters of a session to create, with Consul's defaults. Unlike Consul, it rejects invalid ones with status 400.
 *
 * @param ttl the TTL as requested; null if it has no TTL
 */
record SessionRequest(
        JsonObject definition, Duration lockDelay, @Nullable Duration ttl) {

    private static final Duration MIN_TTL = Duration.ofSeconds(10);
    private static final Duration MAX_TTL = Duration.ofDays(1);
    private static final Duration DEFAULT_LOCK_DELAY = Duration.ofSeconds(15);
    private static final Duration MAX_LOCK_DELAY = Duration.ofSeconds(60);
    /** Numbers below it are seconds, others nanoseconds. */
    private static final long MIN_NANOS = 1_000;

    private static final int MAX_TEXT = 512;
    private static final int MAX_CHECKS = 64;

    private static final List<String> FIELDS = List.of(
            "Name",
            "Node",
            "TTL",
            "Behavior",
            "LockDelay",
            "Checks",
            "NodeChecks",
            "ServiceChecks",
            "Namespace",
            "Partition");

    /**
     * Parses the body of a request. Field names are case-insensitive. Each field is removed as it is read.
     *
     * @param node name of this agent
     */
    static SessionRequest parse(JsonObject body, String id, String node) {
        Map<String, Object> fields = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        body.forEach(field -> {
            if (field.getValue() != null) {
                fields.put(field.getKey(), field.getValue());
            }
        });
        String behavior = text(fields, "Behavior", "release");
        if (!behavior.equals("release") && !behavior.equals("delete")) {
            throw invalid("Behavior", "release or delete");
        }
        String ttlText = text(fields, "TTL", "");
        Duration ttl = ttlText.isEmpty() ? Duration.ZERO : duration("TTL", ttlText);
        if (!ttl.isZero() && (ttl.compareTo(MIN_TTL) < 0 || ttl.compareTo(MAX_TTL) > 0)) {
            throw invalid("TTL", "10s to 24h");
        }
        Duration lockDelay = lockDelay(fields.remove("lockdelay"));
        // The old field adds to the default of NodeChecks. Only an empty list removes it.
        JsonArray checks = checks(fields, "Checks");
        JsonArray nodeChecks = checks(fields, "NodeChecks");
        if (nodeChecks == null) {
            nodeChecks = checks != null && checks.isEmpty() ? checks : JsonArray.of(NodeState.AGENT_CHECK);
        }
        JsonObject definition = new JsonObject()
                .put("ID", id)
                .put("Name", text(fields, "Name", ""))
                .put("Node", text(fields, "Node", node))
                .put("LockDelay", lockDelay.toNanos())
                .put("Behavior", behavior)
                .put("TTL", ttl.isZero() ? "" : ttlText)
                .put("NodeChecks", nodeChecks)
                .put("ServiceChecks", checks(fields, "ServiceChecks"));
        if (checks != null && !checks.isEmpty()) {
            definition.put("Checks", checks);
        }
        refuseScopes(fields);
        refuseMisspelt(fields.keySet());
        return new SessionRequest(definition, lockDelay, ttl.isZero() ? null : ttl);
    }

    private static void refuseScopes(Map<String, Object> fields) {
        fields.forEach((name, value) -> {
            if (Scopes.FIELDS.stream().anyMatch(name::equalsIgnoreCase) && !Scopes.isDefault(value)) {
                throw new RefusedOperation(RefusedOperation.Kind.INVALID, name + " is not supported: " + Scopes.ADVICE);
            }
        });
    }

    /** Consul accepts unknown fields in sessions, so only those that look like a known one are refused. */
    private static void refuseMisspelt(Set<String> unread) {
        for (String name : unread) {
            String meant = Spelling.variantOf(name, FIELDS);
            if (meant != null && !meant.equalsIgnoreCase(name)) {
                throw new RefusedOperation(
                        RefusedOperation.Kind.INVALID,
                        "Request decode failed: unknown field " + Json.encode(JsonReader.shortened(name))
                                + ": did you mean " + meant + "?");
            }
        }
    }

    private static String text(Map<String, Object> fields, String name, String absent) {
        Object value = Objects.requireNonNullElse(fields.remove(name), "");
        if (!(value instanceof String text) || text.length() > MAX_TEXT) {
            throw invalid(name, "a text of at most " + MAX_TEXT + " characters");
        }
        return text.isEmpty() ? absent : text;
    }

    private static Duration duration(String name, String text) {
        Duration duration = GoDuration.parse(text);
        if (duration == null) {
            throw invalid(name, "a number with a unit, for example 15s");
        }
        return duration;
    }

    private static Duration lockDelay(@Nullable Object value) {
        Duration delay = DEFAULT_LOCK_DELAY;
        if (value instanceof Number number) {
            long nanos = number.longValue();
            delay = nanos < MIN_NANOS ? Duration.ofSeconds(nanos) : Duration.ofNanos(nanos);
        } else if (value != null) {
            delay = duration("LockDelay", String.valueOf(value));
        }
        if (delay.isNegative()) {
            throw invalid("LockDelay", "0s to 60s");
        }
        return delay.compareTo(MAX_LOCK_DELAY) > 0 ? MAX_LOCK_DELAY : delay;
    }

    /** Returns a list of checks; null if the field is absent. */
    private static @Nullable JsonArray checks(Map<String, Object> fields, String name) {
        Object value = fields.remove(name);
        if (value == null) {
            return null;
        }
        if (value instanceof JsonArray checks
                && checks.size() <= MAX_CHECKS
                && checks.encode().length() <= MAX_CHECKS * MAX_TEXT) {
            for (Object check : checks) {
                if (Session.checkId(check).isEmpty()) {
                    throw invalid(name, "the id of a check in each element");
                }
                if (check instanceof JsonObject object) {
                    refuseScopes(object.getMap());
                }
            }
            return checks;
        }
        throw invalid(name, "a list of at most " + MAX_CHECKS + " checks");
    }

    private static RefusedOperation invalid(String name, String valid) {
        return new RefusedOperation(RefusedOperation.Kind.INVALID, "Invalid " + name + ": use " + valid);
    }
}
