package dev.rollcall.registry.model;

import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads the fields of a JSON object by their types. A field that is missing or null has its default. For a value of another type,
 * each method throws an {@link InvalidServiceException} that names the field.
 */
public class JsonReader {
    private static final int MAX_QUOTED = 64;

    private final JsonObject json;

    public JsonReader(JsonObject json) {
        this.json = json;
    }

    /** Returns the beginning of a caller's text, for a message. */
    public static String shortened(String text) {
        return text.substring(0, Math.min(text.length(), MAX_QUOTED));
    }

    /** Returns the value of a field. A format with its own rules for names overrides this. */
    protected @Nullable Object read(String name) {
        return json.getValue(name);
    }

    protected InvalidServiceException invalid(String name, String expected) {
        return new InvalidServiceException(name + " has to be " + expected);
    }

    /** Converts a value, also one in a list or a map. A format that accepts other types overrides this. */
    protected <T> T as(String name, Class<T> type, String expected, @Nullable Object value) {
        if (value == null || !type.isInstance(value)) {
            throw invalid(name, expected);
        }
        return type.cast(value);
    }

    public <T> T get(String name, Class<T> type, String expected, T defaultValue) {
        Object value = read(name);
        return value == null ? defaultValue : as(name, type, expected, value);
    }

    /** Whether a field is there and not null. */
    public boolean has(String name) {
        return read(name) != null;
    }

    public boolean isNull(String name) {
        return json.containsKey(name) && !has(name);
    }

    /** Refuses the object if one of these fields is missing. */
    public JsonReader require(String... names) {
        for (String name : names) {
            if (!has(name)) {
                throw invalid(name, "set");
            }
        }
        return this;
    }

    /** Refuses all other fields, so that a misspelt one is not ignored. */
    public final void allowOnly(List<String> names) {
        for (String name : json.fieldNames()) {
            if (!names.contains(name)) {
                throw new InvalidServiceException(
                        "unknown field " + Json.encode(shortened(name)) + ": use " + String.join(", ", names));
            }
        }
    }

    public String text(String name) {
        return get(name, String.class, "a string", "");
    }

    public @Nullable String textOrNull(String name) {
        return has(name) ? text(name) : null;
    }

    public boolean flag(String name) {
        return get(name, Boolean.class, "true or false", false);
    }

    public int number(String name) {
        return number(name, 0);
    }

    public int number(String name, int defaultValue) {
        return (int) number(name, defaultValue, Integer.MIN_VALUE, Integer.MAX_VALUE);
    }

    public long longNumber(String name) {
        return number(name, 0, Long.MIN_VALUE, Long.MAX_VALUE);
    }

    public long number(String name, long defaultValue, long min, long max) {
        Number number = get(name, Number.class, "a number", defaultValue);
        long whole = number.longValue();
        if (number.doubleValue() != (double) whole || whole < min || whole > max) {
            throw invalid(name, "a whole number of " + (whole < min ? "at least " + min : "at most " + max));
        }
        return whole;
    }

    public Instant time(String name) {
        try {
            return Instant.parse(text(name));
        } catch (DateTimeParseException malformed) {
            throw invalid(name, "a time");
        }
    }

    public JsonObject object(String name) {
        return get(name, JsonObject.class, "an object", new JsonObject());
    }

    /** Returns a reader of {@link #object}. */
    public JsonReader child(String name) {
        return new JsonReader(object(name));
    }

    /** Returns readers of the objects of a list. */
    public List<JsonReader> children(String name) {
        return objects(name, JsonReader::new);
    }

    /** Returns the object that is read, not a copy. */
    public JsonObject source() {
        return json;
    }

    public List<String> texts(String name) {
        return list(name, String.class, "a list of strings");
    }

    /** Converts each object of a list. */
    public <T> List<T> objects(String name, Function<JsonObject, T> convert) {
        return list(name, JsonObject.class, "a list of objects").stream()
                .map(convert)
                .toList();
    }

    private <T> List<T> list(String name, Class<T> type, String expected) {
        List<T> list = new ArrayList<>();
        get(name, JsonArray.class, "a list", new JsonArray())
                .forEach(value -> list.add(as(name, type, expected, value)));
        return list;
    }

    /** Returns the fields of an object in their order. */
    public Map<String, String> textMap(String name) {
        Map<String, String> map = new LinkedHashMap<>();
        object(name)
                .forEach(pair ->
                        map.put(pair.getKey(), as(name, String.class, "an object with strings", pair.getValue())));
        return map;
    }
}
