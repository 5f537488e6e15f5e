package dev.rollcall.agent.testing.it.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.EurekaInstances;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.model.InstanceRecord;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Eureka's API at a voter and at two client agents, one of which holds only the services in use. */
@LongTest
@SuppressWarnings("NullAway.Init")
class EurekaIT {

    private final Callers callers = new Callers(null);
    private final List<AgentProcess> agents = new ArrayList<>();
    private final List<Integer> ports = new ArrayList<>();
    private int voter;

    @BeforeEach
    void start(@TempDir Path directory) {
        agents.add(AgentProcess.singleVoter("voter", directory));
        voter = agents.get(0).clientPort();
        ports.add(voter);
        for (int port : TestCluster.ports(2)) {
            String name = "client" + ports.size();
            agents.add(new AgentProcess(
                    name,
                    directory,
                    List.of(
                            "--name=" + name,
                            "--data-dir=" + directory.resolve(name),
                            "--join=127.0.0.1:" + voter,
                            "--listen-client-urls=http://127.0.0.1:" + port,
                            "--drain-delay=0s",
                            "--hold-used-only=" + (ports.size() == 2))));
            ports.add(port);
        }
        agents.forEach(AgentProcess::start);
        ports.forEach(this::awaitReady);
    }

    private void awaitReady(int port) {
        callers.awaitStatus(200, Who.LOCAL, port, "GET /eureka/apps");
    }

    @AfterEach
    void stop() {
        agents.forEach(AgentProcess::close);
        agents.forEach(agent -> assertFalse(agent.log().contains(" ERROR "), agent::log));
    }

    private HttpResponse<String> send(int status, int port, String request) {
        HttpResponse<String> response = callers.send(Who.LOCAL, port, request, "Accept", "application/json");
        assertEquals(status, response.statusCode(), () -> request + ": " + response.body());
        return response;
    }

    private void register(int port, JsonObject instance) {
        send(204, port, EurekaInstances.register(instance));
    }

    private void awaitLists(String expected) {
        for (int port : ports) {
            Await.until(
                    "the list at " + port + " is " + expected,
                    () -> EurekaInstances.in(send(200, port, "GET /eureka/apps"))
                            .map(one -> one.getString("instanceId") + "=" + one.getString("status"))
                            .sorted()
                            .collect(Collectors.joining(" "))
                            .equals(expected));
        }
    }

    private long revisionOf(String id) {
        String key = InstanceRecord.instanceKey("web", id);
        return Long.parseLong(callers.etcd(Who.LOCAL, voter, "kv/range", "{'key':<" + key + ">}")
                .getJsonArray("kvs")
                .getJsonObject(0)
                .getString("mod_revision"));
    }

    @Test
    void instanceOutlastsItsAgentsAndEndsWithItsHeartbeats() {
        int closed = TestCluster.ports(1).get(0);
        register(ports.get(1), EurekaInstances.of("web", "w1", "127.0.0.1", closed, 3_600));
        long written = revisionOf("w1");
        for (int port : ports) {
            send(200, port, "PUT /eureka/apps/WEB/w1?status=UP&lastDirtyTimestamp=1000");
            register(port, EurekaInstances.of("web", "w1", "127.0.0.1", closed, 3_600));
        }
        assertEquals(0, agents.get(1).terminate());
        agents.get(2).kill();
        agents.subList(1, 3).forEach(AgentProcess::start);
        ports.forEach(this::awaitReady);
        ports.forEach(port -> send(200, port, "PUT /eureka/apps/WEB/w1"));
        assertEquals(written, revisionOf("w1"));

        register(voter, EurekaInstances.of("web", "renewed", "127.0.0.1", closed, 8));
        register(voter, EurekaInstances.of("web", "silent", "127.0.0.1", closed, 12));
        Iterator<Integer> inTurn = Stream.generate(() -> ports)
                .flatMap(List::stream)
                .limit(100_000)
                .toList()
                .iterator();
        Await.until("the longer lease has ended", () -> {
            send(200, inTurn.next(), "PUT /eureka/apps/WEB/renewed");
            return callers.send(Who.LOCAL, voter, "GET /eureka/apps/WEB/silent").statusCode() == 404;
        });
        assertEquals("", send(404, voter, "PUT /eureka/apps/WEB/silent").body());
    }

    @Test
    void closedPortEndsTheTrafficUntilTheNextHeartbeat() throws Exception {
        AgentMonitor guard = new AgentMonitor(ports.get(1));
        try (ServerSocket service = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            register(guard.port(), EurekaInstances.of("web", "w1", "127.0.0.1", service.getLocalPort(), 3_600));
            Await.until("the port is guarded", () -> guard.metric("rollcall_heartbeat_ports") == 1);
            awaitLists("w1=UP");
        }
        awaitLists("w1=DOWN");
        assertEquals(1, guard.metric("rollcall_heartbeat_ports_closed_total"));
        Await.until("the agent has given the port up", () -> guard.metric("rollcall_heartbeat_ports") == 0);
        send(200, voter, "PUT /eureka/apps/WEB/w1");
        awaitLists("w1=UP");
        callers.ok(voter, "deregister", "web/w1", "--endpoints=127.0.0.1:" + voter);
        awaitLists("");
    }

