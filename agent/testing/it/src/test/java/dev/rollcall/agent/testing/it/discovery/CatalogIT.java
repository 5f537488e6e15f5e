package dev.rollcall.agent.testing.it.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.NativeExecutable;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests filtered queries on a voter and on a client agent, from building the index to shutdown. */
@LongTest
class CatalogIT {
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    @Test
    void supportsFilteredQueriesInBothRoles() throws Exception {
        try (AgentProcess voter = AgentProcess.singleVoter("voter", directory);
                AgentProcess client = client("client", voter, 0);
                AgentProcess refusing = client("refusing", voter, 1, "--catalog=off")) {
            for (AgentProcess agent : List.of(voter, client, refusing)) {
                if (!NativeExecutable.UNDER_TEST) {
                    agent.withJvm("-Xlog:class+load:file=" + classLog(agent));
                }
                agent.start();
                Await.until(
                        agent + " is ready",
                        () -> get(portOf(agent, voter), "/readyz").statusCode() == 200);
            }
            try (Client etcd = Client.builder()
                    .endpoints("http://127.0.0.1:" + voter.clientPort())
                    .build()) {
                put(etcd, "web-1", Status.PASSING, "eu-1", Map.of("version", "7"));
                put(etcd, "web-2", Status.CRITICAL, "eu-1", Map.of());
                put(etcd, "web-3", Status.PASSING, "us-1", Map.of());
                for (AgentProcess agent : List.of(voter, client)) {
                    checkQueries(agent, portOf(agent, voter), etcd);
                }
            }
            HttpResponse<String> refused = get(portOf(refusing, voter), filtered("zone == a"));
            assertEquals(501, refused.statusCode());
            assertTrue(refused.body().contains("--catalog=off"), refused.body());
            for (AgentProcess agent : List.of(refusing, client, voter)) {
                assertEquals(0, agent.terminate(), agent.log());
                assertFalse(agent.log().contains("azelcast"), agent.log());
            }
        }
    }

    private void checkQueries(AgentProcess agent, int port, Client etcd) throws Exception {
        Await.until(
                "all instances are listed",
                () -> ids(get(port, "/v1/instances")).size() == 3);
        Await.until(
                "the last change has arrived",
                () -> get(port, "/v1/instances").body().contains("us-1"));
        assertNoIndex(agent, port);
        assertEquals(400, get(port, filtered("zone =")).statusCode());
        assertNoIndex(agent, port);
        assertEquals(
                List.of("web-1"),
                ids(get(port, filtered("zone == \"eu-1\" and tags contains blue and status == passing"))));
        // The native executable has no Hazelcast, and scans.
        boolean indexed = !NativeExecutable.UNDER_TEST;
        Await.until("the catalog is in use", () -> state(port).equals(indexed ? "running" : "limited"));
        assertEquals(indexed, hazelcastThreads(agent) > 0);
        assertEquals(List.of("web-2", "web-3"), ids(get(port, filtered("meta.version != 7"))));
        assertEquals(
                "[{\"name\":\"web\",\"endpoints\":1,\"instances\":2,\"statuses\":{\"passing\":1,\"critical\":1},\"tags\":[\"blue\"]}]",
                withoutIndex(get(port, "/v1/services?filter=" + encoded("zone == \"eu-1\""))));
        put(etcd, "web-3", Status.PASSING, "eu-1", Map.of());
        Await.until(
                "the change is visible",
                () -> get(port, "/v1/instances")
                        .body()
                        .contains(
                                "\"id\":\"web-3\",\"address\":\"10.0.0.1\",\"port\":80,\"status\":\"passing\",\"zone\":\"eu-1\""));
        assertEquals(3, ids(get(port, filtered("zone == \"eu-1\""))).size());
        put(etcd, "web-3", Status.PASSING, "us-1", Map.of());
        Await.until(
                "the change is reverted",
                () -> ids(get(port, filtered("zone == \"us-1\""))).size() == 1);
        if (indexed) {
            assertIndex(agent, port);
        }
    }

