package dev.rollcall.agent.testing.it.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The agents that check external services. */
class ExternalChecksIT {
    private final Callers callers = new Callers(null);

    @TempDir
    private Path directory;

    private AgentProcess voter;
    private final List<Integer> ports = TestCluster.ports(4);

    private AgentProcess agent(String name, int port, String... flags) {
        return new AgentProcess(
                        name,
                        directory,
                        List.of(
                                "--name=" + name,
                                "--data-dir=" + directory.resolve(name),
                                "--drain-delay=0s",
                                "--listen-client-urls=http://127.0.0.1:" + port))
                .withArguments(flags);
    }

    @BeforeEach
    void start() {
        voter = agent("n1", ports.get(0), "--initial-cluster=n1=http://127.0.0.1:" + ports.get(1));
        voter.start();
        callers.awaitStatus(200, Who.LOCAL, ports.get(0), "GET /readyz");
    }

    @AfterEach
    void stop() {
        voter.close();
    }

    private String send(String request) {
        return callers.send(Who.LOCAL, ports.get(0), Callers.encoded(request)).body();
    }

    private void awaitEndpoints(int count) {
        Await.until(
                "db has " + count + " endpoints",
                () -> send("GET /v1/health/service/db?passing").split("\"Service\":\"db\"", -1).length == count + 1);
    }

    private String values(String prefix) {
        return callers
                .etcd(Who.LOCAL, ports.get(0), "kv/range", "{" + Callers.range(prefix) + "}")
                .getJsonArray("kvs", new JsonArray())
                .stream()
                .map(pair -> new String(
                        Base64.getDecoder().decode(((JsonObject) pair).getString("value")), StandardCharsets.UTF_8))
                .collect(Collectors.joining());
    }

    @Test
    void checkWithoutAHostGoesToTheService() throws IOException {
        try (ServerSocket db = new ServerSocket(0, 1_000, InetAddress.getByName("127.0.0.9"))) {
            String target = ":" + db.getLocalPort();
            callers.ok(
                    ports.get(0),
                    "register",
                    "db",
                    "--address=127.0.0.9",
                    "--port=1",
                    "--check=tcp://" + target,
                    "--endpoints=127.0.0.1:" + ports.get(0));
            String check = "{'TCP':'" + target + "','Interval':'1s'}";
            send(
                    "PUT /v1/catalog/register {'Node':'a','Address':'127.0.0.9','Service':{'Service':'db'},'Check':{'Name':'up','Definition':"
                            + check + "}}");
            send(
                    "PUT /v1/catalog/register {'Node':'b','Address':'127.0.0.8','Service':{'Service':'db','Address':'127.0.0.9','Checks':["
                            + check + "]}}");
            awaitEndpoints(3);
        }
    }

    @Test
    void deadInstanceLeavesAFullStoreAfterARestartOfItsChecker() throws IOException {
        try (ServerSocket db = new ServerSocket(0, 1_000, InetAddress.getByName("127.0.0.9"))) {
            send(
                    "POST /v1/external {'service':'db','address':'127.0.0.9','port':1,'checks':[{'target':'tcp://127.0.0.9:"
                            + db.getLocalPort() + "'}]}");
            awaitEndpoints(1);
            alarm("ACTIVATE");
            voter.kill();
        }
        voter.start();
        callers.awaitStatus(200, Who.LOCAL, ports.get(0), "GET /v1/services");
        awaitEndpoints(0);

        alarm("DEACTIVATE");
        Await.until("the record is back", () -> values("rollcall/instances/db/").contains("critical"));
    }

    @Test
    void twoPortsOfALongHostNameAreTwoInstancesThatKeepTheirIds() {
        String register = "POST /v1/external {'service':'db','checks':[],'address':'" + "h".repeat(63) + "','port':";
        String first = new JsonObject(send(register + "5432}")).getString("id");
        String second = new JsonObject(send(register + "6432}")).getString("id");
        assertEquals("db-" + "h".repeat(60), first);
        assertEquals(
                2,
                new JsonObject(send("GET /v1/external"))
                        .getJsonArray("instances")
                        .size());
        send("DELETE /v1/external/db/" + first);
        assertEquals(second, new JsonObject(send(register + "6432}")).getString("id"));
    }

    @Test
    void overridesAndChangedRegistrationsAtTheSameTimeBothApply() {
        String register = "POST /v1/external {'service':'db','id':'d1','checks':[],'address':'127.0.0.9','port':";
        send(register + "1}");
        Await.until(
                "the voter checks", () -> !values("rollcall/history-recorder").isEmpty());
        for (int round = 2; round < 20; round++) {
            String override = "POST /v1/services/db/instances/d1/override {'weight':" + round + "}";
            CompletableFuture<String> response = CompletableFuture.supplyAsync(() -> send(override));
            send(register + (100 + round) + "}");
            send(register + round + "}");
            assertEquals(round, new JsonObject(response.join()).getInteger("weight"), response.join());
            JsonObject stored = new JsonObject(values("rollcall/instances/db/"));
            assertEquals(List.of(round, round), List.of(stored.getValue("port"), stored.getValue("weight")));
        }
    }

    @Test
    void probesContinueAfterAWriteBackInTheCatalog() throws IOException {
        try (ServerSocket db = new ServerSocket(0, 1_000, InetAddress.getByName("127.0.0.9"))) {
            send(
                    "POST /v1/external {'service':'db','id':'Main_1','address':'127.0.0.9','port':1,'checks':[{'interval':'100ms','target':'tcp://:"
                            + db.getLocalPort() + "'}]}");
            awaitEndpoints(1);
            JsonObject entry = new JsonArray(send("GET /v1/health/service/db").replace("'", "")).getJsonObject(0);
            entry.getJsonObject("Service").getJsonArray("Tags").add("new");
            assertEquals(
                    "true",
                    send("PUT /v1/catalog/register "
                            + entry.put("Node", "external").put("Address", "127.0.0.9")));
            awaitEndpoints(1);
        }
        awaitEndpoints(0);
        assertTrue(send("GET /v1/external").contains("Main_1"));
        send("DELETE /v1/external/DB/Main_1");
        assertEquals("", values("rollcall/external/"));
    }

    private void alarm(String action) {
        callers.etcd(
                Who.LOCAL,
                ports.get(0),
                "maintenance/alarm",
                "{'action':'" + action + "','alarm':'NOSPACE','memberID':1}");
    }

    @Test
    void autoAgentWithoutAStoreOffersItsZone() {
        try (AgentProcess auto = agent(
                "auto",
                ports.get(2),
                "--role=auto",
                "--zone=eu-7",
                "--join=127.0.0.1:" + ports.get(0),
                "--listen-peer-urls=http://127.0.0.1:" + ports.get(3))) {
            auto.start();
            Await.until(
                    "the agent offers itself",
                    () -> !values("rollcall-voters/auto/").isEmpty());
            assertTrue(values("rollcall-voters/auto/").contains("eu-7"));
        }
    }
}