    @Test
    void drainsAndSplitsWorkInBothDirections() {
        register(voter, EurekaInstances.of("web", "h:web:1", "127.0.0.1", 1, 3_600));
        send(
                200,
                ports.get(1),
                Callers.encoded(
                        "PUT /v1/services/web/instances/own {'address':'127.0.0.1','port':2,'checks':[],'tags':['old']}"));
        awaitLists("h:web:1=UP own=UP");
        send(409, voter, EurekaInstances.register(EurekaInstances.of("web", "own", "127.0.0.1", 1, 60)));
        send(409, voter, "DELETE /eureka/apps/WEB/own");

        send(200, ports.get(2), "PUT /eureka/apps/WEB/own/status?value=OUT_OF_SERVICE");
        callers.ok(voter, "drain", "web/h:web:1", "--endpoints=127.0.0.1:" + ports.get(2));
        register(
                ports.get(1),
                EurekaInstances.of("web", "h:web:1", "127.0.0.1", 1, 3_600).put("lastDirtyTimestamp", 2_000));
        awaitLists("h:web:1=OUT_OF_SERVICE own=OUT_OF_SERVICE");
        assertEquals(
                0,
                new JsonObject(send(200, voter, "GET /v1/services/web").body())
                        .getJsonArray("endpoints")
                        .size());

        send(200, voter, "DELETE /eureka/apps/WEB/h%3Aweb%3A1/status?value=UP");
        callers.ok(voter, "drain", "web/own", "--undo", "--endpoints=127.0.0.1:" + voter);
        awaitLists("h:web:1=UP own=UP");
        callers.ok(voter, "split", "web", "old=0", "--endpoints=127.0.0.1:" + voter);
        awaitLists("h:web:1=UP own=OUT_OF_SERVICE");
        send(200, ports.get(2), "DELETE /eureka/apps/WEB/h:web:1");
        awaitLists("own=UP");
    }

    private void awaitPorts(String service, String expected) {
        for (int port : ports) {
            Await.until(
                    service + " at " + port + " has " + expected,
                    () -> new JsonObject(callers.send(Who.LOCAL, port, "GET /v1/services/" + service)
                                    .body())
                            .getJsonArray("endpoints", new JsonArray()).stream()
                                    .map(one -> ((JsonObject) one)
                                            .getInteger("port")
                                            .toString())
                                    .sorted()
                                    .collect(Collectors.joining(" "))
                                    .equals(expected));
        }
    }

    @Test
    void instanceIsFoundUnderItsVirtualAddresses() {
        JsonObject first = EurekaInstances.of("billing-app", "http://h:1", "127.0.0.1", 1, 3_600);
        register(voter, first.put("vipAddress", "billing,pay").put("status", "STARTING"));
        register(
                voter,
                EurekaInstances.of("billing-v2", "http://h:1", "127.0.0.1", 2, 3_600)
                        .put("vipAddress", "billing"));
        awaitPorts("billing", "2");
        send(200, ports.get(2), "PUT /eureka/apps/BILLING-APP/http://h:1/status?value=UP");
        send(200, ports.get(1), "PUT /eureka/apps/BILLING-APP/http://h:1");
        awaitPorts("billing", "1 2");
        awaitLists("http://h:1=UP http://h:1=UP");

        String copy = new JsonObject(send(200, voter, "GET /v1/services/pay").body())
                .getJsonArray("endpoints")
                .getJsonObject(0)
                .getString("id");
        callers.ok(voter, "drain", "pay/" + copy, "--endpoints=127.0.0.1:" + ports.get(2));
        awaitPorts("billing", "2");
        awaitPorts("billing-app", "");
        send(200, voter, "DELETE /eureka/apps/BILLING-APP/http://h:1/status?value=UP");
        register(voter, first.put("vipAddress", "pay").put("status", "UP").put("lastDirtyTimestamp", 2_000));
        awaitPorts("pay", "1");
        awaitPorts("billing", "2");
        send(200, voter, "DELETE /eureka/apps/BILLING-APP/http://h:1");
        awaitPorts("pay", "");
    }

