package dev.rollcall.agent.adapters.eureka;

import dev.rollcall.registry.model.JsonReader;
import io.vertx.core.json.JsonObject;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Reads JSON as Eureka's clients write it: numbers and booleans may be strings, and the other way round. A fraction is cut off, and an empty string is no value. */
final class Fields extends JsonReader {

    Fields(JsonObject json) {
        super(json);
    }

    @Override
    protected @Nullable Object read(String name) {
        Object value = super.read(name);
        return "".equals(value) ? null : value;
    }

    @Override
    protected <T> T as(String name, Class<T> type, String expected, @Nullable Object value) {
        Object converted = value;
        if (type == String.class && (value instanceof Number || value instanceof Boolean)) {
            converted = value.toString();
        } else if (type == Number.class
                && value instanceof String text
                && text.strip().matches("-?[0-9]{1,18}(\\.[0-9]*)?")) {
            converted = Long.parseLong(text.strip().replaceFirst("\\..*", ""));
        } else if (type == Number.class && value instanceof Double fraction) {
            converted = fraction.longValue();
        } else if (type == Boolean.class && value instanceof Number number) {
            converted = number.longValue() != 0;
        } else if (type == Boolean.class && value instanceof String text && text.matches("(?i)true|false")) {
            converted = Boolean.parseBoolean(text);
        }
        return super.as(name, type, expected, converted);
    }

    @Override
    public Fields child(String name) {
        return new Fields(object(name));
    }

    /** Leaves out null values, and the type that Java's clients name in an empty map. */
    @Override
    public Map<String, String> textMap(String name) {
        Map<String, String> map = new LinkedHashMap<>();
        object(name).forEach(pair -> {
            if (pair.getValue() != null && !pair.getKey().equals("@class")) {
                map.put(
                        pair.getKey(),
                        as(name + "." + shortened(pair.getKey()), String.class, "a string", pair.getValue()));
            }
        });
        return map;
    }

    EurekaStatus status(String name, EurekaStatus defaultValue) {
        return has(name) ? EurekaStatus.parse(name, text(name)) : defaultValue;
    }

    /** Returns the status of the override, which has two spellings. */
    EurekaStatus overridden() {
        return status("overriddenStatus", status("overriddenstatus", EurekaStatus.UNKNOWN));
    }
}
