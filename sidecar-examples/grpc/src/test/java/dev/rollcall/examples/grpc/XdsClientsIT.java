package dev.rollcall.examples.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.JvmOnly;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.agent.testing.it.TestCommands;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.client.syntax.Labels;
import io.grpc.Server;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Envoy, gRPC-Java and gRPC's C-core, configured by {@code rollcall xds bootstrap} alone, under steady calls. */
@LongTest
class XdsClientsIT {
    private final Deque<AutoCloseable> resources = new ArrayDeque<>();
    private final Map<String, Server> servers = new HashMap<>();
    private final Path directory;
    private Callers callers = new Callers(null);
    private Who owner = Who.LOCAL;
    private int voter;

    XdsClientsIT(@TempDir Path directory) {
        this.directory = directory;
    }

    @BeforeAll
    static void assumePrograms() throws Exception {
        XdsTraffic.assumePrograms();
    }

    @AfterEach
    void close() throws Exception {
        while (!resources.isEmpty()) {
            resources.pop().close();
        }
        servers.values().forEach(Server::shutdownNow);
    }

    private <T extends AutoCloseable> T own(T resource) {
        resources.push(resource);
        return resource;
    }

    private void startVoter() {
        AgentProcess agent = own(AgentProcess.singleVoter("n1", directory));
        agent.start();
        voter = agent.clientPort();
        new AgentMonitor(voter).awaitReady();
    }

    private Path bootstrap(String client, String... arguments) throws IOException {
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        List<String> words = Stream.concat(Stream.of("xds", "bootstrap", client), Stream.of(arguments))
                .toList();
        assertEquals(
                0, TestCommands.run(words, Map.of(), new PrintStream(file, true, StandardCharsets.UTF_8), System.err));
        return Files.write(Files.createTempFile(directory, client, ".json"), file.toByteArray());
    }

    private XdsTraffic envoy(String service, String... options) throws IOException {
        int port = TestCluster.ports(1).get(0);
        own(XdsTraffic.startEnvoy(bootstrap(
                "envoy",
                Stream.concat(Stream.of("--listen=127.0.0.1:" + port), Stream.of(options))
                        .toArray(String[]::new))));
        return own(XdsTraffic.ofEnvoy(port, service));
    }

    private XdsTraffic python(String service, String... options) throws IOException {
        return own(XdsTraffic.ofPython(bootstrap("grpc", options), service));
    }

    private List<XdsTraffic> clients(String service, String... options) throws IOException {
        XdsTraffic java = own(XdsTraffic.ofJava(Files.readString(bootstrap("grpc", options)), service));
        return List.of(python(service, options), java, envoy(service, options));
    }

    /** gRPC-Java ignores the certificates of a bootstrap file. */
    private List<XdsTraffic> secureClients(String service, String... options) throws IOException {
        return List.of(python(service, options), envoy(service, options));
    }

    private void request(String request) {
        HttpResponse<String> response = callers.send(owner, voter, request);
        assertEquals(200, response.statusCode(), response::body);
    }

    private void register(String service, String id, int weight, String zone) throws IOException {
        Server server = Hello.serve(id);
        servers.put(id, server);
        request("PUT /v1/agent/service/register "
                + JsonObject.of(
                        "Name",
                        service,
                        "ID",
                        id,
                        "Address",
                        "127.0.0.1",
                        "Port",
                        server.getPort(),
                        "Tags",
                        List.of("all"),
                        "Weights",
                        JsonObject.of("Passing", weight / 100, "Warning", 1),
                        "Locality",
                        JsonObject.of("Zone", zone),
                        "Meta",
                        JsonObject.of("protocol", "grpc")));
    }

    private static void assertShares(List<XdsTraffic> clients, Map<String, Integer> percents) {
        Map<XdsTraffic, Integer> from = new HashMap<>();
        clients.forEach(client ->
                from.put(client, client.awaitInstances(percents.keySet().toArray(String[]::new))));
        from.forEach((client, position) -> {
            List<String> results = client.results(position, 1_000);
            // gRPC draws at random: this is six standard deviations.
            percents.forEach((id, percent) ->
                    assertEquals(percent * 10.0, Collections.frequency(results, id), 95, client + " calls " + id));
        });
    }

