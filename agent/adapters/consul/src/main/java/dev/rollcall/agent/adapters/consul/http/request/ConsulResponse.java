package dev.rollcall.agent.adapters.consul.http.request;

import dev.rollcall.agent.transport.http.Bodies;
import dev.rollcall.agent.transport.http.message.RequestHead;
import io.vertx.core.Future;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.Iterator;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Sends responses with the headers and the plain-text errors of Consul's HTTP API. */
public final class ConsulResponse {
    // Encoded once, because each lookup sends them.
    private static final CharSequence INDEX = HttpHeaders.createOptimized("X-Consul-Index");
    private static final CharSequence KNOWN_LEADER = HttpHeaders.createOptimized("X-Consul-KnownLeader");
    private static final CharSequence LAST_CONTACT = HttpHeaders.createOptimized("X-Consul-LastContact");
    private static final CharSequence CONSISTENCY = HttpHeaders.createOptimized("X-Consul-Effective-Consistency");
    private static final CharSequence JSON = HttpHeaders.createOptimized("application/json");
    private static final CharSequence ACCEPT_ENCODING = HttpHeaders.createOptimized("Accept-Encoding");
    private static final CharSequence NO_STORE = HttpHeaders.createOptimized("no-store");

    private ConsulResponse() {}

    /**
     * Sets the headers of a response that was read from the store.
     *
     * @param index index for the next blocking query; 0 is sent as 1, because clients do not block with index 0
     * @param ageMs time since the data was last known to be current
     * @param knownLeader whether the store has a leader
     */
    public static void setMeta(RoutingContext context, long index, long ageMs, boolean knownLeader) {
        String fresh = context.request().params().contains("consistent") ? "consistent" : "leader";
        String consistency = context.request().params().contains("stale") ? "stale" : fresh;
        setMeta(context.response()::putHeader, index, ageMs, knownLeader, consistency);
    }

    /** @param headers adds a header */
    public static void setMeta(
            BiConsumer<CharSequence, CharSequence> headers,
            long index,
            long ageMs,
            boolean knownLeader,
            String consistency) {
        headers.accept(INDEX, Long.toString(Math.max(1, index)));
        headers.accept(KNOWN_LEADER, Boolean.toString(knownLeader));
        headers.accept(LAST_CONTACT, Long.toString(Math.max(0, ageMs)));
        headers.accept(CONSISTENCY, consistency);
    }

    /**
     * Sends a JSON response.
     *
     * @param body a JSON object, an array, a string, a boolean or null
     */
    public static void json(RoutingContext context, @Nullable Object body) {
        boolean pretty = context.request().params().contains("pretty");
        jsonHead(context).end(Bodies.of(context, pretty ? Json.encodePrettily(body) + "\n" : Json.encode(body)));
    }

    /** Sends a result as JSON when it is known, or fails the request. */
    public static void result(RoutingContext context, Future<?> result) {
        result.onComplete(body -> json(context, body), context::fail);
    }

    /** Sets the headers of every JSON response. */
    public static HttpServerResponse jsonHead(RoutingContext context) {
        jsonHead(context.response()::putHeader);
        return context.response();
    }

    /** @param headers adds a header */
    public static void jsonHead(BiConsumer<CharSequence, CharSequence> headers) {
        headers.accept(HttpHeaders.CONTENT_TYPE, JSON);
        headers.accept(HttpHeaders.VARY, ACCEPT_ENCODING);
        headers.accept(HttpHeaders.CACHE_CONTROL, NO_STORE);
    }

    /** Sends a plain-text error. Responses with status 429 and 503 include {@code Retry-After}. */
    public static void error(RoutingContext context, int status, String text) {
        HttpServerResponse response = context.response();
        if (response.headWritten() || response.closed()) {
            return;
        }
        response.setStatusCode(status)
                .putHeader(HttpHeaders.CONTENT_TYPE, "text/plain; charset=utf-8")
                .putHeader("X-Content-Type-Options", "nosniff");
        if (status == 429 || status == 503) {
            response.putHeader(HttpHeaders.RETRY_AFTER, "1");
        }
        response.end(Bodies.of(context, text));
    }

    /** Encodes an element of a list, with each of its {@code Checks} apart, because each repeats all tags. */
    public static Iterator<String> pieces(RequestHead request, String prefix, JsonObject element) {
        Function<Object, String> encode =
                request.params().contains("pretty") ? json -> "\n" + Json.encodePrettily(json) : Json::encode;
        if (!(element.getValue("Checks") instanceof JsonArray checks) || checks.size() < 2) {
            return List.of(prefix + encode.apply(element)).iterator();
        }
        element.remove("Checks");
        String rest = encode.apply(element);
        String head = prefix + rest.substring(0, rest.length() - 1) + ",\"Checks\":[";
        int last = checks.size() - 1;
        return IntStream.rangeClosed(0, last)
                .mapToObj(at -> (at == 0 ? head : ",") + encode.apply(checks.getValue(at)) + (at == last ? "]}" : ""))
                .iterator();
    }
}
