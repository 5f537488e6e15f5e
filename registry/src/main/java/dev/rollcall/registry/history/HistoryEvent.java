package dev.rollcall.registry.history;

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
        // Earlier releases drop the rest of a block after a type that they do not know.
        if (change.type() == EventType.CONFIRMED || change.type() == EventType.SPLIT) {
            json.put("event", EventType.DEREGISTERED.text()).put(change.type().text(), true);
        } else if (change.type().isStoredAsChange()) {
            // Their doctor reports repeated removals, and their recorder takes any other status for a lost instance.
            json.put("event", EventType.CHANGED.text()).put("status", Status.DRAINING.text());
            json.put(change.type().text(), true);
        }
        if (late) {
            json.put("late", true);
        }
        if (count > 1) {
            json.put("count", count).put("until", untilMs);
        }
        return json;
    }

    private static EventType typeOf(JsonReader json) {
        return Stream.of(EventType.CONFIRMED, EventType.SPLIT, EventType.FAILOVER, EventType.SITE, EventType.PROTECT)
                .filter(type -> json.flag(type.text()))
                .findFirst()
                .orElseGet(() -> EventType.parse(json.text("event")));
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
                type.isStoredAsChange() ? Status.PASSING : Status.parse(json.text("status")),
                json.text("agent"),
                json.text("reason"),
                json.text("user"),
                json.text("name"),
                json.text("registeredId"));
        return new HistoryEvent(json.longNumber("sequence"), timeMs, json.flag("late"), count, untilMs, change);
    }
}
