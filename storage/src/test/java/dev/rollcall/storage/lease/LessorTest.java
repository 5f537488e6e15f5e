package dev.rollcall.storage.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.storage.row.LeaseRow;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Lease timers, tick by tick. */
class LessorTest {
    private static final int SECOND = Lessor.TICKS_PER_SECOND;

    private final LeaseTable table = new LeaseTable();
    private final Lessor lessor = new Lessor(table);

    @Test
    void expiresAfterFullTtl() {
        grant(1, 2);
        lessor.becomeLeader(5);
        assertEquals(5, lessor.term());
        assertEquals(List.of(), ticks(2 * SECOND));
        assertEquals(List.of(1L), ticks(1));
        assertEquals(OptionalLong.of(0), lessor.remainingTicks(1));
        assertEquals(List.of(), ticks(10));
        assertEquals(OptionalLong.of(-10), lessor.remainingTicks(1));
    }

    @Test
    void renewalRestoresFullTtl() {
        grant(1, 2);
        lessor.becomeLeader(5);
        for (int i = 0; i < 5; i++) {
            assertEquals(List.of(), ticks(2 * SECOND - 1));
            assertEquals(2, lessor.renew(1));
        }
        assertEquals(List.of(), ticks(2 * SECOND));
        assertEquals(List.of(1L), ticks(1));
    }

    @Test
    void instancesExpireOneTtlAfterTheQueuesAreEmpty() {
        lessor.becomeLeader(5);
        agents(1_001);
        grant(2_000, 2);
        lessor.agentsWaiting();
        assertEquals(List.of(2_000L), ticks(3 * SECOND), "only the lease without instances");
        lessor.revoked(2_000);
        table.remove(2_000);
        lessor.expiryDone();
        for (int second = 0; second < 30; second++) {
            assertEquals(List.of(), ticks(SECOND));
            lessor.agentsWaiting();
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
        assertEquals(750, table.countWithInstances());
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
            lessor.agentsWaiting();
            assertEquals(List.of(), ticks(SECOND));
        }
        lessor.agentsWaiting();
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
        assertEquals(Map.of(), lessor.takeNotices(), "a lease without instances has no agent");
        ticks(SECOND / 6);
        assertEquals(Map.of(1L, true), lessor.takeNotices());
        assertEquals(Map.of(), lessor.takeNotices());
        ticks(4 * SECOND);
        assertEquals(Map.of(1L, true), lessor.takeNotices(), "repeated before it ends");
        lessor.renew(1);
        assertEquals(Map.of(1L, false), lessor.takeNotices());
    }

    @Test
    void closedConnectionMakesAnAgentMissingAndLeavesItsLease() {
        agents(1);
        lessor.becomeLeader(5);
        lessor.disconnected(1);
        lessor.disconnected(77);
        assertEquals(Map.of(1L, true), lessor.takeNotices());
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
        lessor.memberGone(-7);
        assertEquals(Map.of(own, true), lessor.takeNotices());
    }

    @Test
    void programThatRenewsRarelyIsMissingOnlyOnce() {
        agents(1);
        lessor.becomeLeader(5);
        ticks(8 * SECOND);
        lessor.renew(1);
        lessor.takeNotices();
        for (int i = 0; i < 5; i++) {
            ticks(8 * SECOND);
            lessor.renew(1);
            assertEquals(Map.of(), lessor.takeNotices());
        }
    }

    @Test
    void hundredsOfMissingAgentsCauseFewNotices() {
        lessor.becomeLeader(5);
        agents(500);
        LongStream.rangeClosed(1, 500).forEach(lessor::disconnected);
        assertEquals(32, lessor.takeNotices().size());
        ticks(9 * SECOND);
        assertEquals(32 + 4 * 8, lessor.takeNotices().size(), 4);
    }

