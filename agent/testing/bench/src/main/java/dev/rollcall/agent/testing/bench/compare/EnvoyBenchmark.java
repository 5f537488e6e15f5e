package dev.rollcall.agent.testing.bench.compare;

import dev.rollcall.agent.testing.bench.load.Calls;
import dev.rollcall.agent.transport.channel.GrpcChannel;
import dev.rollcall.storage.api.PutRequest;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.SocketAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Measures the time from a write until requests through Envoy reach the new instance, and until a new Envoy is ready. */
public final class EnvoyBenchmark implements AutoCloseable {
    private static final List<String> ADDRESSES = List.of("127.0.0.1", "127.0.0.2");
    private static final int WARM_UP = 100;
    private static final int STARTS = 5;
    private static final int INSTANCES_PER_SERVICE = 5;
    private static final int DNS_REFRESH_MS = 1_000;

    /** Longer than the time in which an agent joins several changes of a service. */
    private static final int PAUSE_MS = 60;

    private static final int TIMEOUT_S = 60;

    private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
    private final HttpClient http = vertx.createHttpClient();
    private final List<Integer> ports = Ports.free(4);
    private final int dnsPort = ports.get(0);
    private final int servicePort = ports.get(1);
    private final int gatewayPort = ports.get(2);
    private final int adminPort = ports.get(3);
    private final Path configuration;
    private final ServerProcess envoy;
    private final Cluster agent;
    private int change;

    public EnvoyBenchmark(Path directory, Path launcher, Path program) {
        this.configuration = directory.resolve("envoy.json");
        List<String> command = Product.envoy(program).command(List.of("-l", "warn", "-c", configuration.toString()));
        this.envoy = new ServerProcess(command, directory.resolve("envoy.log"));
        this.agent = new Cluster(
                Product.rollcall(launcher).with(List.of("--dns-listen=127.0.0.1:" + dnsPort)), 1, directory, null);
    }

    /**
     * Returns a table in Markdown.
     *
     * @param log receives each step
     */
    public String run(int changes, int services, Consumer<String> log) throws IOException, InterruptedException {
        ADDRESSES.forEach(address -> vertx.createHttpServer()
                .requestHandler(request -> request.response().end(address))
                .listen(servicePort, address)
                .await());
        agent.start();
        GrpcChannel writer = agent.connect(0);
        move(writer);
        writeConfiguration();
        restartEnvoy();
        log.accept("changes by xDS");
        measure(writer, "web", WARM_UP, 0);
        String rows = row("change until Envoy uses it, by xDS", measure(writer, "web", changes, 0));
        log.accept("changes by DNS");
        rows += row("the same by DNS, asked each second", measure(writer, "dns", changes, DNS_REFRESH_MS));
        rows += row("start until ready, one service", Percentiles.of(STARTS, this::restartEnvoy));
        log.accept("starts with " + services + " services");
        int count = services * INSTANCES_PER_SERVICE;
        InstanceRecords.putAll(
                writer, count, i -> InstanceRecords.instance("s" + i / INSTANCES_PER_SERVICE, "i" + i, i));
        String more = String.format(Locale.ROOT, "start until ready, %,d more", services);
        rows += row(more, Percentiles.of(STARTS, this::restartEnvoy));
        String healthy = "/stats?filter=^cluster.s" + (services - 1) + ".membership_healthy";
        await(adminPort, "admin", healthy, body -> body.strip().endsWith(": " + INSTANCES_PER_SERVICE));
        return "| What | p50 ms | p99 ms |\n|---|---|---|\n" + rows;
    }

    /** The usual bootstrap, and a cluster that finds the same service by DNS. */
    private void writeConfiguration() throws IOException {
        String endpoints = "--endpoints=" + agent.endpoints().get(0);
        String listen = "--listen=127.0.0.1:" + gatewayPort;
        String admin = "--admin=127.0.0.1:" + adminPort;
        var bootstrap = new JsonObject(Product.output(List.of("xds", "bootstrap", "envoy", endpoints, listen, admin)));
        String clusters = String.format(Locale.ROOT, """
                [{"name": "dns", "type": "STRICT_DNS", "dns_lookup_family": "V4_ONLY", "dns_refresh_rate": "%ds",
                  "typed_dns_resolver_config": {"name": "envoy.network.dns_resolver.cares", "typed_config": {
                    "@type": "type.googleapis.com/envoy.extensions.network.dns_resolver.cares.v3.CaresDnsResolverConfig",
                    "resolvers": [{"socket_address": {"address": "127.0.0.1", "port_value": %d}}]}},
                  "load_assignment": {"cluster_name": "dns", "endpoints": [{"lb_endpoints": [{"endpoint": {"address": {
                    "socket_address": {"address": "web.service.rollcall.", "port_value": %d}}}}]}]}}]
                """, DNS_REFRESH_MS / 1_000, dnsPort, servicePort);
        bootstrap.getJsonObject("static_resources").put("clusters", new JsonArray(clusters));
        Files.writeString(configuration, bootstrap.encode());
    }

    /** Gives the only instance of the service the other address, and returns that. */
    private String move(GrpcChannel writer) throws InterruptedException {
        String address = ADDRESSES.get(change++ % ADDRESSES.size());
        PutRequest put =
                InstanceRecords.put(InstanceRecords.instance("web", "web-1", 0).address(address, servicePort));
        Calls.await(Calls.put(writer, put));
        return address;
    }

    /** @param periodMs each change follows a random part of this time after the previous one was seen */
    private Percentiles measure(GrpcChannel writer, String cluster, int changes, int periodMs)
            throws InterruptedException {
        Random random = new Random(1);
        String current = move(writer);
        await(gatewayPort, cluster, "/", current::equals);
        return Percentiles.of(changes, () -> {
            TimeUnit.MILLISECONDS.sleep(PAUSE_MS + random.nextInt(periodMs + 1));
            long startNanos = System.nanoTime();
            String address = move(writer);
            await(gatewayPort, cluster, "/", address::equals);
            return System.nanoTime() - startNanos;
        });
    }

    /** Returns the nanoseconds until the new process is ready. */
    private long restartEnvoy() throws InterruptedException {
        envoy.close();
        long startNanos = System.nanoTime();
        envoy.start();
        await(adminPort, "admin", "/ready", body -> body.startsWith("LIVE"));
        return System.nanoTime() - startNanos;
    }

    /** Repeats a request until its response is the wanted one. */
    private void await(int port, String host, String path, Predicate<String> wanted) throws InterruptedException {
        RequestOptions get = new RequestOptions()
                .setServer(SocketAddress.inetSocketAddress(port, "127.0.0.1"))
                .setHost(host)
                .setPort(port)
                .setURI(path);
        Poll poll = new Poll(TIMEOUT_S, port == adminPort ? 5 : 0);
        poll.until(() -> wanted.test(send(get)), () -> "Envoy fails for " + host + path + ":\n" + envoy.tail());
    }

    private String send(RequestOptions get) {
        envoy.requireAlive();
        return http.request(get)
                .compose(request -> request.send().compose(HttpClientResponse::body))
                .map(Object::toString)
                .otherwise("")
                .await();
    }

    private static String row(String what, Percentiles times) {
        return String.format(Locale.ROOT, "| %s | %.1f | %.1f |\n", what, times.p50(), times.p99());
    }

    @Override
    public void close() {
        envoy.close();
        agent.close();
        vertx.close().await();
    }
}
