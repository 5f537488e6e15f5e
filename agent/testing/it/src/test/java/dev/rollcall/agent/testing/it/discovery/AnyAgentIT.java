package dev.rollcall.agent.testing.it.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.RealEtcd;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** External services, overrides and the list of agents, with processes that are killed. */
class AnyAgentIT {
    @TempDir
    private Path directory;

    private final List<Integer> ports = TestCluster.ports(9);
    private final Map<Integer, AgentProcess> agents = new HashMap<>();
    private final Callers callers = new Callers(null);

    @AfterEach
    void stop() {
        agents.values().forEach(AgentProcess::close);
    }

    private AgentProcess start(int number, String... flags) {
        AgentProcess agent = new AgentProcess(
                        "a" + number,
                        directory,
                        List.of(
                                "--name=a" + number,
                                "--data-dir=" + directory.resolve("a" + number),
                                callers.listenUrls(ports.get(number)),
                                "--drain-delay=0s"))
                .withArguments(flags);
        agents.put(number, agent);
        agent.start();
        return agent;
    }

    private String expect(int status, Who who, int agent, String request) {
        HttpResponse<String> response = callers.send(who, ports.get(agent), Callers.encoded(request));
        assertEquals(status, response.statusCode(), () -> request + ": " + response.body());
        return response.body();
    }

    private String ok(int agent, String request) {
        return expect(200, Who.LOCAL, agent, request);
    }

    private void await(int agent, String request, String text) {
        Await.until(
                request + " has " + text,
                () -> callers.send(Who.LOCAL, ports.get(agent), request).body().contains(text.replace('\'', '"')));
    }

    private List<String> listed(int agent, String path) {
        return new JsonObject(ok(agent, "GET " + path))
                .getJsonArray("agents").stream()
                        .map(JsonObject.class::cast)
                        .map(one -> one.getString("id") + " " + one.getString("role") + " " + one.getString("state"))
                        .toList();
    }

    private void awaitNodesAgreeWithAgents(int agent) {
        Await.until("Consul's nodes agree with /v1/agents", () -> {
            Set<String> nodes = new JsonArray(ok(agent, "GET /v1/health/state/any"))
                    .stream()
                            .map(JsonObject.class::cast)
                            .filter(check -> check.getString("CheckID").equals("serfHealth"))
                            .map(check -> check.getString("Node")
                                    + (check.getString("Status").equals("passing") ? " alive" : " vanished"))
                            .collect(Collectors.toSet());
            return nodes.equals(listed(agent, "/v1/agents").stream()
                    .map(row -> row.replaceFirst(" (voter|client)", ""))
                    .collect(Collectors.toSet()));
        });
    }

    private static String registerDb(ServerSocket db) {
        return "POST /v1/external {'service':'db','id':'d1','address':'127.0.0.1','port':5432,'checks':[{'target':'tcp://127.0.0.1:"
                + db.getLocalPort() + "','interval':'500ms'}]}";
    }

    /** Kills the agent that checks the database, and returns its number. */
    private int killChecker(int asked, ServerSocket db) throws IOException {
        String name = callers.ok(ports.get(asked), "kv", "get", "rollcall/history-recorder")
                .lines()
                .toList()
                .get(1);
        int checker = Integer.parseInt(name.substring(1));
        int other = (checker + 1) % 2;
        Objects.requireNonNull(agents.get(checker)).kill();
        Await.until(
                "another agent has the checks",
                () -> callers.send(Who.LOCAL, ports.get(other), "GET /v1/services/db/instances/d1/checks")
                                .statusCode()
                        == 200);
        db.close();
        await(other, "GET /v1/services/db?all=true", "'status':'critical'");
        await(other, "GET /v1/services/db/history", "critical");
        // Newest first. A history that begins after the registration lacks "starting".
        List<String> statuses = new JsonObject(ok(other, "GET /v1/services/db/history"))
                .getJsonArray("events").stream()
                        .map(JsonObject.class::cast)
                        .filter(event -> !event.getString("event").equals("changed"))
                        .map(event -> event.getString("status"))
                        .toList();
        assertTrue(String.join(" ", statuses).matches("critical passing( starting)?"), statuses::toString);
        return checker;
    }

