package dev.rollcall.agent.testing.bench;

import static dev.rollcall.agent.testing.bench.BenchCompareIT.assertRows;

import dev.rollcall.agent.testing.it.JvmOnly;
import dev.rollcall.agent.testing.it.LongTest;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the rows of {@code rollcall bench compare} that measure expiries, failovers and registrations. */
@LongTest
@JvmOnly("the command bench")
class BenchEventsIT {
    @Test
    void printsEveryRow(@TempDir Path directory) throws Exception {
        List<String> rows = BenchCompareIT.compare(directory, "lease-expiry,leader,visible");
        assertRows(rows, 1, "50 leases that expire together");
        assertRows(
                rows,
                3,
                "50 leases that expire together",
                "kill -9 of the leader",
                "leader's machine silent",
                "in a watch at another",
                "another's lookup");
    }
}
