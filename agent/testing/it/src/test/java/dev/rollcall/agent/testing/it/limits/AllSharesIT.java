package dev.rollcall.agent.testing.it.limits;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.adapters.xds.XdsProto.DiscoveryRequest;
import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.RandomRecords;
import dev.rollcall.agent.testing.it.Store;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.client.fixture.GrpcMessages;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.api.WatchCreateRequest;
import dev.rollcall.storage.api.WatchRequest;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Fills the lasting shares of a voter with 256 MiB until it refuses more, and then sends requests through every API. */
@LongTest
@SuppressWarnings("NullAway.Init")
class AllSharesIT {
    private static final int SERVICES = 200;
    private static final String ADS =
            "/envoy.service.discovery.v3.AggregatedDiscoveryService/StreamAggregatedResources";
    private static final List<String> READS = List.of(
            "/v1/services/s%d", "/v1/health/service/s%d", "/v1/history?limit=1%d", "/resolve?name=s%d&type=SRV");

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final List<AutoCloseable> opened = new ArrayList<>();
    private final int dnsPort = TestCluster.ports(1).get(0);
    private AgentProcess agent;
    private AgentMonitor monitor;
    private Flood flood;

    @BeforeEach
    void start(@TempDir Path directory) {
        agent = open(AgentProcess.singleVoter("n1", directory)
                .withArguments("--dns-listen=127.0.0.1:" + dnsPort, "--catalog=off")
                .withJvm(
                        "-Xmx91m",
                        "-XX:+UseSerialGC",
                        "-XX:MaxNewSize=15m",
                        "-XX:SurvivorRatio=3",
                        "-XX:+ExitOnOutOfMemoryError"));
        agent.start();
        monitor = new AgentMonitor(agent.clientPort());
        monitor.awaitReady();
        flood = open(new Flood(agent.clientPort(), 2));
    }

    @AfterEach
    void stop() throws Exception {
        boolean survived = agent.alive();
        for (AutoCloseable each : opened) {
            each.close();
        }
        assertTrue(survived, agent::log);
    }

    @Test
    void voterServesWithAllSharesFull() throws Exception {
        callEtcd();
        register("/v1/agent/service/register", service -> service);
        register(
                "/v1/catalog/register",
                service -> JsonObject.of(
                        "Node",
                        "db",
                        "Address",
                        "127.0.0.1",
                        "Service",
                        service.put("Service", "db-" + service.remove("Name"))));
        subscribe();
        fillTableAndHistory();
        fillAgentList();
        putUntil(
                () -> monitor.metric("rollcall_index_bytes") > 0.95 * monitor.metric("rollcall_index_quota_bytes"),
                i -> put("index/" + i, ""));
        openConnections();

        CompletableFuture<Void> calls = CompletableFuture.runAsync(this::callEtcd);
        for (int i = 0; i < 30; i++) {
            for (String read : READS) {
                int status = status(String.format(read, i));
                assertTrue(status == 200 || status == 503, read + ": " + status);
            }
            assertEquals(200, monitor.get("/livez").statusCode());
        }
        calls.join();

        monitor.awaitReady();
        assertEquals(200, monitor.get("/v1/services/s0").statusCode());
        assertFalse(agent.log().contains("OutOfMemory"), agent::log);
    }

    /** An agent with a full heap gives up the lists that it is sending. */
    private int status(String path) throws InterruptedException {
        try {
            return monitor.get(path).statusCode();
        } catch (IOException reset) {
            return 503;
        }
    }

