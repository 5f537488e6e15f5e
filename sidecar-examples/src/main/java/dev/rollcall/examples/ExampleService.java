package dev.rollcall.examples;

import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonObject;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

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

    public static void main(String[] args) {
        int exitCode = new CommandLine(new Start()).execute(args);
        if (exitCode != 0) {
            System.exit(exitCode);
        }
    }

    @Command(name = "service", showDefaultValues = true)
    private static final class Start implements Callable<Integer> {
        @Option(names = "--name", required = true, description = "name of the service")
        private String name = "";

        @Option(names = "--id", description = "id of this instance; without one, the name with -1")
        private @Nullable String id;

        @Option(names = "--port")
        private int port = 8080;

        @Option(names = "--help", usageHelp = true, description = "shows this help")
        @SuppressWarnings("UnusedVariable") // picocli reads it
        private boolean help;

        @Override
        public Integer call() throws TimeoutException {
            String instance = id == null ? name + "-1" : id;
            HttpServer server = start(Vertx.vertx(), name, instance, port);
            ShutdownHook.install(server);
            System.out.println(instance + " is listening on port " + server.actualPort());
            return 0;
        }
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
