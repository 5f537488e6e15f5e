package dev.rollcall.agent.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class OpenFileLimitTest {
    @Test
    void parsesSoftLimit() {
        String limits = """
                Limit                     Soft Limit           Hard Limit           Units
                Max processes             unlimited            unlimited            processes
                Max open files            1024                 524288               files
                """;
        assertEquals(1_024, OpenFileLimit.parse(limits));
        assertEquals(
                Long.MAX_VALUE,
                OpenFileLimit.parse(limits.replace("1024  ", "unlimited").replace("524288", "unlimited")));
    }

    @Test
    void reservesDescriptorsByRole() {
        OpenFileLimit voter = OpenFileLimit.of(20_000, ConfiguredRole.VOTER, 10);
        assertEquals(20_000 - voter.reserved(), voter.clientConnections());
        assertTrue(OpenFileLimit.of(20_000, ConfiguredRole.CLIENT, 10).reserved() < voter.reserved());
        assertNull(voter.warning());
    }

    @Test
    void warnsAboutLowLimit() {
        OpenFileLimit low = OpenFileLimit.of(256, ConfiguredRole.VOTER, 1);
        assertEquals(32, low.clientConnections());
        assertNotNull(low.warning());
    }
}
