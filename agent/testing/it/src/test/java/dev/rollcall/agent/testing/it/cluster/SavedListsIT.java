package dev.rollcall.agent.testing.it.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.adapters.xds.XdsProto.DiscoveryRequest;
import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.DnsAgent;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.RealEtcd;
import dev.rollcall.agent.testing.it.RunningCommand;
import dev.rollcall.agent.testing.it.TestCommands;
import dev.rollcall.agent.transport.channel.GrpcChannel;
import dev.rollcall.agent.transport.channel.GrpcClient;
import dev.rollcall.agent.transport.channel.ResponseListener;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.client.fixture.FreePorts;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.dns.DnsResponseCode;
import io.vertx.core.buffer.Buffer;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Kills the store and a client agent, and reads the lists of the restarted agent. */
@LongTest
class SavedListsIT {
    private static final String ADDRESS = "127.0.0.7";
    private static final String ORDERS = "GET /v1/services/orders";
    private static final String INCOMPLETE = "X-Rollcall-Incomplete";

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    private final int port = FreePorts.next();
    private final int dnsPort = FreePorts.next();
    private Callers callers = new Callers(null);

    @ParameterizedTest
    @ValueSource(strings = {"--hold-used-only=false", "--hold-used-only"})
    void allReadersGetTheSavedList(String mode) throws Exception {
        try (AgentProcess voter = AgentProcess.singleVoter("voter", directory);
                AgentProcess client = client(voter.clientPort()).withArguments(mode)) {
            voter.start();
            fill(voter.clientPort());
            useOrders(client);
            voter.kill();
            Await.until("the outage is noticed", () -> client.log().contains("no endpoint available"));
            assertTrue(clusters().contains("orders"));
            restart(client);
            Await.until(
                    "it is probed before any lookup",
                    () -> new AgentMonitor(port).metric("rollcall_unreachable_instances") == 1);
            assertSavedOrders();
            Files.writeString(directory.resolve("t.ftl"), "${service('orders')[0].address}");
            String endpoints = "--endpoints=127.0.0.1:" + port;
            try (RunningCommand template =
                    new RunningCommand(directory, List.of("template", endpoints, "t.ftl", "--to=out"))) {
                Await.until(
                        "the file has the list",
                        () -> RunningCommand.read(directory.resolve("out")).equals(ADDRESS));
                assertTrue(template.process.isAlive());
            }

            voter.start();
            callers.awaitStatus(200, Who.LOCAL, port, "GET /v1/services/billing");
            voter.kill();
            client.kill();
            Files.writeString(file(), "more", StandardOpenOption.APPEND);
            restart(client);
            assertEquals(503, status(Who.LOCAL, ORDERS));
            Await.until("the damage is reported", () -> client.log().contains("the file is damaged"));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"--hold-used-only=false", "--hold-used-only"})
    void listsOfAllServicesAreIncompleteUntilTheStoreReturns(String mode) throws Exception {
        try (AgentProcess voter = AgentProcess.singleVoter("voter", directory);
                AgentProcess client = client(voter.clientPort()).withArguments(mode)) {
            voter.start();
            fill(voter.clientPort());
            useOrders(client);
            voter.kill();
            restart(client);
            callers.awaitStatus(200, Who.LOCAL, port, ORDERS);
            assertIncomplete("services", "orders");
            assertIncomplete("instances?filter=port==80", "orders");
            // These clients keep their list after an error, and would take a shorter one for complete.
            for (String path : List.of(
                    "/v1/catalog/services",
                    "/v1/catalog/services?stale&dc=dc1&filter=ServicePort==80",
                    "/v1/catalog/nodes",
                    "/v1/catalog/node/client",
                    "/v1/health/state/any",
                    "/v1/health/state/any?index=1",
                    "/v1/health/state/passing",
                    "/v1/prometheus/targets",
                    "/eureka/apps")) {
                assertEquals(503, status(Who.LOCAL, "GET " + path), path);
            }

            Path created = directory.resolve("created");
            Path kept = Files.writeString(directory.resolve("kept"), "earlier");
            Files.writeString(directory.resolve("t.ftl"), "${services()?join('-')}");
            String endpoints = "--endpoints=127.0.0.1:" + port;
            try (RunningCommand creating =
                            new RunningCommand(directory, List.of("template", endpoints, "t.ftl", "--to=created"));
                    RunningCommand keeping =
                            new RunningCommand(directory, List.of("template", endpoints, "t.ftl", "--to=kept"))) {
                Await.until(
                        "a new file has the saved services",
                        () -> RunningCommand.read(created).equals("orders"));
                Await.until("the outage is reported", () -> keeping.err().contains("no current list"));
                assertEquals("earlier", Files.readString(kept));

                HttpResponse<Stream<String>> events = callers.later(
                                Who.LOCAL,
                                port,
                                "GET /v1/services",
                                HttpResponse.BodyHandlers.ofLines(),
                                "Accept",
                                "text/event-stream")
                        .join();
                List<String> lines = new CopyOnWriteArrayList<>();
                CompletableFuture<Void> stream =
                        CompletableFuture.runAsync(() -> events.body().forEach(lines::add));
                Await.until("the stream has a list", () -> lines.toString().contains("orders"));
                voter.start();
                awaitCompleteCatalog("");
                Await.until("the stream of the incomplete list ends", stream::isDone);
                assertTrue(
                        lines.stream()
                                .filter(line -> line.startsWith("data:"))
                                .allMatch(line -> line.contains("\"incomplete\":true")),
                        lines::toString);
                for (Path file : List.of(created, kept)) {
                    Await.until(
                            file + " has all services",
                            () -> RunningCommand.read(file).equals("billing-orders"));
                }
                assertTrue(creating.process.isAlive());
            }
        }
    }

