package dev.rollcall.agent.consul.http.common;

import dev.rollcall.agent.api.http.body.BodyReader;
import dev.rollcall.agent.api.http.request.ApiRequest;
import dev.rollcall.agent.base.GoDuration;
import dev.rollcall.agent.discovery.access.ToleratedRequests;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.model.JsonSize;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A JSON object of a request. As in Consul, {@code EnableTagOverride}, {@code enable_tag_override} and {@code
 * enabletagoverride} name the same field, and null is the same as a missing field. It remembers which fields were read, so that
 * {@link #refuseUnread} finds those that would have no effect.
 *
 * <p>A {@linkplain #tolerant tolerant} body reports what the methods {@code refuse} find as warnings, and they return.
 */
public final class JsonBody extends JsonReader {
    private static final String BODY = JsonBody.class.getName();
    private static final int MAX_UNKNOWN = 8;

    private final Map<String, Object> fields = new HashMap<>();
    /** Names as given, by normalized name. */
    private final Map<String, String> unread = new LinkedHashMap<>();

    /** Null unless this body is tolerant. */
    private @Nullable Consumer<String> warnings;

    public JsonBody(JsonObject json) {
        super(json);
        json.forEach(field -> {
            if (field.getValue() != null) {
                String name = normalized(field.getKey());
                fields.put(name, field.getValue());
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

    /**
     * Like {@link #of}, for routes on which a release has ignored unknown and unsupported fields.
     *
     * @param subject names the service or check in warnings
     */
    public static JsonBody tolerant(RoutingContext context, Function<JsonBody, String> subject) {
        JsonBody body = of(context);
        String prefix = shortened(subject.apply(body)) + ": ";
        body.warnings = text -> ToleratedRequests.of(ApiRequest.of(context))
                .accept(prefix + text.replace("Request decode failed: ", ""));
        return body;
    }

    /** Returns an object inside this body, which is as tolerant as this one. */
    public JsonBody part(JsonObject json) {
        JsonBody part = new JsonBody(json);
        part.warnings = warnings;
        return part;
    }

    /** Refuses a fault that the caller can also ignore. */
    public void refuseFault(String problem) {
        if (warnings == null) {
            throw new InvalidServiceException(problem);
        }
        warnings.accept(problem);
    }

    /** Reads a value that a release has not read. If it is invalid, a tolerant body returns {@code absent}. */
    public <T> T optional(Supplier<T> value, T absent) {
        try {
            return value.get();
        } catch (InvalidServiceException invalid) {
            refuseFault(String.valueOf(invalid.getMessage()));
            return absent;
        }
    }

    /** @throws InvalidServiceException if the body is not a JSON object */
    public static JsonBody parse(Buffer bytes) {
        String text = bytes.toString();
        JsonSize.require("the body", text);
        JsonObject json;
        try {
            json = new JsonObject(bytes);
        } catch (DecodeException malformed) {
            throw new InvalidServiceException("Request decode failed: the body is not a JSON object");
        }
        boolean plainAscii = !text.contains("\\u")
                && text.getBytes(StandardCharsets.UTF_8).length == text.length()
                && text.indexOf(0) < 0;
        // Responses could not contain such a text, so that clients could not deregister its service.
        if (!plainAscii && !StandardCharsets.UTF_8.newEncoder().canEncode(json.encode())) {
            throw new InvalidServiceException(
                    "Request decode failed: a string contains half of a surrogate pair, such as \\ud800");
        }
        return new JsonBody(json);
    }

    public static String normalized(String name) {
        return name.replace("_", "").toLowerCase(Locale.ROOT);
    }

    @Override
    protected @Nullable Object read(String name) {
        String key = normalized(name);
        unread.remove(key);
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
                refuseFault(name + " is not supported: " + advice);
            }
        }
    }

    /** Refuses any namespace and partition but the default. */
    public void refuseScopes() {
        for (String name : List.of("Namespace", "Partition")) {
            if (!"default".equals(read(name))) {
                refuse("use default, or leave it out", name);
            }
        }
    }

    /** Refuses fields that are set and were not read, as Consul refuses unknown ones. */
    public void refuseUnread() {
        unread.entrySet().stream()
                .filter(field -> !isZero(fields.get(field.getKey())))
                .limit(MAX_UNKNOWN)
                .forEach(field -> refuseFault(
                        "Request decode failed: unknown field " + Json.encode(shortened(field.getValue()))));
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
        Stream<JsonBody> single = Stream.of(part(object("Check"))).filter(JsonBody::isSet);
        return Stream.concat(single, list.stream()).toList();
    }

    public List<JsonBody> objects(String name) {
        return objects(name, this::part);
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
