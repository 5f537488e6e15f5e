package dev.rollcall.agent.adapters.http.discovery;

import dev.rollcall.agent.transport.http.ListResponses;
import dev.rollcall.registry.model.EmptyReason;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.util.Iterator;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A JSON object with one list, which can be too long to be encoded at once.
 *
 * @param before the fields before the list; at least one
 * @param field name of the list
 * @param after the fields after the list, to which the caller can add
 */
record ListBody<T>(JsonObject before, String field, List<T> elements, Function<T, JsonObject> json, JsonObject after) {
    ListBody(JsonObject before, String field, List<T> elements, Function<T, JsonObject> json) {
        this(before, field, elements, json, new JsonObject());
    }

    /** Adds a field after the list. */
    ListBody<T> put(String name, Object value) {
        after.put(name, value);
        return this;
    }

    /** Says why the list has no endpoints; null if it has some. */
    ListBody<T> because(@Nullable EmptyReason reason) {
        if (reason == null) {
            return this;
        }
        put("reason", reason.kind().text()).put("message", reason.message());
        return reason.nearest().isEmpty() ? this : put("nearest", reason.nearest());
    }

    /** Says that the list may lack elements, if it does. No other reason is known then. */
    ListBody<T> incomplete(boolean incomplete) {
        if (!incomplete) {
            return this;
        }
        after.fieldNames().removeAll(List.of("reason", "message", "nearest"));
        return put("incomplete", true);
    }

    /** Returns the parts of the object between two texts. */
    Iterator<Buffer> parts(String prefix, String suffix) {
        return format(prefix, suffix).parts(elements.iterator());
    }

    /** Returns the format of the object between two texts, for any elements. */
    ListResponses.Format<T> format(String prefix, String suffix) {
        String head = before.encode();
        return new ListResponses.Format<T>(
                prefix + head.substring(0, head.length() - 1) + ",\"" + field + "\":[",
                element -> json.apply(element).encode(),
                (after.isEmpty() ? "]}" : "]," + after.encode().substring(1)) + suffix);
    }
}
