package dev.rollcall.registry.resolver;

import dev.rollcall.client.fixture.FreePorts;
import io.vertx.core.Vertx;
import io.vertx.core.http.ClientAuth;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.PemKeyCertOptions;
import io.vertx.core.net.PemTrustOptions;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;

/** HTTP server that implements an agent's event stream with content set by the test. */
final class FakeAgent {

    private final Vertx vertx;
    private final Map<String, String> lastEvents = new ConcurrentHashMap<>();
    private final Map<String, List<HttpServerResponse>> streams = new ConcurrentHashMap<>();
    private final Set<HttpConnection> connections = ConcurrentHashMap.newKeySet();
    private final Set<HttpConnection> ignored = ConcurrentHashMap.newKeySet();
    private final AtomicInteger index = new AtomicInteger();

    /** Number of streams opened so far. */
    final AtomicInteger opened = new AtomicInteger();

    /** Number of responses with another status than 200. */
    final AtomicInteger refused = new AtomicInteger();

    /** Status of further responses. */
    volatile int status = 200;

    private HttpServer server;

    private final HttpServerOptions options;

    private FakeAgent(Vertx vertx, HttpServerOptions options) {
        this.vertx = vertx;
        this.options = options;
        // No other process takes this port while the agent is stopped.
        this.server = listen(FreePorts.next());
    }

    static FakeAgent start(Vertx vertx) {
        return new FakeAgent(vertx, new HttpServerOptions());
    }

    /** Starts an agent with this certificate, which requires a client certificate. */
    static FakeAgent startWithTls(Vertx vertx, Path certificate, Path client) {
        return new FakeAgent(
                vertx,
                new HttpServerOptions()
                        .setSsl(true)
                        .setUseAlpn(true)
                        .setClientAuth(ClientAuth.REQUIRED)
                        .setKeyCertOptions(new PemKeyCertOptions()
                                .addKeyPath(certificate.toString())
                                .addCertPath(certificate.toString()))
                        .setTrustOptions(new PemTrustOptions().addCertPath(client.toString())));
    }

    String address() {
        return "127.0.0.1:" + server.actualPort();
    }

    int connections() {
        return connections.size();
    }

    int streams(String service) {
        return openStreams(service).size();
    }

    /** Sends a full list to open and future streams. */
    void publish(String service, JsonObject... endpoints) {
        publish(service, index.incrementAndGet(), list(endpoints));
    }

    /** Sends a list with further fields. */
    void publishWith(String service, JsonObject fields, JsonObject... endpoints) {
        publish(service, index.incrementAndGet(), list(endpoints).mergeIn(fields));
    }

    /** Sends a list like an agent without a connection to the store. */
    void publishStale(String service, int staleIndex, JsonObject... endpoints) {
        publish(service, staleIndex, list(endpoints).put("stale", true).put("age", 60));
    }

    private static JsonObject list(JsonObject... endpoints) {
        return new JsonObject()
                .put("endpoints", new JsonArray(Arrays.asList(endpoints)))
                .put("reset", false);
    }

    private void publish(String service, int at, JsonObject list) {
        JsonObject data = list.put("service", service).put("index", at);
        send(service, "event: endpoints\nid: " + at + "\ndata: " + data.encode() + "\n\n");
    }

    /** Sends raw text. */
    void send(String service, String text) {
        lastEvents.put(service, text);
        openStreams(service).forEach(stream -> stream.write(text));
    }

    /** Leaves further requests on the open connections without a response. */
    void ignoreOpenConnections() {
        ignored.addAll(connections);
    }

    /** Closes all connections and rejects new ones. */
    void stop() throws Exception {
        server.close().await(10, TimeUnit.SECONDS);
    }

    /** Listens on the same port again. */
    void restart() throws Exception {
        server = listen(server.actualPort());
    }

    static JsonObject endpoint(String id, int port) {
        return new JsonObject()
                .put("service", "orders")
                .put("id", id)
                .put("address", "127.0.0.1")
                .put("port", port)
                .put("status", "passing")
                .put("zone", "")
                .put("tags", new JsonArray())
                .put("meta", new JsonObject())
                .put("weight", 100);
    }

    private HttpServer listen(int port) {
        try {
            return vertx.createHttpServer(options)
                    .connectionHandler(connection -> {
                        connections.add(connection);
                        connection.closeHandler(v -> connections.remove(connection));
                    })
                    .requestHandler(this::respond)
                    .listen(port, "127.0.0.1")
                    .await(10, TimeUnit.SECONDS);
        } catch (TimeoutException e) {
            throw new IllegalStateException(e);
        }
    }

    private void respond(HttpServerRequest request) {
        if (ignored.contains(request.connection())) {
            return;
        }
        if (status != 200) {
            refused.incrementAndGet();
            request.response().setStatusCode(status).end();
            return;
        }
        String service = request.path().substring("/v1/services/".length());
        HttpServerResponse stream = request.response().putHeader("content-type", "text/event-stream");
        List<HttpServerResponse> all = streams.computeIfAbsent(service, s -> new CopyOnWriteArrayList<>());
        stream.closeHandler(v -> all.remove(stream));
        opened.incrementAndGet();
        stream.write(lastEvents.getOrDefault(service, ": nothing yet\n\n"));
        all.add(stream);
    }

    private List<HttpServerResponse> openStreams(String service) {
        return streams.getOrDefault(service, List.of());
    }
}
