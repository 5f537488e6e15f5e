package dev.rollcall.registry.core.register;

import dev.rollcall.registry.core.checks.CheckView;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.JsonReader;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A request to the owner of an instance, in the field {@code request} of its record. The owner watches that key anyway, and its
 * permission is that of the service.
 *
 * <p>Each step is a conditional write. The sender adds the request, the owner marks it as accepted, applies it, and writes its
 * record without it. So a request that the sender has withdrawn is never applied, and an accepted one outlasts a crash.
 *
 * @param publicKey asks for the state of the checks, see {@link SealedText}; empty for none
 * @param reply null until the owner has accepted the request; then the state of the checks, or empty
 * @param drainDelayMs that of the owner, once it has accepted the request
 */
public record InstanceRequest(
        String id,
        OverrideChange change,
        String publicKey,
        @Nullable String reply,
        long drainDelayMs) {
    private static final String FIELD = "request";

    /** Of all targets and outputs, so that a record with a reply stays below its limit. */
    private static final int MAX_REPLY_CHARACTERS = 16 << 10;

    /** Returns the request in an instance record; null if there is none, or if it is not valid. */
    public static @Nullable InstanceRequest in(String record) {
        if (!record.contains('"' + FIELD + '"')) {
            return null;
        }
        try {
            JsonReader json =
                    new JsonReader(new JsonObject(record)).child(FIELD).require("id", "publicKey");
            String id = json.text("id");
            OverrideChange change = OverrideChange.decode(json);
            String key = json.text("publicKey");
            return new InstanceRequest(id, change, key, json.textOrNull("reply"), json.longNumber("drainDelayMs"));
        } catch (DecodeException | InvalidServiceException malformed) {
            return null;
        }
    }

    /** Returns a record with this request in place of any other. */
    public String addTo(String record) {
        JsonObject json = change.encode().put("id", id).put("publicKey", publicKey);
        if (reply != null) {
            json.put("reply", reply).put("drainDelayMs", drainDelayMs);
        }
        return new JsonObject(record).put(FIELD, json).encode();
    }

    static String removeFrom(String record) {
        JsonObject json = new JsonObject(record);
        json.remove(FIELD);
        return json.encode();
    }

    /** Returns this request with the reply of an owner that has these checks and this drain delay. */
    public InstanceRequest accept(List<CheckView> checks, long delayMs) {
        String sealed =
                publicKey.isEmpty() ? "" : SealedText.seal(toJson(checks).encode(), publicKey);
        return new InstanceRequest(id, change, publicKey, sealed, delayMs);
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
