package dev.rollcall.agent.testing.it.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Clients;
import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.storeclient.Upstream;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.LiveCluster;
import dev.rollcall.agent.testing.it.LiveCluster.Node;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.RealEtcd;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.agent.transport.agents.DescribeStoreRequest;
import dev.rollcall.agent.transport.agents.StoreDescription;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.fixture.Records;
import dev.rollcall.registry.model.Status;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a client agent whose store is restored, forced to continue, or founded again at one of its addresses. */
@LongTest
class AnotherStoreIT {
    private final Vertx vertx = Vertx.vertx();
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final String agentUrl = "http://127.0.0.1:" + TestCluster.ports(1).get(0);
    private final List<AgentProcess> agents = new ArrayList<>();

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    @AfterEach
    void close() {
        agents.forEach(AgentProcess::close);
        Await.value(vertx.close());
    }

    @Test
    void pausedAgentListsContentOfRestoredStore() throws Exception {
        try (LiveCluster cluster = new LiveCluster(directory).start("n1")) {
            Node n1 = cluster.node("n1");
            AgentProcess agent = startAgent(n1.client);
            String saved = directory.resolve("saved.db").toString();
            rollcall("snapshot", "save", saved, "--endpoints", n1.client);
            register(n1.client, "a", 5);
            awaitInstances("a", 5);

            agent.signal("STOP");
            n1.process.kill();
            n1.wipe();
            rollcall(
                    "snapshot",
                    "restore",
                    saved,
                    "--name=n1",
                    "--data-dir=" + n1.data,
                    "--initial-cluster=n1=" + n1.peer,
                    "--initial-advertise-peer-urls=" + n1.peer);
            cluster.start("n1");
            register(n1.client, "b", 20);
            agent.signal("CONT");
            awaitInstances("b", 20);
            assertEquals(0, instances("a"));
        }
    }

    /** An etcd that is founded or restored with the same flags has the same ids. */
    @Test
    void pausedAgentListsContentOfAnotherEtcd() throws Exception {
        Program.assume(System.getProperty("etcd.binary", "etcd"));
        List<Integer> ports = RealEtcd.ports();
        String url = "http://127.0.0.1:" + ports.get(0);
        AgentProcess agent = startAgent(url);
        try (RealEtcd etcd = new RealEtcd(ports, RealEtcd.flags(directory.resolve("first"), ports))) {
            register("127.0.0.1:" + etcd.port(), "a", 5);
            awaitInstances("a", 5);
            agent.signal("STOP");
        }
        try (RealEtcd etcd = new RealEtcd(ports, RealEtcd.flags(directory.resolve("second"), ports))) {
            register("127.0.0.1:" + etcd.port(), "b", 20);
            agent.signal("CONT");
            awaitInstances("b", 20);
            assertEquals(0, instances("a"));
        }
    }

    @Test
    void agentIgnoresFounderThatStartsAgainEmpty() throws Exception {
        try (LiveCluster cluster = new LiveCluster(directory).start("n1")) {
            Node n1 = cluster.node("n1");
            Node n2 = cluster.node("n2");
            register(n1.client, "a", 2);
            long founded = storeId(cluster, n1);
            cluster.add(n2, false, n1);
            n2.start("existing", List.of(n1, n2));
            cluster.awaitServing(n2);
            cluster.remove(cluster.id(n1, n2), n2);
            n1.process.awaitExit();
            n1.wipe();
            cluster.start("n1");

            AgentProcess agent = startAgent(n1.client + "," + n2.client);
            Await.until(
                    "the agent reports two stores", () -> agent.log().contains("--join names two different stores"));
            awaitInstances("a", 2);
            assertEquals(founded, storeId(cluster, n2));
            assertNotEquals(founded, storeId(cluster, n1));

            n2.process.kill();
            Await.until("the agent refuses n1", () -> get("/v1/members").body().contains("belongs to another store"));
            assertEquals(2, instances("a"));

            n2.flags = List.of("--force-new-cluster");
            n2.start("existing", List.of(n1, n2));
            register(n2.client, "b", 1);
            awaitInstances("b", 1);
            assertNotEquals(founded, storeId(cluster, n2));
            assertEquals(1, cluster.status(n1).getHeader().getRevision(), "the agent has written nothing to n1");
        }
    }

