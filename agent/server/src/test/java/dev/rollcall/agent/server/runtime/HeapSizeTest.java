package dev.rollcall.agent.server.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.registry.platform.heap.HeapPool;
import dev.rollcall.registry.platform.heap.PauseLimit;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The size of the heap before and after a load, in a JVM with the collector of an agent. */
class HeapSizeTest {
    @ParameterizedTest
    @CsvSource({"1000, 0, true", "1000, 60, false", "100, 0, false"})
    void growsForALoadAndShrinksAfterItIfThePauseIsShort(String electionMs, String indexMiB, boolean shrinks)
            throws Exception {
        Process jvm = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:+UseSerialGC",
                        "-XX:-ShrinkHeapInSteps",
                        "-Xms32m",
                        "-Xmx512m",
                        "-XX:NewSize=5m",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Load.class.getName(),
                        electionMs,
                        indexMiB)
                .redirectErrorStream(true)
                .start();
        String output = new String(jvm.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, jvm.waitFor(), output);
        String[] sizes =
                output.strip().lines().reduce((first, last) -> last).orElse("").split(" ", 2);
        assertTrue(Long.parseLong(sizes[0]) >= 100, output);
        assertEquals(shrinks, Long.parseLong(sizes[1]) <= 40, output);
    }

    /** Prints the size of its heap in MiB after a full collection under load, and after shrinking. */
    static final class Load {
        public static void main(String[] args) {
            HeapSize heap = Objects.requireNonNull(HeapSize.ofThisProcess());
            PauseLimit.ofThisProcess().setElectionTimeout(Long.parseLong(args[0]));
            HeapPool.ofThisProcess().add(HeapPool.Part.INDEX, () -> Long.parseLong(args[1]) << 20);
            heap.leaveSpace();
            byte[] live = new byte[45 << 20];
            System.gc();
            long loaded = (Runtime.getRuntime().totalMemory() - live.length) >> 20;
            live = null;
            heap.shrink();
            System.out.println(loaded + " " + (Runtime.getRuntime().totalMemory() >> 20));
        }
    }
}
