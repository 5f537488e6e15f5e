package dev.rollcall.agent.testing.it.limits;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.InstalledCopy;
import dev.rollcall.agent.testing.it.JvmOnly;
import dev.rollcall.agent.testing.it.LimitedAgent;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.TestCluster;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs a {@link Churn} for half an hour on three voters and two client agents, each with the least memory for a lasting load.
 * What they hold may grow to its limits in the first half. It must be the same in the last two quarters.
 */
@LongTest
@JvmOnly("the live heap is measured with jcmd")
class SoakIT {
    private static final int MINUTES = Integer.getInteger("soak.minutes", 30);
    private static final int ROUNDS_PER_SAMPLE = 60 * Churn.ROUNDS_PER_SECOND;
    private static final int VOTER_MIB = 144;
    private static final int CLIENT_MIB = 128;

    /**
     * The room that the code of the JVM and its archive need. An agent without it stalls in page faults, but only if its own control
     * group is the first to read these files.
     */
    private static final int MAPPED_MIB = 32;

    private static final List<String> NAMES = List.of("voter-0", "voter-1", "voter-2", "holds-all", "holds-used");

    private final List<LimitedAgent> agents = new ArrayList<>();
    private final List<Map<Resource, List<Long>>> samples = new ArrayList<>();

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    private enum Resource {
        LIVE_HEAP_KIB(512),
        /** The heap and the native memory, without mapped files. */
        PRIVATE_MEMORY_KIB(3_072),
        DESCRIPTORS(5),
        THREADS(3),
        METRIC_SERIES(10),
        FILES(1),
        FILE_KIB(4_096);

        /** How much the mean of a quarter may exceed that of the one before. */
        final long tolerance;

        Resource(long tolerance) {
            this.tolerance = tolerance;
        }
    }

    @AfterEach
    void stop() throws IOException {
        for (LimitedAgent agent : agents) {
            agent.close();
        }
    }

    @Test
    void nothingGrowsWithTime() throws Exception {
        int failed = 0;
        try (Churn churn = new Churn(start())) {
            long startNanos = System.nanoTime();
            for (int round = 1; round <= MINUTES * ROUNDS_PER_SAMPLE; round++) {
                LockSupport.parkNanos(
                        startNanos + TimeUnit.SECONDS.toNanos(round) / Churn.ROUNDS_PER_SECOND - System.nanoTime());
                try {
                    churn.round(round);
                    if (round % (ROUNDS_PER_SAMPLE / 3) == 1) {
                        churn.moveLeader();
                    }
                } catch (Exception e) {
                    System.out.println("round " + round + " has failed: " + e);
                    agents.forEach(LimitedAgent::assertHealthy);
                    assertTrue(++failed < 30 + round / 50, "too many rounds have failed");
                }
                if (round % ROUNDS_PER_SAMPLE == 0) {
                    sample(round / ROUNDS_PER_SAMPLE);
                }
            }
        }
        assertEquals(List.of(), growing());
    }

    private List<String> growing() {
        List<String> growing = new ArrayList<>();
        for (int i = 0; i < agents.size(); i++) {
            String name = NAMES.get(i);
            samples.get(i).forEach((resource, values) -> {
                if (mean(values, 3) > mean(values, 2) + resource.tolerance) {
                    growing.add(name + " " + resource + " " + values);
                }
            });
        }
        return growing;
    }

    /** Samples alternate with the compactions, so a median would jump between their two levels. */
    private static double mean(List<Long> values, int quarter) {
        List<Long> part = values.subList(values.size() * quarter / 4, values.size() * (quarter + 1) / 4);
        return part.stream().mapToLong(Long::longValue).average().orElseThrow();
    }

