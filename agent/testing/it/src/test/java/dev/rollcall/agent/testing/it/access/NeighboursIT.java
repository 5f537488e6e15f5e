package dev.rollcall.agent.testing.it.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import dev.rollcall.agent.adapters.xds.XdsProto.DiscoveryRequest;
import dev.rollcall.agent.storeclient.AuthenticatedBackend;
import dev.rollcall.agent.storeclient.Clients;
import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.RandomRecords;
import dev.rollcall.agent.testing.it.TestBuild;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.agent.transport.channel.GrpcChannel;
import dev.rollcall.agent.transport.channel.GrpcClient;
import dev.rollcall.agent.transport.channel.ResponseListener;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.model.InstanceRecord;
import io.netty.buffer.ByteBuf;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that the services {@code web*} keep their endpoints, their checks and their right to register, whatever a {@link
 * NoisyNeighbour} writes. Their keys follow those of the neighbour, so that a list reads them last.
 */
@LongTest
@SuppressWarnings("NullAway.Init")
class NeighboursIT {
    private static final String WEB = "127.0.0.21";
    private static final String DATABASE = "127.0.0.22";
    private static final long PATIENCE_S = 180;

    /** Each response has the address of {@code web}. */
    private static final List<String> READS = List.of(
            "/v1/services/web",
            "/v1/instances",
            "/v1/instances?filter=service%20%3D%3D%20web",
            "/v1/instances/search?agent=sidecar",
            "/v1/prometheus/targets",
            "/v1/services/web/history",
            "/v1/health/service/web?passing",
            "/v1/catalog/service/web",
            "/v1/catalog/node/sidecar",
            "/eureka/apps/WEB",
            "/eureka/vips/web",
            "/resolve?name=web&type=A");

    @TempDir
    private Path directory;

    private final Vertx vertx = Vertx.vertx();
    private final GrpcClient grpc = new GrpcClient(1);
    private final Callers callers = new Callers(null);
    private final List<Integer> ports = TestCluster.ports(3);
    private final int voterPort = ports.get(0);
    private final int sidecarPort = ports.get(1);
    private final List<AgentProcess> agents = new ArrayList<>();
    private final Random random = new Random(TestBuild.SEED);

    private AgentProcess voter;
    private Who web;
    private Who shop;
    private NoisyNeighbour neighbour;
    private int servicePort;
    private int registrations;
    private volatile int healthStatus = 200;

    @BeforeEach
    void start() throws IOException {
        servicePort = Await.value(vertx.createHttpServer()
                        .requestHandler(request ->
                                request.response().setStatusCode(healthStatus).end())
                        .listen(0, "127.0.0.1"))
                .actualPort();
        voter = start(
                "n1", voterPort, "-Xmx96m", "--bcrypt-cost=4", "--initial-cluster=n1=http://127.0.0.1:" + ports.get(2));
        asRoot("auth init");
        asRoot("auth grant-service web*");
        asRoot("auth grant-service shop");
        asRoot("auth grant-service team-a-* --for shop");
        web = Who.withToken(asRoot("token create web"));
        shop = Who.withToken(asRoot("token create shop"));
        neighbour = new NoisyNeighbour(
                random,
                storeAs(NoisyNeighbour.USER),
                request -> callers.later(shop, voterPort, request, HttpResponse.BodyHandlers.discarding())
                        .handle((response, failure) -> response == null ? 0 : response.statusCode())
                        .join(),
                servicePort);
    }

    @AfterEach
    void stop() {
        agents.forEach(AgentProcess::close);
        grpc.close();
        Await.value(vertx.close());
    }

    @Test
    void otherServicesKeepEndpointsChecksAndTheRightToRegister() throws Exception {
        startSidecar();
        registerWeb();
        neighbour.claimAll();
        neighbour.fillAgentsAndChecks();
        assertListed();

        boolean oneService = TestBuild.SEED % 2 == 0;
        neighbour.fillTables(i -> oneService ? "shop" : "team-a-" + i);
        Await.until(
                "the table is full", () -> new AgentMonitor(voterPort).metric("rollcall_table_omitted_instances") > 0);
        assertMayRegister();

        for (int round = 0; round < TestBuild.rounds(1, 6); round++) {
            steps();
            assertListed();
            // The voter is also the checker of external services, and the recorder of the history.
            restartVoter();
            steps();
            assertChecked();
            assertListed();
            assertMayRegister();
        }

        neighbour.fillStore();
        assertMayRegister();
        assertChecked();
        assertListed();
        Await.value(storeAs("root").put("k".repeat(100_000), "v".repeat(1_000_000)));
        Await.until(
                "the history goes on",
                PATIENCE_S,
                () -> get(voterPort, "/v1/services/web-new" + registrations + "/history")
                        .contains("registered"));
        System.out.println("outcomes: " + neighbour.outcomes);
        assertTrue(
                neighbour
                        .outcomes
                        .keySet()
                        .containsAll(List.of("claim stored", "agent stored", "external 200", "large key refused")),
                neighbour.outcomes::toString);
        agents.forEach(agent -> assertFalse(agent.log().contains("OutOfMemory"), agent::log));
    }

