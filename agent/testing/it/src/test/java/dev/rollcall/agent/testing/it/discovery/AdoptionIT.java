package dev.rollcall.agent.testing.it.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.RealEtcd;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.storage.api.MemberListRequest;
import dev.rollcall.storage.api.MemberListResponse;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code adopt} and {@code publish} at a client agent, with a voter or etcd as the store. */
@LongTest
@SuppressWarnings("NullAway.Init")
class AdoptionIT {
    private static final int MANY = 10_000;

    private final Callers callers = new Callers(null);
    private final List<AutoCloseable> opened = new ArrayList<>();
    private final List<AgentProcess> agents = new ArrayList<>();
    private int store;
    private int agent;

    @TempDir
    private Path directory;

    private void start(boolean onEtcd) {
        if (onEtcd) {
            RealEtcd etcd = RealEtcd.assume(directory);
            opened.add(etcd);
            store = etcd.port();
        } else {
            agents.add(AgentProcess.singleVoter("voter", directory).withJvm("-Xmx256m"));
            store = agents.get(0).clientPort();
        }
        agent = TestCluster.ports(1).get(0);
        List<String> flags = List.of(
                "--name=client",
                "--data-dir=" + directory.resolve("client"),
                "--join=127.0.0.1:" + store,
                "--listen-client-urls=http://127.0.0.1:" + agent,
                "--drain-delay=0s");
        agents.add(new AgentProcess("client", directory, flags).withJvm("-Xmx256m"));
        agents.forEach(AgentProcess::start);
        callers.awaitStatus(200, Who.LOCAL, agent, "GET /readyz");
    }

    @AfterEach
    void stop() throws Exception {
        agents.forEach(AgentProcess::close);
        for (AutoCloseable each : opened) {
            each.close();
        }
        agents.forEach(one -> assertFalse(one.log().contains(" ERROR "), one::log));
    }

    private String run(String line) {
        return callers.ok(agent, (line + " --endpoints=127.0.0.1:" + agent).split(" ", -1));
    }

    private JsonObject etcd(String method, String body) {
        return callers.etcd(Who.LOCAL, store, method, body);
    }

    private void put(String key, String value, long lease) {
        etcd("kv/put", "{'key':<" + key + ">,'value':<" + value + ">,'lease':" + lease + "}");
    }

    private Stream<JsonObject> endpoints(String service) {
        HttpResponse<String> list = callers.send(Who.LOCAL, agent, "GET /v1/services/" + service);
        return new JsonObject(list.body())
                .getJsonArray("endpoints", new JsonArray()).stream().map(JsonObject.class::cast);
    }

    /** @param expected each as {@code port:weight} */
    private void awaitEndpoints(String service, String expected) {
        Await.until(
                service + " has " + expected,
                () -> endpoints(service)
                        .map(one -> one.getInteger("port") + ":" + one.getInteger("weight"))
                        .sorted()
                        .collect(Collectors.joining(" "))
                        .equals(expected));
    }

    private void awaitPorts(String prefix, String expected) {
        Await.until(
                prefix + " has " + expected,
                () -> etcd("kv/range", "{" + Callers.range(prefix) + "}").getJsonArray("kvs", new JsonArray()).stream()
                        .map(pair -> new String(
                                Base64.getDecoder().decode(((JsonObject) pair).getString("value")),
                                StandardCharsets.UTF_8))
                        .map(value -> value.replaceFirst(".*127.0.0.1:([0-9]+).*", "$1"))
                        .sorted()
                        .collect(Collectors.joining(" "))
                        .equals(expected));
    }

