package dev.rollcall.agent.testing.it.limits;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Clients;
import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.RandomRecords;
import dev.rollcall.agent.testing.it.RealEtcd;
import dev.rollcall.agent.testing.it.Store;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.storage.api.DeleteRangeRequest;
import dev.rollcall.storage.api.DeleteRangeResponse;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.api.TxnResponse;
import io.vertx.core.Vertx;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Client agents beside a registry that they do not hold, and voters at their capacity. */
@LongTest
@Timeout(300)
@SuppressWarnings("NullAway.Init")
class LargeRegistryIT {
    /** The heap of a client agent with 96 MiB. */
    private static final String SMALL = "-Xmx30m";

    private static final List<String> OF_ALL = List.of(
            "/v1/services",
            "/v1/services?filter=zone%20%3D%3D%20z1",
            "/v1/instances",
            "/v1/instances?filter=port%20%3D%3D%2010007",
            "/v1/instances?filter=port%20%3D%3D%201",
            "/v1/instances?filter=%3D",
            "/v1/instances/search?agent=AGENT-3",
            "/v1/instances/search?address=10.0.0.9",
            "/v1/instances/search",
            "/v1/prometheus/targets",
            "/v1/catalog/services",
            "/v1/catalog/services?dc=dc1&filter=ServicePort%20%3D%3D%2010007",
            "/v1/catalog/services?dc=other",
            "/v1/catalog/nodes?filter=Node%20matches%20agent",
            "/v1/catalog/node/agent-3",
            "/v1/catalog/node/none",
            "/v1/catalog/node-services/agent-3",
            "/v1/health/node/agent-3",
            "/v1/health/state/any",
            "/v1/health/state/critical",
            "/resolve?name=_t1.service.rollcall.&type=SRV",
            "/resolve?name=_none.service.rollcall.&type=SRV");

    @TempDir
    Path directory;

    private final Vertx vertx = Vertx.vertx();
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final List<AutoCloseable> opened = new ArrayList<>();
    private int storePort;
    private EtcdClient store;

    private record Client(AgentProcess process, AgentMonitor monitor, int dnsPort) {
        String dig(String service) throws Exception {
            return Program.run(
                    0,
                    List.of(
                            "dig",
                            "@127.0.0.1",
                            "-p",
                            "" + dnsPort,
                            "+tries=1",
                            "+time=10",
                            service + ".service.rollcall"));
        }

        JsonObject table() throws Exception {
            return new JsonObject(monitor.get("/v1/agent").body()).getJsonObject("table");
        }

        int endpoints(String service) throws Exception {
            HttpResponse<String> response = monitor.get("/v1/services/" + service);
            assertEquals(200, response.statusCode(), response::body);
            return new JsonObject(response.body()).getJsonArray("endpoints").size();
        }
    }

