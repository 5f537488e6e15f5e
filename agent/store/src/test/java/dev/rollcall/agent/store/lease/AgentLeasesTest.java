package dev.rollcall.agent.store.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.agent.store.port.DiscoveryKeys;
import dev.rollcall.agent.store.port.OwnLeaseIds;
import dev.rollcall.storage.lease.LeaseExpiry;
import dev.rollcall.storage.lease.LeaseTable;
import dev.rollcall.storage.lease.Lessor;
import dev.rollcall.storage.row.LeaseRow;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** The leases of agents at the leader, tick by tick. */
class AgentLeasesTest {
    private static final int SECOND = Lessor.TICKS_PER_SECOND;

    private final LeaseTable table = new LeaseTable(new DiscoveryKeys()::marks);
    private final Lessor lessor = new Lessor(table);
    private final AgentLeases holders = new AgentLeases(lessor);

    @Test
    void instancesExpireOneTtlAfterTheQueuesAreEmpty() {
        lessor.becomeLeader(5);
        agents(1_001);
        grant(2_000, 2);
        holders.waiting();
        assertEquals(List.of(2_000L), ticks(3 * SECOND), "only the lease without instances");
        lessor.revoked(2_000);
        table.remove(2_000);
        lessor.expiryDone();
        for (int second = 0; second < 30; second++) {
            assertEquals(List.of(), ticks(SECOND));
            holders.waiting();
        }

        assertEquals(List.of(), ticks(10 * SECOND - 1));
        assertEquals(LeaseExpiry.MAX_LEASES, ticks(1).size());
    }

    @Test
    void leaderThatHasHeardFromNoAgentWaitsForThem() {
        agents(1_001);
        lessor.becomeLeader(5);
        assertEquals(List.of(), ticks(25 * SECOND));
        LongStream.rangeClosed(1, 1_000).forEach(lessor::renew);
        assertEquals(List.of(), ticks(6 * SECOND));
        LongStream.rangeClosed(1, 1_000).forEach(lessor::renew);
        assertEquals(List.of(1_001L), ticks(5 * SECOND));
    }

    @Test
    void agentsThatRenewLateAfterAnElectionCountAsWaiting() {
        agents(1_001);
        lessor.becomeLeader(5);
        ticks(6 * SECOND);
        for (long id = 1; id <= 1_000; id++) {
            assertEquals(10, lessor.renew(id));
            assertEquals(List.of(), ticks(3));
        }
        assertEquals(List.of(), ticks(5 * SECOND));
        LongStream.rangeClosed(1, 1_000).forEach(lessor::renew);
        assertEquals(List.of(1_001L), ticks(5 * SECOND));
    }

    @Test
    void usualElectionDelaysNoInstances() {
        agents(750);
        grant(1_000, 60);
        attach(1_000, 1);
        assertEquals(750, table.countMarked());
        lessor.becomeLeader(5);
        ticks(3 * SECOND);
        LongStream.rangeClosed(251, 750).forEach(lessor::renew);
        assertEquals(250, ticks(7 * SECOND + 1).size());
    }

    @Test
    void queueThatNeverEmptiesDelaysInstancesForALimitedTime() {
        agents(250);
        lessor.becomeLeader(5);
        for (int second = 0; second < 24; second++) {
            holders.waiting();
            assertEquals(List.of(), ticks(SECOND));
        }
        holders.waiting();
        assertEquals(250, ticks(SECOND).size());
    }

    @Test
    void agentIsMissingFromAnOverdueRenewalUntilItsNextOne() {
        agents(1);
        grant(2, 10);
        lessor.becomeLeader(5);
        ticks(3 * SECOND + SECOND / 2);
        lessor.renew(1);
        ticks(4 * SECOND);
        assertEquals(Map.of(), holders.takeNotices(), "a lease without instances has no agent");
        ticks(SECOND / 6);
        assertEquals(Map.of(1L, true), holders.takeNotices());
        assertEquals(Map.of(), holders.takeNotices());
        ticks(4 * SECOND);
        assertEquals(Map.of(1L, true), holders.takeNotices(), "repeated before it ends");
        lessor.renew(1);
        assertEquals(Map.of(1L, false), holders.takeNotices());
    }

    @Test
    void closedConnectionMakesAnAgentMissingAndLeavesItsLease() {
        agents(1);
        lessor.becomeLeader(5);
        holders.disconnected(1);
        holders.disconnected(77);
        assertEquals(Map.of(1L, true), holders.takeNotices());
        assertEquals(List.of(), ticks(10 * SECOND));
        assertEquals(List.of(1L), ticks(1));
    }

    @Test
    void agentOfAMemberIsMissingWhenThatMemberIsGone() {
        agents(1);
        long own = OwnLeaseIds.of(-7, 99);
        for (long id : List.of(own, OwnLeaseIds.of(-6, 0))) {
            grant(id, 10);
            table.attach(id, ("rollcall/instances/web/" + id).getBytes(StandardCharsets.US_ASCII));
        }
        lessor.becomeLeader(5);
        holders.memberGone(-7);
        assertEquals(Map.of(own, true), holders.takeNotices());
    }

    @Test
    void programThatRenewsRarelyIsMissingOnlyOnce() {
        agents(1);
        lessor.becomeLeader(5);
        ticks(8 * SECOND);
        lessor.renew(1);
        holders.takeNotices();
        for (int i = 0; i < 5; i++) {
            ticks(8 * SECOND);
            lessor.renew(1);
            assertEquals(Map.of(), holders.takeNotices());
        }
    }

    @Test
    void hundredsOfMissingAgentsCauseFewNotices() {
        lessor.becomeLeader(5);
        agents(500);
        LongStream.rangeClosed(1, 500).forEach(holders::disconnected);
        assertEquals(32, holders.takeNotices().size());
        ticks(9 * SECOND);
        assertEquals(32 + 4 * 8, holders.takeNotices().size(), 4);
    }

    @Test
    void noRenewalIsOverdueWhileAgentsWaitForTheVoters() {
        lessor.becomeLeader(5);
        agents(500);
        for (int second = 0; second < 9; second++) {
            holders.waiting();
            ticks(SECOND);
        }
        assertEquals(Map.of(), holders.takeNotices());
    }

    private void agents(int count) {
        for (long id = 1; id <= count; id++) {
            grant(id, 10);
            table.attach(id, ("rollcall/instances/web/" + id).getBytes(StandardCharsets.US_ASCII));
        }
    }

    private void grant(long id, long ttlSeconds) {
        LeaseRow row = new LeaseRow(id, ttlSeconds, id);
        table.grant(row);
        lessor.granted(row);
    }

    private void attach(long id, int keys) {
        for (int i = 0; i < keys; i++) {
            table.attach(id, new byte[] {(byte) (i >> 8), (byte) i});
        }
    }

    private List<Long> ticks(int count) {
        List<Long> ids = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            lessor.tick().forEach(item -> ids.add(item.leaseId()));
        }
        return ids;
    }
}
