package dev.rollcall.agent.testing.it.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.EurekaInstances;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What is particular to Eureka's API with users. {@link AccessTableIT} has the permissions of its routes. */
class EurekaAccessIT {

    private final Callers callers = new Callers(null);
    private final List<Integer> ports = TestCluster.ports(2);
    private final int port = ports.get(0);

    private HttpResponse<String> as(String credentials, String request) {
        String encoded = Base64.getEncoder().encodeToString(credentials.getBytes(StandardCharsets.UTF_8));
        return callers.send(
                Who.ANONYMOUS, port, request, "Authorization", "Basic " + encoded, "Accept", "application/json");
    }

    /** The owner of a service can write any record of it, and then make a voter change that. */
    private void forgeAlias(String root) {
        Who owner = callers.logIn(port, "shop", "shop");
        String key = "{'key':<rollcall/instances/shop/s1>}";
        JsonObject stored =
                callers.etcd(owner, port, "kv/range", key).getJsonArray("kvs").getJsonObject(0);
        JsonObject record = new JsonObject(
                new String(Base64.getDecoder().decode(stored.getString("value")), StandardCharsets.UTF_8));
        record.getJsonObject("heartbeat").put("aliases", JsonArray.of("web"));
        record.getJsonObject("eureka").put("vipAddress", "web");
        String value = Base64.getEncoder().encodeToString(record.encode().getBytes(StandardCharsets.UTF_8));
        callers.etcd(
                Who.withToken(root), port, "kv/put", key.replace("}", ",'ignore_lease':true,'value':'" + value + "'}"));
        assertEquals(
                200, as("shop:shop", "PUT /eureka/apps/SHOP/s1/metadata?a=b").statusCode());
        assertEquals(
                0, EurekaInstances.in(as("x:" + root, "GET /eureka/vips/web")).count());
    }

    @Test
    void passwordsAndTokensCountAndNoTeamTakesTheNameOfAnother(@TempDir Path directory) {
        List<String> flags = List.of(
                "--name=n1",
                "--data-dir=" + directory.resolve("n1"),
                callers.listenUrls(port),
                "--bcrypt-cost=4",
                "--require-read-permission",
                "--initial-cluster=n1=http://127.0.0.1:" + ports.get(1));
        try (AgentProcess agent = new AgentProcess("n1", directory, flags)) {
            agent.start();
            callers.awaitStatus(200, Who.LOCAL, port, "GET /readyz");
            JsonObject shop = EurekaInstances.of("shop", "s1", "127.0.0.1", 1, 3_600);
            assertEquals(204, as("any:thing", EurekaInstances.register(shop)).statusCode());

            callers.addUser(Who.LOCAL, port, "shop", "READWRITE", "rollcall/instances/shop/");
            String passwords = "--directory=" + directory.resolve("passwords");
            callers.ok(port, "auth", "init", passwords);
            String root = callers.ok(port, "token", "create", "root", passwords);
            String heartbeat = "PUT /eureka/apps/SHOP/s1";
            callers.awaitStatus(401, Who.ANONYMOUS, port, heartbeat);

            assertEquals(200, as("shop:shop", heartbeat).statusCode());
            assertEquals(200, as("x:" + root, heartbeat).statusCode());
            HttpResponse<String> wrong = as("shop:secret-4711", heartbeat);
            assertEquals(401, wrong.statusCode());
            assertTrue(
                    wrong.headers().firstValue("WWW-Authenticate").orElseThrow().startsWith("Basic "));
            assertEquals(
                    403,
                    callers.send(Who.withToken(root), port, heartbeat, "Origin", "http://page.example")
                            .statusCode());
            assertEquals(
                    401,
                    callers.send(Who.LOCAL, port, heartbeat, "X-Forwarded-For", "192.0.2.1")
                            .statusCode());

            forgeAlias(root);
            assertEquals(
                    403,
                    as("shop:shop", EurekaInstances.register(shop.copy().put("vipAddress", "shop,web")))
                            .statusCode());
            JsonObject web = EurekaInstances.of("web", "w1", "127.0.0.1", 1, 3_600);
            assertEquals(403, as("shop:shop", EurekaInstances.register(web)).statusCode());
            JsonObject item = JsonObject.of("action", "Register", "appName", "WEB", "id", "w1", "instanceInfo", web);
            String batch = "POST /eureka/peerreplication/batch " + JsonObject.of("replicationList", JsonArray.of(item));
            assertTrue(as("shop:shop", batch).body().contains("403"));
            assertTrue(as("x:" + root, batch).body().contains("200"));
            for (String list : List.of("GET /eureka/apps", "GET /eureka/apps/delta")) {
                String body = as("shop:shop", list).body();
                assertTrue(body.contains("\"UP_1_\"") && body.contains("SHOP") && !body.contains("WEB"), body);
            }

            assertEquals(
                    204,
                    as("x:" + root, EurekaInstances.register(shop.copy().put("vipAddress", "store")))
                            .statusCode());
            Await.until(
                    "a permitted virtual address is listed",
                    () -> EurekaInstances.in(as("x:" + root, "GET /eureka/vips/store"))
                                    .count()
                            == 1);

            callers.etcd(Who.withToken(root), port, "auth/user/changepw", "{'name':'shop','password':'a:b'}");
            Await.until(
                    "the old password has ended",
                    () -> as("shop:shop", heartbeat).statusCode() == 401);
            assertEquals(200, as("shop:a:b", heartbeat).statusCode());
            assertFalse(agent.log().contains("secret-4711") || agent.log().contains("rct_"), agent::log);
        }
    }
}
