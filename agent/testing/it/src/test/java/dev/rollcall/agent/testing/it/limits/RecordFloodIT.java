package dev.rollcall.agent.testing.it.limits;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Clients;
import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.storeclient.KeyRange;
import dev.rollcall.agent.testing.it.EurekaInstances;
import dev.rollcall.agent.testing.it.InstalledCopy;
import dev.rollcall.agent.testing.it.LimitedAgent;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.RandomRecords;
import dev.rollcall.agent.testing.it.Store;
import dev.rollcall.agent.testing.it.TestBuild;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.storage.api.CompactionRequest;
import dev.rollcall.storage.api.CompactionResponse;
import dev.rollcall.storage.api.DeleteRangeRequest;
import dev.rollcall.storage.api.DeleteRangeResponse;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.api.TxnResponse;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that no registration, record or query ends a small client agent or a voter with 256 MiB, or fails a probe. */
@LongTest
@SuppressWarnings("NullAway.Init")
class RecordFloodIT {
    private static final String REGISTER = "/v1/agent/service/register";
    private static final String FOREIGN = InstanceRecord.INSTANCES + "x";
    private static final int CALLERS = 3;
    private static final int MIN_STEPS = 300;
    private static final List<String> READS = List.of(
            "/v1/services",
            "/v1/services/%s?all=true",
            "/v1/instances",
            "/v1/instances?filter=status%%20%%3D%%3D%%20passing",
            "/v1/prometheus/targets",
            "/v1/agent",
            "/v1/history",
            "/v1/agent/services",
            "/v1/agent/checks",
            "/v1/catalog/services",
            "/v1/catalog/service/%s",
            "/v1/catalog/node/other",
            "/v1/catalog/node-services/other",
            "/v1/health/service/%s",
            "/v1/health/state/any",
            "/v1/health/state/any?filter=Status%%20%%3D%%3D%%20passing",
            "/eureka/apps",
            "/eureka/apps/delta",
            "/eureka/apps/%s",
            "/eureka/vips/%s",
            "/resolve?name=%s&type=TXT",
            "/resolve?name=%s&type=SRV",
            "/resolve?name=tag.%s&type=SRV",
            "/resolve?name=1.0.0.127.in-addr.arpa.&type=PTR");

    private static InstalledCopy copy;

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final Vertx vertx = Vertx.vertx();
    private final List<Integer> ports = TestCluster.ports(4);
    private final int metricsPort = ports.get(3);
    private final Map<String, Integer> outcomes = new ConcurrentSkipListMap<>();
    private final List<AutoCloseable> opened = new ArrayList<>();
    private final AtomicInteger steps = new AtomicInteger();
    private LimitedAgent voter;
    private LimitedAgent client;
    private EtcdClient store;
    private volatile boolean stopped;

