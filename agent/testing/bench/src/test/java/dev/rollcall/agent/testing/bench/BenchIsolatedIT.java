package dev.rollcall.agent.testing.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.JvmOnly;
import dev.rollcall.agent.testing.it.LongTest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs Rollcall's side of {@code rollcall bench nacos} and {@code bench sites}, which have networks of their own, in small sizes. */
@LongTest
@JvmOnly("the command bench")
class BenchIsolatedIT {
    @BeforeAll
    static void needsNamespaces() {
        Program.assume("ip");
        Program.assumeNamespaces();
    }

    @Test
    void measuresLookupsAndRegistrations(@TempDir Path directory) throws Exception {
        List.of("wrk", "h2load").forEach(Program::assume);
        String table = BenchIT.runWithOwnServers(directory, "nacos", "--rounds=1", "--seconds=1", "--rest=1");
        assertEquals(6, count(table, "\\| (lookups [^|]+|.* from 1 client): per s \\| [1-9][\\d,]* \\|"), table);
        // On a busy machine, none of many concurrent registrations may end within the second.
        assertEquals(2, count(table, "\\| registrations from \\d+ clients: per s \\| [\\d,]+ \\|"), table);
        assertEquals(2, count(table, "\\| [^|]+ MiB \\| [1-9][\\d,]* \\|"), table);
    }

    @Test
    void measuresTheLinkOfTwoSites(@TempDir Path directory) throws Exception {
        List.of("python3", "curl").forEach(Program::assume);
        assumeTrue(Files.isWritable(Path.of("/dev/net/tun")), "/dev/net/tun is not writable");
        String lines = BenchIT.runWithOwnServers(directory, "sites", "--agents=10", "--window=1", "--instances=150");
        assertEquals(1, count(lines, "10 agents, 5 changes in 1 s: [1-9]\\d* bytes on the link.*"), lines);
        assertEquals(2, count(lines, "first copy of 150 instances, .* [1-9]\\d* bytes on the link"), lines);
    }

    private static long count(String output, String line) {
        return output.lines().filter(each -> each.matches(line)).count();
    }
}
