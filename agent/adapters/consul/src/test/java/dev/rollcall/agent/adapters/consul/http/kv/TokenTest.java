package dev.rollcall.agent.adapters.consul.http.kv;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.rollcall.agent.adapters.consul.http.kv.KvFixture.Response;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.storage.api.AuthEnableRequest;
import dev.rollcall.storage.api.AuthRoleAddRequest;
import dev.rollcall.storage.api.AuthRoleGrantPermissionRequest;
import dev.rollcall.storage.api.AuthUserAddRequest;
import dev.rollcall.storage.api.AuthUserGrantRoleRequest;
import dev.rollcall.storage.api.AuthenticateRequest;
import dev.rollcall.storage.api.AuthenticateResponse;
import dev.rollcall.storage.api.Permission;
import dev.rollcall.storage.api.PutResponse;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.consul.ConsulClient;
import io.vertx.ext.consul.ConsulClientOptions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Keys and sessions of a store that requires authentication. */
class TokenTest {
    private final KvFixture agent = new KvFixture();
    private String token = "";

    /** Alice may use Consul's keys and sessions. The agent has no user. */
    @BeforeEach
    void enableAuthentication() {
        user("root", "root");
        ok(
                EtcdMethod.ROLE_ADD,
                AuthRoleAddRequest.newBuilder().setName("consul").build());
        ok(
                EtcdMethod.ROLE_GRANT_PERMISSION,
                AuthRoleGrantPermissionRequest.newBuilder()
                        .setName("consul")
                        .setPerm(Permission.newBuilder()
                                .setPermType(Permission.Type.READWRITE)
                                .setKey(ByteString.copyFromUtf8("consul/"))
                                .setRangeEnd(ByteString.copyFromUtf8("consul0")))
                        .build());
        user("alice", "consul");
        ok(EtcdMethod.AUTH_ENABLE, AuthEnableRequest.getDefaultInstance());
        AuthenticateRequest login = AuthenticateRequest.newBuilder()
                .setName("alice")
                .setPassword("password")
                .build();
        token = Await.value(agent.store.call(EtcdMethod.AUTHENTICATE, login, AuthenticateResponse.parser()))
                .getToken();
    }

    private void user(String name, String role) {
        ok(
                EtcdMethod.USER_ADD,
                AuthUserAddRequest.newBuilder()
                        .setName(name)
                        .setPassword("password")
                        .build());
        ok(
                EtcdMethod.USER_GRANT_ROLE,
                AuthUserGrantRoleRequest.newBuilder()
                        .setUser(name)
                        .setRole(role)
                        .build());
    }

    private void ok(EtcdMethod method, Message request) {
        Await.value(agent.store.call(method, request, PutResponse.parser()));
    }

    @AfterEach
    void close() {
        agent.close();
    }

    private Future<Response> send(HttpMethod method, String path, String body) {
        return agent.send(method, path, Map.of("X-Consul-Token", token), Buffer.buffer(body));
    }

    @Test
    void acceptsTokensWhereConsulDoes() {
        assertEquals(403, agent.get("/v1/kv/a").status());
        assertEquals(403, agent.put("/v1/kv/a", "1").status());
        assertEquals("true", agent.put("/v1/kv/a?token=" + token, "1").text());
        assertEquals("1", agent.get("/v1/kv/a?raw&token=" + token).text());
        for (Map<String, String> header :
                List.of(Map.of("X-Consul-Token", token), Map.of("Authorization", "Bearer " + token))) {
            assertEquals(
                    "1",
                    Await.value(agent.send(HttpMethod.GET, "/v1/kv/a?raw", header, Buffer.buffer()))
                            .text());
        }
        Response wrong = agent.get("/v1/kv/a?token=x");
        assertEquals(403, wrong.status());
        assertEquals("Permission denied: etcdserver: invalid auth token", wrong.text());
    }

    @Test
    void transactionsHaveThePermissionsOfTheirToken() {
        String set = TxnTest.body(List.of(TxnTest.op("set", "a", "1")));
        assertEquals(403, agent.put("/v1/txn", set).status());
        assertEquals(200, agent.put("/v1/txn?token=" + token, set).status());
        assertEquals(403, agent.put("/v1/txn?token=x", set).status());
    }

    @Test
    void acceptsTheTokenOfTheVertxClient() {
        ConsulClient client = ConsulClient.create(
                agent.vertx,
                new ConsulClientOptions()
                        .setHost("127.0.0.1")
                        .setPort(agent.server.actualPort())
                        .setAclToken(token));
        assertTrue(Await.value(client.putValue("a", "1")));
        assertEquals("1", Await.value(client.getValue("a")).getValue());
        client.close();
    }

    @Test
    void blockingQueriesWaitWithTheirToken() {
        long index = Await.value(
                        send(HttpMethod.PUT, "/v1/kv/a", "1").compose(written -> send(HttpMethod.GET, "/v1/kv/a", "")))
                .index();
        Future<Response> change = send(HttpMethod.GET, "/v1/kv/a?raw&wait=60s&index=" + index, "");
        Await.until("the query waits", () -> agent.blockingQueries.waiting() == 1);
        assertEquals(403, agent.get("/v1/kv/a?wait=60s&index=" + index).status());
        assertFalse(change.isComplete());
        Await.value(send(HttpMethod.PUT, "/v1/kv/a", "2"));
        assertEquals("2", Await.value(change).text());
    }

    @Test
    void sessionsBelongToTheUserOfTheToken() {
        Response created = Await.value(send(HttpMethod.PUT, "/v1/session/create", "{\"TTL\":\"30s\"}"));
        String id = new JsonObject(created.body()).getString("ID");
        assertEquals(
                "true",
                Await.value(send(HttpMethod.PUT, "/v1/kv/lock?acquire=" + id, ""))
                        .text());
        assertEquals(
                200,
                Await.value(send(HttpMethod.PUT, "/v1/session/renew/" + id, "")).status());
        assertEquals(403, agent.put("/v1/session/renew/" + id, "").status());
        Response endless = Await.value(send(HttpMethod.PUT, "/v1/session/create", ""));
        assertEquals(403, endless.status());
        assertTrue(endless.text().contains("add a TTL"), endless.text());
    }
}
