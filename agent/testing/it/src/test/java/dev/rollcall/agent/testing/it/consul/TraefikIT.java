package dev.rollcall.agent.testing.it.consul;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.RunningCommand;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.agent.testing.it.TestCommands;
import dev.rollcall.client.Instance;
import dev.rollcall.client.Registration;
import dev.rollcall.client.Rollcall;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.client.fixture.FreePorts;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs Traefik with the configuration of the example. Only ports are replaced. */
@LongTest
class TraefikIT {
    private static final String TAG = "traefik.enable=true";

    private final List<HttpServer> servers = new ArrayList<>();
    private final AgentMonitor gateway = new AgentMonitor(TestCluster.ports(1).get(0));
    private final AtomicBoolean sending = new AtomicBoolean(true);

    @AfterEach
    void stop() {
        sending.set(false);
        servers.forEach(server -> server.stop(0));
    }

    @Test
    void drainsFailNoRequest(@TempDir Path directory) throws Exception {
        Program.assume("traefik");
        HttpServer one = serve("one");
        HttpServer two = serve("two");
        HttpServer three = serve("three");
        try (AgentProcess agent = AgentProcess.singleVoter("n1", directory)) {
            agent.withArguments(
                            "--service=web",
                            "--service-id=one",
                            "--service-tag=" + TAG,
                            "--service-port=" + one.getAddress().getPort())
                    .start();
            new AgentMonitor(agent.clientPort()).awaitReady();
            String address = "127.0.0.1:" + agent.clientPort();
            try (Program traefik = traefik(directory, address);
                    Rollcall client = Rollcall.builder().agents(address).build()) {
                Registration second = client.register(instance(two));
                awaitResponses("one", "two");
                FutureTask<Set<String>> load = new FutureTask<>(this::sendUntilStopped);
                new Thread(load).start();

                List<String> drain = List.of("drain", "web/one", "--wait", "--endpoints=" + address);
                assertEquals(0, TestCommands.run(drain, Map.of(), System.out, System.err));
                one.stop(0);
                awaitResponses("two");

                client.register(instance(three).withDrainDelay(Duration.ZERO));
                awaitResponses("two", "three");
                second.close();
                two.stop(0);
                awaitResponses("three");

                sending.set(false);
                assertEquals(Set.of("one", "two", "three"), load.get());
                traefik.signal("TERM");
            }
        }
    }

    /** Traefik is the only client of its agent. It learns of the withdrawn canary only from a new list, so no retry hides a wrong one. */
    @ParameterizedTest
    @ValueSource(strings = {"--hold-used-only=false", "--hold-used-only"})
    void followsTheProbesOfItsAgentWithoutVoters(String mode, @TempDir Path directory) throws Exception {
        Program.assume("traefik");
        HttpServer stable = serve("stable");
        HttpServer canary = serve("canary");
        AgentMonitor agent = new AgentMonitor(FreePorts.next());
        String address = "127.0.0.1:" + agent.port();
        try (AgentProcess voter = AgentProcess.singleVoter("n1", directory);
                AgentProcess client = client(directory, mode, voter, address)) {
            voter.start();
            client.start();
            agent.awaitReady();
            register(voter, stable, "stable");
            register(voter, canary, "canary");
            List<String> split = List.of("split", "web", "canary=0", "--endpoints=127.0.0.1:" + voter.clientPort());
            assertEquals(0, TestCommands.run(split, Map.of(), System.out, System.err));
            try (Program traefik = traefik(directory, address)) {
                awaitResponses("stable");
                Await.until("the watch has begun", () -> agent.metric("rollcall_table_holds_all") == 1);
                voter.signal("STOP");
                stable.stop(0);
                awaitResponses("canary");
                assertTrue(agent.get("/v1/health/state/critical").body().contains("_service_probe:stable"));

                voter.signal("CONT");
                register(voter, serve("new"), "new");
                awaitResponses("new");
                traefik.signal("TERM");
            }
        }
    }