    /** Registers services with large tags until one is refused. */
    private void register(String path, UnaryOperator<JsonObject> body) throws Exception {
        HttpResponse<String> response;
        int count = 0;
        do {
            JsonObject service = RandomRecords.service("r" + count, agent.clientPort())
                    .put("Tags", JsonArray.of(count + "t".repeat(30_000)));
            HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + agent.clientPort() + path))
                    .PUT(HttpRequest.BodyPublishers.ofString(body.apply(service).encode()))
                    .build();
            response = http.send(request, HttpResponse.BodyHandlers.ofString());
        } while (response.statusCode() == 200 && ++count < SERVICES);
        assertTrue(count > 50, response::body);
    }

    private void fillTableAndHistory() throws Exception {
        putUntil(() -> monitor.metric("rollcall_table_omitted_instances") > 2 * SERVICES, i -> {
            String service = "s" + i % SERVICES;
            JsonObject record = RandomRecords.smallRecord(service, "i" + i, agent.clientPort())
                    .put("meta", JsonObject.of("build", i + "b".repeat(100)));
            return put(InstanceRecord.instanceKey(service, "i" + i), record.encode());
        });
    }

    private void fillAgentList() throws Exception {
        flood.calls(
                200,
                4,
                EtcdMethod.TXN,
                id -> txn(
                        100 * id,
                        i -> put(
                                "rollcall/agents//a" + i + "/1",
                                JsonObject.of(
                                                "id",
                                                "a" + i,
                                                "address",
                                                "127.0.0.1",
                                                "role",
                                                "client",
                                                "zone",
                                                "",
                                                "version",
                                                "0.2.0")
                                        .put("started", "2026-01-01T00:00:00Z")
                                        .put("services", JsonArray.of())
                                        .put("instances", 0)
                                        .put("uses", JsonArray.of())
                                        .encode())));
        monitor.get("/v1/catalog/nodes");
    }

    /** Asks for more watches and xDS resources than their shares hold. */
    private void subscribe() {
        MisbehavingClients clients = open(new MisbehavingClients(agent.clientPort(), 50, 1 << 20));
        for (int stream = 0; stream < 150; stream++) {
            ByteArrayOutputStream watches = new ByteArrayOutputStream();
            DiscoveryRequest.Builder xds = DiscoveryRequest.newBuilder()
                    .setTypeUrl("type.googleapis.com/envoy.config.endpoint.v3.ClusterLoadAssignment");
            for (int i = 100 * stream; i < 100 * (stream + 1); i++) {
                xds.addResourceNames("s" + i);
                watches.writeBytes(GrpcMessages.framed(WatchRequest.newBuilder()
                        .setCreateRequest(WatchCreateRequest.newBuilder().setKey(Store.bytes("idle/" + i)))
                        .build()
                        .toByteArray()));
            }
            Await.value(clients.write(EtcdMethod.WATCH, Map.of(), watches.toByteArray(), false)
                    .otherwiseEmpty());
            Await.value(
                    clients.write(ADS, Map.of(), GrpcMessages.framed(xds.build().toByteArray()), false)
                            .otherwiseEmpty());
        }
        Await.until("xDS streams are refused", () -> clients.closedCalls() > 0);
    }

    /** Opens event streams, blocking queries, and DNS connections with an incomplete query. */
    private void openConnections() throws Exception {
        String index = monitor.get("/v1/health/service/none")
                .headers()
                .firstValue("X-Consul-Index")
                .orElse("1");
        int each = (int) (0.4 * monitor.metric("rollcall_client_connections_limit"));
        String rest = " HTTP/1.1\r\nHost: 127.0.0.1\r\n";
        for (int i = 0; i < each; i++) {
            send(agent.clientPort(), "GET /v1/services/s" + i % SERVICES + rest + "Accept: text/event-stream\r\n\r\n");
            send(agent.clientPort(), "GET /v1/health/service/none?index=" + index + rest + "\r\n");
        }
        for (int i = 0; i < 30; i++) {
            send(dnsPort, "z".repeat(30_000));
        }
    }

    private void callEtcd() {
        RangeRequest range = RangeRequest.newBuilder()
                .setKey(Store.bytes("large/"))
                .setRangeEnd(Store.bytes("large0"))
                .build();
        Flood.Outcomes outcomes = flood.calls(
                150,
                20,
                EtcdMethod.TXN,
                id -> TxnRequest.newBuilder()
                        .addSuccess(
                                id % 3 == 0
                                        ? RequestOp.newBuilder().setRequestRange(range)
                                        : RequestOp.newBuilder()
                                                .setRequestPut(put("large/" + id % 64, "v".repeat(64 << 10))))
                        .build());
        assertTrue(outcomes.ok() > 0, outcomes::toString);
    }

    /** Puts keys until their own share is full, or the sum of all. */
    private void putUntil(Callable<Boolean> full, IntFunction<PutRequest> put) throws Exception {
        for (int next = 0; !full.call(); next += 2_000) {
            int first = next;
            Flood.Outcomes outcomes = flood.calls(20, 2, EtcdMethod.TXN, id -> txn(first + 100 * id, put));
            if (outcomes.errors().stream().anyMatch(error -> error.contains("fill the heap"))) {
                return;
            }
            assertEquals(Set.of(), outcomes.unexpected(), outcomes::toString);
        }
    }

    private static TxnRequest txn(int first, IntFunction<PutRequest> put) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (int i = first; i < first + 100; i++) {
            txn.addSuccessBuilder().setRequestPut(put.apply(i));
        }
        return txn.build();
    }

    private static PutRequest put(String key, String value) {
        return PutRequest.newBuilder()
                .setKey(Store.bytes(key))
                .setValue(Store.bytes(value))
                .build();
    }

    private void send(int port, String text) throws IOException {
        open(new Socket(InetAddress.getLoopbackAddress(), port))
                .getOutputStream()
                .write(text.getBytes(StandardCharsets.US_ASCII));
    }

    private <T extends AutoCloseable> T open(T resource) {
        opened.add(resource);
        return resource;
    }
}
