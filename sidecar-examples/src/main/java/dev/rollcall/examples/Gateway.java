package dev.rollcall.examples;

import dev.rollcall.registry.balance.EjectionPolicy;
import dev.rollcall.registry.resolver.RollcallOptions;
import dev.rollcall.registry.resolver.RollcallResolver;
import dev.rollcall.registry.resolver.ServiceStatus;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.dns.AddressResolverOptions;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.json.JsonObject;
import io.vertx.httpproxy.HttpProxy;
import io.vertx.httpproxy.ProxyOptions;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * A minimal API gateway. It forwards {@code /orders/x} to {@code /x} of an instance of {@code orders}, with endpoint
 * lists from any of the agents. It prefers instances in its {@code --zone}, and starts without an agent if it has the lists
 * in its {@code --cache-directory}. {@code /_stats} returns request counts, {@code /_ready} succeeds when the endpoints of all
 * {@code --services} are loaded.
 *
 * <pre>{@code
 * java -cp rollcall-sidecar-examples.jar dev.rollcall.examples.Gateway --agents 127.0.0.1:2379 --port 8000 --retries on
 * }</pre>
 */
public final class Gateway {

    static final String LOOPBACK = "127.0.0.1";

    /** Cookies and tokens can exceed the defaults of Vert.x, which are 4 KiB for the request line and 8 KiB for the headers. */
    private static final int MAX_HEADER_BYTES = 64 * 1024;

    private static final Set<HttpMethod> METHODS_WITHOUT_BODY =
            Set.of(HttpMethod.GET, HttpMethod.HEAD, HttpMethod.OPTIONS, HttpMethod.TRACE, HttpMethod.DELETE);

    private final RollcallResolver resolver;
    private final List<String> services;
    private final GatewayStats stats = new GatewayStats();
    private final HttpProxy proxy;
    private final HttpClient client;

    private Gateway(Vertx vertx, RollcallOptions agents, List<String> services, boolean retries) {
        RollcallOptions options =
                retries ? agents : agents.withResilience(false).withEjection(EjectionPolicy.DEFAULT);
        this.resolver = RollcallResolver.create(vertx, options.withObserver(stats));
        this.services = services;
        this.client = resolver.httpClientBuilder()
                .with(new HttpClientOptions().setMaxHeaderSize(MAX_HEADER_BYTES))
                .build();
        ForwardingInterceptor forwarding = new ForwardingInterceptor(vertx, resolver, stats);
        this.proxy = HttpProxy.reverseProxy(new ProxyOptions().setSupportWebSocket(false), client)
                .addInterceptor(forwarding);
    }

    public static void main(String[] args) {
        int exitCode = new CommandLine(new Start()).execute(args);
        if (exitCode != 0) {
            System.exit(exitCode);
        }
    }

    @Command(name = "gateway", showDefaultValues = true)
    private static final class Start implements Callable<Integer> {
        enum Retries {
            on,
            off
        }

        @Option(names = "--agents", required = true, split = ",", description = "addresses of the agents")
        private String[] agents = {};

        @Option(names = "--host", description = "address to listen on")
        private String host = LOOPBACK;

        @Option(names = "--port")
        private int port = 8000;

        @Option(names = "--services", split = ",", description = "services that /_ready waits for")
        private List<String> services = new ArrayList<>();

        @Option(names = "--retries", description = "on or off")
        private Retries retries = Retries.on;

        @Option(names = "--zone", description = "zone whose instances are preferred")
        private String zone = "";

        @Option(names = "--cache-directory", description = "keeps the lists for a start without agents")
        private @Nullable Path cacheDirectory;

        @Option(names = "--help", usageHelp = true, description = "shows this help")
        @SuppressWarnings("UnusedVariable") // picocli reads it
        private boolean help;

        @Override
        public Integer call() throws TimeoutException {
            RollcallOptions options = RollcallOptions.of(agents).withZone(zone);
            if (cacheDirectory != null) {
                options = options.withCacheDirectory(cacheDirectory);
            }
            // Read the hosts file again every second, because it changes while a container runs.
            var hosts = new AddressResolverOptions().setHostsRefreshPeriod((int) TimeUnit.SECONDS.toNanos(1));
            Vertx vertx = Vertx.vertx(new VertxOptions().setAddressResolverOptions(hosts));
            services.removeIf(String::isBlank);
            HttpServer server = start(vertx, options, services, host, port, retries == Retries.on);
            ShutdownHook.install(server);
            System.out.println("gateway is listening on port " + server.actualPort());
            return 0;
        }
    }

    /** Starts a gateway. Port 0 selects a free port. */
    static HttpServer start(
            Vertx vertx, RollcallOptions agents, List<String> services, String host, int port, boolean retries)
            throws TimeoutException {
        Gateway gateway = new Gateway(vertx, agents, services, retries);
        HttpServerOptions options = new HttpServerOptions()
                .setHandle100ContinueAutomatically(true)
                .setMaxInitialLineLength(MAX_HEADER_BYTES)
                .setMaxHeaderSize(MAX_HEADER_BYTES);
        options.getInitialSettings().setMaxHeaderListSize(MAX_HEADER_BYTES);
        return vertx.createHttpServer(options)
                .requestHandler(gateway::handle)
                .listen(port, host)
                .await(10, TimeUnit.SECONDS);
    }

    private void handle(HttpServerRequest request) {
        switch (request.path()) {
            case "/_stats" ->
                request.response()
                        .putHeader("content-type", "application/json")
                        .end(stats.toJson().put("services", services()).toBuffer());
            case "/_ready" -> ready(request);
            default -> {
                markBody(request);
                proxy.handle(request);
            }
        }
    }

    private JsonObject services() {
        JsonObject all = new JsonObject();
        for (ServiceStatus service : resolver.services()) {
            all.put(
                    service.service(),
                    new JsonObject()
                            .put("endpoints", service.endpoints())
                            .put("ejected", service.ejected())
                            .put("cached", service.cached())
                            .put("ageMs", service.ageMs()));
        }
        return all;
    }

    /**
     * Marks an HTTP/2 request body of unknown length with the HTTP/1.1 header, because the proxy would otherwise not
     * forward it. Methods that rarely have a body are treated as having none, so that they can be retried.
     */
    private static void markBody(HttpServerRequest request) {
        if (request.version() == HttpVersion.HTTP_2
                && !METHODS_WITHOUT_BODY.contains(request.method())
                && request.getHeader("content-length") == null) {
            request.headers().set("transfer-encoding", "chunked");
        }
    }

    private void ready(HttpServerRequest request) {
        Future.all(services.stream().map(resolver::endpoints).toList())
                .onSuccess(known -> request.response().end("ready\n"))
                .onFailure(unknown -> new GatewayProblem(503, "Not ready", "" + unknown.getMessage()).send(request));
    }
}