    @Test
    void listsTheSavedServicesOfAnotherSite() throws Exception {
        try (AgentProcess west = AgentProcess.singleVoter("west", directory);
                AgentProcess voter = AgentProcess.singleVoter("voter", directory);
                AgentProcess client = client(voter.clientPort())) {
            west.start();
            voter.start();
            client.start();
            fill(west.clientPort());
            callers.awaitStatus(200, Who.LOCAL, port, "GET /health");
            String join = "--join=127.0.0.1:" + west.clientPort();
            List<String> link = List.of("site", "add", "west", join, "--endpoints=127.0.0.1:" + voter.clientPort());
            assertEquals(0, TestCommands.run(link, Map.of(), System.out, System.err));
            Await.until(
                    "the copy is saved",
                    () -> status(Who.LOCAL, "GET /v1/health/service/orders?dc=west") == 200
                            && RunningCommand.read(file()).contains("orders/i1"));
            voter.kill();
            restart(client);
            callers.awaitStatus(200, Who.LOCAL, port, "GET /v1/health/service/orders?dc=west");
            assertIncomplete("services?site=west", "orders");
            assertEquals(503, status(Who.LOCAL, "GET /v1/catalog/services?dc=west"));
            voter.start();
            awaitCompleteCatalog("?dc=west");
        }
    }

    private void assertIncomplete(String path, String service) {
        HttpResponse<String> response = callers.send(Who.LOCAL, port, "GET /v1/" + path);
        assertEquals(200, response.statusCode(), path + ": " + response.body());
        assertTrue(response.headers().firstValue(INCOMPLETE).isPresent(), path);
        assertTrue(response.body().contains(service), response::body);
    }

    private void awaitCompleteCatalog(String query) {
        callers.awaitStatus(200, Who.LOCAL, port, "GET /v1/catalog/services" + query);
        String body = callers.send(Who.LOCAL, port, "GET /v1/catalog/services" + query)
                .body();
        assertTrue(body.contains("billing"), body);
    }

