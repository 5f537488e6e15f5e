package dev.rollcall.agent.testing.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.JvmOnly;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.RealEtcd;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code rollcall bench} against an agent and against etcd. Every load must complete on both. */
@LongTest
@JvmOnly("the command bench")
class BenchIT {
    private static final List<List<String>> LOADS = List.of(
            List.of("put", "--total", "500", "--clients", "20"),
            List.of("range", "--total", "500", "--key-space", "200", "--consistency", "l"),
            List.of("range", "--total", "500", "--key-space", "200", "--consistency", "s"),
            List.of("txn", "--total", "300", "--key-space", "200"),
            List.of("mixed", "--total", "500", "--key-space", "200"),
            List.of("lease-keepalive", "--total", "500", "--clients", "20"),
            List.of("watch", "--total", "20", "--clients", "50"),
            List.of("watch-latency", "--total", "20", "--clients", "50", "--rate", "200"));

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    @Test
    void loadsAgent() throws IOException, InterruptedException {
        try (AgentProcess agent = AgentProcess.singleVoter("n0", directory)) {
            agent.start();
            Await.until("the agent is listening", () -> isListening(agent.clientPort()));
            runLoads(agent.clientPort());
        }
    }

    @Test
    void loadsEtcd() throws IOException, InterruptedException {
        try (RealEtcd etcd = RealEtcd.assume(directory)) {
            runLoads(etcd.port());
        }
    }

    @Test
    void measuresFilteredQueries() throws IOException, InterruptedException {
        String output = runWithOwnServers(directory, "catalog", "--instances", "200,1200");
        assertEquals(
                List.of("| 200 | 1", "| 200 | 25", "| 200 | 1", "| 1,200 | 1", "| 1,200 | 25", "| 1,200 | 3"),
                output.lines()
                        .filter(line -> line.matches("\\| \\d.*"))
                        .map(line -> line.replaceAll("^(\\| [\\d,]+ \\|)[^|]*\\|( \\d+) .*", "$1$2"))
                        .toList(),
                output);
    }

    @Test
    void measuresDns() throws IOException, InterruptedException {
        Program.assume("unbound");
        String output = runWithOwnServers(directory, "dns", "--rounds", "1", "--seconds", "1");
        assertEquals(
                16,
                output.lines().filter(line -> line.matches("\\| \\d.*\\d \\|")).count(),
                output);
    }

    @Test
    void measuresClientAgents() throws IOException, InterruptedException {
        String output = runWithOwnServers(
                directory, "agents", "--agents", "12", "--nodes", "1", "--changes", "3", "--seconds", "1");
        assertTrue(output.contains("| lists that lacked a healthy instance at any time | 0 |"), output);
        assertEquals(
                11,
                output.lines()
                        .filter(line -> line.matches("\\| [^|]+ \\| \\d[^|]* \\|"))
                        .count(),
                output);
    }

    @Test
    void measuresRegistry() throws IOException, InterruptedException {
        String output = runWithOwnServers(directory, "registry", "--instances=300", "--rate=20", "--seconds=12");
        // It outlasts the TTL without an expired lease.
        assertTrue(
                output.lines().anyMatch(line -> line.matches("\\| 20 changes per s \\| \\d+ \\| \\d+ \\| 0 \\|.*")),
                output);
    }

    @Test
    void measuresSidecar() throws IOException, InterruptedException {
        String output = runWithOwnServers(directory, "sidecar", "--instances", "200", "--seconds", "1");
        assertEquals(3, output.lines().filter(line -> line.contains("| all |")).count(), output);
    }

    /** Runs a benchmark that starts its own servers. */
    static String runWithOwnServers(Path directory, String... words) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(AgentProcess.rollcall());
        command.addAll(List.of("bench", words[0], "--rollcall", BenchCompareIT.launcher(directory)));
        command.addAll(List.of(words).subList(1, words.length));
        return Program.run(0, command);
    }

    private static boolean isListening(int port) {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            return socket.isConnected();
        } catch (IOException notYet) {
            return false;
        }
    }

    private static void runLoads(int port) throws IOException, InterruptedException {
        for (List<String> load : LOADS) {
            List<String> command = new ArrayList<>(AgentProcess.rollcall());
            command.add("bench");
            command.addAll(load);
            command.addAll(List.of("--endpoints", "127.0.0.1:" + port, "-w", "json"));
            JsonObject result = new JsonObject(Program.run(0, command));
            boolean watch = load.get(0).startsWith("watch");
            assertEquals(0, result.getLong("failed"), result.encode());
            assertEquals(watch ? 1_000 : Long.parseLong(load.get(2)), result.getLong(watch ? "events" : "operations"));
        }
    }
}
