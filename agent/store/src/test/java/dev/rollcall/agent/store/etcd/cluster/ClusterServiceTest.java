package dev.rollcall.agent.store.etcd.cluster;

import static dev.rollcall.agent.store.etcd.MemberBackendFixture.assertError;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.store.etcd.FakeMember;
import dev.rollcall.agent.store.etcd.MemberBackendFixture;
import dev.rollcall.agent.store.etcd.serving.EtcdLimits;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.Member;
import dev.rollcall.storage.api.MemberAddRequest;
import dev.rollcall.storage.api.MemberAddResponse;
import dev.rollcall.storage.api.MemberListRequest;
import dev.rollcall.storage.api.MemberPromoteRequest;
import dev.rollcall.storage.api.MemberPromoteResponse;
import dev.rollcall.storage.api.MemberRemoveRequest;
import dev.rollcall.storage.api.MemberRemoveResponse;
import dev.rollcall.storage.api.MemberUpdateRequest;
import dev.rollcall.storage.api.MemberUpdateResponse;
import dev.rollcall.storage.api.MoveLeaderRequest;
import dev.rollcall.storage.api.MoveLeaderResponse;
import dev.rollcall.storage.apply.StateLimits;
import dev.rollcall.storage.member.MemberRole;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ClusterServiceTest {
    private MemberBackendFixture local = new MemberBackendFixture(EtcdLimits.DEFAULT);

    @AfterEach
    void close() {
        local.close();
    }

    private static MemberAddRequest addRequest(boolean learner, String... urls) {
        return MemberAddRequest.newBuilder()
                .addAllPeerURLs(List.of(urls))
                .setIsLearner(learner)
                .build();
    }

    private MemberAddResponse add(boolean learner, String... urls) {
        return local.call(EtcdMethod.MEMBER_ADD, addRequest(learner, urls), MemberAddResponse.getDefaultInstance());
    }

    private static MemberRemoveRequest removeRequest(long id) {
        return MemberRemoveRequest.newBuilder().setID(id).build();
    }

    @Test
    void addsPromotesUpdatesAndRemovesMember() {
        MemberAddResponse added = add(true, "http://b:2380", "http://a:2380", "http://b:2380");
        Member member = added.getMember();
        assertEquals(List.of("http://a:2380", "http://b:2380"), member.getPeerURLsList());
        assertTrue(member.getIsLearner());
        assertEquals("", member.getName());
        assertEquals(2, added.getMembersCount());
        assertEquals(0, added.getHeader().getRevision(), "responses of the Cluster service have no revision");
        assertEquals(FakeMember.CLUSTER, added.getHeader().getClusterId());

        MemberPromoteResponse promoted = local.call(
                EtcdMethod.MEMBER_PROMOTE,
                MemberPromoteRequest.newBuilder().setID(member.getID()).build(),
                MemberPromoteResponse.getDefaultInstance());
        assertFalse(promoted.getMembersList().stream().anyMatch(Member::getIsLearner));
        MemberUpdateResponse updated = local.call(
                EtcdMethod.MEMBER_UPDATE,
                MemberUpdateRequest.newBuilder()
                        .setID(member.getID())
                        .addPeerURLs("http://c:2380")
                        .build(),
                MemberUpdateResponse.getDefaultInstance());
        assertTrue(updated.getMembersList().stream()
                .anyMatch(row -> row.getPeerURLsList().equals(List.of("http://c:2380"))));
        MemberRemoveResponse removed = local.call(
                EtcdMethod.MEMBER_REMOVE, removeRequest(member.getID()), MemberRemoveResponse.getDefaultInstance());
        assertEquals(1, removed.getMembersCount());
        assertError(EtcdError.MEMBER_NOT_FOUND, local.fail(EtcdMethod.MEMBER_REMOVE, removeRequest(member.getID())));
        assertNotEquals(member.getID(), add(true, "http://a:2380").getMember().getID());
    }

    @Test
    void refusesInvalidPeerUrls() {
        for (String url : List.of("a:1", "ftp://a:1", "http://a", "http://a:1/path", "http://a:0", "")) {
            assertError(EtcdError.MEMBER_BAD_URLS, local.fail(EtcdMethod.MEMBER_ADD, addRequest(false, url)));
            assertError(
                    EtcdError.MEMBER_BAD_URLS,
                    local.fail(
                            EtcdMethod.MEMBER_UPDATE,
                            MemberUpdateRequest.newBuilder()
                                    .setID(FakeMember.MEMBER)
                                    .addPeerURLs(url)
                                    .build()));
        }
        assertError(EtcdError.MEMBER_BAD_URLS, local.fail(EtcdMethod.MEMBER_ADD, addRequest(false)));
    }

    @Test
    void refusesPeerUrlOfOtherMember() {
        assertError(
                EtcdError.PEER_URL_EXISTS,
                local.fail(EtcdMethod.MEMBER_ADD, addRequest(false, "http://127.0.0.1:2380/")));
    }

    @Test
    void movesLeader() {
        MoveLeaderRequest request =
                MoveLeaderRequest.newBuilder().setTargetID(FakeMember.MEMBER).build();
        assertFalse(local.call(EtcdMethod.MOVE_LEADER, request, MoveLeaderResponse.getDefaultInstance())
                .hasHeader());
        assertError(
                EtcdError.BAD_LEADER_TRANSFEREE,
                local.fail(EtcdMethod.MOVE_LEADER, MoveLeaderRequest.getDefaultInstance()));
    }

    @Test
    void learnerRefusesClusterCalls() {
        local.close();
        local = new MemberBackendFixture(EtcdLimits.DEFAULT, StateLimits.DEFAULTS, false, MemberRole.LEARNER);
        assertError(
                EtcdError.NOT_SUPPORTED_FOR_LEARNER,
                local.fail(EtcdMethod.MEMBER_LIST, MemberListRequest.getDefaultInstance()));
        assertError(
                EtcdError.NOT_SUPPORTED_FOR_LEARNER, local.fail(EtcdMethod.MEMBER_ADD, addRequest(true, "http://x:1")));
    }

    @Test
    void removedMemberRefusesCalls() {
        add(false, "http://b:2380");
        local.call(
                EtcdMethod.MEMBER_REMOVE, removeRequest(FakeMember.MEMBER), MemberRemoveResponse.getDefaultInstance());
        assertError(EtcdError.STOPPED, local.fail(EtcdMethod.MEMBER_LIST, MemberListRequest.getDefaultInstance()));
    }
}
