package dev.rollcall.agent.testing.it.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.LiveCluster;
import dev.rollcall.agent.testing.it.LiveCluster.Node;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.client.fixture.Await;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Election;
import io.etcd.jetcd.election.LeaderKey;
import io.etcd.jetcd.election.LeaderResponse;
import io.etcd.jetcd.options.WatchOption;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what clients and other members see when a member is removed or stopped. */
@LongTest
class MemberExitIT {
    private static final ByteSequence KEY = bytes("k");
    private static final ByteSequence ELECTION = bytes("e");

    @SuppressWarnings("NullAway.Init")
    private LiveCluster cluster;

    private final Queue<String> seen = new ConcurrentLinkedQueue<>();

    @BeforeEach
    void create(@TempDir Path directory) {
        cluster = new LiveCluster(directory, List.of("--strict-reconfig-check=false"));
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void removedVoterContinuesAsClientWithAllStreams() throws Exception {
        Node first = cluster.start("n1").node("n1");
        Node auto = cluster.node("n2");
        AgentMonitor monitor = monitor(auto);
        long id = cluster.add(auto, true, first).getMember().getID();
        auto.startAuto(List.of(first));
        cluster.promote(id, first);
        Await.until("the agent votes", () -> monitor.metric("etcd_server_is_learner") == 0);
        // After a restart, the agent can open its own streams at its own member.
        auto.process.kill();
        auto.startAuto(List.of(first));
        cluster.awaitServing(auto);
        monitor.awaitReady();
        boolean serverAsVoter = isConsulServer(monitor);
        try (Client atFirst = Client.builder().endpoints(first.client).build();
                Client atAuto = Client.builder().endpoints(auto.client).build()) {
            long lease = get(atFirst.getLeaseClient().grant(600)).getID();
            LeaderKey leader = get(atFirst.getElectionClient().campaign(ELECTION, lease, bytes("first leader")))
                    .getLeader();
            get(atFirst.getKVClient().put(KEY, bytes("first value")));
            follow(atAuto);
            Await.until("both streams are open", () -> seen.size() == 2);

            cluster.remove(id, first);
            auto.awaitLog("continuing as a client");
            get(atFirst.getKVClient().put(KEY, bytes("next value")));
            get(atFirst.getElectionClient().proclaim(leader, bytes("next leader")));
            register(first);
            assertAll(
                    () -> Await.until("the watch resumes", () -> seen.contains("next value")),
                    () -> Await.until("the observer resumes", () -> seen.contains("next leader")),
                    () -> Await.until(
                            "the table resumes",
                            () -> monitor.get("/v1/services").body().contains("orders")),
                    () -> assertTrue(serverAsVoter, "Server of a voter"),
                    () -> assertFalse(isConsulServer(monitor), "Server of a client"),
                    () -> assertFalse(monitor.get("/metrics").body().contains("\netcd_server_has_leader "), "gauges"));
            monitor.awaitReady();
        }
    }

    private void follow(Client client) {
        client.getWatchClient()
                .watch(
                        KEY,
                        WatchOption.builder().withRevision(1).build(),
                        response -> response.getEvents()
                                .forEach(event ->
                                        seen.add(event.getKeyValue().getValue().toString(UTF_8))));
        client.getElectionClient().observe(ELECTION, new Election.Listener() {
            @Override
            public void onNext(LeaderResponse response) {
                seen.add(response.getKv().getValue().toString(UTF_8));
            }

            @Override
            public void onError(Throwable cause) {
                seen.add(cause.toString());
            }

            @Override
            public void onCompleted() {
                seen.add("completed");
            }
        });
    }

    /** A supervisor may kill the process at any time during the drain. */
    @Test
    void leaderTransfersLeadershipBeforeItDrains() throws Exception {
        List<Node> both = List.of(cluster.node("n1"), cluster.node("n2"));
        both.forEach(node -> node.flags = List.of("--drain-delay=10m"));
        cluster.start("n1", "n2");
        Node leader = cluster.leader(both.get(0));
        register(leader);
        leader.process.signal("TERM");
        Await.until("the other member is the leader", () -> cluster.leader(leader) != leader);
        assertTrue(leader.process.alive());
    }

    private static void register(Node at) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create(at.client + "/v1/agent/service/register"))
                .version(HttpClient.Version.HTTP_1_1)
                .PUT(HttpRequest.BodyPublishers.ofString("{\"Name\":\"orders\",\"Port\":1}"))
                .build();
        HttpResponse<String> response = HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
        assertEquals(200, response.statusCode(), response.body());
        Await.until(
                "the service is listed",
                () -> monitor(at).get("/v1/services").body().contains("orders"));
    }

    private static boolean isConsulServer(AgentMonitor agent) throws Exception {
        return new JsonObject(agent.get("/v1/agent/self").body())
                .getJsonObject("Config")
                .getBoolean("Server");
    }

    private static AgentMonitor monitor(Node node) {
        return new AgentMonitor(URI.create(node.client).getPort());
    }

    private static <T> T get(CompletableFuture<T> future) throws Exception {
        return future.get(60, TimeUnit.SECONDS);
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, UTF_8);
    }
}
