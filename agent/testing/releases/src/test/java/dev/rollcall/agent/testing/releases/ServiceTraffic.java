package dev.rollcall.agent.testing.releases;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.sun.net.httpserver.HttpServer;
import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.core.ThrowingRunnable;
import org.jspecify.annotations.Nullable;

/** Instances of a service, a gateway with the libraries of the last release, and clients that send constant requests. */
final class ServiceTraffic implements AutoCloseable {
    private static final long PAUSE_MS = 25;

    private final List<HttpServer> instances = new ArrayList<>();
    private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(4);
    private final Set<String> failures = ConcurrentHashMap.newKeySet();
    private final Map<String, AtomicLong> requests = new HashMap<>();
    private @Nullable Process process;

    /** Starts a server that responds with 200, and returns its port. */
    int startInstance(String address) throws IOException {
        HttpServer instance = HttpServer.create(new InetSocketAddress(address, 0), 0);
        instance.createContext("/", exchange -> {
            exchange.sendResponseHeaders(200, -1);
            exchange.close();
        });
        instance.start();
        instances.add(instance);
        return instance.getAddress().getPort();
    }

    /**
     * Starts the gateway, and a client that requests a path from it.
     *
     * @param program its class or source file and its arguments, to which {@code --port} is added
     */
    void startGateway(Path directory, String path, String... program) throws IOException {
        AgentMonitor gateway = new AgentMonitor(TestCluster.ports(1).get(0));
        Path examples = Release.LAST.tree().resolve("sidecar-examples/target");
        List<String> command = new ArrayList<>(AgentProcess.JAVA);
        command.addAll(List.of("-cp", examples.resolve("rollcall-sidecar-examples.jar") + ":" + examples + "/lib/*"));
        command.addAll(List.of(program));
        command.addAll(List.of("--port", String.valueOf(gateway.port())));
        process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("gateway.log").toFile())
                .start();
        Await.until("the gateway forwards requests", () -> gateway.get(path).statusCode() == 200);
        repeat("the gateway's client", () -> {
            var response = gateway.get(path);
            assertEquals(200, response.statusCode(), response::body);
        });
    }

    /** Starts a client. Its request has failed if it throws. */
    void repeat(String client, ThrowingRunnable request) {
        AtomicLong count = new AtomicLong();
        requests.put(client, count);
        Runnable once = () -> {
            try {
                request.run();
            } catch (Throwable e) {
                failures.add(client + ": " + e);
            }
            count.incrementAndGet();
        };
        var unused = threads.scheduleWithFixedDelay(once, 0, PAUSE_MS, TimeUnit.MILLISECONDS);
    }

    /** Waits until each client has ended that many more requests. */
    void awaitRequests(int more) {
        Map<String, Long> goals = new HashMap<>();
        requests.forEach((client, count) -> goals.put(client, count.get() + more));
        requests.forEach((client, count) ->
                Await.until(more + " more requests of " + client, () -> count.get() >= goals.getOrDefault(client, 0L)));
    }

    /** The failed requests until now. */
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
