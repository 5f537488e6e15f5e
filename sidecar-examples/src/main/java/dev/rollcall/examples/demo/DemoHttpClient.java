package dev.rollcall.examples.demo;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** HTTP client for the APIs of local agents and gateways. */
final class DemoHttpClient {

    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(60);

    private final HttpClient http = HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(TIMEOUT)
            .build();

    /** An instance as returned with {@code ?all=true}. */
    record Registration(String service, String id, String status, JsonObject record) {}

    /** A cluster member; {@code term} is null while the member is unreachable. */
    record Member(String name, boolean leader, @Nullable Long term) {}

    /** Returns the ids of a service's endpoints according to the agent at {@code port}; empty if it does not respond. */
    List<String> endpoints(int port, String service) {
        return list(port, "/v1/services/" + service, "endpoints")
                .map(endpoint -> endpoint.getString("id"))
                .sorted()
                .toList();
    }

    /** Returns how many endpoints of a service the gateway at {@code port} uses; -1 if it does not respond. */
    int gatewayEndpoints(int port, String service) {
        JsonObject stats = getObject(port, "/_stats");
        return stats == null
                ? -1
                : stats.getJsonObject("services").getJsonObject(service).getInteger("endpoints");
    }

    /** Returns all instances of the services by id, in any status; null if the agent does not respond. */
    @Nullable
    Map<String, Registration> registrations(int port) {
        Map<String, Registration> all = new TreeMap<>();
        for (String service : DemoCluster.SERVICES) {
            JsonObject response = getObject(port, "/v1/services/" + service + "?all=true");
            if (response == null) {
                return null;
            }
            objects(response.getJsonArray("instances")).forEach(record -> {
                String id = record.getString("id");
                // These fields depend on the other instances, and are no part of the registration.
                List.of("share", "noTraffic").forEach(record::remove);
                all.put(id, new Registration(service, id, record.getString("status"), record));
            });
        }
        return all;
    }

    /** Returns the cluster members according to the agent at {@code port}; empty if it does not respond. */
    List<Member> members(int port) {
        return objects(new JsonArray(Objects.requireNonNullElse(get(port, "/v1/members"), "[]")))
                .map(member -> new Member(
                        member.getString("name"),
                        Boolean.TRUE.equals(member.getBoolean("leader")),
                        member.getLong("term")))
                .toList();
    }

    /**
     * Returns the events of a service with their reasons, such as {@code orders-1 critical: HTTP status 500}, oldest
     * first; empty if the agent does not respond.
     */
    List<String> history(int port, String service) {
        List<String> events = new ArrayList<>();
        list(port, "/v1/services/" + service + "/history", "events").forEach(event -> {
            String reason = event.getString("reason").isEmpty() ? "" : ": " + event.getString("reason");
            events.add(0, event.getString("instance") + " " + event.getString("event") + reason);
        });
        return events;
    }

    /**
     * Returns the remaining lease TTL in seconds of the instance registered by the agent at {@code port}; null if it
     * has no lease.
     */
    @Nullable
    Double ttlRemainingSeconds(int port) {
        return list(port, "/v1/agent", "services")
                .findFirst()
                .map(service -> service.getDouble("ttlRemaining"))
                .orElse(null);
    }

    /** Drains all services of an agent. Completes with the response status when the agent has finished. */
    CompletableFuture<Integer> drain(int port) {
        HttpRequest request = HttpRequest.newBuilder(uri(port, "/v1/agent/drain?wait=true"))
                .timeout(DRAIN_TIMEOUT)
                .header("content-type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString("{}"))
                .build();
        return http.sendAsync(request, HttpResponse.BodyHandlers.discarding()).thenApply(HttpResponse::statusCode);
    }

    /** Returns a JSON object; null if there is no response or its status is not 200. */
    @Nullable
    JsonObject getObject(int port, String path) {
        String body = get(port, path);
        return body == null ? null : new JsonObject(body);
    }

    /** Returns a response body; null if there is no response or its status is not 200. */
    @Nullable
    String get(int port, String path) {
        try {
            HttpRequest request =
                    HttpRequest.newBuilder(uri(port, path)).timeout(TIMEOUT).build();
            HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
            return response.statusCode() == 200 ? response.body() : null;
        } catch (IOException e) {
            return null;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return null;
        }
    }

    private Stream<JsonObject> list(int port, String path, String field) {
        return Stream.ofNullable(getObject(port, path)).flatMap(response -> objects(response.getJsonArray(field)));
    }

    private static URI uri(int port, String path) {
        return URI.create("http://127.0.0.1:" + port + path);
    }

    private static Stream<JsonObject> objects(@Nullable JsonArray array) {
        return array == null ? Stream.empty() : array.stream().map(JsonObject.class::cast);
    }
}