    /** Traefik never looks up the service without its tag, but the catalog is complete only with it. */
    @ParameterizedTest
    @ValueSource(strings = {"--hold-used-only=false", "--hold-used-only"})
    void restartsWithItsAgentWithoutVoters(String mode, @TempDir Path directory) throws Exception {
        Program.assume("traefik");
        AgentMonitor agent = new AgentMonitor(FreePorts.next());
        String address = "127.0.0.1:" + agent.port();
        try (AgentProcess voter = AgentProcess.singleVoter("n1", directory);
                AgentProcess client = client(directory, mode, voter, address)) {
            voter.start();
            client.start();
            agent.awaitReady();
            register(voter, "db", serve("db"), "db", "internal");
            register(voter, serve("one"), "one");
            try (Program traefik = traefik(directory, address)) {
                awaitResponses("one");
                Await.until(
                        "all lists are saved",
                        () -> RunningCommand.read(directory.resolve("client/saved-lists"))
                                .contains("db/db"));
                traefik.signal("TERM");
            }
            voter.kill();
            client.kill();
            client.start();
            try (Program traefik = traefik(directory, address)) {
                awaitResponses("one");
                assertTrue(agent.get("/v1/catalog/services").body().contains("\"db\""));

                voter.start();
                register(voter, "shop", serve("shop"), "shop", TAG);
                Await.until(
                        "a new service gets requests",
                        () -> gateway.get("/shop/").body().equals("shop"));
                traefik.signal("TERM");
            }
        }
    }

    private static AgentProcess client(Path directory, String mode, AgentProcess voter, String address) {
        return new AgentProcess(
                "client",
                directory,
                List.of(
                        mode,
                        "--data-dir=" + directory.resolve("client"),
                        "--join=127.0.0.1:" + voter.clientPort(),
                        "--listen-client-urls=http://" + address));
    }

    private static void register(AgentProcess agent, HttpServer server, String id) throws Exception {
        register(agent, "web", server, id, TAG);
    }

    private static void register(AgentProcess agent, String name, HttpServer server, String id, String tag)
            throws Exception {
        JsonObject service = JsonObject.of(
                "Name",
                name,
                "ID",
                id,
                "Address",
                "127.0.0.1",
                "Port",
                server.getAddress().getPort(),
                "Tags",
                JsonArray.of(tag, id));
        Await.until(
                id + " is registered",
                () -> new Callers(null)
                                .send(
                                        Callers.Who.LOCAL,
                                        agent.clientPort(),
                                        "PUT /v1/agent/service/register " + service)
                                .statusCode()
                        == 200);
    }

    private Program traefik(Path directory, String agent) throws IOException {
        String config = Files.readString(Path.of("../../../sidecar-examples/traefik/traefik.yml"))
                .replace("127.0.0.1:8000", "127.0.0.1:" + gateway.port())
                .replace("127.0.0.1:2379", agent);
        return Program.start(
                List.of("traefik", "--configFile=" + Files.writeString(directory.resolve("traefik.yml"), config)));
    }

    private static Instance instance(HttpServer server) {
        return Instance.of("web", server.getAddress().getPort()).withTags(TAG);
    }

    private Set<String> sendUntilStopped() throws IOException, InterruptedException {
        Set<String> responses = new TreeSet<>();
        while (sending.get()) {
            responses.add(request());
        }
        return responses;
    }

    private void awaitResponses(String... expected) {
        Await.until("only " + List.of(expected) + " respond", () -> {
            Set<String> responses = new TreeSet<>();
            for (int i = 0; i < 8; i++) {
                responses.add(request());
            }
            return responses.equals(Set.of(expected));
        });
    }

    /** Returns the name of the server, or the error of the gateway. */
    private String request() throws IOException, InterruptedException {
        HttpResponse<String> response = gateway.get("/web/");
        return response.statusCode() == 200 ? response.body() : "status " + response.statusCode();
    }

    private HttpServer serve(String name) throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        byte[] body = name.getBytes(StandardCharsets.UTF_8);
        server.createContext("/", exchange -> {
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        server.start();
        servers.add(server);
        return server;
    }
}