    @Test
    void noCallFailsThroughDrainsReplacementsRestartsAndALostQuorum() throws Exception {
        TestCluster cluster = own(new TestCluster(directory));
        cluster.start();
        voter = URI.create(cluster.url(0)).getPort();
        AgentMonitor agent = new AgentMonitor(URI.create(cluster.url(3)).getPort());
        register("hello", "a", 100, "");
        register("hello", "b", 300, "");
        register("hello", "c", 100, "");
        List<XdsTraffic> clients = new ArrayList<>(clients("hello", "--endpoints=" + cluster.url(3)));
        clients.add(envoy("hello", "--endpoints=" + cluster.url(3), "--service=hello=grpc"));
        Map<XdsTraffic, Integer> started = new HashMap<>();
        clients.forEach(client -> started.put(client, client.awaitInstances("a", "b", "c")));
        assertShares(clients, Map.of("a", 20, "b", 60, "c", 20));

        request("PUT /v1/agent/service/maintenance/b?enable=true");
        stopWhenUnused(clients, "b", "a", "c");
        register("hello", "d", 100, "");
        request("PUT /v1/agent/service/deregister/a");
        stopWhenUnused(clients, "a", "c", "d");
        register("hello", "e", 100, "");
        request("PUT /v1/agent/service/deregister/c");
        stopWhenUnused(clients, "c", "d", "e");

        restart(cluster.agent(3), agent, clients);
        request("PUT /v1/agent/service/deregister/d");
        stopWhenUnused(clients, "d", "e");

        cluster.agent(1).kill();
        cluster.agent(2).kill();
        Await.until("the agent has lost its quorum", () -> agent.get("/readyz").statusCode() != 200);
        restart(cluster.agent(3), agent, clients);
        for (XdsTraffic client : clients) {
            assertEquals(Set.of("e"), Set.copyOf(client.results(client.calls(), 100)), client.toString());
        }
        started.forEach((client, position) -> assertEquals(List.of(), client.errors(position), client.toString()));
        assertEquals(0, agent.metric("rollcall_xds_rejections_total"));
    }

    /** Registers an instance of "web" with a port for HTTP and one for gRPC. */
    private void registerWithPorts(String id, String tag) throws IOException {
        Server grpc = Hello.serve(id);
        servers.put(id, grpc);
        HttpServer http = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        http.createContext("/", exchange -> {
            exchange.getRequestBody().close();
            exchange.getResponseHeaders().add("Instance", id);
            exchange.sendResponseHeaders(200, -1);
            exchange.close();
        });
        http.start();
        resources.addLast(() -> http.stop(0));
        JsonObject ports = JsonObject.of("http", http.getAddress().getPort(), "grpc", grpc.getPort());
        request("PUT /v1/services/web/instances/" + id + " "
                + JsonObject.of("address", "127.0.0.1", "ports", ports, "tags", List.of(tag)));
    }

    @Test
    void canaryKeepsItsShareWhileTheOthersGoFromTwoToTen() throws Exception {
        startVoter();
        registerWithPorts("canary", "canary");
        registerWithPorts("s1", "stable");
        registerWithPorts("s2", "stable");
        request("PUT /v1/services/web/split " + JsonObject.of("split", Map.of("canary", 10)));
        int port = TestCluster.ports(1).get(0);
        own(Program.start(List.of(
                        AgentProcess.javaProgram(),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        "../target/rollcall-sidecar-examples.jar",
                        "dev.rollcall.examples.Gateway",
                        "--agents",
                        "127.0.0.1:" + voter,
                        "--port",
                        "" + port,
                        "--retries",
                        "off")))
                .await("listening");
        List<XdsTraffic> clients = new ArrayList<>(clients("web:grpc", "--endpoints=127.0.0.1:" + voter));
        clients.add(own(XdsTraffic.ofGateway("http://127.0.0.1:" + port + "/web/")));
        clients.forEach(client -> client.awaitInstances("canary", "s1", "s2"));
        Map<XdsTraffic, Integer> started = new HashMap<>();
        clients.forEach(client -> started.put(client, client.calls()));

        for (int step = 1; step <= 10; step++) {
            if (step > 2) {
                registerWithPorts("s" + step, "stable");
            }
            int calls = 500 * step;
            started.forEach((client, position) -> client.results(position, calls));
        }
        started.forEach((client, position) -> {
            List<String> results = client.results(position, client.calls() - position);
            double percent = 100.0 * Collections.frequency(results, "canary") / results.size();
            System.out.printf("%s: the canary got %.2f %% of %d requests%n", client, percent, results.size());
            // gRPC draws at random: this is 4.7 standard deviations.
            assertEquals(10, percent, 2, client.toString());
            Await.until(
                    client + " calls the last instance",
                    () -> client.results(client.calls(), 20).contains("s10"));
        });

        request("PUT /v1/services/web/split " + JsonObject.of("split", Map.of("canary", 100)));
        clients.forEach(client -> client.awaitInstances("canary"));
        registerWithPorts("green", "green");
        request("PUT /v1/services/web/split " + JsonObject.of("split", Map.of("green", 100), "force", true));
        clients.forEach(client -> client.awaitInstances("green"));
        started.forEach((client, position) -> assertEquals(List.of(), client.errors(position), client.toString()));
        assertEquals(0, new AgentMonitor(voter).metric("rollcall_xds_rejections_total"));
    }

