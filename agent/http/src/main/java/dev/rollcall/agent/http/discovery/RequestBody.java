package dev.rollcall.agent.http.discovery;

import dev.rollcall.agent.base.GoDuration;
import dev.rollcall.agent.http.body.RejectedException;
import dev.rollcall.registry.model.JsonSize;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A JSON object of a request to {@code /v1}. Each method throws {@link RejectedException} for a value of the wrong type. */
final class RequestBody {
    private static final int MAX_QUOTED = 64;

    private final JsonObject json;

    /** @param fields all others are refused, so that a misspelt one is not ignored */
    RequestBody(JsonObject json, List<String> fields) {
        this.json = json;
        for (String field : json.fieldNames()) {
            if (!fields.contains(field)) {
                throw invalid("unknown field " + Json.encode(field.substring(0, Math.min(field.length(), MAX_QUOTED)))
                        + ": use " + String.join(", ", fields));
            }
        }
    }

    static RequestBody parse(Buffer body, List<String> fields) {
        String text = body.toString();
        JsonSize.require("the body", text);
        JsonObject json;
        try {
            json = new JsonObject(text);
        } catch (DecodeException malformed) {
            throw invalid("the body has to be a JSON object with " + String.join(", ", fields));
        }
        if (!StandardCharsets.UTF_8.newEncoder().canEncode(json.encode())) {
            throw invalid("a text contains half of a surrogate pair");
        }
        return new RequestBody(json, fields);
    }

    static RejectedException invalid(String problem) {
        return new RejectedException(400, problem);
    }

    /** Whether a field is there and not null. */
    boolean has(String field) {
        return json.getValue(field) != null;
    }

    boolean isNull(String field) {
        return json.containsKey(field) && !has(field);
    }

    String text(String field) {
        return get(field, String.class, "a text", "");
    }

    boolean flag(String field) {
        return get(field, Boolean.class, "true or false", false);
    }

    int number(String field, int defaultValue) {
        return get(field, Integer.class, "a whole number", defaultValue);
    }

    Duration duration(String field, Duration defaultValue) {
        String text = text(field);
        Duration duration = !has(field)
                ? defaultValue
                : text.matches("[0-9]{1,5}d")
                        ? Duration.ofDays(Long.parseLong(text, 0, text.length() - 1, 10))
                        : GoDuration.parse(text);
        if (duration == null) {
            throw invalid(field + " has to be a number with a unit, such as 10s, 5m, 2h or 7d");
        }
        return duration;
    }

    <T> List<T> list(String field, Class<T> type, String expected) {
        return get(field, JsonArray.class, expected, new JsonArray()).stream()
                .map(element -> as(field, type, expected, element))
                .toList();
    }

    Map<String, String> texts(String field) {
        String expected = "an object with texts";
        Map<String, String> texts = new LinkedHashMap<>();
        get(field, JsonObject.class, expected, new JsonObject())
                .forEach(pair -> texts.put(pair.getKey(), as(field, String.class, expected, pair.getValue())));
        return texts;
    }

    private <T> T get(String field, Class<T> type, String expected, T defaultValue) {
        return has(field) ? as(field, type, expected, json.getValue(field)) : defaultValue;
    }

    private static <T> T as(String field, Class<T> type, String expected, @Nullable Object value) {
        if (value == null || !type.isInstance(value)) {
            throw invalid(field + " has to be " + expected);
        }
        return type.cast(value);
    }
}
