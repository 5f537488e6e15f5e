package dev.rollcall.registry.local;

import dev.rollcall.registry.check.CheckView;
import dev.rollcall.registry.model.InstanceOverride;
import dev.rollcall.registry.model.InstanceOverride.Part;
import dev.rollcall.registry.model.InvalidServiceException;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A request to the owner of an instance, in the field {@code request} of its record. The owner watches that key anyway, and its
 * permission is that of the service.
 *
 * <p>Each step is a conditional write. The sender adds the request, the owner marks it as accepted, applies it, and writes its
 * record without it. So a request that the sender has withdrawn is never applied, and an accepted one outlasts a crash.
 *
 * @param set the parts to set
 * @param ended the parts to end
 * @param publicKey asks for the state of the checks, see {@link SealedText}; empty for none
 * @param user who asks; empty without authentication
 * @param reply null until the owner has accepted the request; then the state of the checks, or empty
 */
record InstanceRequest(
        String id,
        InstanceOverride set,
        Set<Part> ended,
        String publicKey,
        String user,
        @Nullable String reply) {
    private static final String FIELD = "request";

    /** Of all targets and outputs, so that a record with a reply stays below its limit. */
    private static final int MAX_REPLY_CHARACTERS = 16 << 10;

    /** Returns the request in an instance record; null if there is none, or if it is not valid. */
    static @Nullable InstanceRequest in(String record) {
        if (!record.contains('"' + FIELD + '"')) {
            return null;
        }
        try {
            if (!(new JsonObject(record).getValue(FIELD) instanceof JsonObject json)) {
                return null;
            }
            JsonArray ended = json.getJsonArray("end");
            return new InstanceRequest(
                    Objects.requireNonNull(json.getString("id")),
                    InstanceOverride.decode(json.getJsonObject("set", new JsonObject())),
                    Arrays.stream(Part.values())
                            .filter(part -> ended.contains(part.text()))
                            .collect(Collectors.toSet()),
                    Objects.requireNonNull(json.getString("publicKey")),
                    Objects.requireNonNull(json.getString("user")),
                    json.getString("reply"));
        } catch (DecodeException | ClassCastException | NullPointerException | InvalidServiceException malformed) {
            // JsonObject reports nulls and values of the wrong type with these exceptions.
            return null;
        }
    }

    /** Returns a record with this request in place of any other. */
    String addTo(String record) {
        JsonObject json = JsonObject.of(
                "id",
                id,
                "end",
                new JsonArray(ended.stream().sorted().map(Part::text).toList()),
                "publicKey",
                publicKey,
                "user",
                user);
        if (!set.isEmpty()) {
            json.put("set", set.encode());
        }
        if (reply != null) {
            json.put("reply", reply);
        }
        return new JsonObject(record).put(FIELD, json).encode();
    }

    static String removeFrom(String record) {
        JsonObject json = new JsonObject(record);
        json.remove(FIELD);
        return json.encode();
    }

    /** Returns this request with the reply of an owner that has these checks. */
    InstanceRequest accept(List<CheckView> checks) {
        String sealed =
                publicKey.isEmpty() ? "" : SealedText.seal(toJson(checks).encode(), publicKey);
        return new InstanceRequest(id, set, ended, publicKey, user, sealed);
    }

    /** Returns the state of checks. Each gets an equal share of the limit. */
    static JsonArray toJson(List<CheckView> checks) {
        int share = MAX_REPLY_CHARACTERS / 2 / Math.max(1, checks.size());
        UnaryOperator<String> cut = text -> text.substring(0, Math.min(text.length(), share));
        return new JsonArray(checks.stream()
                .map(check -> check.toJson()
                        .put("id", check.id())
                        .put("target", cut.apply(check.target()))
                        .put("output", cut.apply(check.output())))
                .toList());
    }
}
