package dev.rollcall.agent.testing.it.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.RealEtcd;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that all agents return the same history, whichever of them are killed. */
@LongTest
class HistoryIT {
    private static final String HISTORY = "/v1/services/orders/history";

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final AtomicInteger status = new AtomicInteger(200);

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path directory;

    @SuppressWarnings("NullAway.Init")
    private HttpServer service;

    private record Sidecar(AgentProcess process, String url) {}

    @BeforeEach
    void startService() throws IOException {
        service = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        service.createContext("/", exchange -> {
            exchange.sendResponseHeaders(status.get(), -1);
            exchange.close();
        });
        service.start();
    }

    @AfterEach
    void stopService() {
        service.stop(0);
    }

    @Test
    void survivesKilledAgents() throws Exception {
        try (TestCluster cluster = new TestCluster(directory)) {
            cluster.start();
            Sidecar sidecar = sidecar("sidecar", cluster.url(0) + "," + cluster.url(1) + "," + cluster.url(2));
            try (AgentProcess process = sidecar.process()) {
                process.start();
                awaitLast(cluster.url(3), "sidecar", "status", "passing");
                status.set(500);
                awaitLast(cluster.url(3), "sidecar", "event", "critical");
                assertTrue(last(cluster.url(3)).getString("reason").contains("500"));

                int recorder = recorder(cluster);
                cluster.agent(recorder).kill();
                process.kill();
                int other = (recorder + 1) % TestCluster.VOTERS;
                awaitLast(cluster.url(other), "sidecar", "event", "expired");

                cluster.agent(recorder).start();
                cluster.awaitReady(recorder);
                for (int i = 0; i < cluster.size(); i++) {
                    assertEquals(events(cluster.url(other)), events(cluster.url(i)), cluster.agent(i)::toString);
                }
            }
        }
    }

    @Test
    void isKeptInRealEtcd() throws Exception {
        Program.assume("etcdctl");
        try (RealEtcd etcd = RealEtcd.assume(directory)) {
            String join = "127.0.0.1:" + etcd.port();
            Sidecar first = sidecar("first", join);
            Sidecar second = sidecar("second", join);
            try (AgentProcess one = first.process();
                    AgentProcess two = second.process()) {
                one.start();
                awaitLast(first.url(), "first", "status", "passing");
                two.start();
                awaitLast(second.url(), "second", "status", "passing");
                one.kill(); // the recorder
                awaitLast(second.url(), "first", "event", "expired");
                one.start();
                awaitLast(first.url(), "first", "status", "passing");
                assertEquals(events(second.url()), events(first.url()));
                String stored = Program.run(
                        0, List.of("etcdctl", "--endpoints=" + join, "get", "--prefix", "rollcall/history/orders/"));
                assertTrue(stored.contains("\"event\":\"expired\""), stored);
            }
        }
    }

    /** A client agent that registers an instance of "orders" with its own name as the id. */
    private Sidecar sidecar(String name, String join) {
        String url = "http://127.0.0.1:" + TestCluster.ports(1).get(0);
        int port = service.getAddress().getPort();
        return new Sidecar(
                new AgentProcess(
                        name,
                        directory,
                        List.of(
                                "--name=" + name,
                                "--join=" + join.replace("http://", ""),
                                "--listen-client-urls=" + url,
                                "--service=orders",
                                "--service-id=" + name,
                                "--service-port=" + port,
                                "--check=http://127.0.0.1:" + port + "/",
                                "--check-interval=200ms",
                                "--ttl=3s")),
                url);
    }

    /** The voter that records the history. */
    private int recorder(TestCluster cluster) throws Exception {
        List<Integer> recorders = new ArrayList<>();
        for (int i = 0; i < TestCluster.VOTERS; i++) {
            if (cluster.get(i, "/metrics").body().contains("\nrollcall_history_recorder 1")) {
                recorders.add(i);
            }
        }
        assertEquals(1, recorders.size(), recorders::toString);
        return recorders.get(0);
    }

    /** Waits until the last event is about this instance and has this value. */
    private void awaitLast(String url, String instance, String field, String value) {
        Await.until(field + " " + value + " of " + instance + " at " + url, () -> {
            JsonObject last = last(url);
            return last.getString("instance").equals(instance)
                    && last.getString(field).equals(value);
        });
    }

    private JsonObject last(String url) throws IOException, InterruptedException {
        return events(url).getJsonObject(0);
    }

    private JsonArray events(String url) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create(url + HISTORY))
                .timeout(Duration.ofSeconds(5))
                .build();
        return new JsonObject(
                        http.send(request, HttpResponse.BodyHandlers.ofString()).body())
                .getJsonArray("events");
    }
}
