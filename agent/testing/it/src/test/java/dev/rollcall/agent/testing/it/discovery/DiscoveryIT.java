package dev.rollcall.agent.testing.it.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.client.fixture.FreePorts;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.LeaseOption;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests client agents that register a service, with a cluster of voters and with external changes to the store. */
@LongTest
class DiscoveryIT {
    private static final String KEYS = "rollcall/instances/";
    private static final int TTL_S = 3;

    @TempDir
    @SuppressWarnings("NullAway.Init")
    static Path directory;

    @SuppressWarnings("NullAway.Init")
    private static TestCluster cluster;

    @SuppressWarnings("NullAway.Init")
    private static Client etcd;

    @SuppressWarnings("NullAway.Init")
    private static HttpServer service;

    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    /** A client agent that registers the service. */
    private record Sidecar(String service, AgentProcess process, String url) implements AutoCloseable {
        static Sidecar start(String agent, String service) throws IOException {
            String url = "http://127.0.0.1:" + FreePorts.next();
            String join = String.join(",", List.of(cluster.url(0), cluster.url(1), cluster.url(2)))
                    .replace("http://", "");
            int port = DiscoveryIT.service.getAddress().getPort();
            AgentProcess process = new AgentProcess(
                    agent,
                    directory,
                    List.of(
                            "--name=" + agent,
                            "--join=" + join,
                            "--listen-client-urls=" + url,
                            "--service=" + service,
                            "--service-id=" + service + "-1",
                            "--service-port=" + port,
                            "--check=http://127.0.0.1:" + port + "/",
                            "--check-interval=200ms",
                            "--ttl=" + TTL_S + "s",
                            "--drain-delay=100ms"));
            process.start();
            return new Sidecar(service, process, url);
        }

        /** The agent's view of its service. */
        JsonObject view() throws IOException, InterruptedException {
            return json(url + "/v1/agent").getJsonArray("services").getJsonObject(0);
        }

        void awaitState(String state) {
            Await.until(
                    process + " is " + state, () -> view().getString("state").equals(state));
        }

        void awaitRegistered() {
            awaitState("registered");
            awaitEndpoints(service, 1);
        }

        @Override
        public void close() {
            process.close();
        }
    }

    @BeforeAll
    static void start() throws IOException {
        service = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        service.createContext("/", exchange -> {
            exchange.sendResponseHeaders(200, -1);
            exchange.close();
        });
        service.start();
        cluster = new TestCluster(directory);
        cluster.start();
        etcd = cluster.client(0);
    }

    @AfterAll
    static void stop() {
        etcd.close();
        cluster.close();
        service.stop(0);
    }

    @Test
    void secondAgentWithSameIdWaitsForTheFirstToStop() throws Exception {
        try (Sidecar first = Sidecar.start("first", "twins")) {
            first.awaitRegistered();
            try (Sidecar second = Sidecar.start("second", "twins")) {
                second.awaitState("conflict");
                assertEquals("first", registeredBy("twins"));
                assertEquals(0, first.process().terminate());
                second.awaitRegistered();
                assertEquals("second", registeredBy("twins"));
                assertEquals(
                        1,
                        second.process()
                                .log()
                                .lines()
                                .filter(line -> line.contains(" ERROR "))
                                .count(),
                        second.process().log());
            }
        }
    }

    @Test
    void restoresRevokedLeaseAndDeletedKeys() throws Exception {
        try (Sidecar sidecar = Sidecar.start("mended", "mended")) {
            sidecar.awaitRegistered();
            String lease = sidecar.view().getString("leaseId");
            etcd.getLeaseClient().revoke(Long.parseUnsignedLong(lease, 16)).get(10, TimeUnit.SECONDS);
            Await.until("there is a new lease", () -> {
                String now = sidecar.view().getString("leaseId");
                return now != null && !now.equals(lease) && record("mended") != null;
            });
            sidecar.awaitRegistered();
            DeleteOption prefix = DeleteOption.builder().isPrefix(true).build();
            etcd.getKVClient()
                    .delete(bytes("rollcall/endpoints/mended/"), prefix)
                    .get(10, TimeUnit.SECONDS);
            etcd.getKVClient().delete(bytes(KEYS + "mended/"), prefix).get(10, TimeUnit.SECONDS);
            Await.until("the record is written again", () -> record("mended") != null);
            sidecar.awaitRegistered();
        }
    }

