package dev.rollcall.agent.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.process.cluster.AutopilotIT;
import dev.rollcall.agent.process.cluster.ClusterCrashIT;
import dev.rollcall.agent.process.disk.PowerLossIT;
import dev.rollcall.agent.process.etcd.EtcdDifferentialIT;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LongTestSampleTest {
    private static final List<Class<?>> ALL = LongTestSample.all();

    @ParameterizedTest
    @ValueSource(longs = {0, 3, 32_766, 365_235_959, -2})
    void tenConsecutiveSeedsCoverAllTests(long first) {
        Set<Class<?>> covered = new HashSet<>();
        for (long seed = first; seed < first + 10; seed++) {
            List<Class<?>> selected = LongTestSample.rotation(ALL, seed);
            assertTrue(selected.size() < ALL.size() / 2, selected::toString);
            covered.addAll(selected);
        }
        assertEquals(Set.copyOf(ALL), covered);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 1, 2, 3, 4, 5, 6, 7, 8, 9})
    void everySeedSelectsTheTestsOfSafety(long seed) {
        List<Class<?>> selected = LongTestSample.rotation(ALL, seed);
        assertTrue(
                selected.containsAll(
                        List.of(PowerLossIT.class, ClusterCrashIT.class, AutopilotIT.class, EtcdDifferentialIT.class)),
                selected::toString);
    }
}