    @Test
    void noRenewalIsOverdueWhileAgentsWaitForTheVoters() {
        lessor.becomeLeader(5);
        agents(500);
        for (int second = 0; second < 9; second++) {
            lessor.agentsWaiting();
            ticks(SECOND);
        }
        assertEquals(Map.of(), lessor.takeNotices());
    }

    private void agents(int count) {
        for (long id = 1; id <= count; id++) {
            grant(id, 10);
            table.attach(id, ("rollcall/instances/web/" + id).getBytes(StandardCharsets.US_ASCII));
        }
    }

    @Test
    void listsLeasesByExpiry() {
        grant(1, 9);
        lessor.becomeLeader(5);
        grant(2, 5);
        grant(3, 7);
        assertEquals(List.of(2L, 3L, 1L), table.idsByExpiry());
        ticks(3 * SECOND);
        lessor.renew(2);
        assertEquals(List.of(3L, 2L, 1L), table.idsByExpiry());
    }

    @Test
    void onlyALeaderRenewsAndExpires() {
        grant(1, 2);
        assertFalse(lessor.leading());
        assertEquals(Lessor.NOT_LEADING, lessor.renew(1));
        assertEquals(List.of(), ticks(10 * SECOND));
        lessor.becomeLeader(5);
        ticks(SECOND);
        lessor.resign();
        assertEquals(List.of(), ticks(10 * SECOND));
        assertEquals(0, lessor.term());
        assertEquals(OptionalLong.empty(), lessor.remainingTicks(1));
    }

    @Test
    void newLeaderRestoresFullTtl() {
        grant(1, 2);
        lessor.becomeLeader(5);
        ticks(2 * SECOND);
        lessor.becomeLeader(6);
        assertEquals(List.of(), ticks(2 * SECOND));
        assertEquals(List.of(1L), ticks(1));
    }

    @Test
    void expiringLeaseIsNotRenewedUntilExpiryIsDone() {
        grant(1, 1);
        lessor.becomeLeader(5);
        assertEquals(List.of(1L), ticks(SECOND + 1));
        assertEquals(Lessor.EXPIRING, lessor.renew(1));
        assertEquals(List.of(), ticks(SECOND));
        lessor.expiryDone();
        assertEquals(1, lessor.renew(1));
        assertEquals(List.of(), ticks(SECOND));
        assertEquals(List.of(1L), ticks(1));
    }

    @Test
    void retriesExpiryThatWasNotApplied() {
        grant(1, 1);
        lessor.becomeLeader(5);
        ticks(SECOND + 1);
        lessor.expiryDone();
        assertEquals(List.of(), ticks(Lessor.RETRY_TICKS - 1));
        assertEquals(List.of(1L), ticks(1));
        lessor.revoked(1);
        table.remove(1);
        lessor.expiryDone();
        assertEquals(List.of(), ticks(10 * SECOND));
        assertEquals(Lessor.UNKNOWN, lessor.renew(1));
    }

    @Test
    void leaseGrantedAgainDuringExpiryHasNewTimer() {
        grant(1, 1);
        lessor.becomeLeader(5);
        ticks(SECOND + 1);
        lessor.revoked(1);
        table.remove(1);
        grant(1, 3);
        lessor.expiryDone();
        assertEquals(OptionalLong.of(3L * SECOND + 1), lessor.remainingTicks(1));
        assertEquals(3, lessor.renew(1));
    }

    @Test
    void limitsLeasesPerExpiry() {
        for (long id = 1; id <= LeaseExpiry.MAX_LEASES + 10; id++) {
            grant(id, 1);
        }
        lessor.becomeLeader(5);
        assertEquals(LeaseExpiry.MAX_LEASES, ticks(SECOND + 1).size());
        assertEquals(List.of(), ticks(10));
        applied(LeaseExpiry.MAX_LEASES);
        assertEquals(10, ticks(1).size());
    }