    private List<Integer> start() throws Exception {
        InstalledCopy copy = new InstalledCopy(directory);
        copy.createArchives(directory.resolve("archive.log"));
        List<Integer> ports = TestCluster.ports(NAMES.size());
        List<String> peers =
                TestCluster.ports(TestCluster.VOTERS).stream().map(SoakIT::url).toList();
        String cluster = IntStream.range(0, peers.size())
                .mapToObj(i -> NAMES.get(i) + "=" + peers.get(i))
                .collect(Collectors.joining(","));
        for (int i = 0; i < NAMES.size(); i++) {
            String name = NAMES.get(i);
            List<String> flags = new ArrayList<>(List.of(
                    "--name=" + name,
                    "--data-dir=" + directory.resolve(name),
                    "--listen-client-urls=" + url(ports.get(i))));
            boolean voter = i < peers.size();
            flags.addAll(
                    voter
                            ? List.of(
                                    "--listen-peer-urls=" + peers.get(i),
                                    "--initial-advertise-peer-urls=" + peers.get(i),
                                    "--initial-cluster=" + cluster,
                                    "--auto-compaction-retention=1m")
                            : List.of("--join=" + url(ports.get(0)), "--hold-used-only=" + name.equals("holds-used")));
            agents.add(new LimitedAgent(
                    copy, limitMiB(i), ports.get(i), directory.resolve(name + ".log"), flags.toArray(String[]::new)));
            samples.add(new EnumMap<>(Resource.class));
        }
        agents.forEach(LimitedAgent::awaitReady);
        return ports;
    }

    private static int limitMiB(int agent) {
        return agent < TestCluster.VOTERS ? VOTER_MIB : CLIENT_MIB;
    }

    private static String url(int port) {
        return "http://127.0.0.1:" + port;
    }

    private void sample(int minute) throws IOException, InterruptedException {
        for (int i = 0; i < agents.size(); i++) {
            agents.get(i).assertHealthy();
            StringBuilder line = new StringBuilder("minute " + minute + ", " + NAMES.get(i) + ":");
            for (Resource resource : Resource.values()) {
                long value = measure(resource, agents.get(i), directory.resolve(NAMES.get(i)));
                samples.get(i)
                        .computeIfAbsent(resource, first -> new ArrayList<>())
                        .add(value);
                line.append(' ').append(resource).append(' ').append(value);
            }
            System.out.println(line);
            long privateKiB = measure(Resource.PRIVATE_MEMORY_KIB, agents.get(i), directory);
            assertTrue((privateKiB >> 10) + MAPPED_MIB <= limitMiB(i), () -> "no room for mapped files in " + line);
        }
    }

    private static long measure(Resource resource, LimitedAgent agent, Path data)
            throws IOException, InterruptedException {
        String pid = Long.toString(agent.pid());
        String jcmd = Path.of(AgentProcess.javaProgram()).resolveSibling("jcmd").toString();
        return switch (resource) {
            case LIVE_HEAP_KIB ->
                numberAfter("Total +\\d+", Program.run(0, List.of(jcmd, pid, "GC.class_histogram"))) >> 10;
            case PRIVATE_MEMORY_KIB -> numberAfter("RssAnon:", Files.readString(Path.of("/proc", pid, "status")));
            case DESCRIPTORS -> files(Path.of("/proc", pid, "fd")).count();
            case THREADS -> files(Path.of("/proc", pid, "task")).count();
            case METRIC_SERIES ->
                agent.monitor
                        .get("/metrics")
                        .body()
                        .lines()
                        .filter(line -> !line.startsWith("#"))
                        // The first call of a method can come late, and adds all its buckets and status codes at once.
                        .filter(line -> !line.contains("_bucket{") && !line.contains("grpc_code="))
                        .count();
            case FILES -> files(data).count();
            case FILE_KIB -> files(data).mapToLong(File::length).sum() >> 10;
        };
    }

    private static Stream<File> files(Path directory) {
        return Stream.of(Objects.requireNonNull(directory.toFile().listFiles()));
    }

    private static long numberAfter(String label, String text) {
        Matcher found = Pattern.compile(label + "\\s+(\\d+)").matcher(text);
        assertTrue(found.find(), text);
        return Long.parseLong(found.group(1));
    }
}
