package dev.rollcall.agent.testing.it.discovery;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Input as people write it either has its effect, or gets a message that names the cause. Two linked sites have an agent of the same name. */
@SuppressWarnings("NullAway.Init")
class MisreadInputIT {
    private static final Callers CALLERS = new Callers(null);
    private static AgentProcess east;
    private static AgentProcess west;

    @BeforeAll
    static void start(@TempDir Path one, @TempDir Path other) {
        east = AgentProcess.singleVoter("app1", one);
        west = AgentProcess.singleVoter("app1", other);
        List.of(east, west).forEach(AgentProcess::start);
        List.of(east, west).forEach(agent -> new AgentMonitor(agent.clientPort()).awaitReady());
        run("site", "add", "west", "--join=127.0.0.1:" + west.clientPort());
    }

    @AfterAll
    static void stop() {
        east.close();
        west.close();
    }

    @Test
    void sharesCanHaveCommasAndAPartWithoutTrafficFailsInEachListOfChecks() {
        register(east, "web", "a", "blue");
        register(east, "web", "b", "green");
        run("split", "web", "green=0");
        assertContains("_service_split:b", send(east, "GET /v1/health/state/any"));
        assertContains("_service_split:b", send(east, "GET /v1/health/checks/web"));
        for (String shares : List.of("blue=90,green=10", "blue=90%, green=10%,")) {
            assertContains("{\"blue\":90,\"green\":10}", run("split", "web", shares, "--json"));
        }
    }

    @Test
    void aListInOneValueGetsAWarning() {
        register(east, "tagged", "a", "blue");
        assertContains("repeat --tag", run("set", "tagged/a", "--tag", "canary, v2"));
        assertContains("repeat --meta", run("register", "m", "--address=127.0.0.9", "--port=1", "--meta=a=1,b=2"));
        assertFalse(run("set", "tagged/a", "--tag", "traefik.entrypoints=web,secure")
                .contains("repeat"));
    }

    @Test
    void commandsAndDoctorNameRulesWithoutEffect() {
        register(east, "db", "a", "primary");
        register(west, "db", "b", "replica");
        Await.until(
                "the copy has arrived",
                () -> send(east, "GET /v1/services/db@west").contains("replica"));
        String output = run("failover", "db", "--to=west", "--tags", "replcia, replica");
        assertContains("no instance with the tag replcia", output);
        assertFalse(output.contains("the tag replica"), output);
        run("split", "db", "canray=5", "--force");
        String doctor = CALLERS.run(east.clientPort(), "doctor", "--endpoints=127.0.0.1:" + east.clientPort())
                .output();
        assertContains("no instance with the tag replcia", doctor);
        assertContains("no endpoints for the tag canray", doctor);
    }

    @Test
    void nodesOfTheSameNameStayApart() {
        register(east, "shop", "shop", "a");
        register(west, "shop", "shop", "a");
        run("failover", "shop", "--to=west", "--below=2");
        Await.until("both are listed", () -> new JsonArray(send(east, "GET /v1/health/service/shop")).size() == 2);
        assertEquals(
                Set.of("app1", "app1.west"),
                new JsonArray(send(east, "GET /v1/catalog/service/shop"))
                        .stream()
                                .map(entry -> ((JsonObject) entry).getString("Node"))
                                .collect(Collectors.toSet()));
        assertFalse(send(east, "GET /v1/catalog/service/shop?dc=west").contains("app1.west"));
    }

    @Test
    void anyDatacenterCanBeASite() {
        register(west, "far", "a", "abroad");
        String output = run("site", "add", "eu_west", "--services=far, fra", "--join=127.0.0.1:" + west.clientPort());
        assertContains("fra has no instance", output);
        assertFalse(output.contains("far has no instance"), output);
        Await.until(
                "the copy has arrived",
                () -> send(east, "GET /v1/services/far@eu_west").contains("abroad"));
    }

    @ParameterizedTest
    @CsvSource({"POST /v1/external, outside", "PUT /v1/services/inside/instances/a, inside"})
    void bothRoutesTakeTheSameBody(String route, String name) {
        String start = route + " {'id':'a','address':'127.0.0.9','ports':{'metrics':1,'web':2},";
        var ambiguous =
                CALLERS.send(Who.LOCAL, east.clientPort(), (start + "'name':'" + name + "'}").replace('\'', '"'));
        assertContains("depends on the order of 'ports'", ambiguous.body());
        String first = send(
                east,
                start + "'port':1,'name':'" + name
                        + "','wan-address':'127.0.0.8','checks':[{'tcp':'127.0.0.9:2','fall':2}]}");
        assertEquals("127.0.0.8", new JsonObject(first).getString("wanAddress"));

        JsonObject second = new JsonObject(send(
                east,
                start + "'service':'" + name
                        + "','wanAddress':'127.0.0.7','port':'web','checks':[{'target':'tcp://127.0.0.9:2'}]}"));
        assertEquals("127.0.0.7", second.getString("wanAddress"));
        assertEquals(2, second.getInteger("port"));
        assertFalse(second.containsKey("warnings"));
    }