    @BeforeAll
    static void install(@TempDir Path directory) throws Exception {
        copy = new InstalledCopy(directory);
        copy.createArchives(directory.resolve("archive.log"));
    }

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        String peer = "http://127.0.0.1:" + ports.get(1);
        voter = new LimitedAgent(
                copy,
                256,
                ports.get(0),
                directory.resolve("voter.log"),
                "--name=n1",
                "--data-dir=" + directory.resolve("n1"),
                "--listen-client-urls=http://127.0.0.1:" + ports.get(0),
                "--advertise-client-urls=http://127.0.0.1:" + ports.get(0),
                "--listen-peer-urls=" + peer,
                "--initial-advertise-peer-urls=" + peer,
                "--initial-cluster=n1=" + peer);
        opened.add(voter);
        startClient(LimitedAgent.CLIENT_MIB, directory);
        voter.awaitReady();
        client.awaitReady();
        store = Clients.connect(vertx, "127.0.0.1:" + ports.get(0));
        Await.until(
                "the store is connected",
                () -> Await.value(store.get("k").map(true).otherwise(false)));
    }

    private void startClient(int limitMiB, Path directory) throws IOException {
        client = new LimitedAgent(
                copy,
                limitMiB,
                ports.get(2),
                directory.resolve("client.log"),
                "--name=c1",
                "--data-dir=" + directory.resolve("c1"),
                "--join=127.0.0.1:" + ports.get(0),
                "--listen-client-urls=http://127.0.0.1:" + ports.get(2),
                "--listen-metrics-urls=http://127.0.0.1:" + metricsPort);
        opened.add(client);
    }

    @AfterEach
    void stop() throws Exception {
        try {
            voter.assertHealthy();
            client.assertHealthy();
        } finally {
            for (AutoCloseable each : opened) {
                each.close();
            }
            Await.value(vertx.close());
        }
    }

    @Test
    void eachLimitIsReachedAndNamed() throws Exception {
        largeRecordsAreIgnored();
        checksThatRepeatTheTagsAreSent();
        registrationOfTraefikIsAccepted();
        registrationsAreLimitedInBytes();
        blockingQueriesLeaveRoomForProbes();
    }

    /** The executable passes the floods with less memory, but its table is then too small for these instances. */
    @Test
    void agentWith96MiBHoldsTenThousandOrdinaryInstances(@TempDir Path directory) throws Exception {
        opened.remove(client);
        client.close();
        startClient(96, directory);
        client.awaitReady();
        for (int first = 0; first < 10_000; first += 100) {
            TxnRequest.Builder txn = TxnRequest.newBuilder();
            for (int i = first; i < first + 100; i++) {
                JsonObject record = RandomRecords.smallRecord("s" + i % 2, "instance-" + i, 10_000 + i)
                        .put("zone", "eu-west-1a")
                        .put("tags", JsonArray.of("production", "http"))
                        .put("meta", JsonObject.of("version", "1.2." + i % 3, "team", "payments", "runtime", "jvm"))
                        .put("checks", JsonArray.of(JsonObject.of("id", "http", "type", "http", "status", "passing")));
                txn.addSuccess(RequestOp.newBuilder()
                        .setRequestPut(PutRequest.newBuilder()
                                .setKey(Store.bytes(InstanceRecord.instanceKey("s" + i % 2, "instance-" + i)))
                                .setValue(Store.bytes(record.encode()))));
            }
            Await.value(store.call(EtcdMethod.TXN, txn.build(), TxnResponse.parser()));
        }
        for (int start = 0; start < 2; start++) {
            Await.until(
                    "all are listed",
                    () -> new JsonObject(client.monitor.get("/v1/instances").body())
                                    .getJsonArray("instances")
                                    .size()
                            == 10_000);
            assertEquals(1, client.monitor.metric("rollcall_table_holds_all"));
            assertEquals(0, client.monitor.metric("rollcall_table_omitted_instances"));
            System.out.println("table: " + (long) client.monitor.metric("rollcall_table_bytes") + " of "
                    + (long) client.monitor.metric("rollcall_table_limit_bytes") + " bytes");
            for (String read : READS) {
                int status = client.monitor.get(String.format(read, "s1")).statusCode();
                assertTrue(status < 500, read + ": " + status);
            }
            client.restart();
        }
    }

    @ParameterizedTest
    @CsvSource({"40, 500000", "60000, 150", "50000, 10"})
    void oneDeletionOfManyKeysEndsNoAgent(int keys, int length) throws Exception {
        String record = RandomRecords.smallRecord("x", "i", metricsPort).encode();
        Await.value(store.put(InstanceRecord.instanceKey("x", "i"), record));
        int perTxn = length > 1_000 ? 1 : 100;
        for (int first = 0; first < keys; first += perTxn) {
            TxnRequest.Builder txn = TxnRequest.newBuilder();
            for (int i = first; i < first + perTxn; i++) {
                txn.addSuccess(RequestOp.newBuilder()
                        .setRequestPut(
                                PutRequest.newBuilder().setKey(Store.bytes(FOREIGN + i + "/" + "k".repeat(length)))));
            }
            Await.value(store.call(EtcdMethod.TXN, txn.build(), TxnResponse.parser()));
        }
        awaitInstances("x", true);

        assertEquals(keys + 1, Await.value(delete(FOREIGN)).getDeleted());
        awaitInstances("x", false);
    }

    private void awaitInstances(String service, boolean listed) {
        for (LimitedAgent agent : List.of(voter, client)) {
            Await.until(agent + " has the change", 60, () -> {
                HttpResponse<String> response = agent.monitor.get("/v1/services/" + service);
                return response.statusCode() < 500 && hasInstance(response) == listed;
            });
        }
    }

    private void largeRecordsAreIgnored() throws Exception {
        for (int i = 0; i < 5; i++) {
            String record = RandomRecords.smallRecord("big", "i" + i, 1).encode();
            String value = "{\"tags\":[" + "\"a\",".repeat(350_000) + "\"a\"]," + record.substring(1);
            Await.value(store.put(InstanceRecord.instanceKey("big", "i" + i), value));
        }
        awaitIgnored(voter);
        awaitIgnored(client);
        client.restart();
        awaitIgnored(client);
    }

    private static void awaitIgnored(LimitedAgent agent) {
        Await.until("the records are counted", () -> agent.monitor.metric("rollcall_table_ignored_records_total") >= 5);
        Await.until("a record is named", () -> agent.log().contains("rollcall/instances/big/i0 is larger than"));
    }

    private void checksThatRepeatTheTagsAreSent() throws Exception {
        JsonArray checks = new JsonArray();
        for (int i = 0; i < 128; i++) {
            checks.add(JsonObject.of("id", "c" + i, "status", "passing"));
        }
        JsonObject record = RandomRecords.smallRecord("wide", "i", 1)
                .put("tags", JsonArray.of("t".repeat(98_000)))
                .put("checks", checks);
        Await.value(store.put(InstanceRecord.instanceKey("wide", "i"), record.encode()));
        Await.until(
                "it is listed", () -> client.monitor.get("/v1/services").body().contains("wide"));

        JsonArray health =
                new JsonArray(client.monitor.get("/v1/health/service/wide").body());
        JsonArray sent = health.getJsonObject(0).getJsonArray("Checks");
        assertEquals(128 + 1, sent.size(), "those of the record, and serfHealth");
    }

    private void registrationOfTraefikIsAccepted() throws Exception {
        JsonArray tags = new JsonArray();
        JsonArray checks = new JsonArray();
        for (int i = 0; i < 65; i++) {
            tags.add(i + "%".repeat(600));
            checks.add(JsonObject.of("TTL", "10m"));
        }
        String body = RandomRecords.service("web", ports.get(0))
                .put("Tags", tags)
                .put("Checks", checks)
                .encode();
        assertEquals(200, put(client, REGISTER, body).statusCode());
        Await.until(
                "the voter lists it",
                () -> voter.monitor.get("/v1/catalog/service/web").body().contains("64%%"));
    }

    private void registrationsAreLimitedInBytes() throws Exception {
        JsonObject meta = new JsonObject();
        for (int i = 0; i < 30; i++) {
            meta.put("k" + i, "v".repeat(500));
        }
        HttpResponse<String> response;
        int count = 0;
        do {
            String body = RandomRecords.service("s" + count++, ports.get(0))
                    .put("Meta", meta)
                    .encode();
            response = put(voter, REGISTER, body);
        } while (response.statusCode() == 200 && count < 350);
        assertEquals(400, response.statusCode());
        assertTrue(count > 50 && response.body().matches("(?s).*limit of \\d+ bytes.*"), count + response.body());
    }

    private void blockingQueriesLeaveRoomForProbes() throws Exception {
        int port = client.monitor.port();
        int limit = (int) client.monitor.metric("rollcall_client_connections_limit");
        String index = client.monitor
                .get("/v1/health/service/none")
                .headers()
                .firstValue("X-Consul-Index")
                .orElseThrow();
        for (int i = 0; i < limit + 50; i++) {
            opened.add(request(port, "/v1/health/service/none?index=" + index, ""));
        }
        Await.until(
                "the limit is reached",
                () -> client.monitor.metric("rollcall_consul_blocking_queries") >= limit - limit / 8);
        assertEquals(429, status(port, "/v1/health/service/none?index=" + index));
        assertEquals(200, status(port, "/v1/services"));
        for (int i = 0; i < limit / 4; i++) {
            opened.add(request(port, "/v1/services/none", "Accept: text/event-stream\r\n"));
        }
        assertEquals(200, status(port, "/livez"));
        assertEquals(200, status(port, "/readyz"));
        assertEquals(200, status(metricsPort, "/livez"));
    }

    @Test
    void randomRegistrationsAndRecordsEndNoAgentAndFailNoProbe() throws Exception {
        assertEquals(
                200,
                put(client, REGISTER, RandomRecords.service("web", ports.get(0)).encode())
                        .statusCode());
        fillTables();
        outcomes.clear();
        ExecutorService threads = Executors.newFixedThreadPool(CALLERS);
        opened.add(threads::shutdownNow);
        List<CompletableFuture<Void>> callers = new ArrayList<>();
        for (int i = 0; i < CALLERS; i++) {
            callers.add(CompletableFuture.runAsync(new Caller(new Random(TestBuild.SEED * CALLERS + i)), threads));
        }
        CompletableFuture<?> anyEnded = CompletableFuture.anyOf(callers.toArray(CompletableFuture[]::new));
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(TestBuild.rounds(30, 600));
        try {
            while (System.nanoTime() - end < 0 || steps.get() < MIN_STEPS) {
                probe();
                try {
                    anyEnded.get(250, TimeUnit.MILLISECONDS);
                } catch (TimeoutException running) {
                    // The time between two probes.
                }
            }
        } catch (IOException e) {
            throw new AssertionError(voter.lastLines() + "\n\n" + client.lastLines(), e);
        } finally {
            stopped = true;
        }
        callers.forEach(CompletableFuture::join);
        System.out.println("outcomes: " + outcomes);
        assertTrue(outcomes.keySet()
                .containsAll(List.of("record stored", "register 200", "register 400", "eureka 204", "read 200")));

        client.restart();
        Await.value(delete(FOREIGN));
        for (LimitedAgent agent : List.of(voter, client)) {
            Await.until(
                    "the table of " + agent + " has web", 60, () -> hasInstance(agent.monitor.get("/v1/services/web")));
        }
    }

    /** Makes the random steps begin at the limits, however slow the machine is. */
    private void fillTables() {
        Caller filler = new Caller(new Random(TestBuild.SEED));
        for (int i = 0; i < 200; i++) {
            String service = "x" + i % 3;
            JsonObject record = RandomRecords.smallRecord(service, "f" + i, metricsPort)
                    .put("tags", JsonArray.of("t".repeat(98_000)));
            filler.write("record", store.put(InstanceRecord.instanceKey(service, "f" + i), record.encode()));
            filler.write("small records", filler.smallRecords(service));
        }
        Await.until("the voter has a full table", () -> voter.monitor.metric("rollcall_table_omitted_instances") > 0);
        Await.until("the voter says so", () -> voter.log().contains("endpoint table: incomplete"));
        Await.until("the client holds single services", () -> client.monitor.metric("rollcall_table_holds_all") == 0);
    }

    private void probe() throws Exception {
        for (LimitedAgent agent : List.of(voter, client)) {
            assertPasses(agent, "/livez");
            assertPasses(agent, "/readyz");
            HttpResponse<String> web = agent.monitor.get("/v1/services/web");
            boolean cut = web.statusCode() == 503 && web.body().contains("no memory");
            assertTrue(cut || hasInstance(web), () -> agent + ": " + web.body());
            outcomes.merge(cut ? "web left out" : "web listed", 1, Integer::sum);
        }
        assertEquals(200, status(metricsPort, "/livez"));
    }

    /** The body of a failed probe names the check and its reason. */
    private static void assertPasses(LimitedAgent agent, String probe) throws IOException {
        try (Socket socket = request(agent.monitor.port(), probe, "Connection: close\r\n")) {
            String response = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertTrue(response.startsWith("HTTP/1.1 200 "), () -> probe + ": " + response + "\n" + agent.lastLines());
        }
    }

    private static boolean hasInstance(HttpResponse<String> response) {
        return response.statusCode() == 200 && response.body().contains("\"port\":");
    }

    /** Writes and reads at random, until the test stops. */
    private final class Caller implements Runnable {
        private final Random random;
        private final RandomRecords records;
        /** The last event streams, none of which is read. */
        private final Map<Integer, Socket> streams = new TreeMap<>();

        private long lease;

        Caller(Random random) {
            this.random = random;
            this.records = new RandomRecords(random);
        }

        @Override
        public void run() {
            try {
                for (; !stopped; steps.incrementAndGet()) {
                    step(random.nextBoolean() ? voter : client, "x" + random.nextInt(random.nextBoolean() ? 3 : 300));
                }
                for (Socket stream : streams.values()) {
                    stream.close();
                }
            } catch (IOException | InterruptedException e) {
                throw new IllegalStateException(e);
            }
        }

        private void step(LimitedAgent agent, String service) throws IOException, InterruptedException {
            String id = "i" + random.nextInt(200);
            int choice = random.nextInt(200);
            if (choice < 80) {
                String key = InstanceRecord.instanceKey(service, choice == 0 ? "k".repeat(500_000) : id);
                write("record", store.put(key, records.record(service, id, port()), lease));
            } else if (choice < 92) {
                write("small records", smallRecords(service));
            } else if (choice < 97) {
                remove(choice - 92, service);
            } else if (choice < 107) {
                JsonObject instance = EurekaInstances.of(service, id, "127.0.0.1", port(), 1 + random.nextInt(60))
                        .put("homePageUrl", records.text(random.nextInt(5) == 0 ? 20_000 : 50))
                        .put("metadata", JsonObject.of(records.text(600), records.text(1 << random.nextInt(18))));
                String path = "/eureka/apps/" + service;
                count(
                        "eureka",
                        http.send(
                                to(agent, path)
                                        .POST(HttpRequest.BodyPublishers.ofString(instance.encode()))
                                        .build(),
                                HttpResponse.BodyHandlers.discarding()));
                count("heartbeat", put(agent, path + "/" + id, ""));
            } else if (choice < 135) {
                register(agent, records.registration("r" + id, id, port()));
            } else if (choice < 145) {
                count("deregister", put(agent, "/v1/agent/service/deregister/" + id, ""));
            } else if (choice < 155) {
                String report = JsonObject.of("Status", "warning", "Output", records.text(5_000))
                        .encode();
                count("report", put(agent, "/v1/agent/check/update/service:" + id + ":1", report));
            } else if (choice < 158) {
                Socket stream = request(
                        agent.monitor.port(), "/v1/services/" + service + "?all=true", "Accept: text/event-stream\r\n");
                Socket earlier = streams.put(random.nextInt(8), stream);
                if (earlier != null) {
                    earlier.close();
                }
            } else {
                String path = String.format(READS.get(random.nextInt(READS.size())), service);
                read(agent, path);
            }
        }

        /** An agent with a full heap gives up the lists that it is sending. */
        private void read(LimitedAgent agent, String path) throws InterruptedException {
            try {
                count("read", http.send(to(agent, path).build(), HttpResponse.BodyHandlers.discarding()));
            } catch (IOException reset) {
                outcomes.merge("read reset", 1, Integer::sum);
            }
        }

        /** Suspects are probed, so that their ports are those that this test owns. */
        private int port() {
            return ports.get(random.nextBoolean() ? 0 : 3);
        }

        private void register(LimitedAgent agent, String body) throws IOException, InterruptedException {
            count("register", put(agent, REGISTER, body));
        }

        private Future<TxnResponse> smallRecords(String service) {
            TxnRequest.Builder txn = TxnRequest.newBuilder();
            int first = random.nextInt(20_000);
            boolean ownServices = random.nextBoolean();
            for (int i = first; i < first + 128; i++) {
                String name = ownServices ? "x-" + i : service;
                txn.addSuccess(RequestOp.newBuilder()
                        .setRequestPut(PutRequest.newBuilder()
                                .setKey(Store.bytes(InstanceRecord.instanceKey(name, "s" + i)))
                                .setValue(Store.bytes(RandomRecords.smallRecord(name, "s" + i, port())
                                        .encode()))
                                .setLease(lease)));
            }
            return store.call(EtcdMethod.TXN, txn.build(), TxnResponse.parser());
        }

        private void remove(int how, String service) {
            if (how == 0) {
                long earlier = lease;
                lease = random.nextBoolean()
                        ? 0
                        : Await.value(store.grant(3_600)).getID();
                write("mass loss", store.revoke(earlier));
                return;
            }
            write(
                    "deletion",
                    delete(how == 1 && random.nextInt(8) == 0 ? FOREIGN : InstanceRecord.INSTANCES + service + "/")
                            .compose(deleted -> store.call(
                                    EtcdMethod.COMPACT,
                                    CompactionRequest.newBuilder()
                                            .setRevision(deleted.getHeader().getRevision())
                                            .build(),
                                    CompactionResponse.parser())));
        }

        /** The store may refuse any write. */
        private void write(String what, Future<?> result) {
            outcomes.merge(what + Await.value(result.map(" stored").otherwise(" refused")), 1, Integer::sum);
        }

        private void count(String what, HttpResponse<?> response) {
            int status = response.statusCode();
            assertTrue(status < 500 || status == 503, response::toString);
            outcomes.merge(what + " " + status, 1, Integer::sum);
        }
    }

    private Future<DeleteRangeResponse> delete(String prefix) {
        KeyRange range = KeyRange.prefix(Store.bytes(prefix));
        return store.call(
                EtcdMethod.DELETE_RANGE,
                DeleteRangeRequest.newBuilder()
                        .setKey(range.start())
                        .setRangeEnd(range.end())
                        .build(),
                DeleteRangeResponse.parser());
    }

    /** Sends a body as {@code curl -d} does. */
    private HttpResponse<String> put(LimitedAgent agent, String path, String body)
            throws IOException, InterruptedException {
        HttpRequest request = to(agent, path)
                .header("Content-Type", "application/x-www-form-urlencoded")
                .PUT(HttpRequest.BodyPublishers.ofString(body))
                .build();
        return http.send(request, HttpResponse.BodyHandlers.ofString());
    }

    private static HttpRequest.Builder to(LimitedAgent agent, String path) {
        return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + agent.monitor.port() + path))
                .timeout(Duration.ofSeconds(60));
    }

    /** Returns the status of a request on a new connection, as a probe makes it. */
    private static int status(int port, String path) throws IOException {
        try (Socket socket = request(port, path, "")) {
            return Integer.parseInt(
                    new String(socket.getInputStream().readNBytes(12), StandardCharsets.US_ASCII).substring(9));
        }
    }

    private static Socket request(int port, String path, String headers) throws IOException {
        byte[] request = ("GET " + path + " HTTP/1.1\r\nHost: 127.0.0.1\r\n" + headers + "\r\n")
                .getBytes(StandardCharsets.US_ASCII);
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setSoTimeout(20_000);
        OutputStream out = socket.getOutputStream();
        out.write(request);
        return socket;
    }
}