    @Test
    void oddKeysTakenAddressesAndUnknownNamesDoNoHarm() throws Exception {
        EtcdClient root = storeAs("root");

        long lease = Await.value(root.grant(3_600)).getID();
        List<Integer> open = List.of(servicePort, voterPort, sidecarPort);
        for (int port : open) {
            Await.value(root.put(
                    InstanceRecord.instanceKey("orders", "o" + port),
                    RandomRecords.smallRecord("orders", "o" + port, port).encode(),
                    lease));
        }
        neighbour.binaryKeys();
        restartVoter();
        startSidecar("--hold-used-only");
        assertEquals(3, endpoints(sidecarPort, "orders"));
        assertEquals(3, endpoints(voterPort, "orders"));
        Await.until(
                "root is connected again",
                () -> Await.value(root.get("k").map(true).otherwise(false)));
        for (int port : List.of(voterPort, sidecarPort)) {
            Await.until(
                    "a quorum has confirmed the list",
                    () -> !get(port, "/v1/services/orders").contains("\"stale\":true"));
        }
        Await.value(root.revoke(lease));
        Await.until(
                "all are suspects",
                () -> get(sidecarPort, "/v1/services/orders").contains("suspect"));
        Await.value(root.put(
                InstanceRecord.instanceKey("billing", "b"),
                RandomRecords.smallRecord("billing", "b", servicePort).encode()));
        Await.until(
                "one suspect is gone",
                () -> endpoints(voterPort, "orders") == 2 && endpoints(sidecarPort, "orders") == 2);
        assertFalse(voter.log().contains("listing all instances again"), voter::log);

        for (int i = 0; i < 100; i++) {
            send(shop, voterPort, "POST /v1/services/team-a-" + i + "/confirm");
        }
        assertEquals(
                List.of(),
                Await.value(root.list(InstanceRecord.INSTANCES + "team-a-")).pairs());
    }

    private void restartVoter() {
        voter.kill();
        voter.start();
        callers.awaitStatus(200, Who.LOCAL, voterPort, "GET /readyz");
        // The restart is over when each agent has its connection and its first list.
        for (int port : ports.subList(0, agents.size())) {
            callers.awaitStatus(200, web, port, "GET /v1/health/service/web?consistent");
        }
    }

    private void steps() {
        neighbour.binaryKeys();
        IntStream.range(0, TestBuild.rounds(60, 200)).forEach(step -> neighbour.step());
    }

    private void registerWeb() {
        String url = "http://127.0.0.1:" + servicePort + "/";
        send(
                web,
                sidecarPort,
                "PUT /v1/agent/service/register {'Name':'web','ID':'web-1','Address':'" + WEB + "','Port':"
                        + servicePort + ",'Check':{'HTTP':'" + url + "','Interval':'1s','Timeout':'30s'}}");
        send(
                Who.withToken(asRoot("token create root")),
                voterPort,
                "PUT /v1/catalog/register {'Node':'rds','Address':'" + DATABASE
                        + "','Service':{'Service':'web-db','Port':" + servicePort
                        + "},'Check':{'Name':'up','ServiceID':'web-db','Definition':{'HTTP':'" + url
                        + "','Interval':'1s','Timeout':'30s'}}}");
        awaitEndpoints(1);
        Await.until(
                "the history has begun",
                () -> get(voterPort, "/v1/services/web/history").contains(WEB));
    }

    private void assertListed() throws Exception {
        // The sidecar then holds the neighbour's service too.
        callers.later(web, sidecarPort, "GET /v1/services/shop", HttpResponse.BodyHandlers.discarding())
                .handle((response, failure) -> true)
                .join();
        for (int port : List.of(voterPort, sidecarPort)) {
            for (String read : READS) {
                assertTrue(get(port, read).contains(WEB), read);
            }
            assertTrue(assignment(port).contains(WEB));
            assertTrue(get(port, "/v1/services").contains("\"web-db\""));
            assertTrue(get(port, "/v1/external?service=web-db").contains(DATABASE));
            assertTrue(get(port, "/v1/health/state/passing").contains("service:web-1"));
            Await.until("the sidecar is listed", () -> get(port, "/v1/agents").contains("\"web\""));
            assertTrue(get(port, "/resolve?name=rds.node.rollcall.&type=A").contains(DATABASE));
            assertFalse(get(port, "/resolve?name=n1.node.rollcall.&type=A").contains("127.0.0.66"));
            assertFalse(get(port, "/v1/catalog/services").contains("\"web\":[\"claimed\"]"));
            JsonObject keys =
                    callers.etcd(web, port, "kv/range", "{" + Callers.range(InstanceRecord.ENDPOINTS + "web/") + "}");
            assertEquals("1", keys.getString("count"));
        }
    }

