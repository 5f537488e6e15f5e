package dev.rollcall.registry.local;

import dev.rollcall.registry.model.InstanceOverride;
import dev.rollcall.registry.model.InstanceOverride.Part;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Arrays;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.apiguardian.api.API;

/**
 * A change of the override of an instance.
 *
 * @param set the parts to set
 * @param ended the parts to end
 * @param reason why they end, for the history; may be empty
 * @param user who asks; empty without authentication
 */
@API(status = API.Status.INTERNAL)
public record OverrideChange(InstanceOverride set, Set<Part> ended, String reason, String user) {
    static final OverrideChange NONE = new OverrideChange(InstanceOverride.NONE, Set.of(), "", "");

    public OverrideChange {
        ended = Set.copyOf(ended);
        InstanceOverride.requireReason(reason);
    }

    JsonObject encode() {
        JsonObject json = JsonObject.of(
                "end", new JsonArray(ended.stream().sorted().map(Part::text).toList()), "reason", reason, "user", user);
        return set.isEmpty() ? json : json.put("set", set.encode());
    }

    /** @throws RuntimeException if a field is missing or invalid */
    static OverrideChange decode(JsonObject json) {
        JsonArray ended = json.getJsonArray("end");
        return new OverrideChange(
                InstanceOverride.decode(json.getJsonObject("set", new JsonObject())),
                Arrays.stream(Part.values())
                        .filter(part -> ended.contains(part.text()))
                        .collect(Collectors.toSet()),
                json.getString("reason", ""),
                Objects.requireNonNull(json.getString("user")));
    }
}
