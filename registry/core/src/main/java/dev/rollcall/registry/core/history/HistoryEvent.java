package dev.rollcall.registry.core.history;

import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.model.Status;
import io.vertx.core.json.JsonObject;
import java.util.stream.Stream;

/**
 * A recorded change, or several changes of an instance that changes too often.
 *
 * @param sequence position in the history of all services; unique, higher for later events
 * @param timeMs when the recorder received the change, in milliseconds since 1970
 * @param late whether the change happened earlier than {@code timeMs}, at a time when no agent recorded changes
 * @param count number of changes; {@code change} is the last of them
 * @param untilMs time of the last change
 */
public record HistoryEvent(long sequence, long timeMs, boolean late, int count, long untilMs, InstanceChange change) {

    /** Returns an event of one change. */
    static HistoryEvent of(long sequence, long timeMs, boolean late, InstanceChange change) {
        return new HistoryEvent(sequence, timeMs, late, 1, timeMs, change);
    }

    /** Returns this event extended by a later one. */
    HistoryEvent plus(HistoryEvent later) {
        return new HistoryEvent(sequence, timeMs, late || later.late, count + later.count, later.untilMs, later.change);
    }

    JsonObject encode() {
        JsonObject json = change.addTo(JsonObject.of("sequence", sequence, "time", timeMs));
        if (late) {
            json.put("late", true);
        }
        if (count > 1) {
            json.put("count", count).put("until", untilMs);
        }
        return json;
    }

    /** Stored form: up to 0.5.0, an event of these types is stored as "deregistered" or "changed", with its type as a flag. */
    private static EventType typeOf(JsonReader json) {
        return Stream.of(EventType.CONFIRMED, EventType.SPLIT, EventType.FAILOVER, EventType.SITE, EventType.PROTECT)
                .filter(type -> json.flag(type.text()))
                .findFirst()
                .orElseGet(() -> EventType.parse(json.text("event")));
    }

    /** Stored form: an event that is stored as "changed" with a flag has the status "draining", which means nothing. */
    private static Status statusOf(JsonReader json, EventType type) {
        boolean flagged = json.flag(type.text()) && json.text("event").equals(EventType.CHANGED.text());
        return flagged ? Status.PASSING : Status.parse(json.text("status"));
    }

    /** Decodes {@link #encode}. Throws a {@link RuntimeException} if the value is not an event. */
    static HistoryEvent decode(JsonObject encoded) {
        JsonReader json = new JsonReader(encoded).require("time", "sequence", "revision", "service", "instance");
        long timeMs = json.longNumber("time");
        EventType type = typeOf(json);
        long untilMs = json.has("until") ? json.longNumber("until") : timeMs;
        int count = json.number("count", 1);
        InstanceChange change = new InstanceChange(
                json.longNumber("revision"),
                json.text("service"),
                json.text("instance"),
                json.text("address"),
                type,
                statusOf(json, type),
                json.text("agent"),
                json.text("reason"),
                json.text("user"),
                json.text("name"),
                json.text("registeredId"));
        return new HistoryEvent(json.longNumber("sequence"), timeMs, json.flag("late"), count, untilMs, change);
    }
}
