package dev.rollcall.registry.core.register;

import dev.rollcall.registry.model.InstanceOverride;
import dev.rollcall.registry.model.InstanceOverride.Origin;
import dev.rollcall.registry.model.InstanceOverride.Part;
import dev.rollcall.registry.model.JsonReader;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * A change of the override of an instance.
 *
 * @param set the parts to set
 * @param ended the parts to end
 * @param reason why they end, for the history; may be empty
 * @param user who asks; empty without authentication
 */
public record OverrideChange(InstanceOverride set, Set<Part> ended, String reason, String user) {
    public static final OverrideChange NONE = new OverrideChange(InstanceOverride.NONE, Set.of(), "", "");

    private static final long MAX_TRANSIT_SECONDS = 10;

    public OverrideChange {
        ended = Set.copyOf(ended);
        InstanceOverride.requireReason(reason);
    }

    /**
     * Returns the change with its times on the clock of the receiver, so that each part lasts as long as the sender has meant. A
     * small difference of the clocks is the time in transit, and leaves the requested end as it is.
     */
    public OverrideChange receivedAt(Instant now) {
        Map<Part, Origin> parts = new HashMap<>(set.parts());
        parts.replaceAll((part, sent) -> {
            if (sent.until() == null) {
                return sent;
            }
            // In seconds first: the nanoseconds between the times of an untrusted record can overflow.
            long seconds = sent.until().getEpochSecond() - sent.since().getEpochSecond();
            long offsetSeconds = Math.abs(now.getEpochSecond() - sent.since().getEpochSecond());
            boolean inTransit = offsetSeconds <= Math.min(MAX_TRANSIT_SECONDS, seconds / 10);
            if (seconds < 0 || seconds > Integer.MAX_VALUE || inTransit) {
                return sent;
            }
            Instant until = now.plus(Duration.between(sent.since(), sent.until()));
            return new Origin(sent.reason(), sent.user(), sent.agent(), now, until);
        });
        return new OverrideChange(new InstanceOverride(parts, set.weight(), set.tags()), ended, reason, user);
    }

    JsonObject encode() {
        JsonObject json = JsonObject.of(
                "end", new JsonArray(ended.stream().sorted().map(Part::text).toList()), "reason", reason, "user", user);
        return set.isEmpty() ? json : json.put("set", set.encode());
    }

    static OverrideChange decode(JsonReader json) {
        json.require("end", "user");
        Set<Part> ended = EnumSet.allOf(Part.class);
        ended.removeIf(part -> !json.texts("end").contains(part.text()));
        InstanceOverride set = InstanceOverride.decode(json.object("set"));
        return new OverrideChange(set, ended, json.text("reason"), json.text("user"));
    }
}
