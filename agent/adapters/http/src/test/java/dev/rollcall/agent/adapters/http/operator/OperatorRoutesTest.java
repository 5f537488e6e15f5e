package dev.rollcall.agent.adapters.http.operator;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.transport.http.RouteTestServer;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.platform.metrics.Metrics;
import dev.rollcall.registry.platform.process.Version;
import dev.rollcall.storage.api.AlarmType;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.Member;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class OperatorRoutesTest {
    private static final Vertx VERTX = Vertx.vertx();

    private final ScriptedBackend backend = new ScriptedBackend();
    private final ScriptedBackend second = new ScriptedBackend();
    private volatile @Nullable String starting;
    private volatile @Nullable String incomingSnapshot;
    private volatile @Nullable String checkProblem;
    private volatile boolean published = true;
    private volatile Future<Void> lookups = Future.succeededFuture();
    private RouteTestServer member;
    private RouteTestServer client;

    @BeforeEach
    void listen() throws Exception {
        member = agent(true, Duration.ofSeconds(7), "n1.example");
        client = agent(false, Duration.ofMillis(200), "side.evil.com");
    }

    @AfterEach
    void close() {
        member.close();
        client.close();
    }

    @AfterAll
    static void stop() {
        Await.value(VERTX.close());
    }

    private RouteTestServer agent(boolean holdsStore, Duration timeout, String hostName) throws Exception {
        Metrics metrics = new Metrics();
        return new RouteTestServer(VERTX, (vertx, router) -> {
            OperatorRoutes.mountGuard(router, List.of("box-7.lan", "box-7", hostName), RoutingContext::next);
            OperatorRoutes.mount(
                    vertx,
                    router,
                    new BackendHealth(
                            backend,
                            role(holdsStore),
                            timeout,
                            () -> starting,
                            () -> checkProblem,
                            () -> null,
                            () -> lookups),
                    new OperatorRoutes.Scrapes(metrics),
                    new MemberList(backend, this::status));
        });
    }

    private BackendHealth.Role role(boolean holdsStore) {
        return new BackendHealth.Role() {
            @Override
            public boolean holdsStore() {
                return holdsStore;
            }

            @Override
            public boolean isPublished() {
                return published;
            }

            @Override
            public @Nullable String arriving() {
                return incomingSnapshot;
            }
        };
    }

    /** The second member responds, the third does not. */
    private Future<byte[]> status(String clientUrl, long timeoutMs) {
        return clientUrl.contains("n2")
                ? Future.succeededFuture(second.status())
                : Promise.<byte[]>promise().future();
    }

    @Test
    void healthyMember() throws Exception {
        RouteTestServer.Response response = member.get("/health");
        assertEquals(200, response.status());
        assertEquals("{\"health\":\"true\",\"reason\":\"\"}", response.body());
        assertEquals("ok\n", member.get("/livez").body());
        assertEquals("ok\n", member.get("/readyz").body());
        assertEquals("""
                [+]data_corruption ok
                [+]serializable_read ok
                [+]linearizable_read ok
                [+]non_learner ok
                ok
                """, member.get("/readyz?verbose").body());
        assertEquals(
                "[+]serializable_read ok\nok\n",
                member.get("/livez/serializable_read?verbose").body());
    }

    @ParameterizedTest
    @ValueSource(strings = {"/health?serializable=%zz", "/readyz?exclude=%", "/v1/%zz"})
    void rejectsMalformedUrls(String path) throws Exception {
        RouteTestServer.Response response = member.get(path);
        assertEquals(400, response.status());
        assertTrue(response.body().contains("two hexadecimal digits"), response.body());
    }

    @Test
    void reportsIncomingSnapshot() throws Exception {
        incomingSnapshot = "receiving the snapshot at entry 7: 1 of 4 bytes, 25%";
        String line = "[i]snapshot: receiving the snapshot at entry 7: 1 of 4 bytes, 25%\n";
        assertEquals("ok\n", member.get("/readyz").body());
        assertTrue(member.get("/readyz?verbose").body().endsWith("[+]non_learner ok\n" + line + "ok\n"));
        backend.alarms.add(AlarmType.CORRUPT);
        assertTrue(member.get("/readyz").body().endsWith(line));
    }

    @Test
    void reportsBlockedHealthChecksAndStaysReady() throws Exception {
        checkProblem = "1 check cannot be run: Too many open files";
        String line = "[i]health checks: 1 check cannot be run: Too many open files\n";
        assertEquals("ok\n", member.get("/readyz").body());
        assertTrue(member.get("/readyz?verbose").body().endsWith("[+]non_learner ok\n" + line + "ok\n"));
    }

    @Test
    void alarmIsUnhealthyUnlessExcluded() throws Exception {
        backend.alarms.add(AlarmType.NOSPACE);
        RouteTestServer.Response response = member.get("/health");
        assertEquals(503, response.status());
        assertEquals("{\"health\":\"false\",\"reason\":\"ALARM NOSPACE\"}", response.body());
        assertEquals(200, member.get("/health?exclude=NOSPACE").status());
        assertEquals(200, member.get("/readyz").status());
        backend.alarms.add(AlarmType.CORRUPT);
        assertEquals(
                "{\"health\":\"false\",\"reason\":\"ALARM CORRUPT\"}",
                member.get("/health?exclude=NOSPACE").body());
        RouteTestServer.Response ready = member.get("/readyz");
        assertEquals(503, ready.status());
        assertTrue(ready.body()
                .startsWith("[-]data_corruption failed: alarm activated: CORRUPT\n[+]serializable_read ok\n"));
        assertEquals(200, member.get("/readyz?exclude=data_corruption").status());
        assertEquals(200, member.get("/livez").status());
    }

    @Test
    void withoutLeader() throws Exception {
        backend.leader = 0;
        backend.linearizableFails = EtcdError.NO_LEADER.exception();
        assertEquals(
                "{\"health\":\"false\",\"reason\":\"RAFT NO LEADER\"}",
                member.get("/health").body());
        assertEquals(200, member.get("/health?serializable=true").status());
        assertEquals(200, member.get("/livez").status());
        assertEquals(
                "[-]linearizable_read failed: etcdserver: no leader\n",
                member.get("/readyz/linearizable_read").body());
        assertEquals(503, member.get("/readyz").status());
    }

    @Test
    void failedReadsAreUnhealthy() throws Exception {
        backend.linearizableFails = EtcdError.TIMEOUT.exception();
        assertEquals(
                "{\"health\":\"false\",\"reason\":\"RANGE ERROR:etcdserver: request timed out\"}",
                member.get("/health").body());
        backend.serializableFails = EtcdError.CORRUPT.exception();
        assertEquals(
                "[-]serializable_read failed: etcdserver: corrupt cluster\n",
                member.get("/livez").body());
    }

    @Test
    void isAliveButNotReadyDuringRecovery() throws Exception {
        starting = "reading the state file: 3 rows, to revision 5 of 10, 50%";
        RouteTestServer.Response ready = member.get("/readyz?verbose");
        assertEquals(503, ready.status());
        assertEquals("[-]recovery failed: " + starting + "\n", ready.body());
        assertEquals(ready.body(), member.get("/readyz").body());
        assertEquals("ok\n", member.get("/livez").body());
        assertEquals(
                "[+]recovery in progress: " + starting + "\nok\n",
                member.get("/livez?verbose").body());
        assertEquals(
                "{\"health\":\"false\",\"reason\":\"STARTING:" + starting + "\"}",
                member.get("/health").body());
        starting = null;
        assertEquals("ok\n", member.get("/readyz").body());
    }

    @Test
    void newMemberIsNotReadyBeforeItsNameIsPublished() throws Exception {
        published = false;
        RouteTestServer.Response ready = member.get("/readyz");
        assertEquals(503, ready.status());
        assertTrue(ready.body().contains("has not published its name"), ready.body());
        assertEquals(503, member.get("/health").status());
        assertEquals(200, member.get("/health?serializable=true").status());
        assertEquals(200, member.get("/livez").status());
        published = true;
        assertEquals(200, member.get("/readyz").status());
        assertEquals(200, member.get("/health").status());
    }

    @Test
    void missingLeaderIsReportedBeforeMissingName() throws Exception {
        published = false;
        backend.linearizableFails = EtcdError.NO_LEADER.exception();
        assertEquals(
                "[-]linearizable_read failed: etcdserver: no leader\n",
                member.get("/readyz/linearizable_read").body());
    }

    @Test
    void onlyReadinessDependsOnLookups() throws Exception {
        lookups = Future.failedFuture("no list");
        assertEquals(503, member.get("/readyz").status());
        assertEquals(503, client.get("/readyz").status());
        assertEquals(200, member.get("/health").status());
        assertEquals(200, member.get("/livez").status());
    }

    @Test
    void learnerIsNotReady() throws Exception {
        backend.learner = true;
        assertEquals(
                "[-]non_learner failed: not supported for learner\n",
                member.get("/readyz/non_learner").body());
        assertEquals(200, member.get("/health").status());
    }

    @Test
    void authenticationErrorsAreHealthy() throws Exception {
        backend.linearizableFails = EtcdError.USER_EMPTY.exception();
        assertEquals(200, client.get("/readyz").status());
        backend.linearizableFails = EtcdError.PERMISSION_DENIED.exception();
        assertEquals(200, client.get("/health").status());
    }

    @Test
    void voterWithAWrongPasswordIsAliveButNotReady() throws Exception {
        backend.serializableFails = EtcdError.AUTH_FAILED.exception();
        backend.linearizableFails = EtcdError.AUTH_FAILED.exception();
        assertEquals(200, member.get("/livez").status());
        assertEquals(503, member.get("/readyz").status());
    }

    @Test
    void clientHealthIsThatOfItsUpstream() throws Exception {
        backend.alarms.add(AlarmType.NOSPACE);
        backend.serializableFails = EtcdError.UNHEALTHY.exception();
        assertEquals(200, client.get("/health").status());
        assertEquals(
                "[+]linearizable_read ok\nok\n", client.get("/readyz?verbose").body());
        backend.silent = true;
        assertEquals(
                "{\"health\":\"false\",\"reason\":\"RANGE ERROR:etcdserver: request timed out\"}",
                client.get("/health").body());
        assertEquals(503, client.get("/readyz").status());
        assertEquals("ok\n", client.get("/livez").body());
    }

    @ParameterizedTest
    @ValueSource(strings = {"/health", "/livez", "/readyz", "/readyz/linearizable_read", "/version"})
    void acceptsOnlyGet(String path) throws Exception {
        RouteTestServer.Response post =
                member.send("POST " + path + " HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n");
        assertEquals(405, post.status());
        assertEquals("Method Not Allowed\n", post.body());
        assertTrue(post.has("Allow: GET"));
        RouteTestServer.Response head = member.send("HEAD " + path + " HTTP/1.1\r\nHost: localhost\r\n");
        assertEquals(405, head.status());
        assertEquals("", head.body());
    }

    @Test
    void returnsVersions() throws Exception {
        assertEquals(
                "{\"etcdserver\":\"3.7.1\",\"etcdcluster\":\"3.7.0\",\"storage\":\"3.7.0\",\"rollcall\":\""
                        + Version.ROLLCALL + "\",\"commit\":\"" + Version.COMMIT + "\"}",
                member.get("/version").body());
        assertEquals(
                "{\"etcdserver\":\"3.6.1\",\"etcdcluster\":\"3.6.0\",\"rollcall\":\"" + Version.ROLLCALL
                        + "\",\"commit\":\"" + Version.COMMIT + "\"}",
                client.get("/version").body(),
                "a client agent returns the version of its member");
    }

    @Test
    void returnsProblemForUnknownPath() throws Exception {
        RouteTestServer.Response response = member.get("/nowhere");
        assertEquals(404, response.status());
        assertEquals("unknown path /nowhere", new JsonObject(response.body()).getString("detail"));
    }

    @Test
    void countsHealthChecks() throws Exception {
        assertEquals(200, member.get("/health").status());
        backend.linearizableFails = EtcdError.TIMEOUT.exception();
        assertEquals(503, member.get("/health").status());
        assertEquals(503, member.get("/readyz").status());
        RouteTestServer.Response response = member.get("/metrics");
        assertTrue(response.has("Content-Type: text/plain; version=0.0.4; charset=utf-8"));
        List<String> lines = response.body().lines().toList();
        assertTrue(lines.contains("etcd_server_health_success 1"));
        assertTrue(lines.contains("etcd_server_health_failures 1"));
        assertTrue(lines.contains("etcd_server_healthcheck{name=\"linearizable_read\",type=\"readyz\"} 0"));
        assertTrue(lines.contains("etcd_server_healthcheck{name=\"serializable_read\",type=\"readyz\"} 1"));
        assertTrue(lines.contains(
                "etcd_server_healthchecks_total{name=\"linearizable_read\",status=\"error\",type=\"readyz\"} 1"));
        assertEquals(
                200,
                member.send("HEAD /metrics HTTP/1.1\r\nHost: localhost\r\n").status());
    }

    @Test
    void listsMembersWithTheirStatus() throws Exception {
        second.id = 0xABCDEF0123456789L;
        second.leader = second.id;
        second.term = 8;
        backend.members.add(voter(1, "n1"));
        backend.members.add(voter(second.id, "n2"));
        backend.members.add(voter(3, "n3").toBuilder().setIsLearner(true).build());
        JsonArray members = new JsonArray(member.get("/v1/members").body());
        assertEquals(
                new JsonObject()
                        .put("id", "1")
                        .put("name", "n1")
                        .put("role", "voter")
                        .put("leader", false)
                        .put("term", 7)
                        .put("applied", 41)
                        .put("dbSize", 8_192)
                        .put("dbSizeInUse", 4_096)
                        .put("dbQuota", 1 << 20)
                        .put("errors", List.of("NOSPACE"))
                        .put("peerUrls", List.of("http://n1:2380"))
                        .put("clientUrls", List.of("http://n1:2379")),
                members.getJsonObject(0));
        assertEquals("abcdef0123456789", members.getJsonObject(1).getString("id"));
        assertTrue(members.getJsonObject(1).getBoolean("leader"));
        JsonObject third = members.getJsonObject(2);
        assertEquals("learner", third.getString("role"));
        assertTrue(third.containsKey("term"));
        assertEquals(null, third.getValue("term"));
        assertEquals(null, third.getValue("applied"));
        RouteTestServer.Response post =
                member.send("POST /v1/members HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n");
        assertEquals(405, post.status());
        assertTrue(post.has("application/problem+json"));
        assertTrue(post.has("Allow: GET"));
    }

    @Test
    void memberListRequiresMember() throws Exception {
        backend.silent = true;
        RouteTestServer.Response response = member.get("/v1/members");
        assertEquals(503, response.status());
        assertTrue(response.has("application/problem+json"));
    }

    @ParameterizedTest
    @CsvSource({
        "127.0.0.1:2379, 200",
        "[::1]:2379, 200",
        "localhost, 200",
        "LOCALHOST.:2379, 200",
        "box-7.lan, 200",
        "box-7, 200",
        "n1.example:2379, 200",
        "my_agent_1:2379, 200",
        "agent.rollcall.svc.cluster.local:2379, 200",
        "evil.com, 421",
        "evil.com:, 421",
        "evil.com:99999, 400",
        "evil.com:2379, 421",
        "n1.example.evil.com, 421",
        "1.2.3.4.evil.com, 421",
        "side.evil.com, 421"
    })
    void acceptsOwnAndPrivateHostNames(String host, int status) throws Exception {
        assertEquals(
                status,
                member.send("GET /v1/members HTTP/1.1\r\nHost: " + host + "\r\n")
                        .status());
    }

    @ParameterizedTest
    @ValueSource(strings = {"/health", "/livez", "/readyz", "/version", "/metrics"})
    void probesAcceptAnyHostName(String path) throws Exception {
        assertEquals(
                200,
                member.send("GET " + path + " HTTP/1.1\r\nHost: agents.shop.com:2379\r\n")
                        .status());
    }

    @Test
    void acceptsHostNamesOfWhitelist() throws Exception {
        assertEquals(
                200,
                client.send("GET /v1/members HTTP/1.1\r\nHost: side.evil.com\r\n")
                        .status());
        RouteTestServer.Response refused = client.send("GET /v1/members HTTP/1.1\r\nHost: evil.com\r\n");
        assertEquals(421, refused.status());
        assertTrue(refused.body().contains("--host-whitelist"));
        try (RouteTestServer any = agent(false, Duration.ofSeconds(1), "*")) {
            assertEquals(
                    200,
                    any.send("GET /v1/members HTTP/1.1\r\nHost: evil.com\r\n").status());
        }
        assertEquals(200, client.send("GET /v1/members HTTP/1.0\r\n").status());
    }

    @Test
    void sendsNoCorsHeaders() throws Exception {
        RouteTestServer.Response response =
                member.send("GET /version HTTP/1.1\r\nHost: localhost\r\nOrigin: http://evil.com\r\n");
        assertFalse(response.has("Access-Control-Allow-Origin"));
    }

    private static Member voter(long id, String name) {
        return Member.newBuilder()
                .setID(id)
                .setName(name)
                .addPeerURLs("http://" + name + ":2380")
                .addClientURLs("http://" + name + ":2379")
                .build();
    }
}
