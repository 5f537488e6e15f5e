package dev.rollcall.agent.store.consensus;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.member.MemberRole;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.member.MemberTable;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** Member 1 is the leader, which counts as connected. */
class ChangeChecksTest {
    private final MemberTable table = new MemberTable();
    private final TreeSet<Long> connected = new TreeSet<>();
    private final TreeSet<Long> connectedForLong = new TreeSet<>();
    private final ChangeChecks checks =
            new ChangeChecks(1, table, true, 1, connected::contains, connectedForLong::contains);

    private void voters(long... ids) {
        for (long id : ids) {
            table.put(row(id, "n" + id, MemberRole.VOTER));
            connected.add(id);
            connectedForLong.add(id);
        }
    }

    private void disconnect(long id) {
        connected.remove(id);
        connectedForLong.remove(id);
    }

    private static MemberRow row(long id, String name, MemberRole role) {
        return new MemberRow(id, name, role, List.of("http://m" + id + ":2380"), List.of());
    }

    private static void assertRefused(EtcdError expected, Executable check) {
        EtcdException refusal = assertThrows(EtcdException.class, check);
        assertEquals(expected.text(), refusal.text());
        assertEquals(expected.code(), refusal.code());
    }

    private void add(long id, boolean learner) {
        checks.add(id, List.of("http://m" + id + ":2380"), learner);
    }

    @Test
    void addsMemberToHealthyCluster() {
        voters(1, 2, 3);
        assertDoesNotThrow(() -> add(4, false));
        assertDoesNotThrow(() -> add(4, true));
    }

    @Test
    void addsLearnerOfAutopilotWhileVoterIsDown() {
        voters(1, 2, 3);
        disconnect(3);
        assertRefused(EtcdError.UNHEALTHY, () -> add(4, true));
        assertDoesNotThrow(() -> add(0xA070_0000_0000_0004L, true));
        assertRefused(EtcdError.UNHEALTHY, () -> add(0xA070_0000_0000_0004L, false));
    }

    @Test
    void addsSecondVoterToSingleMember() {
        voters(1);
        assertDoesNotThrow(() -> add(2, false));
    }

    @Test
    void refusesVoterWhileAnotherHasNotStarted() {
        voters(1);
        table.put(row(2, "", MemberRole.VOTER));
        assertRefused(EtcdError.NOT_ENOUGH_STARTED, () -> add(3, false));
    }

    @Test
    void countsNewMemberAsDown() {
        voters(1, 2, 3);
        disconnect(3);
        assertRefused(EtcdError.UNHEALTHY, () -> add(4, false));
        assertRefused(EtcdError.UNHEALTHY, () -> add(4, true));
        connected.add(3L);
        assertRefused(EtcdError.UNHEALTHY, () -> add(4, false));
        connectedForLong.add(3L);
        assertDoesNotThrow(() -> add(4, false));
        voters(4, 5);
        disconnect(5);
        assertDoesNotThrow(() -> add(6, false), "four of six are a quorum");
    }

    @Test
    void refusesExistingIdsAndPeerUrls() {
        voters(1, 2, 3);
        table.put(MemberRow.removed(9));
        assertRefused(EtcdError.MEMBER_EXISTS, () -> checks.add(2, List.of("http://new:1"), false));
        assertRefused(EtcdError.MEMBER_EXISTS, () -> checks.add(9, List.of("http://new:1"), false));
        assertRefused(EtcdError.PEER_URL_EXISTS, () -> checks.add(4, List.of("http://x:1", "http://m3:2380"), false));
    }

    @Test
    void limitsNumberOfLearners() {
        voters(1, 2, 3);
        table.put(row(4, "", MemberRole.LEARNER));
        assertRefused(EtcdError.TOO_MANY_LEARNERS, () -> add(5, true));
        assertDoesNotThrow(() -> add(5, false));
    }

    @Test
    void promotesOnlyLearners() {
        voters(1, 2, 3);
        table.put(row(4, "n4", MemberRole.LEARNER));
        assertDoesNotThrow(() -> checks.promote(4));
        assertRefused(EtcdError.NOT_LEARNER, () -> checks.promote(2));
        assertRefused(EtcdError.MEMBER_NOT_FOUND, () -> checks.promote(0));
        table.put(row(2, "", MemberRole.VOTER));
        table.put(row(3, "", MemberRole.VOTER));
        assertRefused(EtcdError.NOT_ENOUGH_STARTED, () -> checks.promote(4));
    }

    @Test
    void refusesRemovalThatBreaksQuorum() {
        voters(1, 2, 3);
        assertDoesNotThrow(() -> checks.remove(3));
        disconnect(2);
        assertRefused(EtcdError.UNHEALTHY, () -> checks.remove(3));
        assertRefused(EtcdError.UNHEALTHY, () -> checks.remove(1));
        assertDoesNotThrow(() -> checks.remove(2));
        assertRefused(EtcdError.MEMBER_NOT_FOUND, () -> checks.remove(7));
    }

    @Test
    void skipsQuorumChecksIfNotStrict() {
        ChangeChecks notStrict = new ChangeChecks(1, table, false, 1, connected::contains, connectedForLong::contains);
        voters(1, 2, 3);
        disconnect(2);
        assertDoesNotThrow(() -> notStrict.remove(3));
        assertDoesNotThrow(() -> notStrict.add(4, List.of("http://m4:2380"), false));
        assertRefused(EtcdError.PEER_URL_EXISTS, () -> notStrict.add(4, List.of("http://m3:2380"), false));
        assertRefused(EtcdError.MEMBER_NOT_FOUND, () -> notStrict.remove(7));
    }

    @Test
    void refusesRemovalOfLastVoter() {
        voters(1);
        assertRefused(EtcdError.NOT_ENOUGH_STARTED, () -> checks.remove(1));
        table.put(row(2, "", MemberRole.LEARNER));
        assertDoesNotThrow(() -> checks.remove(2));
    }
}
