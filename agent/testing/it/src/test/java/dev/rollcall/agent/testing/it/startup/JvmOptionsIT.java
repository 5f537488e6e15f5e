package dev.rollcall.agent.testing.it.startup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.rollcall.agent.testing.it.InstalledCopy;
import dev.rollcall.agent.testing.it.JvmOnly;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.TestCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the user's JVM options override and never contradict those of the launcher. */
@LongTest
@JvmOnly("the options of HotSpot")
class JvmOptionsIT {
    /** Prevents the creation of AppCDS archives, and prints the effective JVM flags. */
    private static final String QUIET = " -Xshare:off -XX:+PrintFlagsFinal";

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    @SuppressWarnings("NullAway.Init")
    private InstalledCopy copy;

    private int starts;

    @BeforeEach
    void install() throws Exception {
        copy = new InstalledCopy(directory);
    }

    @Test
    void acceptsHeapSizes() throws Exception {
        String small = voter("ROLLCALL_JAVA_OPTS", "-Xmx32m");
        assertFlag("MaxHeapSize", 32L << 20, small);
        assertFlag("InitialHeapSize", 16L << 20, small);
        assertFlag("MetaspaceSize", 128L << 20, small); // else new classes cause full collections
        assertFlag(
                "MinHeapSize", 16L << 20, small); // else the heap shrinks after a full collection, and fills again soon
        assertFlag("InitialHeapSize", 3L << 30, voter("JAVA_TOOL_OPTIONS", "-Xms3g"));
        assertFlag("MaxNewSize", 2L << 30, voter("_JAVA_OPTIONS", "-Xmn2g"));
        String client = outputOf(Map.of("JDK_JAVA_OPTIONS", "-XX:MaxHeapSize=24m" + QUIET), "--join=n1:1");
        assertFlag("MaxHeapSize", 24L << 20, client);
        assertFlag("MaxNewSize", 4L << 20, client);
    }

    @Test
    void acceptsSizeFormats() throws Exception {
        // Not a multiple of 1 MiB; the JVM rounds up to its own units.
        client("ROLLCALL_JAVA_OPTS", "-Xms300000k");
        client("_JAVA_OPTIONS", "-XX:InitialHeapSize=300000k");
        voter("ROLLCALL_JAVA_OPTS", "-Xms2500000k");
        assertFlag("InitialHeapSize", 512L << 20, client("JDK_JAVA_OPTIONS", "'-Xms0x20000000'"));
        assertFlag("InitialHeapSize", 512L << 20, client("JAVA_TOOL_OPTIONS", "\"-Xms0512m\""));
        assertFlag("MaxHeapSize", 1L << 40, voter("ROLLCALL_JAVA_OPTS", "-Xmx1t"));
    }

    @Test
    void acceptsMemoryPercentages() throws Exception {
        assertFlag("MaxHeapSize", 256L << 20, client("ROLLCALL_JAVA_OPTS", "-XX:MaxRAM=512m -XX:MaxRAMPercentage=50"));
        assertFlag("MaxHeapSize", 160L << 20, client("JAVA_TOOL_OPTIONS", "-XX:MaxRAM=200m -XX:MinRAMPercentage=80"));
        String both = "-XX:MaxRAM=1000m -XX:MaxRAMPercentage=10 -XX:MinRAMPercentage=80";
        assertFlag("MaxHeapSize", 100L << 20, client("_JAVA_OPTIONS", both));
        assertFlag("UseParallelGC", true, client("ROLLCALL_JAVA_OPTS", "-XX:+AggressiveHeap"));
        assertFlag("UseParallelGC", true, voter("JDK_JAVA_OPTIONS", "-XX:+AggressiveHeap"));
    }

    @Test
    void acceptsOtherCollectors() throws Exception {
        assertFlag("UseG1GC", true, voter("ROLLCALL_JAVA_OPTS", "-XX:+UseG1GC -XX:MaxRAMPercentage=10"));
        assertFlag("UseZGC", true, voter("JAVA_TOOL_OPTIONS", "-XX:+UseZGC -XX:MaxDirectMemorySize=99m"));
        assertFlag("UseEpsilonGC", true, voter("_JAVA_OPTIONS", "-XX:+UnlockExperimentalVMOptions -XX:+UseEpsilonGC"));
    }

    @Test
    void acceptsOptionFiles() throws Exception {
        Path arguments = Files.writeString(directory.resolve("arguments"), "# -Xmx1g\n\"-Xmx48m\" -XX:+UseG1GC\n");
        assertFlag("MaxHeapSize", 48L << 20, voter("ROLLCALL_JAVA_OPTS", "@" + arguments));
        Path options = Files.writeString(directory.resolve("options"), "-Xmx56m\n-XX:+UseG1GC\n");
        assertFlag("MaxHeapSize", 56L << 20, voter("JAVA_TOOL_OPTIONS", "-XX:VMOptionsFile=" + options));
        Path flags = Files.writeString(directory.resolve("flags"), "+UseG1GC\nMaxHeapSize=40m\n");
        assertFlag("MaxHeapSize", 40L << 20, voter("ROLLCALL_JAVA_OPTS", "-XX:Flags=" + flags));
    }

    /** JDK 24 and later warn of libraries that use {@code sun.misc.Unsafe}. */
    @Test
    void newJdkPrintsNoWarning() throws Exception {
        Path jdks = Path.of(System.getProperty("java.home")).getParent();
        Path jdk;
        try (Stream<Path> all = Files.list(jdks)) {
            jdk = all.filter(home -> home.getFileName().toString().matches("\\D*(2[4-9]|[3-9]\\d)(\\D.*)?"))
                    .findFirst()
                    .orElse(null);
        }
        assumeTrue(jdk != null, "install a JDK 24 or later in " + jdks);
        Path log = directory.resolve("log");
        String endpoint = "--endpoints=127.0.0.1:" + TestCluster.ports(1).get(0);
        Process process =
                copy.start(List.of(), Map.of("JAVA_HOME", String.valueOf(jdk)), log, "kv", "get", "k", endpoint);
        assertTrue(process.waitFor(60, TimeUnit.SECONDS));
        assertTrue(Files.readString(log).matches("rollcall: no endpoint available.*\n"), Files.readString(log));
    }

    private String client(String variable, String options) throws Exception {
        return outputOf(Map.of(variable, options + QUIET), "--join=n1:1");
    }

    private String voter(String variable, String options) throws Exception {
        return outputOf(Map.of(variable, options + QUIET), "--name=n1");
    }

    /** Starts an agent with an unknown flag, so that it exits after parsing its flags. */
    private String outputOf(Map<String, String> environment, String flag) throws Exception {
        Path log = directory.resolve("log" + starts++);
        Process process = copy.start(List.of(), environment, log, flag, "--no-such-flag");
        assertTrue(process.waitFor(60, TimeUnit.SECONDS));
        String text = Files.readString(log);
        assertEquals(
                2,
                process.exitValue(),
                () -> environment + ": " + text.lines().limit(20).toList());
        assertTrue(text.contains("unknown flag --no-such-flag"), text);
        return text;
    }

    private static void assertFlag(String name, Object value, String printed) {
        assertTrue(
                printed.lines().anyMatch(line -> line.matches("\\s*\\S+ " + name + " += " + value + " .*")),
                () -> name + " is not " + value + ": "
                        + printed.lines()
                                .filter(line -> line.contains(" " + name + " "))
                                .toList());
    }
}
