package dev.rollcall.agent.store.etcd.lease;

import static dev.rollcall.agent.store.etcd.MemberBackendFixture.assertError;
import static dev.rollcall.agent.store.etcd.MemberBackendFixture.bytes;
import static dev.rollcall.agent.store.etcd.MemberBackendFixture.putOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.store.etcd.FakeMember;
import dev.rollcall.agent.store.etcd.LimitsBuilder;
import dev.rollcall.agent.store.etcd.MemberBackendFixture;
import dev.rollcall.agent.store.etcd.TestSink;
import dev.rollcall.agent.store.etcd.serving.EtcdLimits;
import dev.rollcall.agent.transport.agents.KeepLeasesResponse;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.raft.core.Role;
import dev.rollcall.raft.core.SoftState;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.LeaseGrantRequest;
import dev.rollcall.storage.api.LeaseGrantResponse;
import dev.rollcall.storage.api.LeaseKeepAliveRequest;
import dev.rollcall.storage.api.LeaseKeepAliveResponse;
import dev.rollcall.storage.api.LeaseLeasesRequest;
import dev.rollcall.storage.api.LeaseLeasesResponse;
import dev.rollcall.storage.api.LeaseRevokeRequest;
import dev.rollcall.storage.api.LeaseRevokeResponse;
import dev.rollcall.storage.api.LeaseTimeToLiveRequest;
import dev.rollcall.storage.api.LeaseTimeToLiveResponse;
import dev.rollcall.storage.api.PutResponse;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class LeaseServiceTest {
    private static final EtcdLimits LIMITS = new LimitsBuilder()
            .pendingReads(100)
            .readResponseBytes(1 << 20)
            .pendingResponses(3)
            .streamBytes(2_000)
            .leaderlessMs(50)
            .build();

    private final MemberBackendFixture local = new MemberBackendFixture(LIMITS);

    @AfterEach
    void close() {
        local.close();
    }

    private LeaseGrantResponse grant(long id, long ttl) {
        LeaseGrantRequest request =
                LeaseGrantRequest.newBuilder().setID(id).setTTL(ttl).build();
        return local.call(EtcdMethod.LEASE_GRANT, request, LeaseGrantResponse.getDefaultInstance());
    }

    private void attach(String key, long lease) {
        local.call(EtcdMethod.PUT, putOf(key, "v").setLease(lease).build(), PutResponse.getDefaultInstance());
    }

    private LeaseTimeToLiveResponse timeToLive(long id) {
        LeaseTimeToLiveRequest request =
                LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(true).build();
        return local.call(EtcdMethod.LEASE_TIME_TO_LIVE, request, LeaseTimeToLiveResponse.getDefaultInstance());
    }

    private LeaseLeasesResponse leases() {
        return local.call(
                EtcdMethod.LEASE_LEASES,
                LeaseLeasesRequest.getDefaultInstance(),
                LeaseLeasesResponse.getDefaultInstance());
    }

    private static LeaseKeepAliveRequest keepAlive(long id) {
        return LeaseKeepAliveRequest.newBuilder().setID(id).build();
    }

    private static LeaseKeepAliveResponse next(TestSink sink) {
        return MemberBackendFixture.parse(sink.next(), LeaseKeepAliveResponse.getDefaultInstance());
    }

    @Test
    void refusedRenewalHoldsNoMemory() {
        TestSink sink = new TestSink();
        StreamCall stream = local.open(EtcdMethod.LEASE_KEEP_ALIVE, CallContext.INTERNAL, sink);
        long held = local.onLoop(() -> {
            stream.message(new byte[] {-1});
            return local.backend.openStreams().reservedBytes();
        });
        assertTrue(sink.ended.isDone());
        assertEquals(0, held);
    }

    @Test
    void choosesIdIfNoneIsGiven() {
        LeaseGrantResponse first = grant(0, 60);
        assertTrue(first.getID() > 0);
        assertEquals(60, first.getTTL());
        assertEquals(1, first.getHeader().getRevision());
        assertEquals(FakeMember.MEMBER, first.getHeader().getMemberId());
        assertNotEquals(first.getID(), grant(0, 60).getID());
    }

    @Test
    void buildsLongListsLikeLargeReads() {
        for (int i = 1; i <= LeaseService.LIST_INLINE_MAX + 1; i++) {
            grant(i, 60);
            attach("key" + i, 1);
        }
        assertEquals(LeaseService.LIST_INLINE_MAX + 1, leases().getLeasesCount());
        assertEquals(LeaseService.LIST_INLINE_MAX + 1, timeToLive(1).getKeysCount());
        for (int i = LeaseService.LIST_INLINE_MAX + 2; i <= 8_000; i++) {
            grant(i, 60);
        }
        EtcdException tooLong = local.fail(EtcdMethod.LEASE_LEASES, LeaseLeasesRequest.getDefaultInstance());
        assertTrue(tooLong.text().contains("the response is larger than"), tooLong.text());
    }

    @Test
    void keepsGivenId() {
        assertEquals(-5, grant(-5, 60).getID());
        LeaseGrantRequest duplicate =
                LeaseGrantRequest.newBuilder().setID(-5).setTTL(60).build();
        assertError(EtcdError.LEASE_EXISTS, local.fail(EtcdMethod.LEASE_GRANT, duplicate));
    }

    @Test
    void raisesShortTtlAndRefusesHugeOne() {
        assertEquals(2, grant(1, 1).getTTL());
        assertEquals(2, grant(2, 0).getTTL());
        assertEquals(2, grant(3, -7).getTTL());
        assertEquals(9_000_000_000L, grant(4, 9_000_000_000L).getTTL());
        LeaseGrantRequest huge =
                LeaseGrantRequest.newBuilder().setTTL(9_000_000_001L).build();
        assertError(EtcdError.LEASE_TTL_TOO_LARGE, local.fail(EtcdMethod.LEASE_GRANT, huge));
    }

    @Test
    void revokeDeletesKeysInOneRevision() {
        grant(9, 60);
        attach("b", 9);
        attach("a", 9);
        LeaseRevokeRequest request = LeaseRevokeRequest.newBuilder().setID(9).build();
        LeaseRevokeResponse response =
                local.call(EtcdMethod.LEASE_REVOKE, request, LeaseRevokeResponse.getDefaultInstance());
        assertEquals(4, response.getHeader().getRevision());
        assertEquals(0, count());
        assertError(EtcdError.LEASE_NOT_FOUND, local.fail(EtcdMethod.LEASE_REVOKE, request));
    }

    private long count() {
        RangeRequest all = RangeRequest.newBuilder()
                .setKey(bytes("a"))
                .setRangeEnd(bytes("z"))
                .build();
        return local.call(EtcdMethod.RANGE, all, RangeResponse.getDefaultInstance())
                .getCount();
    }

    @Test
    void returnsRemainingTimeAndKeys() {
        grant(9, 60);
        attach("b", 9);
        attach("a", 9);
        LeaseTimeToLiveResponse response = timeToLive(9);
        assertEquals(60, response.getTTL());
        assertEquals(60, response.getGrantedTTL());
        assertEquals(List.of(bytes("a"), bytes("b")), response.getKeysList());
        local.member.ticks(1_050);
        assertEquals(49, timeToLive(9).getTTL());
    }

    @Test
    void returnsNegativeTtlForUnknownLease() {
        LeaseTimeToLiveResponse response = timeToLive(77);
        assertEquals(77, response.getID());
        assertEquals(-1, response.getTTL());
        assertEquals(0, response.getGrantedTTL());
        assertEquals(1, response.getHeader().getRevision());
    }

    @Test
    void listsLeases() {
        grant(3, 60);
        grant(1, 60);
        LeaseLeasesResponse response = local.call(
                EtcdMethod.LEASE_LEASES,
                LeaseLeasesRequest.getDefaultInstance(),
                LeaseLeasesResponse.getDefaultInstance());
        assertEquals(
                List.of(1L, 3L),
                response.getLeasesList().stream().map(lease -> lease.getID()).toList());
    }

    @Test
    void renewalResetsTtl() {
        grant(9, 10);
        attach("a", 9);
        TestSink sink = new TestSink();
        StreamCall stream = local.open(EtcdMethod.LEASE_KEEP_ALIVE, CallContext.INTERNAL, sink);
        local.member.ticks(900);
        local.send(stream, keepAlive(9));
        LeaseKeepAliveResponse response = next(sink);
        assertEquals(9, response.getID());
        assertEquals(10, response.getTTL());
        assertEquals(2, response.getHeader().getRevision());
        local.member.ticks(900);
        assertEquals(1, count());
        local.member.ticks(200);
        assertEquals(0, count());
        local.send(stream, keepAlive(9));
        assertEquals(0, next(sink).getTTL());
    }

    @Test
    void streamContinuesAfterRenewalOfUnknownLease() {
        TestSink sink = new TestSink();
        StreamCall stream = local.open(EtcdMethod.LEASE_KEEP_ALIVE, CallContext.INTERNAL, sink);
        local.send(stream, keepAlive(77));
        assertEquals(0, next(sink).getTTL());
        grant(78, 30);
        local.send(stream, keepAlive(78));
        assertEquals(30, next(sink).getTTL());
        assertFalse(sink.ended.isDone());
    }

    @Test
    void anAgentLearnsWithEachRenewalWhetherTheMemberIsCurrent() {
        grant(9, 10);
        TestSink sink = new TestSink();
        StreamCall stream = local.open(EtcdMethod.KEEP_LEASES, CallContext.INTERNAL, sink);
        local.send(stream, keepAlive(9));
        KeepLeasesResponse renewed = MemberBackendFixture.parse(sink.next(), KeepLeasesResponse.getDefaultInstance());
        assertEquals(10, renewed.getRenewal().getTTL());
        assertTrue(renewed.getCurrent());
        local.member.leaderAhead = 1;
        local.send(stream, keepAlive(9));
        assertFalse(MemberBackendFixture.parse(sink.next(), KeepLeasesResponse.getDefaultInstance())
                .getCurrent());
    }

    @Test
    void halfClosedStreamRespondsAndEnds() {
        grant(9, 10);
        TestSink sink = new TestSink();
        StreamCall stream = local.open(EtcdMethod.LEASE_KEEP_ALIVE, CallContext.INTERNAL, sink);
        local.send(stream, keepAlive(9));
        local.onLoop(() -> {
            stream.halfClose();
            return true;
        });
        assertNull(MemberBackendFixture.join(sink.ended));
        assertEquals(10, next(sink).getTTL());
    }

    @Test
    void streamEndsIfRenewalFails() {
        local.member.soft = new SoftState(FakeMember.TERM, 0, Role.FOLLOWER);
        TestSink sink = new TestSink();
        StreamCall stream = local.open(EtcdMethod.LEASE_KEEP_ALIVE, CallContext.INTERNAL, sink);
        local.send(stream, keepAlive(9));
        assertError(EtcdError.TIMEOUT, sink.error());
    }

    @Test
    void streamThatRequiresLeaderEndsWithoutOne() {
        TestSink sink = new TestSink();
        CallContext requiring = new CallContext(new Caller(Caller.Kind.CLIENT, "test", null, null), true, 0);
        local.open(EtcdMethod.LEASE_KEEP_ALIVE, requiring, sink);
        local.member.soft = new SoftState(FakeMember.TERM, 0, Role.FOLLOWER);
        assertError(EtcdError.NO_LEADER, sink.error());
        TestSink refused = new TestSink();
        local.open(EtcdMethod.LEASE_KEEP_ALIVE, requiring, refused);
        assertError(EtcdError.NO_LEADER, refused.error());
    }

    @Test
    void limitsUnreadResponses() {
        TestSink sink = new TestSink();
        StreamCall stream = local.open(EtcdMethod.LEASE_KEEP_ALIVE, CallContext.INTERNAL, sink);
        local.onLoop(() -> {
            sink.read(0);
            return true;
        });
        for (int i = 1; i <= 3; i++) {
            local.send(stream, keepAlive(i));
        }
        local.put("k", "v");
        assertEquals(0, sink.received());
        local.onLoop(() -> {
            sink.read(Integer.MAX_VALUE);
            return true;
        });
        assertEquals(1, next(sink).getID());
        assertEquals(2, next(sink).getID());
        assertEquals(3, next(sink).getID());
        local.onLoop(() -> {
            sink.read(0);
            return true;
        });
        for (int i = 1; i <= 4; i++) {
            local.send(stream, keepAlive(i));
        }
        assertError(EtcdError.TOO_MANY_REQUESTS, sink.error());
    }

    @Test
    void limitsPendingRenewalsOfAllStreams() {
        List<StreamCall> streams = new ArrayList<>();
        List<TestSink> sinks = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            TestSink sink = new TestSink();
            streams.add(local.open(EtcdMethod.LEASE_KEEP_ALIVE, CallContext.INTERNAL, sink));
            sinks.add(sink);
            local.onLoop(() -> {
                sink.read(0);
                return true;
            });
            local.send(streams.get(i), keepAlive(9));
        }
        int ended = (int) sinks.stream().filter(sink -> sink.ended.isDone()).count();
        assertTrue(ended > 0 && ended < 20, () -> ended + " streams have ended");
        sinks.subList(20 - ended, 20).forEach(sink -> assertError(EtcdError.TOO_MANY_REQUESTS, sink.error()));
        local.onLoop(() -> {
            streams.forEach(StreamCall::cancel);
            return true;
        });
        assertEquals(0, local.backend.openStreams().reservedBytes());
    }

    @Test
    void leasesCountTowardsIndexQuota() {
        grant(1, 60);
        local.member.indexQuotaBytes = local.member.leases().bytes();
        assertError(
                EtcdError.NO_SPACE,
                local.fail(
                        EtcdMethod.LEASE_GRANT,
                        LeaseGrantRequest.newBuilder().setTTL(60).build()));
    }
}