    @ParameterizedTest
    @CsvSource({"--hold-used-only=false,catalog/services", "--hold-used-only,health/state/any?index=1"})
    void aClientThatListsAllServicesGetsAllAfterARestart(String mode, String request) throws Exception {
        try (AgentProcess voter = AgentProcess.singleVoter("voter", directory);
                AgentProcess client = client(voter.clientPort()).withArguments(mode)) {
            voter.start();
            fill(voter.clientPort());
            useOrders(client);
            callers.awaitStatus(200, Who.LOCAL, port, "GET /v1/catalog/services");
            callers.awaitStatus(200, Who.LOCAL, port, "GET /v1/" + request);
            Await.until("all lists are saved", () -> RunningCommand.read(file()).contains("billing/i1"));
            voter.kill();
            restart(client);

            awaitCompleteCatalog("");
            String checks =
                    callers.send(Who.LOCAL, port, "GET /v1/health/state/any").body();
            assertTrue(checks.contains("orders") && checks.contains("billing"), checks);
        }
    }

    @Test
    void servesTheListsOfEtcdOnlyWithTheSameJoin() throws Exception {
        try (RealEtcd etcd = RealEtcd.assume(directory);
                AgentProcess client = client(etcd.port())) {
            fill(etcd.port());
            useOrders(client);
            etcd.signal("STOP");
            restart(client);
            assertSavedOrders();
            etcd.signal("CONT");
            callers.awaitStatus(200, Who.LOCAL, port, "GET /v1/services/billing");

            restart(client.without("--join").withArguments("--join=127.0.0.1:" + FreePorts.next()));
            assertEquals(503, status(Who.LOCAL, ORDERS));
        }
    }

    /** The agent holds both services, of which its own user or the reader may read only one. */
    @ParameterizedTest
    @CsvSource({"all,orders", "orders,all", ",all"})
    void readPermissionsHold(@Nullable String agentUser, String readUser) throws Exception {
        try (AgentProcess voter = AgentProcess.singleVoter("voter", directory);
                AgentProcess client = client(voter.clientPort())) {
            int store = voter.clientPort();
            voter.without("--listen-client-urls")
                    .withArguments(callers.listenUrls(store), "--bcrypt-cost=4")
                    .start();
            fill(store);
            callers.addUser(Who.LOCAL, store, "root", "READ");
            callers.addUser(Who.LOCAL, store, "all", "READWRITE", "rollcall/");
            callers.addUser(Who.LOCAL, store, "orders", "READ", "rollcall/instances/orders/");
            callers.etcd(Who.LOCAL, store, "auth/enable", "{}");
            Who token = callers.logIn(store, "orders", "orders");
            client.withArguments("--require-read-permission", "--hold-services=billing")
                    .withArguments(user("read", readUser));
            useOrders(agentUser == null ? client : client.withArguments(user("agent", agentUser)));
            Await.until(
                    "the permissions are saved", () -> Files.readString(file()).contains("READER"));
            assertEquals(200, status(token, ORDERS));
            voter.kill();

            for (boolean restarted : List.of(false, true)) {
                if (restarted) {
                    restart(client);
                }
                assertEquals(restarted ? 503 : 200, status(token, ORDERS));
                assertEquals(401, status(Who.ANONYMOUS, ORDERS));
                assertEquals(200, status(Who.LOCAL, ORDERS));
                assertEquals("orders".equals(agentUser) ? 403 : 200, status(Who.LOCAL, "GET /v1/services/billing"));
                if (restarted) {
                    for (String list : List.of("GET /v1/services", "GET /v1/catalog/services")) {
                        assertEquals(401, status(Who.ANONYMOUS, list));
                        assertEquals(
                                !"orders".equals(agentUser),
                                callers.send(Who.LOCAL, port, list).body().contains("billing"));
                    }
                }
                assertEquals(DnsResponseCode.NOERROR, dns("orders"));
                assertEquals(
                        readUser.equals("all") ? DnsResponseCode.NOERROR : DnsResponseCode.NXDOMAIN, dns("billing"));
            }
        }
    }

