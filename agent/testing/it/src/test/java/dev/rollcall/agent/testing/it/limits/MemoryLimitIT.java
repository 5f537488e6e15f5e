package dev.rollcall.agent.testing.it.limits;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.InstalledCopy;
import dev.rollcall.agent.testing.it.LimitedAgent;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.MemoryGroup;
import dev.rollcall.agent.testing.it.NativeExecutable;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.WatchCreateRequest;
import dev.rollcall.storage.api.WatchRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that the whole process of an agent, not only its heap, stays within a container's memory limit under large values. If
 * no cgroup can be created, the JVM gets the limit as an option and the process's memory is measured.
 */
@LongTest
class MemoryLimitIT {
    private static final long START_S = 240;
    private static final int ROUNDS = 3;
    private static final int CALLS = 30;
    private static final int CONCURRENCY = 12;
    private static final ByteString VALUE = ByteString.copyFrom(new byte[1 << 20]);
    private static final ByteString END = ByteString.copyFromUtf8("flood0");

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    @ParameterizedTest
    @MethodSource("voterLimits")
    void voterStaysWithinLimitUnderLargeValues(int limitMiB, boolean archived) throws Exception {
        List<Integer> ports = TestCluster.ports(2);
        staysWithinLimit(installation(archived), limitMiB, ports.get(0), voterFlags(ports));
    }

    @ParameterizedTest
    @MethodSource("archives")
    void clientAgentStaysWithinLimitUnderLargeValues(boolean archived) throws Exception {
        InstalledCopy copy = installation(archived);
        List<Integer> ports = TestCluster.ports(3);
        Process voter = copy.start(List.of(), Map.of(), directory.resolve("voter.log"), voterFlags(ports));
        try {
            staysWithinLimit(
                    copy,
                    LimitedAgent.CLIENT_MIB,
                    ports.get(2),
                    "--join=127.0.0.1:" + ports.get(0),
                    "--listen-client-urls=http://127.0.0.1:" + ports.get(2));
        } finally {
            voter.destroy();
            assertTrue(voter.waitFor(60, TimeUnit.SECONDS));
        }
    }

    static List<Arguments> voterLimits() {
        return NativeExecutable.UNDER_TEST
                ? List.of(Arguments.of(96, false), Arguments.of(128, false), Arguments.of(256, false))
                : List.of(Arguments.of(120, false), Arguments.of(128, true), Arguments.of(256, true));
    }

    static List<Boolean> archives() {
        return NativeExecutable.UNDER_TEST ? List.of(false) : List.of(false, true);
    }

    /** An agent without an AppCDS archive needs about 20 MiB more. */
    private InstalledCopy installation(boolean archived) throws Exception {
        InstalledCopy copy = new InstalledCopy(directory);
        if (archived) {
            copy.createArchives(directory.resolve("archive.log"));
        }
        return copy;
    }

    private String[] voterFlags(List<Integer> ports) {
        String peer = "http://127.0.0.1:" + ports.get(1);
        return new String[] {
            "--name=n1",
            "--data-dir=" + directory.resolve("data"),
            "--listen-client-urls=http://127.0.0.1:" + ports.get(0),
            "--listen-peer-urls=" + peer,
            "--initial-advertise-peer-urls=" + peer,
            "--initial-cluster=n1=" + peer
        };
    }

    private void staysWithinLimit(InstalledCopy copy, int limitMiB, int port, String... flags) throws Exception {
        try (MemoryGroup group = MemoryGroup.createOrReport(limitMiB)) {
            Path log = directory.resolve("log");
            Process agent = copy.start(
                    group == null ? List.of() : group.command(),
                    group == null ? Map.of("ROLLCALL_JAVA_OPTS", "-XX:MaxRAM=" + limitMiB + "m") : Map.of(),
                    log,
                    flags);
            try {
                AgentMonitor vitals = new AgentMonitor(port);
                Await.until(
                        "the agent is ready",
                        START_S,
                        () -> vitals.get("/readyz").statusCode() == 200);
                load(port, agent, limitMiB, log);
            } finally {
                agent.destroy();
                assertTrue(agent.waitFor(60, TimeUnit.SECONDS));
            }
            assertEquals(0, agent.exitValue(), () -> text(log));
        }
    }

    private static void load(int port, Process agent, int limitMiB, Path log) throws Exception {
        try (Flood flood = new Flood(port, 8);
                MisbehavingClients nonReading = new MisbehavingClients(port, 1, 1 << 20)) {
            for (int i = 0; i < 100; i++) {
                nonReading.send(
                        EtcdMethod.WATCH,
                        WatchRequest.newBuilder()
                                .setCreateRequest(WatchCreateRequest.newBuilder()
                                        .setKey(Flood.key(0))
                                        .setRangeEnd(END))
                                .build());
            }
            int done = 0;
            for (int round = 0; round < ROUNDS; round++) {
                done += flood.calls(
                                CALLS,
                                CONCURRENCY,
                                EtcdMethod.PUT,
                                id -> PutRequest.newBuilder()
                                        .setKey(Flood.key(id % 40))
                                        .setValue(VALUE)
                                        .build())
                        .ok();
                flood.calls(
                        CALLS,
                        CONCURRENCY,
                        EtcdMethod.RANGE,
                        id -> RangeRequest.newBuilder()
                                .setKey(Flood.key(id % 40))
                                .setRangeEnd(END)
                                .setLimit(1 + id % 4)
                                .build());
                assertTrue(agent.isAlive(), () -> "killed; its log: " + text(log));
                long taken = anonymousMiB(agent);
                assertTrue(taken < limitMiB, taken + " MiB of " + limitMiB);
            }
            assertTrue(done > 0, "some writes succeed");
        }
    }

    private static long anonymousMiB(Process process) throws IOException {
        return Files.readAllLines(Path.of("/proc", Long.toString(process.pid()), "status")).stream()
                .filter(line -> line.startsWith("RssAnon:"))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) >> 10)
                .findFirst()
                .orElseThrow();
    }

    private static String text(Path log) {
        try {
            return Files.readString(log);
        } catch (IOException e) {
            return e.toString();
        }
    }
}
