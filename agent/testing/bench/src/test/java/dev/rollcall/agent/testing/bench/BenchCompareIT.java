package dev.rollcall.agent.testing.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.JvmOnly;
import dev.rollcall.agent.testing.it.LongTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the loads of {@code rollcall bench compare} in minimal sizes. Every row must have figures for both servers. The other
 * rows are in {@link BenchEventsIT} and {@link BenchFootprintIT}, so that they rotate separately.
 */
@LongTest
@JvmOnly("the command bench")
class BenchCompareIT {
    @Test
    void printsEveryLoad(@TempDir Path directory) throws IOException, InterruptedException {
        List<String> rows = compare(directory, "put,range,txn,mixed,lease-keepalive,watch,cold");
        for (int nodes : List.of(1, 3)) {
            assertRows(
                    rows,
                    nodes,
                    "put, 1 client",
                    "put, 16 clients",
                    "put, 100 clients",
                    "put, 1,000 clients",
                    "range, serializable",
                    "range, linearizable",
                    "txn of 2 puts",
                    "75 % linearizable range",
                    "lease keepalive",
                    "watch: 1 writer",
                    "cold: the first 40 puts",
                    "cold: the next 40 puts");
        }
    }

    /** Measures the rows of {@code --only}, checks that they are complete and leave no data, and returns them. */
    static List<String> compare(Path directory, String only) throws IOException, InterruptedException {
        Program.assume("etcd");
        Path data = Files.createDirectory(directory.resolve("data"));
        List<String> command = new ArrayList<>(AgentProcess.rollcall());
        command.addAll(
                List.of("bench", "compare", "--etcd", etcd(), "--rollcall", launcher(directory), "--only", only));
        command.addAll(List.of(
                "--rounds", "1", "--warm-up", "200", "--key-space", "1000", "--scale", "0.01", "--trials", "1"));
        command.add("--store-keys=3000");
        command.addAll(List.of("--keys", "2000", "--leases", "50", "--dir", data.toString(), "-w", "markdown"));
        List<String> rows = Program.run(0, command)
                .lines()
                .filter(line -> line.matches("\\| \\d .*"))
                .toList();
        for (String row : rows) {
            assertTrue(row.contains("client role") || (!row.contains("NaN") && !row.contains(" - · ")), row);
        }
        try (Stream<Path> left = Files.list(data)) {
            assertEquals(List.of(), left.toList());
        }
        return rows;
    }

    static void assertRows(List<String> rows, int nodes, String... expected) {
        for (String what : expected) {
            assertTrue(has(rows, nodes, what), () -> what + " is missing:\n" + String.join("\n", rows));
        }
    }

    private static boolean has(List<String> rows, int nodes, String what) {
        return rows.stream().anyMatch(row -> row.startsWith("| " + nodes + " | ") && row.contains(what));
    }

    /** Path of the installed etcd. */
    static String etcd() {
        return Arrays.stream(System.getenv("PATH").split(":", -1))
                .map(directory -> Path.of(directory, "etcd"))
                .filter(Files::isExecutable)
                .findFirst()
                .orElseThrow()
                .toString();
    }

    /** A minimal launcher. The real one would trigger a build of the checkout that is being built. */
    static String launcher(Path directory) throws IOException {
        Path launcher = directory.resolve("rollcall");
        Files.writeString(launcher, "#!/bin/sh\nexec '" + String.join("' '", AgentProcess.rollcall()) + "' \"$@\"\n");
        Files.setPosixFilePermissions(launcher, PosixFilePermissions.fromString("rwx------"));
        return launcher.toString();
    }
}