    private void assertSavedOrders() throws Exception {
        assertEquals(DnsResponseCode.NOERROR, dns("orders"));
        assertEquals(DnsResponseCode.SERVFAIL, dns("billing"));
        for (String route : List.of("GET /v1/services/", "GET /v1/health/service/", "GET /v1/catalog/service/")) {
            String body = callers.send(Who.LOCAL, port, route + "orders").body();
            assertTrue(body.contains(ADDRESS), body);
            assertEquals(503, status(Who.LOCAL, route + "billing"), route);
        }
        Await.until("the endpoint is probed", () -> {
            String body = callers.send(Who.LOCAL, port, ORDERS + "?all=true").body();
            return body.contains("\"unconfirmed\":\"saved\"") && body.contains("\"reachable\"");
        });
        assertTrue(clusters().contains("orders"));
    }

    private AgentProcess client(int store) {
        return new AgentProcess(
                "client",
                directory,
                List.of(
                        "--name=client",
                        "--data-dir=" + directory.resolve("client"),
                        "--join=127.0.0.1:" + store,
                        "--dns-listen=127.0.0.1:" + dnsPort,
                        callers.listenUrls(port)));
    }

    private String[] user(String kind, String name) throws IOException {
        Path password = Files.writeString(directory.resolve(name + ".password"), name);
        return new String[] {"--" + kind + "-user=" + name, "--" + kind + "-password-file=" + password};
    }

    private void fill(int store) {
        callers.awaitStatus(200, Who.LOCAL, store, "GET /health");
        for (String service : List.of("orders", "billing")) {
            String record = DnsAgent.instance(service, "i1", ADDRESS, 80).encode();
            callers.etcd(
                    Who.LOCAL,
                    store,
                    "kv/put",
                    "{'key':<rollcall/instances/" + service + "/i1>,'value':<" + record + ">}");
        }
    }

    private void useOrders(AgentProcess client) {
        client.start();
        callers.awaitStatus(200, Who.LOCAL, port, ORDERS);
        Await.until("the list is saved", () -> RunningCommand.read(file()).contains("orders/i1"));
    }

    private Path file() {
        return directory.resolve("client/saved-lists");
    }

    /** Returns as soon as the agent has its routes. */
    private void restart(AgentProcess client) {
        client.kill();
        client.start();
        callers = new Callers(null);
        callers.awaitStatus(200, Who.LOCAL, port, "GET /v1/agent");
    }

    private int status(Who who, String request) {
        return callers.send(who, port, request).statusCode();
    }

    private DnsResponseCode dns(String service) throws IOException {
        Buffer query = Buffer.buffer(new byte[] {0, 1, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0});
        for (String label : List.of(service, "service", "rollcall", "")) {
            query.appendByte((byte) label.length()).appendString(label);
        }
        byte[] ofTypeA = query.appendBytes(new byte[] {0, 1, 0, 1}).getBytes();
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.setSoTimeout(30_000);
            socket.send(new DatagramPacket(ofTypeA, ofTypeA.length, InetAddress.getLoopbackAddress(), dnsPort));
            byte[] response = new byte[512];
            socket.receive(new DatagramPacket(response, response.length));
            return DnsResponseCode.valueOf(response[3] & 0xF);
        }
    }

    /** Returns the encoded response to a new Envoy that asks for all clusters. */
    private String clusters() throws Exception {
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
        byte[] request = DiscoveryRequest.newBuilder()
                .setTypeUrl("type.googleapis.com/envoy.config.cluster.v3.Cluster")
                .build()
                .toByteArray();
        String method = "/envoy.service.discovery.v3.AggregatedDiscoveryService/StreamAggregatedResources";
        try (GrpcClient grpc = new GrpcClient(1)) {
            GrpcChannel channel =
                    grpc.connect(new StoreEndpoint("127.0.0.1", port)).join();
            channel.eventLoop().execute(() -> channel.open(method, listener).send(request));
            return response.get(30, TimeUnit.SECONDS);
        }
    }
}
