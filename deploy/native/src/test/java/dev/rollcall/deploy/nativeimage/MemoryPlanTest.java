package dev.rollcall.deploy.nativeimage;

import static dev.rollcall.deploy.nativeimage.MemoryPlan.MIB;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.deploy.nativeimage.Invocation.Role;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class MemoryPlanTest {
    private static MemoryPlan plan(Role role, long mib, String options) {
        return MemoryPlan.of(role, mib * MIB, JavaOptions.parse(options));
    }

    @Test
    void leavesRoomBesideHeapAndBuffersAtEachLimit() {
        for (Role role : List.of(Role.CLIENT, Role.EITHER, Role.VOTER)) {
            for (long mib = role == Role.VOTER ? 96 : 48; mib < 20_000; mib++) {
                MemoryPlan plan = plan(role, mib, "");
                assertTrue(plan.maxHeap() + plan.direct() <= (mib - 12) * MIB, role + " with " + mib + " MiB: " + plan);
                assertTrue(plan.minYoung() <= plan.maxYoung() && plan.maxYoung() < plan.maxHeap() / 4, plan.toString());
            }
        }
    }

    @Test
    void refusesTooLittleMemoryUnlessTheUserSizesTheHeap() {
        assertEquals(
                "a voter needs 96 MiB of memory, but its limit is 64 MiB",
                assertThrows(IllegalArgumentException.class, () -> plan(Role.VOTER, 1_000, "-XX:MaxRAM=64M"))
                        .getMessage());
        assertEquals(20 * MIB, plan(Role.VOTER, 64, "-Xmx1g -Xmx20m\r").maxHeap());
    }

    @Test
    void refusesInvalidSizes() {
        for (String option : List.of("-Xmx", "-Xmx64", "-Xmx64MB", "-Xmn-1m", "-Xms9999999999999g")) {
            assertTrue(assertThrows(IllegalArgumentException.class, () -> JavaOptions.parse(option))
                    .toString()
                    .contains(option));
        }
    }

    @Test
    void namesOptionsOfAJvmWithoutTheirValues() {
        JavaOptions options = JavaOptions.parse(" -Da=b=c -javaagent:x.jar=secret");
        assertEquals(Map.of("a", "b=c"), options.properties());
        assertEquals(List.of("-javaagent:x.jar"), options.unsupported());
    }

    @Test
    void findsTheRoleInArgumentsAndVariables() {
        Map.of(
                        "agent",
                        Role.VOTER,
                        "--join a",
                        Role.CLIENT,
                        "agent -join=a --role AUTO",
                        Role.EITHER,
                        "--config-file f",
                        Role.EITHER,
                        "run --join a -- x",
                        Role.COMMAND,
                        "agent --help",
                        Role.COMMAND)
                .forEach((line, role) ->
                        assertEquals(role, new Invocation(List.of(line.split(" ", -1)), Map.of()).role(), line));
        assertEquals(Role.CLIENT, new Invocation(List.of(), Map.of("ROLLCALL_JOIN", "a")).role());
        assertEquals(Role.COMMAND, new Invocation(List.of(), Map.of()).role());
    }
}