    /** The voter has the flags of the README, and so its data below the working directory. */
    @Test
    void voterFoundsNoSecondClusterAndAgentFollowsNone() throws Exception {
        List<Integer> ports = TestCluster.ports(2);
        String endpoint = "127.0.0.1:" + ports.get(0);
        List<String> flags = List.of(
                "--name=n1",
                "--listen-client-urls=http://0.0.0.0:" + ports.get(0),
                "--initial-advertise-peer-urls=http://127.0.0.1:" + ports.get(1));
        Path notes = directory.resolve("state");
        Map<String, String> variables = Map.of("XDG_STATE_HOME", notes.toString());
        Path home = Files.createDirectory(directory.resolve("home"));
        AgentProcess voter = new AgentProcess("n1", home, flags).under(List.of(), variables);
        AgentProcess elsewhere = new AgentProcess("n1", directory, flags).under(List.of(), variables);
        agents.addAll(List.of(voter, elsewhere));
        voter.start();
        register(endpoint, "a", 2);
        AgentProcess agent = startAgent(endpoint);
        awaitInstances("a", 2);
        voter.kill();

        elsewhere.start();
        elsewhere.await("names its store", () -> elsewhere.log().contains("Start with --data-dir " + home));
        assertEquals(1, elsewhere.awaitExit());
        Files.move(home.resolve("n1.rollcall"), home.resolve("unmounted"));
        voter.start();
        assertEquals(1, voter.awaitExit());
        assertTrue(voter.log().contains("To found an empty cluster without users, delete " + notes), voter::log);

        Files.move(notes, directory.resolve("deleted"));
        agent.signal("STOP");
        elsewhere.start();
        register(endpoint, "b", 5);
        agent.signal("CONT");
        agent.await("refuses the store", () -> agent.log().contains("is newly founded"));
        assertEquals(2, instances("a"));

        elsewhere.kill();
        Files.move(home.resolve("unmounted"), home.resolve("n1.rollcall"));
        voter.start();
        register(endpoint, "c", 1);
        awaitInstances("c", 1);
    }

    private AgentProcess startAgent(String join) {
        AgentProcess agent = new AgentProcess(
                "agent",
                directory,
                List.of(
                        "--name=agent",
                        "--data-dir=" + directory.resolve("agent"),
                        "--listen-client-urls=" + agentUrl,
                        "--advertise-client-urls=" + agentUrl,
                        "--join=" + join));
        agents.add(agent);
        agent.start();
        return agent;
    }

    private static long storeId(LiveCluster cluster, Node node) {
        return cluster.call(
                        node,
                        EtcdMethod.DESCRIBE_STORE,
                        DescribeStoreRequest.getDefaultInstance(),
                        StoreDescription.parser())
                .getStoreId();
    }

    private void register(String endpoint, String service, int count) {
        Upstream connection = Clients.upstream(vertx, endpoint);
        EtcdClient store = new EtcdClient(vertx, connection);
        Await.until("the store responds", () -> store.get("k").otherwiseEmpty().await() != null);
        for (int i = 0; i < count; i++) {
            String value = Records.value(Records.instance(service, service + i, Status.PASSING));
            Await.value(store.put(Records.key(service, service + i), value));
        }
        Await.value(connection.close());
    }

    private void awaitInstances(String service, int count) {
        Await.until(count + " instances of " + service, () -> instances(service) == count);
    }

    private int instances(String service) throws Exception {
        return new JsonObject(get("/v1/services/" + service).body())
                .getJsonArray("endpoints")
                .size();
    }

    private HttpResponse<String> get(String path) throws Exception {
        return http.send(
                HttpRequest.newBuilder(URI.create(agentUrl + path))
                        .timeout(Duration.ofSeconds(20))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }

    private static void rollcall(String... words) throws Exception {
        AgentProcess.Result result = AgentProcess.command(AgentProcess.currentJar(), words);
        assertEquals(0, result.exitCode(), result.output());
    }
}
