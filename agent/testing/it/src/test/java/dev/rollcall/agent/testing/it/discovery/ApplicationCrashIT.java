package dev.rollcall.agent.testing.it.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.client.Instance;
import dev.rollcall.client.Rollcall;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.client.fixture.FreePorts;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kills applications that hold a connection to their agent. */
class ApplicationCrashIT {
    private final List<Process> applications = new ArrayList<>();
    private final String port = String.valueOf(FreePorts.next());
    private final Path directory;
    private final AgentProcess agent;
    private final AgentMonitor monitor;
    private final String address;

    ApplicationCrashIT(@TempDir Path directory) {
        this.directory = directory;
        agent = AgentProcess.singleVoter("n1", directory);
        monitor = new AgentMonitor(agent.clientPort());
        address = "127.0.0.1:" + agent.clientPort();
    }

    /** Registers a port with a TTL that no test reaches, and then listens on it. */
    static final class Application {
        private Application() {}

        public static void main(String[] args) throws IOException {
            int port = Integer.parseInt(args[1]);
            Rollcall rollcall = Rollcall.builder().agents(args[0]).build();
            rollcall.register(Instance.of("orders", port).withTtl(Duration.ofHours(1)));
            try (ServerSocket listener = new ServerSocket(port)) {
                while (!listener.isClosed()) {
                    listener.accept().close();
                }
            }
        }
    }

    @BeforeEach
    void startAgent() {
        agent.start();
        monitor.awaitReady();
    }

    @AfterEach
    void close() {
        applications.forEach(Process::destroyForcibly);
        agent.close();
    }

    @Test
    void library() throws Exception {
        String classPath = System.getProperty("java.class.path");
        killAfterRestartOfAgent(
                AgentProcess.javaProgram(), "-cp", classPath, Application.class.getName(), address, port);
    }

    @Test
    void scriptOfTheManual() throws Exception {
        String page = Files.readString(Path.of("../../../docs/reference/health-checks.md"));
        String script = page.substring(page.indexOf("#!/bin/sh")).split("```", 2)[0];
        killAfterRestartOfAgent("sh", "-c", script.replace("8080", port).replace("127.0.0.1:2379", address));
    }

    private void killAfterRestartOfAgent(String... command) throws Exception {
        Process first = start(command);
        agent.signal("ALRM");
        assertEquals(0, agent.awaitExit(), agent::log);
        startAgent();
        awaitConnected();
        for (String text : List.of("as draining", "as critical", "timed out")) {
            assertFalse(agent.log().contains(text), agent::log);
        }
        kill(first);
        kill(start(command));
        assertFalse(agent.log().contains(" ERROR "), agent::log);
    }

    private Process start(String... command) throws IOException {
        Process process = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("application.log").toFile())
                .start();
        applications.add(process);
        awaitConnected();
        return process;
    }

    private void awaitConnected() {
        Await.until("the instance gets traffic", this::getsTraffic);
        Await.until("the application is connected", () -> monitor.metric("rollcall_event_streams") == 1);
    }

    private boolean getsTraffic() throws Exception {
        return monitor.get("/v1/services/orders").body().contains("\"port\":" + port);
    }

    private void kill(Process application) throws Exception {
        application.destroyForcibly().waitFor();
        Await.until(
                "the agent has noticed the crash",
                () -> monitor.get("/v1/services/orders?all=true").body().contains("the process has ended"));
        assertFalse(getsTraffic());
    }
}