    @Test
    void externalServiceAndOverrideOutlastTheirAgents() throws IOException {
        String cluster = "--initial-cluster="
                + IntStream.range(0, 3)
                        .mapToObj(i -> "a" + i + "=http://127.0.0.1:" + ports.get(5 + i))
                        .collect(Collectors.joining(","));
        IntStream.range(0, 3).forEach(i -> start(i, cluster));
        IntStream.range(0, 3).forEach(i -> callers.awaitStatus(200, Who.LOCAL, ports.get(i), "GET /readyz"));
        Await.until(
                "the members are listed",
                () -> listed(0, "/v1/agents").equals(List.of("a0 voter alive", "a1 voter alive", "a2 voter alive")));
        awaitNodesAgreeWithAgents(0);
        assertEquals("", callers.ok(ports.get(0), "kv", "get", "--prefix", "rollcall"));

        AgentProcess owner = start(
                3,
                "--join=127.0.0.1:" + ports.get(0) + ",127.0.0.1:" + ports.get(1),
                "--service=web",
                "--service-id=w1",
                "--service-port=" + ports.get(3));
        await(0, "GET /v1/services/web", "w1");
        String override = "/v1/services/web/instances/w1/override";
        assertTrue(ok(1, "POST " + override + " {'drain':true,'weight':5,'reason':'disk'}")
                .contains("\"status\":\"draining\""));
        assertFalse(ok(1, "GET /v1/services/web").contains("w1"));
        assertTrue(ok(2, "GET /v1/services/web/instances/w1/checks").contains("\"output\":\"connected"));
        for (String body : List.of(
                "{}",
                "{'wieght':1}",
                "{'weight':0}",
                "{'tags':['']}",
                "{'drain':true,'for':'0s'}",
                "{'drain':'yes'}",
                "[")) {
            expect(400, Who.LOCAL, 1, "POST " + override + " " + body);
        }
        expect(404, Who.LOCAL, 1, "DELETE " + override.replace("w1", "w2"));

        assertEquals(0, owner.terminate());
        assertEquals(3, listed(0, "/v1/agents").size());
        owner.start();
        await(0, "GET /v1/services/web?all=true", "'reason':'disk'");
        assertTrue(ok(2, "POST " + override + " {'drain':false}").contains("\"weight\":5"));
        Await.until(
                "the consumers are listed",
                () -> listed(3, "/v1/services/web/consumers").equals(List.of("a0 voter alive", "a1 voter alive")));

        ServerSocket db = new ServerSocket(0, 1_000, InetAddress.getLoopbackAddress());
        ok(3, registerDb(db));
        await(3, "GET /v1/services/db", "d1");
        int killed = killChecker(3, db);
        Await.until(
                "the killed voter has vanished",
                () -> listed(3, "/v1/agents").contains("a" + killed + " voter vanished"));
        awaitNodesAgreeWithAgents(3);
        ok(3, "DELETE /v1/external/db/d1");
        assertFalse(ok(3, "GET /v1/services/db?all=true").contains("d1"));
        agents.values().forEach(agent -> assertFalse(agent.log().contains(" ERROR "), agent::log));
    }

    @Test
    void clientAgentsOfEtcdShareTheChecks() throws IOException {
        try (RealEtcd etcd = RealEtcd.assume(directory)) {
            start(0, "--join=127.0.0.1:" + etcd.port());
            start(1, "--join=127.0.0.1:" + etcd.port(), "--hold-used-only");
            IntStream.range(0, 2).forEach(i -> callers.awaitStatus(200, Who.LOCAL, ports.get(i), "GET /v1/services"));
            ServerSocket db = new ServerSocket(0, 1_000, InetAddress.getLoopbackAddress());
            ok(1, registerDb(db));
            await(1, "GET /v1/services/db", "d1");
            assertTrue(ok(1, "POST /v1/services/db/instances/d1/override {'tags':['primary']}")
                    .contains("\"tags\":[\"primary\"]"));

            int killed = killChecker(1, db);
            int other = 1 - killed;
            assertTrue(ok(other, "GET /v1/services/db?all=true").contains("primary"));
            await(other, "GET /v1/agents", "'vanished':'2");
            assertEquals(
                    Set.of("a" + killed + " client vanished", "a" + other + " client alive"),
                    Set.copyOf(listed(other, "/v1/agents")));
            awaitNodesAgreeWithAgents(other);
        }
    }

