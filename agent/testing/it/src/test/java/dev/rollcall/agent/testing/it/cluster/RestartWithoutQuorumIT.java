package dev.rollcall.agent.testing.it.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that lookups work without a quorum, after all voters were killed and one was restarted. */
@LongTest
class RestartWithoutQuorumIT {
    private static final int CLIENT = TestCluster.VOTERS;

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    @Test
    void servesStaleListWithItsAge() throws Exception {
        try (TestCluster cluster = new TestCluster(directory)) {
            cluster.start();
            register(cluster, "orders", "o1");
            register(cluster, "orders", "o2");
            long killedMs = killAllAfter(cluster, 2);

            cluster.agent(0).start();
            cluster.agent(CLIENT).start();
            for (int agent : new int[] {0, CLIENT}) {
                Await.until("there is a list at " + cluster.agent(agent), () -> endpoints(cluster, agent) == 2);
                HttpResponse<String> lookup = cluster.get(agent, "/v1/services/orders");
                // The age is rounded down. Both processes use the same clock.
                long downtimeS = TimeUnit.MILLISECONDS.toSeconds(System.currentTimeMillis() - killedMs);
                assertTrue(age(lookup) + 1 >= downtimeS - 1, () -> "age " + age(lookup) + " after " + downtimeS + " s");
                assertEquals(
                        0,
                        new JsonObject(cluster.get(agent, "/resolve?name=orders")
                                        .body())
                                .getInteger("Status"));
                assertEquals(3, new JsonArray(cluster.get(agent, "/v1/members").body()).size());
            }

            assertEquals(503, cluster.get(0, "/readyz").statusCode());

            cluster.agent(1).start();
            cluster.awaitReady(0);
            register(cluster, "orders", "o3");
            for (int agent : new int[] {0, 1, CLIENT}) {
                Await.until(
                        cluster.agent(agent) + " is current",
                        () -> endpoints(cluster, agent) == 3 && age(cluster.get(agent, "/v1/services/orders")) < 10);
            }
        }
    }

    /**
     * Kills all agents when the last change has just been committed: every voter lists this number of endpoints, and the first has
     * noted that in the file {@code progress}, which it writes in the background.
     */
    private long killAllAfter(TestCluster cluster, int endpoints) throws Exception {
        for (int i = 0; i < TestCluster.VOTERS; i++) {
            int voter = i;
            Await.until("registered at " + cluster.agent(i), () -> endpoints(cluster, voter) == endpoints);
        }
        double applied =
                new AgentMonitor(URI.create(cluster.url(0)).getPort()).metric("etcd_server_proposals_applied_total");
        Path progress = directory.resolve("n0/progress");
        Await.until(
                "the progress is noted",
                () -> ByteBuffer.wrap(Files.readAllBytes(progress)).getLong() >= applied);
        for (int i = 0; i < cluster.size(); i++) {
            cluster.agent(i).kill();
        }
        return System.currentTimeMillis();
    }

    private static void register(TestCluster cluster, String service, String id) throws Exception {
        JsonObject record = new JsonObject()
                .put("service", service)
                .put("id", id)
                .put("address", "10.0.0.1")
                .put("port", 80)
                .put("status", "passing")
                .put("zone", "")
                .put("tags", new JsonArray())
                .put("meta", new JsonObject())
                .put("weight", 100)
                .put("ttl", 10)
                .put("agent", new JsonObject().put("id", "elsewhere").put("epoch", 1));
        try (Client etcd = cluster.client(0)) {
            etcd.getKVClient()
                    .put(bytes("rollcall/instances/" + service + "/" + id), bytes(record.encode()))
                    .get(20, TimeUnit.SECONDS);
        }
    }

    private static int endpoints(TestCluster cluster, int agent) throws Exception {
        HttpResponse<String> lookup = cluster.get(agent, "/v1/services/orders");
        return lookup.statusCode() == 200
                ? new JsonObject(lookup.body()).getJsonArray("endpoints").size()
                : -1;
    }

    private static long age(HttpResponse<String> lookup) {
        return lookup.headers().firstValueAsLong("Age").orElseThrow();
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }
}
