package dev.rollcall.examples;

import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * HTTP service without any discovery code. {@code /health} is the target of the health check, {@code /slow?ms=2000}
 * responds after a delay, any other path responds immediately. On SIGTERM it completes running requests.
 *
 * <pre>{@code java -cp rollcall-sidecar-examples.jar dev.rollcall.examples.ExampleService --name orders --id orders-1 --port 8080}</pre>
 */
public final class ExampleService {

    private static final int MAX_SLOW_MS = 60_000;

    private final Vertx vertx;
    private final String name;
    private final String id;
    private long responses;

    private ExampleService(Vertx vertx, String name, String id) {
        this.vertx = vertx;
        this.name = name;
        this.id = id;
    }

    public static void main(String[] args) throws TimeoutException {
        Flags flags = Flags.parse(List.of(args), Set.of("name", "id", "port"), Set.of());
        String name = flags.text("name");
        Vertx vertx = Vertx.vertx();
        String id = flags.text("id", name + "-1");
        HttpServer server = start(vertx, name, id, flags.number("port", 8080));
        ShutdownHook.install(server);
        System.out.println(id + " is listening on port " + server.actualPort());
    }

    /** Starts a service in this process, for tests. Port 0 selects a free port. */
    static HttpServer start(Vertx vertx, String name, String id, int port) throws TimeoutException {
        return vertx.createHttpServer()
                .requestHandler(new ExampleService(vertx, name, id)::handle)
                .listen(port, "127.0.0.1")
                .await(10, TimeUnit.SECONDS);
    }

    private void handle(HttpServerRequest request) {
        switch (request.path()) {
            case "/health" -> request.response().end("ok\n");
            case "/slow" -> vertx.setTimer(slowMs(request), timer -> respond(request));
            default -> respond(request);
        }
    }

    private static long slowMs(HttpServerRequest request) {
        String ms = request.getParam("ms", "2000");
        return ms.matches("\\d{1,5}") ? Math.max(1, Math.min(Integer.parseInt(ms), MAX_SLOW_MS)) : 1;
    }

    private void respond(HttpServerRequest request) {
        responses++;
        request.response()
                .putHeader("content-type", "application/json")
                .end(new JsonObject()
                        .put("service", name)
                        .put("instance", id)
                        .put("method", request.method().name())
                        .put("path", request.path())
                        .put("answered", responses)
                        .toBuffer());
    }
}