    @Test
    void limitsKeysPerExpiryUnlessFirstLeaseHasMore() {
        grant(1, 1);
        attach(1, Lessor.EXPIRY_BATCH_KEYS + 100);
        grant(2, 1);
        attach(2, Lessor.EXPIRY_BATCH_KEYS - 1);
        grant(3, 1);
        attach(3, 2);
        lessor.becomeLeader(5);
        assertEquals(List.of(1L), ticks(SECOND + 1));
        lessor.expiryDone();
        assertEquals(List.of(2L), ticks(SECOND));
        lessor.expiryDone();
        assertEquals(List.of(3L), ticks(2 * SECOND));
    }

    @Test
    void throttlesMassExpiry() {
        lessor.becomeLeader(5);
        int leases = Lessor.EXPIRY_BURST_KEYS + 10 * Lessor.EXPIRY_KEYS_PER_TICK;
        for (long id = 1; id <= leases; id++) {
            grant(id, 1);
        }
        ticks(SECOND);
        int expired = 0;
        int ticks = 0;
        while (expired < leases) {
            int now = lessor.tick().size();
            ticks++;
            expired += now;
            applied(expired);
            assertTrue(
                    expired <= Lessor.EXPIRY_BURST_KEYS + ticks * Lessor.EXPIRY_KEYS_PER_TICK,
                    expired + " after " + ticks);
        }
        assertTrue(ticks <= 11, "slower than the limit: " + ticks);
    }

    @Test
    void throttleCountsKeysOfLease() {
        lessor.becomeLeader(5);
        grant(1, 1);
        attach(1, 2 * Lessor.EXPIRY_BURST_KEYS);
        grant(2, 1);
        assertEquals(List.of(1L), ticks(SECOND + 1));
        lessor.expiryDone();
        int debt = Lessor.EXPIRY_BURST_KEYS / Lessor.EXPIRY_KEYS_PER_TICK;
        assertEquals(List.of(), ticks(debt));
        assertEquals(1, lessor.renew(2));
        ticks(SECOND);
        assertEquals(OptionalLong.of(1), lessor.remainingTicks(2));
    }

    @Test
    void spreadsExpiryAfterElection() {
        int leases = 3 * Lessor.LEASES_PER_SECOND_AFTER_ELECTION;
        for (long id = 1; id <= leases; id++) {
            grant(id, 2);
        }
        lessor.becomeLeader(5);
        int expired = 0;
        for (int second = 0; second < 5; second++) {
            int inSecond = 0;
            for (int tick = 0; tick < SECOND; tick++) {
                int now = lessor.tick().size();
                inSecond += now;
                if (now > 0) {
                    expired += now;
                    applied(expired);
                }
            }
            assertTrue(inSecond <= Lessor.LEASES_PER_SECOND_AFTER_ELECTION);
        }
        assertEquals(leases, expired + lessor.tick().size());
    }

    @Test
    void startsManyTimersInStepsThatCountFromTheElection() {
        long last = 5L * Lessor.TIMERS_PER_TICK;
        LongStream.rangeClosed(1, last).forEach(id -> grant(id, id > last - 3 ? 2 : 60));
        lessor.becomeLeader(5);
        assertEquals(0, table.existing(last).deadline);
        ticks(1);
        assertEquals(2, lessor.renew(last - 1));
        lessor.revoked(last - 2);
        table.remove(last - 2);
        assertEquals(List.of(), ticks(2 * SECOND - 1));
        assertEquals(List.of(last), ticks(1));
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

    /** Revokes all leases up to this id and completes the expiry. */
    private void applied(long upTo) {
        for (long id = 1; id <= upTo; id++) {
            if (table.contains(id)) {
                lessor.revoked(id);
                table.remove(id);
            }
        }
        lessor.expiryDone();
    }

    /** Ids of leases that expire within this number of ticks. */
    private List<Long> ticks(int count) {
        List<Long> ids = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            lessor.tick().forEach(item -> ids.add(item.leaseId()));
        }
        return ids;
    }
}