    private void assertNoIndex(AgentProcess agent, int port) throws Exception {
        assertEquals(0, hazelcastThreads(agent));
        if (!NativeExecutable.UNDER_TEST) {
            assertEquals("idle", state(port));
            assertFalse(Files.readString(classLog(agent)).contains("com.hazelcast"));
        }
    }

    private void assertIndex(AgentProcess agent, int port) throws Exception {
        assertTrue(get(port, "/metrics").body().contains("\nrollcall_catalog_running 1\n"));

        String loaded = Files.readString(classLog(agent));
        assertTrue(loaded.contains("com.hazelcast"));
        assertFalse(
                loaded.contains("hazelcast.shaded.com.fasterxml")
                        || loaded.contains("hazelcast.shaded.tools.jackson.databind"),
                "SECURITY.md says that these classes are not loaded");
    }

    /** File in which the agent's JVM logs loaded classes. */
    private Path classLog(AgentProcess agent) {
        return directory.resolve(agent + ".classes");
    }

    private static String withoutIndex(HttpResponse<String> services) {
        return new JsonObject(services.body()).getJsonArray("services").encode().replaceAll("\"index\":\\d+,", "");
    }

    private static String state(int port) throws IOException, InterruptedException {
        return new JsonObject(get(port, "/v1/agent").body())
                .getJsonObject("catalog")
                .getString("state");
    }

    private static long hazelcastThreads(AgentProcess agent) throws IOException {
        try (Stream<Path> threads = Files.list(Path.of("/proc", Long.toString(agent.pid()), "task"))) {
            return threads.filter(thread -> comm(thread).startsWith("hz.")).count();
        }
    }

    private static String comm(Path thread) {
        try {
            return Files.readString(thread.resolve("comm"));
        } catch (IOException ended) {
            return "";
        }
    }

    private final List<Integer> ports = TestCluster.ports(2);

    private AgentProcess client(String name, AgentProcess voter, int port, String... flags) {
        return new AgentProcess(
                name,
                directory,
                Stream.concat(
                                Stream.of(
                                        "--name=" + name,
                                        "--join=127.0.0.1:" + voter.clientPort(),
                                        "--listen-client-urls=http://127.0.0.1:" + ports.get(port)),
                                Stream.of(flags))
                        .toList());
    }

    private int portOf(AgentProcess agent, AgentProcess voter) {
        return agent == voter ? voter.clientPort() : ports.get(agent.toString().equals("client") ? 0 : 1);
    }

    private static void put(Client etcd, String id, Status status, String zone, Map<String, String> meta)
            throws ExecutionException, InterruptedException {
        ServiceInstance instance = ServiceInstance.builder("web", id, new AgentIdentity("x", 1))
                .address("10.0.0.1", 80)
                .status(status)
                .zone(zone)
                .tags(List.of("blue"))
                .meta(meta)
                .weight(100)
                .ttlSeconds(10)
                .build();
        etcd.getKVClient()
                .put(
                        ByteSequence.from(InstanceRecord.instanceKey("web", id), StandardCharsets.UTF_8),
                        ByteSequence.from(InstanceRecord.encode(instance).encode(), StandardCharsets.UTF_8))
                .get();
    }

    private static List<String> ids(HttpResponse<String> response) {
        assertEquals(200, response.statusCode(), response.body());
        return new JsonObject(response.body())
                .getJsonArray("instances").stream()
                        .map(instance -> ((JsonObject) instance).getString("id"))
                        .toList();
    }

    private static String filtered(String filter) {
        return "/v1/instances?filter=" + encoded(filter);
    }

    private static String encoded(String filter) {
        return URLEncoder.encode(filter, StandardCharsets.UTF_8);
    }

    private static HttpResponse<String> get(int port, String path) throws IOException, InterruptedException {
        return HTTP.send(
                HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }
}
