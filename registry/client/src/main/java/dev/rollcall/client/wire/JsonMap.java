package dev.rollcall.client.wire;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A JSON object. A field that is missing or null has its default; one of another type throws {@link ClassCastException}. */
public record JsonMap(Map<String, Object> fields) {
    /** Throws {@link IllegalArgumentException} unless the text is one object. */
    public static JsonMap parse(String text) {
        return of(JsonText.read(text));
    }

    @SuppressWarnings("unchecked") // the reader creates no other maps
    private static JsonMap of(@Nullable Object value) {
        if (!(value instanceof Map)) {
            throw new IllegalArgumentException("expected a JSON object");
        }
        return new JsonMap((Map<String, Object>) value);
    }

    /** Throws {@link IllegalArgumentException} if the field is missing. */
    public JsonMap require(String name) {
        if (fields.get(name) == null) {
            throw new IllegalArgumentException("the field '" + name + "' is missing");
        }
        return this;
    }

    public String text(String name, String otherwise) {
        return (String) get(name, otherwise);
    }

    public long number(String name, long otherwise) {
        return ((Number) get(name, otherwise)).longValue();
    }

    public boolean flag(String name) {
        return (Boolean) get(name, false);
    }

    public JsonMap child(String name) {
        return of(get(name, Map.of()));
    }

    public List<JsonMap> children(String name) {
        return ((List<?>) get(name, List.of())).stream().map(JsonMap::of).toList();
    }

    public List<String> texts(String name) {
        return ((List<?>) get(name, List.of())).stream().map(String::valueOf).toList();
    }

    private Object get(String name, Object otherwise) {
        return Objects.requireNonNullElse(fields.get(name), otherwise);
    }
}