    @Test
    void clientsFollowATagToAnotherInstance() throws Exception {
        startVoter();
        registerWithPorts("a", "primary");
        registerWithPorts("b", "standby");
        String agent = "--endpoints=127.0.0.1:" + voter;
        List<XdsTraffic> clients = new ArrayList<>(clients("primary.web:grpc", agent));
        clients.add(envoy("primary.web:grpc", agent, "--service=primary.web:grpc"));
        String query = "web%3Ftag=primary&port=grpc";
        clients.add(python(query, agent));
        clients.add(own(XdsTraffic.ofJava(Files.readString(bootstrap("grpc", agent)), query)));
        clients.forEach(client -> client.awaitInstances("a"));
        request("DELETE /v1/services/web/instances/a");
        registerWithPorts("c", "primary");
        clients.forEach(client -> client.awaitInstances("c"));
        clients.forEach(client -> assertFalse(client.results(0, client.calls()).contains("b"), client.toString()));
    }

    private void stopWhenUnused(List<XdsTraffic> clients, String id, String... others) throws InterruptedException {
        clients.forEach(client -> client.awaitInstances(others));
        Objects.requireNonNull(servers.get(id)).shutdownNow().awaitTermination();
    }

    private static void restart(AgentProcess process, AgentMonitor agent, List<XdsTraffic> clients) {
        process.kill();
        process.start();
        Await.until(
                "all clients have their lists again",
                () -> agent.metric("rollcall_xds_streams") == clients.size()
                        // gRPC gets three types, each Envoy at least its assignment.
                        && agent.metric("rollcall_xds_responses_total") >= 3 + 3 + 1 + 1);
    }

    @Test
    void clientsPreferTheirZoneAndAcceptRandomRegistrations() throws Exception {
        startVoter();
        AgentMonitor agent = new AgentMonitor(voter);
        List<XdsTraffic> clients = clients("Order_Service.v2", "--endpoints=127.0.0.1:" + voter, "--zone=near");
        register("Order_Service.v2", "a", 100, "near");
        register("Order_Service.v2", "b", 100, "far");
        clients.forEach(client -> client.awaitInstances("a"));
        register("Order_Service.v2", "c", 300, "far");
        assertShares(clients, Map.of("a", 50, "b", 12, "c", 38));

        Random random = new Random(Long.getLong("test.seed", 1));
        List<Integer> ports = new ArrayList<>(List.of(0));
        servers.values().forEach(server -> ports.add(server.getPort()));
        List<String> addresses =
                List.of("127.0.0.1", "localhost", "LOCALHOST", "::ffff:127.0.0.1", "::1", "0:0::1", "127.0.0.2");
        List<String> zones = List.of("", "near", "far", "Z\u00fcrich 1");
        Stream.of("a", "b", "c").forEach(id -> request("PUT /v1/agent/service/deregister/" + id));
        for (int round = 0; round < 60; round++) {
            request("PUT /v1/agent/service/register "
                    + JsonObject.of(
                            "Name", "Order_Service.v2",
                            "ID", "r" + round % 8,
                            "Address", addresses.get(random.nextInt(addresses.size())),
                            "Port", ports.get(random.nextInt(ports.size())),
                            "Weights", JsonObject.of("Passing", random.nextBoolean() ? 1 : 65_535, "Warning", 0),
                            "Locality", JsonObject.of("Zone", zones.get(random.nextInt(zones.size()))),
                            "Meta", JsonObject.of("protocol", random.nextBoolean() ? "grpc" : "downstream"),
                            "Check",
                                    JsonObject.of(
                                            "TTL",
                                            "1h",
                                            "Status",
                                            List.of("passing", "warning", "critical")
                                                    .get(random.nextInt(3)))));
            clients.get(0).results(clients.get(0).calls(), 10);
        }
        register("Order_Service.v2", "last", 100, "");
        IntStream.range(0, 8).forEach(i -> request("PUT /v1/agent/service/deregister/r" + i));
        clients.forEach(client -> client.awaitInstances("last"));
        assertEquals(
                0,
                agent.metric("rollcall_xds_rejections_total"),
                agent.get("/v1/agent").body());
        assertTrue(AgentProcess.command(AgentProcess.currentJar(), "doctor", "--endpoints=127.0.0.1:" + voter)
                .output()
                .contains("3 streams, no rejection"));
    }

