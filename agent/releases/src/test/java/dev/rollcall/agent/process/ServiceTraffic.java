package dev.rollcall.agent.process;

import com.sun.net.httpserver.HttpServer;
import dev.rollcall.registry.fixture.Await;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** An instance of the service {@code web} beside each agent, and constant requests to them through the gateway of a release. */
final class ServiceTraffic implements AutoCloseable {
    private static final long PAUSE_MS = 25;

    private final TestCluster cluster;
    private final List<HttpServer> instances = new ArrayList<>();
    private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(2);
    private final AgentMonitor gateway = new AgentMonitor(TestCluster.ports(1).get(0));
    private final Set<String> failures = ConcurrentHashMap.newKeySet();
    private final AtomicLong requests = new AtomicLong();
    private @Nullable Process process;

    /** Starts the instances, and adds their flags to the agents. */
    ServiceTraffic(TestCluster cluster) throws IOException {
        this.cluster = cluster;
        for (int i = 0; i < cluster.size(); i++) {
            HttpServer instance = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
            instance.createContext("/", exchange -> {
                exchange.sendResponseHeaders(200, -1);
                exchange.close();
            });
            instance.start();
            instances.add(instance);
            cluster.agent(i)
                    .withArguments(
                            "--service=web",
                            "--service-id=web-" + i,
                            "--service-address=127.0.0.1",
                            "--service-port=" + instance.getAddress().getPort(),
                            "--service-tag=t" + i,
                            "--service-meta=agent=" + i,
                            "--service-weight=" + (10 + i),
                            "--drain-delay=100ms");
        }
    }

    /** Starts the gateway, without retries, and the requests. */
    void start(Release release, Path directory) throws IOException {
        Path examples = release.tree().resolve("sidecar-examples/target");
        process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        examples.resolve("rollcall-sidecar-examples.jar") + ":" + examples + "/lib/*",
                        "dev.rollcall.examples.Gateway",
                        "--agents",
                        String.join(
                                ",",
                                IntStream.range(0, cluster.size())
                                        .mapToObj(i -> cluster.url(i).replace("http://", ""))
                                        .toList()),
                        "--port",
                        String.valueOf(gateway.port()),
                        "--retries",
                        "off")
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("gateway.log").toFile())
                .start();
        Await.until("the gateway forwards requests", () -> gateway.get("/web/").statusCode() == 200);
        var unusedRequests = threads.scheduleWithFixedDelay(this::request, 0, PAUSE_MS, TimeUnit.MILLISECONDS);
        var unusedLookups = threads.scheduleWithFixedDelay(this::lookUp, 0, PAUSE_MS, TimeUnit.MILLISECONDS);
    }

    private void request() {
        try {
            var response = gateway.get("/web/");
            if (response.statusCode() != 200) {
                failures.add("gateway: " + response.statusCode() + " " + response.body());
            }
        } catch (IOException | InterruptedException e) {
            failures.add("gateway: " + e);
        }
        requests.incrementAndGet();
    }

    private void lookUp() {
        for (int i = 0; i < cluster.size(); i++) {
            try {
                var response = cluster.get(i, "/v1/services/web");
                if (response.statusCode() == 200 && !response.body().contains("\"web-")) {
                    failures.add(cluster.agent(i) + " lists no endpoint: " + new JsonObject(response.body()));
                }
            } catch (IOException | InterruptedException e) {
                // The agent is restarting, or the test has ended.
            }
        }
    }

    void awaitRequests(int more) {
        long goal = requests.get() + more;
        Await.until(more + " more requests through the gateway", () -> requests.get() >= goal);
    }

    /** The failed requests and the empty lists until now. */
    Set<String> failures() {
        return Set.copyOf(failures);
    }

    @Override
    public void close() {
        threads.shutdownNow();
        if (process != null) {
            process.destroyForcibly();
        }
        instances.forEach(instance -> instance.stop(0));
    }
}