    private void register(String id, int port) {
        String request =
                "PUT /v1/services/orders/instances/" + id + " {'address':'127.0.0.1','port':" + port + ",'checks':[]}";
        assertEquals(
                200, callers.send(Who.LOCAL, agent, Callers.encoded(request)).statusCode());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void keysAreInstancesAndInstancesAreKeys(boolean onEtcd) {
        start(onEtcd);
        etcd("lease/grant", "{'ID':7,'TTL':3600}");
        put("orders.rpc/7", "127.0.0.1:1", 7);
        put("orders.rpc/8", "secret", 0);
        put("config/db/url", "127.0.0.1:5432", 0);
        assertEquals("rollcall adopt orders.rpc/ --format go-zero  # 2 keys of orders.rpc", run("adopt --scan"));
        String adopted = run("adopt orders.rpc --format=go-zero --as=orders");
        assertTrue(adopted.contains("orders.rpc/8 is skipped: the value is neither"), adopted);
        awaitEndpoints("orders", "1:100");
        assertTrue(run("instances orders").contains("etcd-key=orders.rpc/7"));
        assertTrue(callers.send(Who.LOCAL, agent, "GET /v1/health/service/orders")
                .body()
                .contains("\"Node\":\"127.0.0.1\""));

        register("own", 2);
        run("publish orders --format=go-zero --prefix=orders.rpc/");
        run("publish orders --format=kratos");
        awaitPorts("orders.rpc/", "1 2 secret");
        awaitPorts("/microservices/orders/", "1 2");
        assertFalse(run("drain orders/own").contains("its key"));
        awaitPorts("orders.rpc/", "1 secret");
        run("drain orders/own --undo");
        assertTrue(run("drain orders/127.0.0.1:1").contains("its key orders.rpc/7"));
        awaitPorts("/microservices/orders/", "2");
        awaitPorts("orders.rpc/", "1 2 secret");
        run("set orders/127.0.0.1:1 --weight=5 --tag=canary");
        run("drain orders/127.0.0.1:1 --undo");
        awaitEndpoints("orders", "1:5 2:100");
        run("split orders canary=100");
        awaitPorts("/microservices/orders/", "1");
        run("split orders --reset");
        run("set orders/127.0.0.1:1 --weight=7 --for=1s");
        awaitEndpoints("orders", "1:100 2:100");

        // A process that is registered twice is one instance.
        put("orders.rpc/9", "127.0.0.1:2", 7);
        awaitPorts("orders.rpc/", "1 2 secret");
        assertTrue(run("drain orders/own").contains("its key orders.rpc/9"));
        awaitEndpoints("orders", "1:100");
        etcd("lease/revoke", "{'ID':7}");
        awaitEndpoints("orders", "");

        run("drain orders/own --undo");
        run("publish orders --off");
        run("adopt orders.rpc/ --off");
        awaitPorts("orders.rpc/", "secret");
        awaitPorts("rollcall/frameworks/", "");
        awaitPorts("rollcall/imports/", "");
        agents.forEach(one -> assertFalse(one.log().contains("secret"), one::log));
    }

    @Test
    void checkDecidesTheTraffic() throws IOException {
        start(false);
        try (ServerSocket service = new ServerSocket(0, 500, InetAddress.getLoopbackAddress())) {
            String address = "127.0.0.1:" + service.getLocalPort();
            run("adopt /services/ --format=plain --check=tcp");
            put("/services/web/a", "http://" + address + "/", 0);
            awaitEndpoints("web", service.getLocalPort() + ":100");
            assertTrue(run("checks web " + address).contains("passing"));
        }
        awaitEndpoints("web", "");
        assertTrue(run("instances web").contains("critical"));
    }

    @Test
    void laterAuthenticationKeepsTheRules() {
        start(false);
        run("adopt a/ --format=go-zero");
        String atVoter = "--endpoints=127.0.0.1:" + store;
        String passwords = "--directory=" + directory.resolve("passwords");
        callers.ok(store, "auth", "init", atVoter, passwords);
        callers.ok(store, "auth", "grant-keys", "a/", "--for=team", atVoter, passwords);
        Who team = new Who("127.0.0.1", "", callers.ok(store, "token", "create", "team", atVoter, passwords));
        callers.etcd(team, store, "kv/put", "{'key':<a/1>,'value':<127.0.0.1:1>}");
        Await.until(
                "the key is adopted",
                () -> callers.send(Who.LOCAL, store, "GET /v1/services/a")
                        .body()
                        .contains("a/1"));
        assertNotEquals(
                0,
                callers.run(store, "adopt", "a/", "--format=plain", "--as=payments", "--token=" + team.token(), atVoter)
                        .exitCode());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void programsOnTheHostGetAMemberListThatLeadsToTheirAgent(boolean onEtcd) throws IOException {
        start(onEtcd);
        List<String> own = List.of("http://127.0.0.1:" + agent);
        MemberListResponse list = callers.grpc(
                        Who.LOCAL, agent, EtcdMethod.MEMBER_LIST, MemberListRequest.getDefaultInstance())
                .as(MemberListResponse.parser());
        assertEquals(own, list.getMembers(0).getClientURLsList());
        JsonObject member = callers.etcd(Who.LOCAL, agent, "cluster/member/list", "{}")
                .getJsonArray("members")
                .getJsonObject(0);
        assertEquals(own, member.getJsonArray("clientURLs").getList());
        assertTrue(run("member list").contains(":" + store));
    }

    @Test
    void manyKeysAreAdopted() {
        start(false);
        for (int first = 1; first <= MANY; first += 100) {
            String puts = IntStream.range(first, first + 100)
                    .mapToObj(i ->
                            "{'request_put':{'key':<all/s" + i % 100 + "/" + i + ">,'value':<127.0.0.1:" + i + ">}}")
                    .collect(Collectors.joining(","));
            etcd("kv/txn", "{'success':[" + puts + "]}");
        }
        run("adopt all/ --format=plain");
        String records = "{" + Callers.range("rollcall/instances/s") + ",'count_only':true}";
        assertEquals(Integer.toString(MANY), etcd("kv/range", records).getString("count"));
    }
}
