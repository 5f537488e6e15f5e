package dev.rollcall.storage.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.storage.row.LeaseRow;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Lease timers, tick by tick. */
class LessorTest {
    private static final int SECOND = Lessor.TICKS_PER_SECOND;

    private final LeaseTable table = new LeaseTable(key -> false);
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
