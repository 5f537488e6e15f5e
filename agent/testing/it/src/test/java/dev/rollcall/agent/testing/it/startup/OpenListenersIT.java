package dev.rollcall.agent.testing.it.startup;

import static dev.rollcall.agent.testing.it.Callers.REMOTE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.client.fixture.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A client or peer listener beyond loopback needs TLS or {@code --insecure}. */
class OpenListenersIT {
    private final Path directory;

    OpenListenersIT(@TempDir Path directory) {
        this.directory = directory;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--listen-client-urls=http://0.0.0.0:PORT",
                "--listen-client-http-urls=http://HOST:PORT",
                "--listen-peer-urls=http://HOST:PORT",
                "--initial-cluster=n1=http://HOST:PORT",
                "--join=127.0.0.1:1 --listen-client-urls=http://HOST:PORT",
                "--role=auto --join=HOST:PORT"
            })
    void anOpenListenerEndsTheAgentBeforeItCreatesData(String flags) throws IOException {
        String line = flags.replace("HOST", REMOTE).replace("PORT", Integer.toString(FreePorts.next()));
        try (AgentProcess agent = new AgentProcess("n1", directory, List.of(line.split(" ")))) {
            assertRefused(agent.withArguments("--name=n1", "--data-dir=" + directory.resolve("data")));
            assertEquals(1, agent.log().lines().count(), agent::log);
        }
        assertFalse(Files.exists(directory.resolve("data")));
    }

    @Test
    void anOpenVoterThatLosesTheVariableKeepsItsData() throws IOException {
        Callers callers = new Callers(null);
        try (AgentProcess agent = AgentProcess.singleVoter("n1", directory)) {
            int port = agent.clientPort();
            agent.without("--listen-client-urls").withArguments(callers.listenUrls(port));
            agent.under(List.of(), Map.of("ROLLCALL_INSECURE", "true")).start();
            callers.awaitStatus(200, Who.STRANGER, port, "PUT /v1/kv/colour blue");
            // The next start would recover the log, and so change files.
            agent.kill();
            Map<Path, String> before = files(directory.resolve("n1"));

            assertRefused(agent.under(List.of(), Map.of()));
            assertEquals(before, files(directory.resolve("n1")));

            agent.without("--insecure").withArguments("--insecure").start();
            callers.awaitStatus(200, Who.STRANGER, port, "GET /v1/kv/colour");
        }
    }

    @Test
    void listenersForOnlyDnsOrMetricsNeedNoFlag() throws IOException {
        int dns = FreePorts.next();
        int metrics = FreePorts.next();
        try (AgentProcess agent = AgentProcess.singleVoter("n1", directory)) {
            agent.withArguments(
                            "--dns-listen=" + REMOTE + ":" + dns,
                            "--listen-metrics-urls=http://" + REMOTE + ":" + metrics)
                    .withArguments("--insecure=false")
                    .start();
            new AgentMonitor(agent.clientPort()).awaitReady();
            Callers callers = new Callers(null);
            for (String path : List.of("/metrics", "/health", "/readyz")) {
                callers.awaitStatus(200, Who.STRANGER, metrics, "GET " + path);
            }
            assertEquals(
                    404, callers.send(Who.STRANGER, metrics, "GET /v1/services").statusCode());
            try (Socket connection = new Socket(InetAddress.getByName(REMOTE), dns)) {
                assertTrue(connection.isConnected());
            }
        }
    }

    private static void assertRefused(AgentProcess agent) {
        agent.withArguments("--insecure=false").start();
        assertEquals(2, agent.awaitExit(), agent::log);
        String last = agent.log().lines().reduce("", (earlier, later) -> later);
        assertTrue(last.contains("without TLS") && last.contains("--init") && last.contains("--insecure"), last);
    }

    private static Map<Path, String> files(Path data) throws IOException {
        Map<Path, String> found = new TreeMap<>();
        try (Stream<Path> all = Files.walk(data)) {
            for (Path file : all.toList()) {
                found.put(file, Files.size(file) + " bytes of " + Files.getLastModifiedTime(file));
            }
        }
        return found;
    }
}
