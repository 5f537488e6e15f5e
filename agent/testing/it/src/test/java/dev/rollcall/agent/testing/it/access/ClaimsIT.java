package dev.rollcall.agent.testing.it.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.agent.testing.it.TestCommands;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** What the user of one service writes about agents, nodes and external services does not harm another one. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ClaimsIT {
    private final List<Integer> ports = TestCluster.ports(2);
    private final int port = ports.get(0);
    private final Callers callers = new Callers(null);
    private Path directory;
    private AgentProcess voter;
    private Who root;
    private Who ads;
    private Who db;

    @BeforeAll
    void start(@TempDir Path temporary) {
        directory = temporary;
        voter = new AgentProcess(
                        "n1",
                        directory,
                        List.of(
                                "--name=n1",
                                "--data-dir=" + directory.resolve("n1"),
                                "--bcrypt-cost=4",
                                "--drain-delay=0s",
                                callers.listenUrls(port),
                                "--initial-cluster=n1=http://127.0.0.1:" + ports.get(1)))
                .withJvm("-Xmx96m");
        voter.start();
        callers.awaitStatus(200, Who.LOCAL, port, "GET /readyz");
        asRoot("auth", "init");
        root = Who.withToken(asRoot("token", "create", "root"));
        ads = grant("ads", "ads");
        db = grant("db*", "db");
    }

    @AfterAll
    void stop() {
        voter.close();
    }

    private String asRoot(String... words) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        List<String> command = Stream.concat(
                        Stream.of(words), Stream.of("--directory=" + directory.resolve("passwords")))
                .toList();
        assertEquals(
                0,
                TestCommands.run(
                        command,
                        Map.of("ROLLCALL_ENDPOINTS", "127.0.0.1:" + port),
                        new PrintStream(output, true, StandardCharsets.UTF_8),
                        System.err));
        return output.toString(StandardCharsets.UTF_8).strip();
    }

    private Who grant(String service, String user) {
        asRoot("auth", "grant-service", service, "--for=" + user);
        return Who.withToken(asRoot("token", "create", user));
    }

    private HttpResponse<String> send(Who who, String request) {
        return callers.send(who, port, Callers.encoded(request));
    }

    private String ok(Who who, String request) {
        HttpResponse<String> response = send(who, request);
        assertEquals(200, response.statusCode(), response::body);
        return response.body();
    }

    private void await(String path, String text) {
        Await.until(
                path + " has " + text,
                () -> send(Who.LOCAL, "GET " + path).body().contains(Callers.encoded(text)));
    }

    private static JsonArray names(int count, String stem) {
        return new JsonArray(IntStream.range(0, count).mapToObj(i -> stem + i).toList());
    }

    private void writeAgent(Who who, String user, String name, String address, JsonArray services) {
        String key = "rollcall/agents/" + user + "/" + name + "/1";
        JsonObject record = JsonObject.of(
                "id",
                name,
                "address",
                address,
                "role",
                "client",
                "started",
                user.equals("ads") ? "2999-01-01T00:00:00Z" : "2020-01-01T00:00:00Z",
                "instances",
                0,
                "services",
                services);
        ok(
                who,
                "POST /v3/kv/txn {'success':[{'request_put':{'key':<" + key + ">,'value':<" + record
                        + ">}},{'request_put':{'key':<" + key + "/alive>}}]}");
    }

    @Test
    void largeExternalServicesLeaveRoomForAnotherTeam() throws IOException {
        try (ServerSocket database = new ServerSocket(0, 1_000, InetAddress.getLoopbackAddress())) {
            ok(
                    db,
                    "POST /v1/external {'service':'db-main','address':'127.0.0.1','port':1,'checks':[{'target':'tcp://127.0.0.1:"
                            + database.getLocalPort() + "'}]}");
            await("/v1/services/db-main", "'passing'");
            int id = 0;
            for (int tags : List.of(1_000, 100, 10, 0)) {
                for (int i = 0; i < (tags == 1_000 ? 47 : 10); i++) {
                    send(
                            ads,
                            "POST /v1/external {'service':'ads','id':'i" + id++
                                    + "','address':'127.0.0.1','port':1,'checks':[],'tags':" + names(tags, "t") + "}");
                }
            }
            ok(
                    db,
                    "POST /v1/external {'service':'db-next','address':'127.0.0.1','port':1,'checks':[],'tags':"
                            + names(100, "t") + "}");
            voter.kill();
            voter.start();
            callers.awaitStatus(200, Who.LOCAL, port, "GET /readyz");
        }
        try {
            await("/v1/services/db-main?all=true", "'critical'");
            await("/v1/services/ads?all=true", "not checked");
        } finally {
            ok(ads, "POST /v3/kv/deleterange {" + Callers.range("rollcall/external/ads/") + "}");
        }
    }

    @Test
    void agentDoesNotGetTheNameOfANodeAMemberOrAnotherAgent() {
        ok(root, "PUT /v1/catalog/register {'Node':'rds','Address':'127.0.0.51'}");
        writeAgent(db, "db", "host", "127.0.0.52", new JsonArray());
        for (String name : List.of("rds", "host", "n1", "last")) {
            writeAgent(ads, "ads", name, name.equals("last") ? "127.0.0.67" : "127.0.0.66", new JsonArray());
        }
        await("/v1/catalog/nodes", "127.0.0.67");
        assertFalse(ok(db, "GET /v1/catalog/nodes").contains("127.0.0.66"));
        assertFalse(ok(db, "GET /v1/agents").contains(Callers.encoded("'127.0.0.66','role':'voter'")));

        for (String name : List.of("rds", "host", "n1")) {
            ok(root, "PUT /v1/agent/force-leave/" + name);
        }
        String agents = ok(db, "GET /v1/agents");
        assertTrue(agents.contains("127.0.0.52") && !agents.contains("127.0.0.66"), agents);
    }

    @Test
    void listOfAgentsIsCutByUser() {
        writeAgent(db, "db", "kept", "127.0.0.53", new JsonArray());
        try {
            for (int i = 0; i < 70; i++) {
                writeAgent(ads, "ads", "many" + i, "127.0.0.68", names(1_000, "s".repeat(50)));
            }
            String list = ok(db, "GET /v1/agents");
            assertTrue(list.contains("127.0.0.53") && new JsonObject(list).getBoolean("incomplete"));
        } finally {
            ok(ads, "POST /v3/kv/deleterange {" + Callers.range("rollcall/agents/ads/many") + "}");
        }
    }

    @Test
    void onlyOwnersReadTheTargetOfAnExternalCheck() {
        ok(
                db,
                "PUT /v1/catalog/register {'Node':'probed','Address':'127.0.0.56','Service':{'Service':'db-probed'},"
                        + "'Check':{'Name':'up','Definition':{'HTTP':'http://127.0.0.56:1/hidden','Interval':'1h'}}}");
        for (String path : List.of("service/db-probed", "checks/db-probed")) {
            await("/v1/health/" + path, "db-probed");
            assertTrue(ok(db, "GET /v1/health/" + path).contains("/hidden"), path);
            assertFalse(ok(ads, "GET /v1/health/" + path).contains("/hidden"), path);
        }
        // A client agent may have sent this for any caller.
        assertFalse(ok(root, "GET /v1/health/state/any").contains("/hidden"));
        ok(db, "PUT /v1/catalog/deregister {'Node':'probed'}");
    }

    private void claimCheck(String node, String id, String status) {
        ok(
                ads,
                "PUT /v1/catalog/register {'Node':'" + node
                        + "','Address':'127.0.0.69','Service':{'Service':'ads'},'Check':{'CheckID':'" + id
                        + "','ServiceID':'ads','Status':'" + status + "'}}");
    }

    @Test
    void sessionDependsOnTheChecksOfItsNodeOnly() {
        ok(db, Callers.register("db-local", "local"));
        await("/v1/services/db-local", "'passing'");
        ok(
                root,
                "PUT /v1/catalog/register {'Node':'far','Address':'127.0.0.54','Check':{'Name':'ping','Status':'passing'}}");
        claimCheck("n1", "local-ttl", "critical");
        claimCheck("far", "ping", "critical");
        ok(root, "PUT /v1/session/create {'Name':'own','Checks':['local-ttl']}");
        ok(root, "PUT /v1/session/create {'Node':'far','NodeChecks':['ping']}");

        claimCheck("n1", "local-ttl", "passing");
        ok(db, "PUT /v1/agent/check/fail/local-ttl");
        Await.until(
                "the session ends", () -> ok(root, "GET /v1/session/node/n1").equals("[]"));
    }

    @Test
    void claimOfANodeAndAnIdNeitherBlocksNorDescribesAnotherService() {
        ok(
                ads,
                "PUT /v1/catalog/register {'Node':'shared','Address':'127.0.0.70','Service':{'Service':'ads','ID':'one'},'Check':{'Name':'down'}}");
        ok(
                db,
                "PUT /v1/catalog/register {'Node':'shared','Address':'127.0.0.55','SkipNodeUpdate':true,'Service':{'Service':'db-shared','ID':'one'}}");
        assertTrue(ok(db, "GET /v1/services/db-shared").contains("127.0.0.55"));
        ok(db, "PUT /v1/catalog/deregister {'Node':'shared','ServiceID':'one'}");
        String left = ok(db, "GET /v1/external");
        assertTrue(left.contains("127.0.0.70") && !left.contains("db-shared"), left);
    }

    @Test
    void usersOfOneServiceWriteOnlyTheirOwnAgentRecords() {

        // The role as 0.2.0 has granted it.
        callers.addUser(root, port, "a", "READ");
        ok(root, "POST /v3/auth/role/add {'name':'service-web'}");
        ok(
                root,
                "POST /v3/auth/role/grant {'name':'service-web','perm':{'permType':'READWRITE',"
                        + Callers.range("rollcall/agents/a/") + "}}");
        ok(root, "POST /v3/auth/user/grant {'user':'a','role':'service-web'}");

        Who b = grant("web", "b");
        Who a = callers.logIn(port, "a", "a");
        assertEquals(
                List.of(200, 403, 403, 200),
                Stream.of(a, b)
                        .flatMap(who -> Stream.of("a", "b")
                                .map(user -> send(who, "POST /v3/kv/put {'key':<rollcall/agents/" + user + "/x/1>}")
                                        .statusCode()))
                        .toList());
    }
}
