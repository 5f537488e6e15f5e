package dev.rollcall.agent.testing.it.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.sun.net.httpserver.HttpServer;
import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.DnsAgent;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.resolver.RollcallOptions;
import dev.rollcall.registry.resolver.RollcallResolver;
import dev.rollcall.registry.resolver.ServiceAddress;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three agents hang for longer than their TTL while their services run. */
@LongTest
class MassLossIT {
    private static final int INSTANCES = 3;
    private static final String LIST = "/v1/services/orders";

    private final Vertx vertx = Vertx.vertx();
    private final List<HttpServer> services = new ArrayList<>();
    private final List<AgentProcess> sidecars = new ArrayList<>();

    @SuppressWarnings("NullAway.Init")
    private DnsAgent voter;

    @SuppressWarnings("NullAway.Init")
    private AgentProcess gatewayAgent;

    @SuppressWarnings("NullAway.Init")
    private AgentMonitor gatewayMonitor;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        Program.assume("dig");
        voter = new DnsAgent(directory, Map.of());
        List<Integer> ports = TestCluster.ports(INSTANCES + 1);
        for (int i = 0; i < INSTANCES; i++) {
            HttpServer service = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
            service.createContext("/", exchange -> {
                exchange.sendResponseHeaders(200, -1);
                exchange.close();
            });
            service.start();
            services.add(service);
            sidecars.add(client(
                    directory,
                    "sidecar" + i,
                    ports.get(i),
                    "--service=orders",
                    "--service-id=orders-" + i,
                    "--service-port=" + service.getAddress().getPort(),
                    "--ttl=6s"));
        }
        gatewayAgent = client(directory, "gateway", ports.get(INSTANCES));
        gatewayMonitor = new AgentMonitor(ports.get(INSTANCES));
        awaitEndpoints(INSTANCES);
    }

    private AgentProcess client(Path directory, String name, int port, String... flags) {
        List<String> arguments = new ArrayList<>(List.of(
                "--name=" + name,
                "--join=127.0.0.1:" + voter.clientPort(),
                "--listen-client-urls=http://127.0.0.1:" + port));
        arguments.addAll(List.of(flags));
        AgentProcess agent = new AgentProcess(name, directory, arguments);
        agent.start();
        return agent;
    }

    @AfterEach
    void stop() {
        sidecars.forEach(AgentProcess::close);
        gatewayAgent.close();
        voter.close();
        services.forEach(service -> service.stop(0));
        Await.value(vertx.close());
    }

    @Test
    void keepsRunningInstancesInAllLists(@TempDir Path directory) throws Exception {
        RollcallResolver resolver = RollcallResolver.create(
                vertx,
                RollcallOptions.of("127.0.0.1:" + gatewayMonitor.port()).withFirstListTimeout(Duration.ofMinutes(1)));
        HttpClient gateway = resolver.httpClientBuilder().build();
        assertEquals(200, request(gateway));

        sidecars.forEach(sidecar -> sidecar.signal("STOP"));
        awaitSuspects(INSTANCES);
        awaitEndpoints(INSTANCES);
        Await.until("the service is protected", () -> gatewayMonitor.metric("rollcall_protected_services") == 1);
        JsonObject list = new JsonObject(gatewayMonitor.get(LIST).body());
        assertEquals(INSTANCES, list.getJsonArray("endpoints").size(), list::encode);
        assertEquals("suspect", list.getJsonArray("endpoints").getJsonObject(0).getString("status"));
        assertEquals(true, list.getBoolean("protected"));
        assertEquals(
                INSTANCES,
                voter.dig("+short", "orders.service.rollcall", "SRV").lines().count());
        for (int i = 0; i < 2 * INSTANCES; i++) {
            assertEquals(200, request(gateway));
        }
        Await.until(
                "a warning that tells what to do",
                () -> gatewayAgent
                        .log()
                        .contains(
                                "orders: 3 of 3 instances lost their lease within 10 s; keeping them as suspect for up to 10m;"
                                        + " if they are really gone: rollcall services confirm orders"));

        // A new agent finds the suspects in the history, before its first list.
        Await.until(
                "the losses are recorded",
                () -> gatewayMonitor.get(LIST + "/history").body().split("\"expired\"", -1).length > INSTANCES);
        for (boolean usedOnly : List.of(false, true)) {
            gatewayAgent.close();
            gatewayAgent =
                    client(directory, "gateway-" + usedOnly, gatewayMonitor.port(), "--hold-used-only=" + usedOnly);
            AtomicReference<String> first = new AtomicReference<>();
            Await.until("the first list", () -> {
                HttpResponse<String> response = gatewayMonitor.get(LIST);
                first.set(response.body());
                return response.statusCode() == 200;
            });
            assertEquals(
                    INSTANCES,
                    new JsonObject(first.get()).getJsonArray("endpoints").size(),
                    first::get);
        }

        services.get(0).stop(0);
        awaitEndpoints(INSTANCES - 1);
        sidecars.get(1).signal("CONT");
        awaitSuspects(1);
        awaitEndpoints(INSTANCES - 1);

        List<String> confirm = new ArrayList<>(AgentProcess.rollcall());
        confirm.addAll(List.of("services", "confirm", "orders", "--endpoints=127.0.0.1:" + voter.clientPort()));
        assertEquals("orders: 1 suspect instances removed\n", Program.run(0, confirm));
        awaitEndpoints(1);
        gatewayMonitor.awaitZero("rollcall_protected_services");
    }

    private static int request(HttpClient gateway) {
        return Await.value(gateway.request(new RequestOptions()
                        .setServer(ServiceAddress.of("orders"))
                        .setURI("/"))
                .compose(request -> request.send().map(HttpClientResponse::statusCode)));
    }

    private void awaitSuspects(int count) {
        for (AgentMonitor agent : List.of(new AgentMonitor(voter.clientPort()), gatewayMonitor)) {
            Await.until(count + " suspects", () -> agent.metric("rollcall_suspect_instances") == count);
        }
    }

    /** Waits until both agents without a service list this number of endpoints. */
    private void awaitEndpoints(int count) {
        for (AgentMonitor agent : List.of(new AgentMonitor(voter.clientPort()), gatewayMonitor)) {
            Await.until(
                    count + " endpoints",
                    () -> new JsonObject(agent.get(LIST).body())
                                    .getJsonArray("endpoints")
                                    .size()
                            == count);
        }
    }
}