    private void assertChecked() {
        healthStatus = 500;
        awaitEndpoints(0);
        healthStatus = 200;
        awaitEndpoints(1);
    }

    private void awaitEndpoints(int count) {
        for (String service : List.of("web", "web-db")) {
            for (int port : List.of(voterPort, sidecarPort)) {

                Await.until(
                        service + " has " + count + " endpoints", PATIENCE_S, () -> endpoints(port, service) == count);
            }
        }
    }

    private void assertMayRegister() {
        String service = "web-new" + ++registrations;
        send(web, sidecarPort, "PUT /v1/agent/service/register " + RandomRecords.service(service, servicePort));
        send(
                web,
                voterPort,
                "POST /v1/external {'service':'" + service + "','address':'127.0.0.1','checks':[],'port':" + voterPort
                        + "}");
        Await.until(
                service + " is listed",
                () -> endpoints(voterPort, service) == 2 && endpoints(sidecarPort, service) == 2);
    }

    /** Returns the first xDS response for {@code web}, with its bytes as characters. */
    private String assignment(int port) throws Exception {
        CompletableFuture<String> response = new CompletableFuture<>();
        ResponseListener listener = new ResponseListener() {
            @Override
            public void onMessage(ByteBuf message) {
                response.complete(message.toString(StandardCharsets.ISO_8859_1));
            }

            @Override
            public void onClose(@Nullable String error) {
                response.completeExceptionally(new IOException(error));
            }
        };
        DiscoveryRequest request = DiscoveryRequest.newBuilder()
                .setTypeUrl("type.googleapis.com/envoy.config.endpoint.v3.ClusterLoadAssignment")
                .addResourceNames("web")
                .build();
        GrpcChannel channel = grpc.connect(new StoreEndpoint("127.0.0.1", port)).join();
        channel.eventLoop()
                .execute(() -> channel.open(
                                "/envoy.service.discovery.v3.AggregatedDiscoveryService/StreamAggregatedResources",
                                listener)
                        .send(request.toByteArray()));
        try {
            return response.get(PATIENCE_S, TimeUnit.SECONDS);
        } finally {
            channel.close();
        }
    }

    private int endpoints(int port, String service) {
        return new JsonObject(get(port, "/v1/services/" + service))
                .getJsonArray("endpoints")
                .size();
    }

    private String get(int port, String path) {
        return send(web, port, "GET " + path);
    }

    private String send(Who who, int port, String request) {
        HttpResponse<String> response = callers.later(
                        who, port, Callers.encoded(request), HttpResponse.BodyHandlers.ofString())
                .exceptionally(cut -> fail(request + " after " + neighbour.outcomes, cut))
                .join();
        String body = response.body();
        assertEquals(200, response.statusCode(), () -> request + ": " + body + " after " + neighbour.outcomes);
        return body;
    }

    private EtcdClient storeAs(String user) throws IOException {
        String password =
                Files.readString(directory.resolve(user + ".password")).strip();
        return new EtcdClient(
                vertx, new AuthenticatedBackend(Clients.upstream(vertx, "127.0.0.1:" + voterPort), user, password));
    }

    private String asRoot(String command) {
        List<String> words = new ArrayList<>(List.of(command.split(" ", -1)));
        words.add("--directory=" + directory);
        return callers.ok(voterPort, words.toArray(String[]::new));
    }

    private void startSidecar(String... more) {
        List<String> flags = new ArrayList<>(List.of(more));
        flags.addAll(List.of(
                "--join=127.0.0.1:" + voterPort,
                "--agent-user=web",
                "--agent-password-file=" + directory.resolve("web.password")));
        start("sidecar", sidecarPort, "-Xmx48m", flags.toArray(String[]::new));
    }

    private AgentProcess start(String name, int port, String heap, String... flags) {
        AgentProcess agent = new AgentProcess(
                        name,
                        directory,
                        List.of("--name=" + name, "--data-dir=" + directory.resolve(name), callers.listenUrls(port)))
                .withJvm(heap)
                .withArguments(flags);
        agents.add(agent);
        agent.start();
        callers.awaitStatus(200, Who.LOCAL, port, "GET /readyz");
        callers.awaitStatus(200, Who.LOCAL, port, "GET /v1/services");
        return agent;
    }
}
