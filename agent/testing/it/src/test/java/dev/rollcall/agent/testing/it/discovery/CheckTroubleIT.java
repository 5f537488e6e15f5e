package dev.rollcall.agent.testing.it.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that local problems of an agent do not change the status of a healthy service. */
@LongTest
class CheckTroubleIT {
    private static final int FEW_FILES = 200;
    private static final String INCONCLUSIVE = "rollcall_inconclusive_probes_total";

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path directory;

    private final AtomicInteger status = new AtomicInteger(200);

    @SuppressWarnings("NullAway.Init")
    private HttpServer service;

    @BeforeEach
    void serve() throws IOException {
        service = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        service.createContext("/", exchange -> {
            exchange.sendResponseHeaders(status.get(), -1);
            exchange.close();
        });
        service.start();
    }

    @AfterEach
    void stop() {
        service.stop(0);
    }

    /** Without free descriptors, the agent cannot open the file that contains {@code localhost}. */
    @ParameterizedTest
    @ValueSource(strings = {"127.0.0.1", "localhost"})
    void keepsStatusWithoutFileDescriptors(String host) throws Exception {
        try (AgentProcess agent = agent(host)) {
            agent.start();
            AgentMonitor vitals = new AgentMonitor(agent.clientPort());
            awaitStatus(vitals, "passing");
            assertEquals(0, vitals.metric(INCONCLUSIVE));
            // The connection of this client stays open; the agent gets no other descriptor.
            limitFiles(agent, 16);
            Await.until("checks cannot run", () -> check(vitals).getString("problem") != null);
            status.set(503);
            double before = vitals.metric(INCONCLUSIVE);
            Await.until(
                    "more inconclusive probes than the critical threshold",
                    () -> vitals.metric(INCONCLUSIVE) > before + 5);
            assertEquals("passing", check(vitals).getString("status"));
            assertTrue(String.valueOf(view(vitals).getString("checkProblem")).contains("Too many open files"));
            limitFiles(agent, 10_000);
            awaitStatus(vitals, "critical");
            Await.until("the recovery is logged", () -> lines(agent, "health checks run again") == 1);
            assertEquals(1, lines(agent, "health checks cannot be run"), agent.log());
        }
    }

    @Test
    void reservesFileDescriptorsForChecks() throws Exception {
        List<Socket> idleClients = Collections.synchronizedList(new ArrayList<>());
        try (AgentProcess agent = agent("127.0.0.1", "prlimit", "--nofile=" + FEW_FILES)) {
            agent.start();
            AgentMonitor vitals = new AgentMonitor(agent.clientPort());
            awaitStatus(vitals, "passing");
            assertEquals(1, lines(agent, "the limit of " + FEW_FILES + " open files"), agent.log());
            IntStream.range(0, 8 * FEW_FILES).parallel().forEach(i -> idleClients.add(connect(agent.clientPort())));
            Await.until(
                    "connections are refused", () -> vitals.metric("rollcall_client_connections_refused_total") > 0);
            status.set(503);
            awaitStatus(vitals, "critical");
            assertEquals(0, vitals.metric(INCONCLUSIVE));
            assertEquals(0, lines(agent, "Too many open files"), agent.log());
        } finally {
            for (Socket socket : idleClients) {
                socket.close();
            }
        }
    }

    private static Socket connect(int port) {
        try {
            return new Socket(InetAddress.getLoopbackAddress(), port);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private AgentProcess agent(String host, String... program) {
        String port = Integer.toString(service.getAddress().getPort());
        return AgentProcess.singleVoter("n1", directory)
                .under(
                        List.of(program),
                        Map.of(
                                "ROLLCALL_APP_NAME",
                                "web",
                                "ROLLCALL_APP_PORT",
                                port,
                                "ROLLCALL_APP_CHECK",
                                "http://" + host + ":" + port + "/",
                                "ROLLCALL_APP_CHECK_INTERVAL",
                                "50ms"));
    }

    private static void awaitStatus(AgentMonitor vitals, String expected) {
        Await.until(
                "the service is " + expected,
                () -> check(vitals).getString("status").equals(expected));
    }

    private static JsonObject check(AgentMonitor vitals) throws IOException, InterruptedException {
        return view(vitals)
                .getJsonArray("services")
                .getJsonObject(0)
                .getJsonArray("checks")
                .getJsonObject(0);
    }

    private static JsonObject view(AgentMonitor vitals) throws IOException, InterruptedException {
        return new JsonObject(vitals.get("/v1/agent").body());
    }

    private static long lines(AgentProcess agent, String text) {
        return agent.log().lines().filter(line -> line.contains(text)).count();
    }

    private static void limitFiles(AgentProcess agent, int soft) throws IOException, InterruptedException {
        Process prlimit = new ProcessBuilder("prlimit", "--pid=" + agent.pid(), "--nofile=" + soft + ":")
                .inheritIO()
                .start();
        assertEquals(0, prlimit.waitFor());
    }
}
