package dev.rollcall.agent.adapters.consul.http.request;

import dev.rollcall.agent.adapters.consul.Scopes;
import dev.rollcall.agent.transport.http.body.BodyReader;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.JsonInput;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.platform.settings.GoDuration;
import dev.rollcall.registry.platform.settings.Spelling;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A JSON object of a request. As in Consul, {@code EnableTagOverride}, {@code enable_tag_override} and {@code
 * enabletagoverride} name the same field, and null is the same as a missing field. It remembers which fields were read, so that
 * {@link #refuseUnread} finds those that would have no effect.
 */
public final class JsonBody extends JsonReader {
    private static final String BODY = JsonBody.class.getName();

    private final Map<String, Object> fields = new HashMap<>();
    /** Names as given, by normalized name. */
    private final Map<String, String> unread = new LinkedHashMap<>();

    /** The names that were asked for, to tell which one a client has misspelt. */
    private final Set<String> known = new LinkedHashSet<>();

    /** A field with two spellings and two values; null if there is none. */
    private @Nullable String repeated;

    public JsonBody(JsonObject json) {
        super(json);
        json.forEach(field -> {
            if (field.getValue() != null) {
                String name = normalized(field.getKey());
                Object other = fields.get(name);
                if (isZero(other)) {
                    fields.put(name, field.getValue());
                } else if (!isZero(field.getValue()) && !field.getValue().equals(other)) {
                    repeated = field.getKey();
                }
                unread.put(name, field.getKey());
            }
        });
    }

    /** Returns a handler that reads the body for {@link #of}. */
    public static Handler<RoutingContext> reader(BodyReader bodies) {
        return context -> bodies.read(context, body -> {
                    context.put(BODY, Buffer.buffer(body));
                    context.next();
                    return Future.succeededFuture();
                })
                .onFailure(context::fail);
    }

    /** Parses the body of a request, once, so that a request that waits for the store does not hold it. */
    public static JsonBody of(RoutingContext context) {
        return parse(context.<Buffer>remove(BODY));
    }

    /** @throws InvalidServiceException if the body is not a JSON object */
    public static JsonBody parse(Buffer bytes) {
        try {
            // As in Consul, bytes that are not UTF-8 are replaced.
            if (JsonInput.ofRequest(bytes.toString()) instanceof JsonObject json) {
                return new JsonBody(json);
            }
        } catch (InvalidServiceException e) {
            throw new InvalidServiceException("Request decode failed: " + e.getMessage());
        }
        throw new InvalidServiceException("Request decode failed: the body is not a JSON object");
    }

    public static String normalized(String name) {
        return name.replace("_", "").toLowerCase(Locale.ROOT);
    }

    @Override
    protected @Nullable Object read(String name) {
        String key = normalized(name);
        unread.remove(key);
        known.add(name);
        return fields.get(key);
    }

    /** Whether a field has a value other than its zero value, which many clients send for fields that are not set. */
    public boolean isSet(String name) {
        return !isZero(read(name));
    }

    /** Returns the first of these texts that is not empty, and does not read the later ones. */
    public String firstText(String... names) {
        return Stream.of(names)
                .map(this::text)
                .filter(text -> !text.isEmpty())
                .findFirst()
                .orElse("");
    }

    /** Whether any field is set. */
    public boolean isSet() {
        return !fields.values().stream().allMatch(JsonBody::isZero);
    }

    private static boolean isZero(@Nullable Object value) {
        if (value instanceof JsonObject object) {
            return object.stream().allMatch(field -> isZero(field.getValue()));
        }
        if (value instanceof JsonArray array) {
            return array.isEmpty();
        }
        if (value instanceof Number number) {
            return number.doubleValue() == 0;
        }
        return value == null || value.equals(false) || value.equals("") || value.equals("0s");
    }

    /** Accepts fields that need no effect. */
    public void ignore(String... names) {
        List.of(names).forEach(this::read);
    }

    /**
     * Refuses fields that are set.
     *
     * @param advice what to use instead
     */
    public void refuse(String advice, String... names) {
        for (String name : names) {
            if (isSet(name)) {
                throw new InvalidServiceException(name + " is not supported: " + advice);
            }
        }
    }

    /** Refuses any namespace and partition but the default. */
    public void refuseScopes() {
        for (String name : Scopes.FIELDS) {
            if (!Scopes.isDefault(read(name))) {
                refuse(Scopes.ADVICE, name);
            }
        }
    }

    /** Refuses fields that are set and were not read, as Consul refuses unknown ones. */
    public void refuseUnread() {
        if (repeated != null) {
            throw new InvalidServiceException("Request decode failed: the field " + Json.encode(shortened(repeated))
                    + " is repeated: give it once");
        }
        unread.forEach((key, name) -> {
            if (!isZero(fields.get(key))) {
                String meant = Spelling.variantOf(name, known);
                throw new InvalidServiceException("Request decode failed: unknown field " + Json.encode(shortened(name))
                        + (meant == null ? ": remove it" : ": did you mean " + meant + "?"));
            }
        });
    }

    /** Returns the bits of a number from 0 to 2^64-1. */
    public long unsigned(String name) {
        try {
            return Long.parseUnsignedLong(get(name, Number.class, "a number", 0).toString());
        } catch (NumberFormatException outOfRange) {
            throw invalid(name, "a whole number from 0 to 2^64-1");
        }
    }

    /** Returns a duration: a text such as {@code 10s}, or a number of nanoseconds. Zero if it is missing or negative. */
    public Duration duration(String name) {
        Object value = read(name);
        if (value instanceof Number nanos) {
            return Duration.ofNanos(Math.max(0, nanos.longValue()));
        }
        String text = text(name);
        if (text.isEmpty() || (text.startsWith("-") && GoDuration.parse(text.substring(1)) != null)) {
            return Duration.ZERO;
        }
        Duration duration = GoDuration.parse(text);
        if (duration == null) {
            throw new InvalidServiceException("Request decode failed: invalid duration '" + text + "' of " + name
                    + ": use a number with a unit, such as 10s or 5m");
        }
        return duration;
    }

    /** Returns the field {@code Check}, if it is set, and then those of {@code Checks}. */
    public List<JsonBody> checks() {
        List<JsonBody> list = objects("Checks");
        Stream<JsonBody> single = Stream.of(new JsonBody(object("Check"))).filter(JsonBody::isSet);
        return Stream.concat(single, list.stream()).toList();
    }

    public List<JsonBody> objects(String name) {
        return objects(name, JsonBody::new);
    }

    /** Go decodes null in a list or a map as the empty string. */
    @Override
    protected <T> T as(String name, Class<T> type, String expected, @Nullable Object value) {
        return super.as(name, type, expected, Objects.requireNonNullElse(value, ""));
    }

    @Override
    protected InvalidServiceException invalid(String name, String expected) {
        return super.invalid("Request decode failed: " + name, expected);
    }
}