    @Test
    void keepsInstanceOfKilledAgentForItsTtl() throws Exception {
        try (Sidecar sidecar = Sidecar.start("killed", "killed")) {
            sidecar.awaitRegistered();
            long lease = Long.parseUnsignedLong(sidecar.view().getString("leaseId"), 16);
            sidecar.process().kill();
            long killedNanos = System.nanoTime();
            long leftS = etcd.getLeaseClient()
                    .timeToLive(lease, LeaseOption.DEFAULT)
                    .get(10, TimeUnit.SECONDS)
                    .getTTL();
            Await.until("the record has expired", () -> record("killed") == null);
            long stayedMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - killedNanos);
            // TTLs are rounded to whole seconds; the instance must not be removed immediately.
            assertTrue(stayedMs >= (leftS - 1) * 1_000, () -> "removed after " + stayedMs + " ms of " + leftS + " s");
            awaitEndpoints("killed", 0);
            sidecar.process().start();
            sidecar.awaitRegistered();
        }
    }

    @Test
    void deregistersInstanceBeforeAgentExits() throws Exception {
        try (Sidecar sidecar = Sidecar.start("stopped", "stopped")) {
            sidecar.awaitRegistered();
            assertEquals(0, sidecar.process().terminate());
            assertEquals(null, record("stopped"));
            awaitEndpoints("stopped", 0);
        }
    }

    /** The record was written by an earlier run of this agent whose clock was ahead. */
    @Test
    void registersAgainAfterClockWasSetBack() throws Exception {
        JsonObject earlier = new JsonObject("""
                {"service":"clock","id":"clock-1","address":"127.0.0.1","port":1,"status":"passing","zone":"","tags":[],
                 "meta":{},"weight":100,"ttl":3,"agent":{"id":"clocked","epoch":9000000000000}}""");
        etcd.getKVClient()
                .put(bytes(KEYS + "clock/clock-1"), bytes(earlier.encode()))
                .get(10, TimeUnit.SECONDS);
        try (Sidecar sidecar = Sidecar.start("clocked", "clock")) {
            sidecar.awaitRegistered();
            assertTrue(String.valueOf(record("clock")).contains("9000000000001"), record("clock"));
        }
    }

    @Test
    void drainsAndRestoresOverHttp() throws Exception {
        try (Sidecar sidecar = Sidecar.start("drained", "drained")) {
            sidecar.awaitRegistered();
            assertEquals(200, drain(sidecar, "?wait=true", "{}").statusCode());
            awaitEndpoints("drained", 0);
            assertTrue(String.valueOf(record("drained")).contains("draining"), record("drained"));
            assertEquals(200, drain(sidecar, "", "{\"undo\":true}").statusCode());
            awaitEndpoints("drained", 1);
            HttpResponse<String> malformed = drain(sidecar, "", "{");
            assertEquals(400, malformed.statusCode());
            assertEquals(
                    "application/problem+json",
                    malformed.headers().firstValue("content-type").orElse(""));
        }
    }

    /** Waits until every agent, including the client, lists this number of endpoints. */
    private static void awaitEndpoints(String service, int count) {
        for (int i = 0; i < cluster.size(); i++) {
            String url = cluster.url(i) + "/v1/services/" + service;
            Await.until(
                    count + " endpoints of " + service + " at " + cluster.agent(i),
                    () -> json(url).getJsonArray("endpoints").size() == count);
        }
    }

    private static String registeredBy(String service) throws Exception {
        return new JsonObject(String.valueOf(record(service)))
                .getJsonObject("agent")
                .getString("id");
    }

    /** The record of the service's only instance, from a linearizable read; null if there is none. */
    private static @Nullable String record(String service) throws Exception {
        return etcd
                .getKVClient()
                .get(bytes(KEYS + service + "/" + service + "-1"))
                .get(10, TimeUnit.SECONDS)
                .getKvs()
                .stream()
                .findFirst()
                .map(kv -> kv.getValue().toString(StandardCharsets.UTF_8))
                .orElse(null);
    }

    private static HttpResponse<String> drain(Sidecar sidecar, String query, String body) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create(sidecar.url() + "/v1/agent/drain" + query))
                .timeout(Duration.ofSeconds(20))
                .POST(HttpRequest.BodyPublishers.ofString(body))
                .build();
        return HTTP.send(request, HttpResponse.BodyHandlers.ofString());
    }

    private static JsonObject json(String url) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create(url))
                .timeout(Duration.ofSeconds(5))
                .build();
        return new JsonObject(
                HTTP.send(request, HttpResponse.BodyHandlers.ofString()).body());
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }
}