    @Test
    void takesACompressedBatchAndIdsOfConsulWithSlashes() throws Exception {
        JsonObject web = EurekaInstances.of("web", "w1", "127.0.0.1", 1, 3_600);
        JsonObject item = JsonObject.of("action", "Register", "appName", "WEB", "id", "w1", "instanceInfo", web);
        assertEquals(
                200,
                sendCompressed(
                        JsonObject.of("replicationList", JsonArray.of(item)).encode()));
        assertEquals(413, sendCompressed(" ".repeat(2 << 20)));
        awaitLists("w1=UP");
        assertTrue(new JsonObject(send(200, voter, "GET /eureka/apps").body())
                        .getJsonObject("applications")
                        .getString("versions__delta")
                        .transform(Long::parseLong)
                <= Integer.MAX_VALUE);
        assertTrue(send(200, voter, "GET /v1/catalog/node/127.0.0.1").body().contains("w1"));

        send(200, voter, Callers.register("stock", "/rpc/stock/1"));
        send(200, voter, "PUT /v1/agent/check/pass//rpc/stock/1-ttl");
        send(200, voter, "PUT /v1/agent/service/deregister//rpc/stock/1");
        awaitLists("w1=UP");
    }

    private int sendCompressed(String batch) throws Exception {
        ByteArrayOutputStream packed = new ByteArrayOutputStream();
        try (GZIPOutputStream out = new GZIPOutputStream(packed)) {
            out.write(batch.getBytes(StandardCharsets.UTF_8));
        }
        HttpRequest request = HttpRequest.newBuilder(
                        URI.create("http://127.0.0.1:" + voter + "/eureka/peerreplication/batch/"))
                .header("Content-Encoding", "gzip")
                .POST(HttpRequest.BodyPublishers.ofByteArray(packed.toByteArray()))
                .build();
        return HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .build()
                .send(request, HttpResponse.BodyHandlers.discarding())
                .statusCode();
    }

    @Test
    void takesXmlAndTheBatchesOfAServer() throws Exception {
        String xml = "<instance><app>DB</app><hostName>db1</hostName><ipAddr>127.0.0.1</ipAddr>"
                + "<dataCenterInfo><name>MyOwn</name></dataCenterInfo><metadata><note>a &lt; b</note></metadata></instance>";
        send(204, voter, "POST /eureka/v2/apps/DB/ " + xml);
        send(400, voter, "POST /eureka/apps/DB " + xml.replace("</instance>", ""));
        JsonObject web = EurekaInstances.of("web", "w1", "127.0.0.1", 1, 3_600);
        JsonArray items = new JsonArray();
        for (String action : List.of("Heartbeat", "Register", "Heartbeat", "StatusUpdate", "Unknown")) {
            items.add(JsonObject.of(
                    "action", action, "appName", "WEB", "id", "w1", "status", "OUT_OF_SERVICE", "instanceInfo", web));
        }
        String statuses = send(
                        200,
                        ports.get(2),
                        "POST /eureka/peerreplication/batch/ " + JsonObject.of("replicationList", items))
                .body();
        assertEquals("404 200 200 200 400", statuses.replaceAll("\\D+", " ").strip());
        awaitLists("db1=UP w1=OUT_OF_SERVICE");

        byte[] packed = callers.later(
                        Who.LOCAL,
                        voter,
                        "GET /eureka/apps/",
                        HttpResponse.BodyHandlers.ofByteArray(),
                        "Accept-Encoding",
                        "gzip")
                .join()
                .body();
        String all = new String(
                new GZIPInputStream(new ByteArrayInputStream(packed)).readAllBytes(), StandardCharsets.UTF_8);
        assertTrue(
                all.contains("<note>a &lt; b</note>") && all.contains("<apps__hashcode>OUT_OF_SERVICE_1_UP_1_<"), all);
        assertTrue(send(200, voter, "GET /eureka/apps/delta").body().contains("OUT_OF_SERVICE_1_UP_1_"));

        JsonArray cancels = JsonArray.of(
                JsonObject.of("action", "Cancel", "appName", "DB", "id", "db1"),
                JsonObject.of("action", "Cancel", "appName", "WEB", "id", "w1"));
        send(200, voter, "POST /eureka/peerreplication/batch " + JsonObject.of("replicationList", cancels));
        send(200, voter, "PUT /eureka/apps/DB/db1");
        awaitLists("db1=UP");
    }

    /** A client tries another agent after status 503, and would register in vain after 404. */
    @Test
    void withoutAStoreListsAreServedAndHeartbeatsAreRefused() {
        register(voter, EurekaInstances.of("web", "w1", "127.0.0.1", 1, 3_600));
        awaitLists("w1=UP");
        agents.get(0).kill();
        send(503, ports.get(1), "PUT /eureka/apps/WEB/w1");
        assertEquals(
                1,
                EurekaInstances.in(send(200, ports.get(1), "GET /eureka/apps")).count());
        agents.get(0).start();
        callers.awaitStatus(200, Who.LOCAL, ports.get(1), "PUT /eureka/apps/WEB/w1");
    }
}
