package dev.rollcall.agent.testing.it.commands;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.DnsAgent;
import dev.rollcall.client.Rollcall;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Follows {@code rollcall protect} from the command to the lists, while the checks of all instances fail. */
class ProtectRuleIT {
    private final Callers callers = new Callers(null);
    private final List<HttpServer> instances = new ArrayList<>();
    private volatile int health = 200;
    private int port;
    private String user = "";

    @AfterEach
    void stopInstances() {
        instances.forEach(instance -> instance.stop(0));
    }

    @ParameterizedTest(name = "authentication: {0}")
    @ValueSource(booleans = {false, true})
    void failingInstancesKeepTheirTraffic(boolean authenticated, @TempDir Path directory) throws Exception {
        Path password = Files.writeString(directory.resolve("password"), "root");
        Map<String, String> settings = Map.of(
                "ROLLCALL_BCRYPT_COST",
                "4",
                "ROLLCALL_AGENT_USER",
                "root",
                "ROLLCALL_AGENT_PASSWORD_FILE",
                password.toString());
        try (DnsAgent agent = new DnsAgent(directory, authenticated ? settings : Map.of())) {
            port = agent.clientPort();
            callers.awaitStatus(200, Who.LOCAL, port, "GET /v1/services/web");
            if (authenticated) {
                enableAuthentication();
            }
            for (String id : List.of("w1", "w2", "w3")) {
                register(id);
            }
            awaitEndpoints(agent, 3);
            health = 500;
            awaitEndpoints(agent, 0);
            awaitOutput("doctor", "'rollcall protect web --below 50%'");

            ok("split web v1=100");
            ok("protect web --below 50%");
            assertTrue(ok("split web").contains("v1"));
            ok("split web --reset");
            ok("failover web --off");
            awaitEndpoints(agent, 3);
            assertTrue(ok("protect web").matches("(?s).*\nweb +50% +0 +3 +3"));
            assertEquals(
                    3,
                    new JsonObject(ok("protect --json"))
                            .getJsonArray("services")
                            .getJsonObject(0)
                            .getInteger("kept"));
            assertTrue(ok("instances web").contains("w1: gets traffic by 'rollcall protect': fewer than 50 %"));
            awaitOutput("doctor", "web sends traffic to 3 of its critical instances");
            awaitOutput("history web", "the rule is --below 50%");
            assertEquals(authenticated, ok("history web").matches("(?s).* protect +- +deploy .*"));
            assertEquals(3, new JsonArray(get("/v1/health/state/critical")).size());
            assertFalse(get("/v1/services/web").contains("passing"));
            try (Rollcall client =
                    Rollcall.builder().agents("127.0.0.1:" + port).build()) {
                assertEquals("critical", client.subscribe("web").pick().status());
            }

            if (!authenticated) {
                callers.awaitStatus(200, Who.LOCAL, port, "PUT /v1/agent/maintenance?enable=true");
                awaitEndpoints(agent, 0);
                callers.awaitStatus(200, Who.LOCAL, port, "PUT /v1/agent/maintenance?enable=false");
                health = 200;
                Await.until("all pass", () -> !get("/v1/services/web?all=true").contains("critical"));
                awaitEndpoints(agent, 3);
                health = 500;
                Await.until("all fail", () -> !get("/v1/services/web").contains("passing"));
                awaitEndpoints(agent, 3);
            }
            ok("drain web/w1");
            awaitEndpoints(agent, 2);
            instances.get(1).stop(0);
            awaitEndpoints(agent, 1);
            ok("protect web --off");
            awaitEndpoints(agent, 0);
            assertTrue(get("/v1/services/web?all=true").contains("\"failover\""));
            for (String body :
                    List.of("{}", "{\"below\":0}", "{\"below\":101}", "{\"below\":1.5}", "{\"below\":\"50%\"}")) {
                assertEquals(
                        400,
                        callers.send(Who.LOCAL, port, "PUT /v1/services/web/protect " + body)
                                .statusCode(),
                        body);
            }
        }
    }

    private void enableAuthentication() {
        callers.addUser(Who.LOCAL, port, "root", "READ");
        callers.addUser(Who.LOCAL, port, "deploy", "READWRITE", "rollcall/instances/web/");
        callers.addUser(Who.LOCAL, port, "other", "READWRITE", "rollcall/instances/db/");
        callers.etcd(Who.LOCAL, port, "auth/enable", "{}");
        user = "other";
        AgentProcess.Result refused = run("protect web --below 50%");
        assertTrue(refused.exitCode() == 1 && refused.output().contains("403"), refused::output);
        user = "deploy";
    }

    private void register(String id) throws IOException {
        HttpServer instance = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        instance.createContext("/", exchange -> {
            exchange.sendResponseHeaders(health, -1);
            exchange.close();
        });
        instance.start();
        instances.add(instance);
        int own = instance.getAddress().getPort();
        JsonObject check = JsonObject.of("http", "http://127.0.0.1:" + own + "/health", "interval", "200ms");
        JsonObject body = JsonObject.of(
                "address", "127.0.0.1", "port", own, "tags", JsonArray.of("v1"), "checks", JsonArray.of(check));
        HttpResponse<String> response =
                callers.send(Who.LOCAL, port, "PUT /v1/services/web/instances/" + id + " " + body);
        assertEquals(200, response.statusCode(), response::body);
    }

    private void awaitEndpoints(DnsAgent agent, int count) {
        Await.until(
                "/v1 has " + count + " endpoints",
                () -> new JsonObject(get("/v1/services/web"))
                                .getJsonArray("endpoints", new JsonArray())
                                .size()
                        == count);
        Await.until(
                "DNS has " + count + " records",
                () -> agent.dig("+short", "web.service.rollcall", "SRV").lines().count() == count);
        Await.until(
                "Consul's API has " + count + " entries",
                () -> new JsonArray(get("/v1/health/service/web?passing")).size() == count);
    }

    private String get(String path) {
        return callers.send(Who.LOCAL, port, "GET " + path).body();
    }

    private void awaitOutput(String command, String text) {
        Await.until(command + " prints " + text, () -> run(command).output().contains(text));
    }

    private String ok(String command) {
        AgentProcess.Result result = run(command);
        assertEquals(0, result.exitCode(), result::output);
        return result.output().strip();
    }

    private AgentProcess.Result run(String command) {
        String options = " --endpoints=127.0.0.1:" + port + (user.isEmpty() ? "" : " --user=" + user + ":" + user);
        return callers.run(port, (command + options).split(" ", -1));
    }
}
