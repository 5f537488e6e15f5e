package dev.rollcall.agent.join;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.agent.store.PrivateField;
import dev.rollcall.storage.api.Member;
import dev.rollcall.storage.api.MemberListResponse;
import java.util.Collections;
import org.junit.jupiter.api.Test;

class MemberDiscoveryTest {
    @Test
    void spreadGrowsWithTheAgentsAndOutlastsARestartOfTheMembers() {
        assertEquals(0, MemberDiscovery.spreadMs(MemberListResponse.getDefaultInstance(), 0));
        assertEquals(0, MemberDiscovery.spreadMs(threeMembersWith(60), 0));
        assertEquals(4_800, MemberDiscovery.spreadMs(threeMembersWith(200), 0));
        assertEquals(40_000, MemberDiscovery.spreadMs(threeMembersWith(Long.MAX_VALUE), 0));
        assertEquals(22_500, MemberDiscovery.spreadMs(threeMembersWith(1), 30_000));
    }

    private static MemberListResponse threeMembersWith(long watchStreams) {
        return MemberListResponse.newBuilder()
                .addAllMembers(Collections.nCopies(3, Member.getDefaultInstance()))
                .setUnknownFields(PrivateField.WATCH_STREAMS.with(watchStreams))
                .build();
    }
}
