package dev.rollcall.agent.testing.it;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.client.fixture.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** An agent that the launcher sizes for a memory limit. A cgroup enforces the limit, if one can be created. */
public final class LimitedAgent implements AutoCloseable {
    /** The limit under which a client agent has to pass the floods. */
    public static final int CLIENT_MIB = Integer.getInteger("flood.clientMiB", NativeExecutable.UNDER_TEST ? 64 : 96);

    private static final long START_S = 240;

    public final AgentMonitor monitor;
    private final InstalledCopy copy;
    private final int limitMiB;
    private final Path log;
    private final String[] flags;
    private final @Nullable MemoryGroup group;
    private Process process;

    /** Starts the agent. */
    public LimitedAgent(InstalledCopy copy, int limitMiB, int clientPort, Path log, String... flags)
            throws IOException {
        this.monitor = new AgentMonitor(clientPort);
        this.copy = copy;
        this.limitMiB = limitMiB;
        this.log = log;
        this.flags = flags;
        this.group = MemoryGroup.createOrReport(limitMiB);
        this.process = start();
    }

    private Process start() throws IOException {
        String options = group == null ? "-XX:MaxRAM=" + limitMiB + "m" : "";
        return copy.start(
                group == null ? List.of() : group.command(), Map.of("ROLLCALL_JAVA_OPTS", options), log, flags);
    }

    public long pid() {
        return process.pid();
    }

    public void awaitReady() {
        Await.until("the agent is ready or has ended", START_S, () -> !process.isAlive() || isReady());
        assertHealthy();
    }

    private boolean isReady() throws IOException, InterruptedException {
        return monitor.get("/readyz").statusCode() == 200
                && monitor.get("/v1/services").statusCode() == 200;
    }

    /** Kills the agent and starts it with a new log. */
    public void restart() throws IOException {
        assertHealthy();
        process.destroyForcibly().onExit().join();
        process = start();
        awaitReady();
    }

    /** Checks that the agent runs, and has not survived a lack of memory either. */
    public void assertHealthy() {
        assertTrue(process.isAlive(), () -> this + " has ended with code " + process.exitValue() + ":\n" + lastLines());
        String text = log();
        assertFalse(text.contains("OutOfMemory") || text.contains("OutOfDirectMemory"), this::lastLines);
    }

    public String log() {
        try {
            return Files.readString(log);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public String lastLines() {
        List<String> lines = log().lines().toList();
        return lines.stream().skip(Math.max(0, lines.size() - 40)).collect(Collectors.joining("\n"));
    }

    @Override
    public String toString() {
        return "the agent with " + limitMiB + " MiB";
    }

    @Override
    public void close() throws IOException {
        process.destroyForcibly().onExit().join();
        if (group != null) {
            group.close();
        }
    }
}
