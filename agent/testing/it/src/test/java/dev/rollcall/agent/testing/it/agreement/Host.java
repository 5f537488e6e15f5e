package dev.rollcall.agent.testing.it.agreement;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.sun.net.httpserver.HttpServer;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.Rollcall;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** An agent with its files, its clients and the target of its health checks. */
final class Host implements AutoCloseable {
    /** A name of 127.0.0.1 in the hosts file of the agent, which asks no name server. */
    static final String SERVICE_HOST = "db-1.test";

    final Callers callers = new Callers(null);
    final Path directory;
    final AgentProcess agent;
    final int port;
    final int dnsPort = TestCluster.ports(1).get(0);
    final Rollcall library;

    /** The site that has the instances; empty for that of the agent. */
    String linkedSite = "";

    private final Deque<Runnable> cleanups = new ArrayDeque<>();
    private final Map<String, List<Seen>> followed = new ConcurrentHashMap<>();
    private final Set<String> subscriptions = new TreeSet<>();
    private final HttpServer health = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);

    Host(Path parent, AgentProcess agent, int port) throws IOException {
        this.directory = parent.resolve("files-" + agent);
        this.agent = agent;
        this.port = port;
        this.library = Rollcall.builder().agents("127.0.0.1:" + port).build();
        agent.withArguments(
                "--dns-listen=127.0.0.1:" + dnsPort,
                "--services-file=" + Files.createDirectories(directory.resolve("services")),
                "--config-dir=" + Files.createDirectories(directory.resolve("consul")));
        Path hosts = Files.writeString(directory.resolve("hosts"), "127.0.0.1 localhost " + SERVICE_HOST + "\n");
        agent.withJvm("-Djdk.net.hosts.file=" + hosts);
        Map.of("/passing", 200, "/warning", 429, "/critical", 500)
                .forEach((path, code) -> health.createContext(path, exchange -> {
                    exchange.sendResponseHeaders(code, -1);
                    exchange.close();
                }));
        health.start();
    }

    /** Returns a URL whose check has the status of the instance. */
    String check(Planned instance) {
        return "http://127.0.0.1:" + health.getAddress().getPort() + "/" + instance.status();
    }

    /** Sends a request that has to succeed: method, path and body, separated by spaces. */
    String send(String request) {
        HttpResponse<String> response = callers.send(Who.LOCAL, port, request);
        assertEquals(200, response.statusCode(), () -> request + ": " + response.body());
        return response.body();
    }

    JsonObject get(String path) {
        return new JsonObject(send("GET " + path));
    }

    String endpoints() {
        return "--endpoints=127.0.0.1:" + port;
    }

    String command(String... words) {
        return callers.ok(
                port, Stream.concat(Stream.of(words), Stream.of(endpoints())).toArray(String[]::new));
    }

    /** Returns the latest list of a subscription. It stays open, so that later lists arrive as updates. */
    List<Seen> follow(String key, Consumer<Consumer<List<Seen>>> subscribe) {
        if (subscriptions.add(key)) {
            subscribe.accept(list -> followed.put(key, list));
        }
        Await.until("the first list of " + key, () -> followed.containsKey(key));
        return Objects.requireNonNull(followed.get(key));
    }

    void onClose(Runnable cleanup) {
        cleanups.push(cleanup);
    }

    @Override
    public String toString() {
        return agent.toString();
    }

    @Override
    public void close() {
        try (agent;
                library) {
            cleanups.forEach(Runnable::run);
        } finally {
            health.stop(0);
        }
    }
}
