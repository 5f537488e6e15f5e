package dev.rollcall.agent.testing.it.startup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a blocked log reader does not affect an agent, and that an outage causes few log lines. */
@LongTest
class LogIT {
    private static final int TTL_S = 3;

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    @SuppressWarnings("NullAway.Init")
    private HttpServer service;

    private volatile int serviceStatus = 200;

    @BeforeEach
    void startService() throws IOException {
        service = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        service.createContext("/", exchange -> {
            exchange.sendResponseHeaders(serviceStatus, -1);
            exchange.close();
        });
        service.start();
    }

    @AfterEach
    void stopService() {
        service.stop(0);
    }

    @Test
    void keepsServiceRegisteredWithBlockedLog() throws Exception {
        Path pipe = directory.resolve("pipe");
        assertEquals(0, new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor());
        Process full = new ProcessBuilder("sh", "-c", "exec cat /dev/zero 1<>\"$0\"", pipe.toString()).start();
        int port = TestCluster.ports(1).get(0);
        try (AgentProcess voter = AgentProcess.singleVoter("n1", directory);
                AgentProcess agent = sidecar(voter, port)
                        .under(List.of("sh", "-c", "exec \"$@\" >\"$0\" 2>&1", pipe.toString()), Map.of())) {
            voter.start();
            AgentMonitor store = new AgentMonitor(voter.clientPort());
            store.awaitReady();
            agent.start();
            AgentMonitor sidecar = new AgentMonitor(port);
            awaitEndpoints(store, 1);
            String lease = lease(sidecar);
            long registered = System.nanoTime();
            // Each status change logs a line on the event loop that renews the lease.
            while (System.nanoTime() - registered < TimeUnit.SECONDS.toNanos(2 * TTL_S)) {
                serviceStatus = 500;
                awaitEndpoints(store, 0);
                serviceStatus = 200;
                awaitEndpoints(store, 1);
            }
            assertEquals(lease, lease(sidecar));
            assertEquals(0, agent.terminate());
            assertEquals(
                    0,
                    new JsonObject(store.get("/v1/services/web?all=true").body())
                            .getJsonArray("instances")
                            .size());
        } finally {
            full.destroyForcibly();
        }
    }

    @Test
    void logsOutageOnce() throws Exception {
        int port = TestCluster.ports(1).get(0);
        try (AgentProcess voter = AgentProcess.singleVoter("n1", directory);
                AgentProcess agent = sidecar(voter, port)) {
            voter.start();
            AgentMonitor store = new AgentMonitor(voter.clientPort());
            store.awaitReady();
            agent.start();
            awaitEndpoints(store, 1);
            voter.kill();
            AgentMonitor sidecar = new AgentMonitor(port);
            Await.until("the list is 10 s old", () -> {
                HttpResponse<String> list = sidecar.get("/v1/services/web");
                return list.headers().firstValueAsLong("Age").orElse(0) >= 10;
            });
            voter.start();
            agent.await(
                    "logs the end of the outage",
                    () -> agent.log().contains(" INFO  OutageWatch: outage ended: store, for "));
            List<String> warnings =
                    agent.log().lines().filter(line -> !line.contains(" INFO ")).toList();
            assertTrue(
                    warnings.stream()
                            .anyMatch(line -> line.contains(" WARN  OutageWatch: outage started: store: ")
                                    && line.contains("Connection refused")),
                    agent::log);
            // The endpoint can fail first, and the lease has expired in the meantime.
            assertTrue(warnings.size() <= 3, agent::log);
        }
    }

    private AgentProcess sidecar(AgentProcess voter, int port) {
        return new AgentProcess(
                "sidecar",
                directory,
                List.of(
                        "--name=sidecar",
                        "--join=127.0.0.1:" + voter.clientPort(),
                        "--listen-client-urls=http://127.0.0.1:" + port,
                        "--service=web",
                        "--service-port=" + service.getAddress().getPort(),
                        "--check=http://127.0.0.1:" + service.getAddress().getPort() + "/",
                        "--check-interval=100ms",
                        "--ttl=" + TTL_S + "s",
                        "--drain-delay=100ms"));
    }

    private static void awaitEndpoints(AgentMonitor agent, int count) {
        Await.until(
                count + " endpoints",
                () -> new JsonObject(agent.get("/v1/services/web").body())
                                .getJsonArray("endpoints")
                                .size()
                        == count);
    }

    private static String lease(AgentMonitor agent) throws IOException, InterruptedException {
        return new JsonObject(agent.get("/v1/agent").body())
                .getJsonArray("services")
                .getJsonObject(0)
                .getString("leaseId");
    }
}