    @Test
    void aRegistrationFromAnotherHostWithoutAnAddressGetsThatOfItsCaller() throws IOException {
        String own = "/v1/services/away/instances/a";
        String consul = "/v1/agent/service/register";
        String proxy = "X-Forwarded-For: 10.0.0.7\r\n";
        assertContains("\"address\":\"" + Callers.REMOTE + "\"", putFrom(Callers.REMOTE, own, "", "{'port':1}"));
        assertFalse(send(east, "GET /v1/services/away?all=true").contains("addressInherited"));
        assertContains("200 OK", putFrom(Callers.REMOTE, consul, "", "{'Name':'far','Port':1}"));
        assertContains(Callers.REMOTE + "\",\"port\"", send(east, "GET /v1/services/far"));
        assertContains("addressInherited", putFrom("127.0.0.1", own, "", "{'port':1}"));
        assertContains("400 Bad Request", putFrom("127.0.0.1", own, proxy, "{'port':1}"));
        assertContains("400 Bad Request", putFrom("127.0.0.1", consul, proxy, "{'Name':'far','Port':1}"));
        assertContains("200 OK", putFrom("127.0.0.1", own, proxy, "{'port':1,'address':'127.0.0.9'}"));
    }

    private static String putFrom(String host, String path, String headers, String body) throws IOException {
        try (Socket socket = new Socket("127.0.0.1", east.clientPort(), InetAddress.getAllByName(host)[0], 0)) {
            String head = "PUT " + path + " HTTP/1.1\r\n" + headers
                    + "Host: localhost\r\nConnection: close\r\nContent-Length: ";
            socket.getOutputStream()
                    .write((head + body.length() + "\r\n\r\n" + body.replace('\'', '"')).getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        }
    }

    @Test
    void anExternalInstanceGetsACheckOfItsPort() {
        send(east, "POST /v1/external {'service':'dead','id':'api','address':'127.0.0.1','port':1}");
        run("register", "dead/cli", "--address=127.0.0.1", "--port=1");
        assertEquals(
                0,
                new JsonObject(send(east, "GET /v1/services/dead"))
                        .getJsonArray("endpoints")
                        .size());
        run("register", "dead/cli", "--address=127.0.0.1", "--port=1", "--check=none");
        run("register", "dead/open", "--address=127.0.0.1", "--port=" + west.clientPort());
        Await.until(
                "two pass",
                () -> new JsonObject(send(east, "GET /v1/services/dead"))
                                .getJsonArray("endpoints")
                                .size()
                        == 2);
    }

    @Test
    void anExternalCheckCanHavePublicParameters() {
        String check = "--check=http://127.0.0.1:" + west.clientPort() + "/v1/services/none?all=";
        assertContains(
                "#public",
                CALLERS.run(
                                east.clientPort(),
                                "register",
                                "pg",
                                "--address=127.0.0.1",
                                "--port=1",
                                check + "true",
                                "--endpoints=127.0.0.1:" + east.clientPort())
                        .output());
        run("register", "pg", "--address=127.0.0.1", "--port=1", check + "true#public");
        Await.until("the check passes", () -> send(east, "GET /v1/services/pg").contains("passing"));
    }

    @Test
    void aStartingCheckDoesNotWaitForItsInterval() {
        send(
                east,
                "PUT /v1/services/slow/instances/a {'port':1,'checks':[{'interval':'1h','http':'http://127.0.0.1:"
                        + west.clientPort() + "/v1/kv/ready'}]}");
        Await.until(
                "the check has failed",
                () -> send(east, "GET /v1/services/slow?all=true").contains("HTTP 404"));
        send(west, "PUT /v1/kv/ready yes");
        Await.until(
                "the check passes", () -> send(east, "GET /v1/services/slow").contains("passing"));
    }

    private static void register(AgentProcess agent, String service, String id, String tag) {
        send(
                agent,
                "PUT /v1/agent/service/register {'Name':'%s','ID':'%s','Port':1,'Tags':['%s']}"
                        .formatted(service, id, tag));
    }

    private static String send(AgentProcess agent, String request) {
        var response = CALLERS.send(Who.LOCAL, agent.clientPort(), request.replace('\'', '"'));
        assertEquals(200, response.statusCode(), response::body);
        return response.body();
    }

    private static String run(String... words) {
        return CALLERS.ok(
                east.clientPort(),
                Stream.concat(Stream.of(words), Stream.of("--endpoints=127.0.0.1:" + east.clientPort()))
                        .toArray(String[]::new));
    }

    private static void assertContains(String part, String text) {
        assertTrue(text.contains(part), () -> "expected '" + part + "' in: " + text);
    }
}
