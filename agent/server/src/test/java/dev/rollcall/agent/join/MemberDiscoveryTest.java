package dev.rollcall.agent.join;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.agent.base.store.PrivateField;
import dev.rollcall.storage.api.MemberListResponse;
import org.junit.jupiter.api.Test;

class MemberDiscoveryTest {
    @Test
    void spreadGrowsWithTheAgentsAndOutlastsARestartOfTheMembers() {
        assertEquals(0, MemberDiscovery.spreadMs(MemberListResponse.getDefaultInstance(), 0));
        assertEquals(0, MemberDiscovery.spreadMs(listWith(199), 0));
        assertEquals(4_800, MemberDiscovery.spreadMs(listWith(600), 0));
        assertEquals(40_000, MemberDiscovery.spreadMs(listWith(Long.MAX_VALUE), 0));
        assertEquals(22_500, MemberDiscovery.spreadMs(listWith(1), 30_000));
    }

    private static MemberListResponse listWith(long agents) {
        return MemberListResponse.newBuilder()
                .setUnknownFields(PrivateField.AGENTS.with(agents))
                .build();
    }
}
