package dev.rollcall.agent.testing.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.JvmOnly;
import dev.rollcall.agent.testing.it.LongTest;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests {@code rollcall bench compare} when a server or the command itself is killed: the existing results must be reported.
 */
@LongTest
@JvmOnly("the command bench")
class InterruptedCompareIT {
    private static final int TIMEOUT_S = 120;

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    @SuppressWarnings("NullAway.Init")
    private Path data;

    @BeforeEach
    void requireEtcd() throws IOException {
        Program.assume("etcd");
        data = Files.createDirectory(directory.resolve("data"));
    }

    private Process start(int rounds) throws IOException {
        List<String> command = new ArrayList<>(AgentProcess.rollcall());
        command.addAll(List.of("bench", "compare", "--etcd", BenchCompareIT.etcd()));
        command.addAll(List.of("--rollcall", BenchCompareIT.launcher(directory)));
        command.addAll(List.of("--nodes", "1", "--only", "put-16,txn", "--rounds", Integer.toString(rounds)));
        command.addAll(List.of("--warm-up", "1000", "--key-space", "1000", "--scale", "0.05"));
        command.addAll(List.of("--dir", data.toString(), "-w", "markdown"));
        return new ProcessBuilder(command)
                .redirectOutput(directory.resolve("report").toFile())
                .start();
    }

    /** Skips output up to this round of a load. */
    private static void awaitRound(BufferedReader progress, String round) throws IOException {
        List<String> lines = new ArrayList<>();
        for (String line = progress.readLine(); line != null; line = progress.readLine()) {
            if (line.startsWith(round)) {
                return;
            }
            lines.add(line);
        }
        throw new AssertionError("no " + round + " in " + lines);
    }

    private List<String> report() throws IOException {
        return Files.readAllLines(directory.resolve("report")).stream()
                .filter(line -> line.startsWith("| 1 | "))
                .toList();
    }

    @Test
    void restartsKilledServerForRemainingRows() throws IOException, InterruptedException {
        Process compare = start(5);
        try (BufferedReader progress = compare.errorReader(StandardCharsets.UTF_8)) {
            awaitRound(progress, "round 2, 1 node(s), put-16, ");
            assertTrue(etcdOf(compare).destroyForcibly());
            List<String> rest = progress.lines().toList();
            assertTrue(compare.waitFor(TIMEOUT_S, TimeUnit.SECONDS));
            assertEquals(1, compare.exitValue(), rest::toString);
            String last = rest.get(rest.size() - 1);
            assertTrue(last.startsWith("rollcall: failed, or with errors: "), last);
        } finally {
            end(compare);
        }
        List<String> rows = report();
        assertEquals(2, rows.size(), rows::toString);
        List<String> failed =
                rows.stream().filter(row -> row.contains("| failed after ")).toList();
        assertEquals(1, failed.size(), rows::toString);
        assertTrue(failed.get(0).contains(" of 5: etcd: member n0 ended with exit code 137"), failed.get(0));
    }

    @Test
    void reportsResultsAfterSignal() throws IOException, InterruptedException {
        Process compare = start(100_000);
        List<ProcessHandle> servers;
        try (BufferedReader progress = compare.errorReader(StandardCharsets.UTF_8)) {
            awaitRound(progress, "round 2, 1 node(s), txn, ");
            servers = compare.descendants().toList();
            // Not SIGINT, which background jobs of a shell ignore.
            Program.run(0, List.of("kill", "-TERM", Long.toString(compare.pid())));
            List<String> rest = progress.lines().toList();
            assertTrue(compare.waitFor(TIMEOUT_S, TimeUnit.SECONDS));
            assertEquals(143, compare.exitValue(), rest::toString);
        } finally {
            end(compare);
        }
        List<String> rows = report();
        assertEquals(2, rows.size(), rows::toString);
        for (String row : rows) {
            assertTrue(row.contains(" of 100000: interrupted"), row);
            assertTrue(row.contains(" : ") && !row.contains("- · -"), row);
        }
        assertEquals(2, servers.size());
        servers.forEach(server -> assertTrue(!server.isAlive(), server.info().toString()));
        try (Stream<Path> left = Files.list(data)) {
            assertEquals(List.of(), left.toList());
        }
    }

    private static ProcessHandle etcdOf(Process compare) {
        return compare.descendants()
                .filter(process -> process.info().command().orElse("").endsWith("etcd"))
                .findFirst()
                .orElseThrow();
    }

    private static void end(Process compare) {
        compare.descendants().forEach(ProcessHandle::destroyForcibly);
        var unused = compare.destroyForcibly();
    }
}
