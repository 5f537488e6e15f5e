package dev.rollcall.agent.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.api.LoggedLines;
import java.util.List;
import org.junit.jupiter.api.Test;

class OtherDatacentersTest {
    @Test
    void warnsOnceForLimitedNumberOfNames() {
        OtherDatacenters datacenters = new OtherDatacenters("dc1");
        try (LoggedLines log = new LoggedLines(OtherDatacenters.class)) {
            List.of("dc1", "dc2", "dc2").forEach(datacenters);
            assertEquals(1, log.lines().size());
            assertTrue(log.lines().get(0).matches(".* dc2 .* dc1: .*--datacenter"), log.lines()::toString);
            for (int i = 0; i < 1_000; i++) {
                datacenters.accept("other" + i);
            }
            assertEquals(OtherDatacenters.MAX_NAMES, log.lines().size());
        }
    }
}
