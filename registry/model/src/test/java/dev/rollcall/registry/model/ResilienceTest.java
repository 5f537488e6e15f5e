package dev.rollcall.registry.model;

import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class ResilienceTest {
    @Test
    void envoyEjectsAtMostHalfOfASiteBesideAnyStandby() {
        for (int endpoints = 1; endpoints <= 300; endpoints++) {
            for (int standby = 0; standby <= 300; standby++) {
                int ejectable = Resilience.ejectionPercent(endpoints, standby) * (endpoints + standby) / 100;
                String service = endpoints + " endpoints and a standby of " + standby + ": " + ejectable;
                assertTrue(2 * ejectable <= endpoints, service);
                assertTrue(ejectable > 0 || endpoints < 2 || standby > endpoints || endpoints + standby == 3, service);
            }
        }
    }

    @Test
    void aStaticClusterEjectsAtMostHalfOfASiteBesideItsLargestStandby() {
        for (int endpoints = 1; endpoints <= 300; endpoints++) {
            int all = endpoints + Resilience.maxStaticStandby(endpoints);
            assertTrue(2 * (Resilience.STATIC_EJECTION_PERCENT * all / 100) <= endpoints, endpoints + " endpoints");
        }
    }
}