    @BeforeEach
    void requireDig() {
        Program.assume("dig");
    }

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable each : opened) {
            each.close();
        }
        Await.value(vertx.close());
    }

    @Test
    void sidecarOutlastsAGrowingRegistryARestartAndAnOutage() throws Exception {
        AgentProcess voter = voter("-Xmx256m");
        put(0, 100, i -> "s" + i / 10);
        Client client = client("small", "--hold-services=s3,My_App");
        assertEquals("all", client.table().getString("holds"));
        Iterator<String> events = events(client, "/v1/services/s2");
        assertEquals(10, next(events).getJsonArray("endpoints").size());

        for (int from = 100; from < 25_000; from += 100) {
            put(from, from + 100, i -> "s" + i / 10);
            assertEquals(10, client.endpoints("s1"));
        }
        Await.until(
                "the agent has received enough to hold only what is used",
                () -> client.table().getString("holds").equals("used"));
        assertEquals(0, client.monitor().metric("rollcall_table_holds_all"));
        assertTrue(client.dig("s2000").contains("ANSWER: 10,"));
        assertTrue(client.dig("none").contains("NXDOMAIN"));
        put(25_000, 25_001, i -> "s2");
        JsonObject event = next(events);
        while (event.getJsonArray("endpoints").size() == 10) {
            // An agent that falls behind the writes repeats the list: as stale, and when it has caught up.
            event = next(events);
        }
        assertEquals(11, event.getJsonArray("endpoints").size());
        assertEquals(200, register(client.monitor(), "none").statusCode());
        assertEquals(1, client.endpoints("none"));
        assertEquals(25_002, count(client, "/v1/instances", "instances"));

        Path names = directory.resolve("small/used-services");
        Await.until("the names are saved", () -> Files.readAllLines(names).containsAll(List.of("s2000", "none")));
        client.process().kill();
        client.process().start();
        Await.until("the table is loaded", () -> client.table().getInteger("services") == 6);
        voter.kill();
        for (String held : List.of("s1", "s3", "s2000")) {
            assertEquals(10, client.endpoints(held));
        }
        assertTrue(client.dig("s4").contains("SERVFAIL"));
        assertTrue(client.monitor()
                .get("/resolve?name=12.0.0.10.in-addr.arpa.&type=PTR")
                .body()
                .contains("i12.s1."));
        for (String path :
                List.of("/v1/services/s4", "/v1/health/service/s4", "/v1/services", "/v1/catalog/services")) {
            assertEquals(503, client.monitor().get(path).statusCode(), path);
        }
        assertFalse(client.process().log().contains("ERROR"), client.process()::log);
    }

    @ParameterizedTest(name = "etcd: {0}")
    @ValueSource(booleans = {false, true})
    void queriesOverAllServicesEqualThoseOfAnAgentThatHoldsThem(boolean etcd) throws Exception {
        if (etcd) {
            RealEtcd real = RealEtcd.assume(directory);
            opened.add(real);
            connect(real.port());
        } else {
            voter("-Xmx256m");
        }
        // One service fills several pages.
        put(0, 3_000, i -> i < 2_300 ? "big" : "s" + i / 10);
        Client whole = client("whole");
        Client part = client("part", "--hold-used-only");

        for (String path : OF_ALL) {
            HttpResponse<String> expected = whole.monitor().get(path);
            HttpResponse<String> actual = part.monitor().get(path);
            assertEquals(expected.statusCode(), actual.statusCode(), path + ": " + actual.body());
            assertEquals(comparable(expected), comparable(actual), path);
            assertEquals(0, part.table().getInteger("bytes"), path + " loaded a service");
        }
        // The name of an instance depends on the tags of its service.
        int names = part.table().getInteger("services");
        String reverse = "/resolve?name=9.0.0.10.in-addr.arpa.&type=PTR";
        assertEquals(
                comparable(whole.monitor().get(reverse)),
                comparable(part.monitor().get(reverse)));
        assertEquals(names + 1, part.table().getInteger("services"));

        Iterator<String> events = events(part, "/v1/services");
        assertEquals(71, next(events).getJsonArray("services").size());
        String index = part.monitor()
                .get("/v1/catalog/services")
                .headers()
                .firstValue("X-Consul-Index")
                .orElseThrow();
        CompletableFuture<HttpResponse<String>> blocked = http.sendAsync(
                to(part.monitor(), "/v1/catalog/services?index=" + index).build(),
                HttpResponse.BodyHandlers.ofString());
        AgentMonitor waiting = etcd ? part.monitor() : new AgentMonitor(storePort);
        Await.until("the query waits", () -> waiting.metric("rollcall_consul_blocking_queries") == 1);
        assertEquals(200, register(part.monitor(), "fresh").statusCode());
        assertTrue(blocked.get(60, TimeUnit.SECONDS).body().contains("fresh"));
        assertTrue(next(events).encode().contains("fresh"));

        String session = "{\"ServiceChecks\":[{\"ID\":\"service:fresh\"}]}";
        assertEquals(200, send(part.monitor(), "/v1/session/create", session).statusCode());
        assertFalse(part.process().log().contains("ERROR"), part.process()::log);
    }

    @Test
    void stalledReadersGiveWayToOthers() throws Exception {
        RealEtcd etcd = RealEtcd.assume(directory);
        opened.add(etcd);
        connect(etcd.port());
        put(0, 25_000, i -> "s" + i / 10);
        Client client = client("small");
        for (int i = 0; i < 2; i++) {
            Socket stalled = new Socket();
            opened.add(stalled);
            stalled.setReceiveBufferSize(1_024);
            stalled.connect(new InetSocketAddress(
                    InetAddress.getLoopbackAddress(), client.monitor().port()));
            stalled.getOutputStream()
                    .write("GET /v1/instances HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            assertEquals('H', stalled.getInputStream().read());
        }
        HttpResponse<String> other =
                http.send(to(client.monitor(), "/v1/services").build(), HttpResponse.BodyHandlers.ofString());
        assertEquals(
                2_500, new JsonObject(other.body()).getJsonArray("services").size());
    }

    @Test
    void floodOfUnknownNamesCostsTheStoreLittle() throws Exception {
        voter("-Xmx256m");
        put(0, 1_000, i -> "s" + i / 10);
        Client client = client("small", "--hold-used-only");
        AgentMonitor voter = new AgentMonitor(storePort);
        double calls = voter.metric("grpc_server_started_total");
        for (int i = 0; i < 3_000; i++) {
            assertEquals(0, client.endpoints("none-" + i));
        }
        assertTrue(client.table().getInteger("services") < 500);
        assertTrue(voter.metric("grpc_server_started_total") - calls < 500);
        assertEquals(10, client.endpoints("s50"));
    }

    @Test
    void fullVoterRefusesNewInstancesAndKeepsTheOthers() throws Exception {
        AgentProcess process = voter("-Xmx40m");
        AgentMonitor voter = new AgentMonitor(storePort);
        Client client = client("small");
        assertEquals(200, register(client.monitor(), "early").statusCode());
        String[] doctor = {"doctor", "--endpoints", "127.0.0.1:" + storePort};

        int stored = fill(voter, 0, 0.85);
        String warning = AgentProcess.command(AgentProcess.currentJar(), doctor).output();
        assertTrue(warning.contains("beyond that it refuses new ones"), warning);
        fill(voter, stored, 1);
        for (AgentMonitor agent : List.of(client.monitor(), voter)) {
            HttpResponse<String> refused = register(agent, "late");
            assertEquals(503, refused.statusCode());
            assertTrue(refused.body().contains("the registry is full"), refused::body);
            assertFalse(agent.get("/v1/agent/services").body().contains("late"));
        }
        assertEquals(
                200,
                send(client.monitor(), "/v1/agent/check/fail/service:early", "").statusCode());
        assertEquals(0, client.endpoints("early"));
        assertEquals(0, voter.metric("rollcall_table_omitted_instances"));

        Client configured = client("other", "--service=configured", "--service-port=" + storePort);
        Await.until(
                "the refusal is shown",
                () -> configured.monitor().get("/v1/agent").body().contains("is full"));
        DeleteRangeRequest some = DeleteRangeRequest.newBuilder()
                .setKey(Store.bytes(InstanceRecord.INSTANCES + "s1"))
                .setRangeEnd(Store.bytes(InstanceRecord.INSTANCES + "s2"))
                .build();
        Await.value(store.call(EtcdMethod.DELETE_RANGE, some, DeleteRangeResponse.parser()));
        Await.until("it is registered", () -> configured.endpoints("configured") == 1);
        assertTrue(process.alive());
    }

    /** Returns the number of records. */
    private int fill(AgentMonitor voter, int stored, double share) throws Exception {
        int next = stored;
        while (voter.metric("rollcall_registry_instances")
                < share * voter.metric("rollcall_registry_capacity_instances")) {
            put(next, next + 100, i -> "s" + i / 10);
            next += 100;
        }
        return next;
    }

    private AgentProcess voter(String heap) {
        AgentProcess voter = AgentProcess.singleVoter("voter", directory).withJvm(heap);
        opened.add(voter);
        voter.start();
        new AgentMonitor(voter.clientPort()).awaitReady();
        connect(voter.clientPort());
        return voter;
    }

    private void connect(int port) {
        storePort = port;
        store = Clients.connect(vertx, "127.0.0.1:" + port);
        Await.until(
                "the store responds", () -> Await.value(store.get("k").map(true).otherwise(false)));
    }

    private Client client(String name, String... flags) {
        List<Integer> ports = TestCluster.ports(2);
        AgentProcess process = new AgentProcess(
                        name,
                        directory,
                        List.of(
                                "--name=" + name,
                                "--data-dir=" + directory.resolve(name),
                                "--join=127.0.0.1:" + storePort,
                                "--listen-client-urls=http://127.0.0.1:" + ports.get(0),
                                "--dns-listen=127.0.0.1:" + ports.get(1)))
                .withJvm(SMALL, "-XX:+ExitOnOutOfMemoryError")
                .withArguments(flags);
        opened.add(process);
        process.start();
        AgentMonitor monitor = new AgentMonitor(ports.get(0));
        Await.until(
                name + " answers lookups",
                () -> monitor.get("/v1/health/state/critical").statusCode() == 200);
        return new Client(process, monitor, ports.get(1));
    }

    private void put(int from, int to, IntFunction<String> service) {
        for (int first = from; first < to; first += 100) {
            TxnRequest.Builder txn = TxnRequest.newBuilder();
            for (int i = first; i < Math.min(to, first + 100); i++) {
                JsonObject instance = RandomRecords.smallRecord(service.apply(i), "i" + i, 10_000 + i)
                        .put("address", "10.0." + i / 250 + "." + i % 250)
                        .put("zone", "z" + i % 3)
                        .put("tags", JsonArray.of("t" + i / 700))
                        .put("agent", JsonObject.of("id", "agent-" + i % 100, "epoch", 1))
                        .put("checks", JsonArray.of(JsonObject.of("id", "c" + i, "type", "http", "status", "passing")));
                txn.addSuccess(RequestOp.newBuilder()
                        .setRequestPut(PutRequest.newBuilder()
                                .setKey(Store.bytes(InstanceRecord.instanceKey(service.apply(i), "i" + i)))
                                .setValue(Store.bytes(instance.encode()))));
            }
            Await.value(store.call(EtcdMethod.TXN, txn.build(), TxnResponse.parser()));
        }
    }

    private HttpResponse<String> register(AgentMonitor agent, String service) throws Exception {
        JsonObject check = JsonObject.of("TTL", "1h", "Status", "passing");
        return send(
                agent,
                "/v1/agent/service/register",
                JsonObject.of("Name", service, "Address", "127.0.0.1", "Port", storePort, "Check", check)
                        .encode());
    }

    private HttpResponse<String> send(AgentMonitor agent, String path, String body) throws Exception {
        return http.send(
                to(agent, path).PUT(HttpRequest.BodyPublishers.ofString(body)).build(),
                HttpResponse.BodyHandlers.ofString());
    }

    private static HttpRequest.Builder to(AgentMonitor agent, String path) {
        return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + agent.port() + path));
    }

    private Iterator<String> events(Client client, String path) throws Exception {
        Stream<String> lines = http.send(
                        to(client.monitor(), path)
                                .header("Accept", "text/event-stream")
                                .build(),
                        HttpResponse.BodyHandlers.ofLines())
                .body();
        opened.add(lines);
        return lines.filter(line -> line.startsWith("data: ")).iterator();
    }

    private static JsonObject next(Iterator<String> events) {
        return new JsonObject(events.next().substring("data: ".length()));
    }

    private static int count(Client client, String path, String list) throws Exception {
        return new JsonObject(client.monitor().get(path).body())
                .getJsonArray(list)
                .size();
    }

    /** Returns a body without indexes, which differ between agents, and with its lists in one order. */
    private static Object comparable(HttpResponse<String> response) {
        return response.statusCode() == 200 ? comparable(Json.decodeValue(response.body())) : response.body();
    }

    private static Object comparable(Object json) {
        if (json instanceof JsonArray array) {
            return array.stream()
                    .map(LargeRegistryIT::comparable)
                    .map(String::valueOf)
                    .sorted(Comparator.naturalOrder())
                    .toList();
        }
        if (json instanceof JsonObject object) {
            Map<String, Object> fields = new TreeMap<>();
            object.forEach(field -> fields.put(field.getKey(), comparable(field.getValue())));
            // A share needs all instances of a service, which a page may lack.
            fields.keySet().removeIf(name -> name.matches("(?i).*index|Authority|share|noTraffic"));
            return fields;
        }
        return String.valueOf(json);
    }
}