    @Test
    void clientsGetWhatTheirUsersMayRead() throws Exception {
        Path certs = directory.resolve("certs");
        new Callers(null)
                .ok(1, "certs", "init", "--hosts=" + Callers.REMOTE, "--users=root,reader", "--directory=" + certs);
        callers = new Callers(certs);
        owner = Who.withCertificate("root");
        List<Integer> ports = TestCluster.ports(2);
        voter = ports.get(0);
        AgentProcess agent = own(new AgentProcess(
                "n1",
                directory,
                List.of(
                        "--name=n1",
                        "--data-dir=" + directory.resolve("n1"),
                        "--certs-dir=" + certs,
                        callers.listenUrls(voter),
                        "--initial-cluster=n1=https://127.0.0.1:" + ports.get(1),
                        "--require-read-permission",
                        "--anonymous-hosts=none")));
        agent.start();
        callers.awaitStatus(200, Who.LOCAL, voter, "GET /readyz");
        callers.addUser(owner, voter, "reader", "READ", "rollcall/instances/hello/");
        callers.ok(voter, "auth", "init", "--directory=" + directory.resolve("passwords"));
        register("hello", "a", 100, "");
        register("Top_Secret", "s", 100, "");
        Function<String, String[]> as = name -> new String[] {
            "--endpoints=https://127.0.0.1:" + voter,
            "--cacert=" + certs + "/ca.crt",
            "--cert=" + certs + "/" + name + ".crt",
            "--key=" + certs + "/" + name + ".key"
        };

        List<XdsTraffic> readers = new ArrayList<>(secureClients("all.hello", as.apply("client-reader")));
        String token = "--token=" + callers.logIn(voter, "reader", "reader").token();
        readers.add(envoy(
                "hello",
                Stream.concat(Stream.of(as.apply("agent")), Stream.of(token)).toArray(String[]::new)));
        readers.forEach(client -> client.awaitInstances("a"));

        XdsTraffic anonymous = python("hello", as.apply("agent"));
        assertTrue(anonymous.results(0, 1).get(0).contains("send a token"));
        anonymous.close();

        List<XdsTraffic> denied = new ArrayList<>(secureClients("Top_Secret", as.apply("client-reader")));
        denied.addAll(secureClients("all.Top_Secret", as.apply("client-reader")));
        denied.forEach(client -> assertFalse(client.results(0, 10).contains("s"), client.toString()));
        Await.until(
                "the log has the refusal",
                () -> agent.log()
                        .contains("needs read permission on rollcall/instances/" + Labels.of("Top_Secret") + "/"));
        Who root = callers.logIn(
                voter,
                "root",
                Files.readString(directory.resolve("passwords/root.password")).strip());
        String range = Callers.range("rollcall/instances/" + Labels.of("Top_Secret") + "/");
        callers.etcd(root, voter, "auth/role/grant", "{'name':'reader','perm':{'permType':'READ'," + range + "}}");
        denied.forEach(client -> client.awaitInstances("s"));
        callers.etcd(root, voter, "auth/role/revoke", "{'role':'reader'," + range + "}");
        for (XdsTraffic client : denied) {
            Await.until(
                    client + " has lost the service",
                    () -> !client.results(client.calls(), 1).contains("s"));
        }
    }

    @Test
    @JvmOnly("a log of loaded classes")
    void examplesRunAndOnlyTheyLoadXds() throws Exception {
        Path classes = directory.resolve("classes");
        AgentProcess agent = own(AgentProcess.singleVoter("n1", directory)).withJvm("-Xlog:class+load:file=" + classes);
        agent.start();
        voter = agent.clientPort();
        AgentMonitor monitor = new AgentMonitor(voter);
        monitor.awaitReady();
        // The agent stands for a service with HTTP/1.1 and with gRPC.
        request("PUT /v1/agent/service/register "
                + JsonObject.of("Name", "web", "Address", "127.0.0.1", "Port", voter));
        request("GET /v1/agent");
        assertEquals(0, monitor.metric("rollcall_xds_streams"));
        assertFalse(Files.readString(classes).contains(".xds."));

        assertTrue(Program.run(
                        0,
                        List.of(
                                "env",
                                "GRPC_XDS_BOOTSTRAP=" + bootstrap("grpc", "--endpoints=127.0.0.1:" + voter),
                                AgentProcess.javaProgram(),
                                "-XX:TieredStopAtLevel=1",
                                "-cp",
                                System.getProperty("java.class.path"),
                                XdsExample.class.getName(),
                                "web"))
                .contains("web: SERVING"));

        int port = TestCluster.ports(1).get(0);
        own(XdsTraffic.startEnvoy(Files.writeString(
                directory.resolve("envoy.yaml"),
                Files.readString(Path.of("../envoy/envoy.yaml"))
                        .replace(":2379", ":" + voter)
                        .replace("8000", "" + port))));
        Await.until(
                "Envoy forwards",
                () -> new AgentMonitor(port).get("/web/version").body().contains("etcdserver"));
    }
}