    @Test
    void sidecarOfOneServiceChangesAnotherOnlyWithItsToken() {
        start(
                0,
                "--bcrypt-cost=4",
                "--initial-cluster=a0=http://127.0.0.1:" + ports.get(5),
                "--service=orders",
                "--service-id=o1",
                "--service-port=" + ports.get(0));
        await(0, "GET /v1/services/orders", "o1");
        String passwords = "--directory=" + directory.resolve("passwords");
        callers.ok(ports.get(0), "auth", "init", passwords);
        callers.ok(ports.get(0), "auth", "grant-service", "payments", passwords);
        callers.ok(ports.get(0), "auth", "grant-service", "orders", passwords);
        Who orders = Who.withToken(callers.ok(ports.get(0), "token", "create", "orders", passwords));
        start(
                1,
                "--join=127.0.0.1:" + ports.get(0),
                "--agent-user=payments",
                "--agent-password-file=" + directory.resolve("passwords/payments.password"));
        await(0, "GET /v1/agents", "'id':'a1'");

        String external =
                "POST /v1/external {'service':'orders','id':'o2','address':'127.0.0.8','port':80,'checks':[]}";
        String instance = "/v1/services/orders/instances/o1/";
        for (String request : List.of(
                "POST " + instance + "override {'drain':true}",
                "GET " + instance + "checks",
                external,
                "DELETE /v1/external/orders/o2")) {
            String before = endpoints();
            expect(403, Who.LOCAL, 1, request);
            assertEquals(before, endpoints(), request);
            expect(200, orders, 1, request);
        }
        assertTrue(ok(1, "GET /v1/services/orders?all=true").contains("\"user\":\"orders\""));
        await(1, "GET /v1/services/orders/history", "'user':'orders'");
        expect(403, orders, 1, "POST /v3/kv/put {'key':<rollcall/agents/payments/a1/1>}");
    }

    private String endpoints() {
        return new JsonObject(ok(1, "GET /v1/services/orders"))
                .getJsonArray("endpoints")
                .encode();
    }

    @Test
    void catalogOfConsulTakesExternalServices() {
        start(0, "--initial-cluster=a0=http://127.0.0.1:" + ports.get(5));
        callers.awaitStatus(200, Who.LOCAL, ports.get(0), "GET /v1/services");
        String register = "PUT /v1/catalog/register {'Node':'rds',";
        assertEquals(
                "true",
                ok(
                        0,
                        register
                                + "'Address':'127.0.0.51','NodeMeta':{'kind':'db'},'Service':{'Service':'db','Port':5432}}"));
        JsonObject entry = new JsonArray(ok(0, "GET /v1/catalog/service/db?node-meta=kind:db")).getJsonObject(0);
        assertEquals(
                List.of("rds", "127.0.0.51", "db", 5432),
                Stream.of("Node", "Address", "ServiceID", "ServicePort")
                        .map(entry::getValue)
                        .toList());
        assertEquals("[]", ok(0, "GET /v1/catalog/nodes?node-meta=kind:other").strip());

        ok(
                0,
                register
                        + "'SkipNodeUpdate':true,'Check':{'CheckID':'alive','ServiceID':'db','Status':'critical','Output':'down'}}");
        assertEquals("[]", ok(0, "GET /v1/health/service/db?passing").strip());
        ok(0, "PUT /v1/catalog/deregister {'Node':'rds','CheckID':'alive'}");
        assertTrue(ok(0, "GET /v1/health/service/db?passing").contains("127.0.0.51"));

        String service = "'Address':'127.0.0.51','Service':{'Service':'db'},";
        assertTrue(expect(
                        400,
                        Who.LOCAL,
                        0,
                        register + service
                                + "'Check':{'Name':'x','Definition':{'ScriptArgs':['true'],'Interval':'1s'}}}")
                .contains("cannot run a command"));
        expect(400, Who.LOCAL, 0, register + service + "'Chekc':{'Name':'x'}}");
        ok(0, "PUT /v1/catalog/deregister {'Node':'rds'}");
        assertEquals("[]", ok(0, "GET /v1/catalog/service/db").strip());
    }
}
