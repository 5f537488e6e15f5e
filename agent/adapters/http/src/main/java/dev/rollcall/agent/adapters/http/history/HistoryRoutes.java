package dev.rollcall.agent.adapters.http.history;

import dev.rollcall.agent.adapters.http.discovery.ApiRoutes;
import dev.rollcall.agent.adapters.http.discovery.DiscoveryRoutes;
import dev.rollcall.agent.discovery.access.Gate;
import dev.rollcall.agent.discovery.access.ReadScope;
import dev.rollcall.agent.transport.http.Bodies;
import dev.rollcall.agent.transport.http.Parameters;
import dev.rollcall.agent.transport.http.PartStream;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.registry.core.history.HistoryEvent;
import dev.rollcall.registry.core.history.HistoryReader;
import dev.rollcall.registry.core.history.HistoryReader.Query;
import dev.rollcall.registry.core.history.HistoryReader.Result;
import dev.rollcall.registry.core.history.InstanceChange;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Routes of the history: {@code /v1/services/{name}/history}, and {@code /v1/history} with the latest events of all services.
 * One object can serve the routers of several event loops; its limit applies to all of them together.
 */
public final class HistoryRoutes {
    /** Maximum number of concurrent requests; further ones get 503. */
    public static final int MAX_REQUESTS = 20;

    private static final int DEFAULT_EVENTS = 100;
    private final HistoryReader reader;
    private final Gate gate;
    private final AtomicInteger requests = new AtomicInteger();

    public HistoryRoutes(HistoryReader reader, Gate gate) {
        this.gate = gate;
        this.reader = reader;
    }

    /** Returns the number of requests whose response is not complete. */
    public int openRequests() {
        return requests.get();
    }

    /** Mounts all routes. */
    public void mountOn(Router router) {
        ApiRoutes api = new ApiRoutes(router, gate);
        Parameters parameters = Parameters.of("instance", "since", "until", "before", "limit");
        api.readOnly("/v1/services/:name/history", parameters, this::history);
        api.readOnly("/v1/history", parameters, this::history);
    }

    private void history(RoutingContext context) {
        Query query = query(context);
        if (requests.incrementAndGet() > MAX_REQUESTS) {
            requests.decrementAndGet();
            throw new RejectedException(
                    503, "too many concurrent requests for the history (limit " + MAX_REQUESTS + "): try again");
        }
        read(query, ReadScope.of(ApiRequest.of(context)))
                .onSuccess(result -> send(context, encode(query, result)))
                .onFailure(cause -> {
                    requests.decrementAndGet();
                    DiscoveryRoutes.failInStore(context, "the store cannot be read", cause);
                });
    }

    private Future<Result> read(Query query, ReadScope scope) {
        String service = query.service();
        return service != null
                ? scope.read(service, () -> reader.read(query))
                : reader.read(query)
                        .compose(all -> scope.filter(
                                        all.events(), one -> one.change().service())
                                .map(some -> new Result(some, all.next(), all.stale())));
    }

    private void send(RoutingContext context, JsonObject body) {
        DiscoveryRoutes.jsonHead(context);
        PartStream.send(context, () -> false, stream -> stream.write(Bodies.of(context, body.toBuffer()), true))
                .onComplete(sent -> requests.decrementAndGet());
    }

    /** Throws an exception whose message tells the client what to correct. */
    private static Query query(RoutingContext context) {
        String service = context.pathParam("name") == null ? null : DiscoveryRoutes.serviceOf(context);
        String instance = context.request().getParam("instance");
        if ("".equals(instance)) {
            throw new RejectedException(400, "the parameter instance is empty: use the id of an instance");
        }
        Instant now = Instant.now();
        long since = time(context, "since", now, 0);
        long until = time(context, "until", now, Long.MAX_VALUE);
        long before = number(context, "before", Long.MAX_VALUE, Long.MAX_VALUE);
        int limit = (int) number(context, "limit", DEFAULT_EVENTS, HistoryReader.MAX_EVENTS);
        return new Query(service, instance, since, until, before, limit);
    }

    private static long number(RoutingContext context, String name, long defaultValue, long max) {
        String text = context.request().getParam(name);
        try {
            long number = text == null ? defaultValue : Long.parseLong(text);
            if (number >= 1 && number <= max) {
                return number;
            }
        } catch (NumberFormatException notANumber) {
            // Handled by the exception below.
        }
        throw new RejectedException(
                400,
                "invalid value " + name + "=" + text + ": use a number from 1"
                        + (max == Long.MAX_VALUE ? "" : " to " + max));
    }

    private static long time(RoutingContext context, String name, Instant now, long defaultValue) {
        String text = context.request().getParam(name);
        Long timeMs = text == null ? Long.valueOf(defaultValue) : PointInTime.parseMs(text, now);
        if (timeMs == null) {
            throw new RejectedException(
                    400,
                    "invalid value " + name + "=" + text
                            + ": use a duration before now (90s, 15m, 1h30m, 7d), a time like 2026-01-31T03:12:00Z, or"
                            + " milliseconds since 1970");
        }
        return timeMs;
    }

    private static JsonObject encode(Query query, Result result) {
        JsonArray events = new JsonArray();
        result.events().forEach(event -> events.add(encode(event, query.service())));
        JsonObject body = query.service() == null ? new JsonObject() : JsonObject.of("service", query.service());
        body.put("events", events);
        if (result.next() != 0) {
            body.put("next", result.next());
        }
        return result.stale() ? body.put("stale", true) : body;
    }

    private static JsonObject encode(HistoryEvent event, @Nullable String service) {
        InstanceChange change = event.change();
        JsonObject json =
                change.addTo(JsonObject.of("time", time(event.timeMs()))).put("reason", change.reason());
        if (service != null || change.service().equals(InstanceChange.SITES)) {
            json.remove("service");
        }
        if (event.late()) {
            json.put("late", true);
        }
        return event.count() > 1 ? json.put("count", event.count()).put("until", time(event.untilMs())) : json;
    }

    private static String time(long epochMs) {
        return Instant.ofEpochMilli(epochMs).toString();
    }
}
