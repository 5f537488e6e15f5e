package dev.rollcall.agent.storeclient.concurrency;

import static dev.rollcall.agent.store.etcd.MemberBackendFixture.bytes;
import static dev.rollcall.agent.store.etcd.MemberBackendFixture.parse;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.google.protobuf.MessageLite;
import dev.rollcall.agent.store.etcd.FakeMember;
import dev.rollcall.agent.store.etcd.LimitsBuilder;
import dev.rollcall.agent.store.etcd.MemberBackendFixture;
import dev.rollcall.agent.store.etcd.TestSink;
import dev.rollcall.agent.storeclient.KeyRange;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.raft.core.Role;
import dev.rollcall.raft.core.SoftState;
import dev.rollcall.storage.api.CampaignRequest;
import dev.rollcall.storage.api.CampaignResponse;
import dev.rollcall.storage.api.CompactionRequest;
import dev.rollcall.storage.api.CompactionResponse;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.LeaderKey;
import dev.rollcall.storage.api.LeaderRequest;
import dev.rollcall.storage.api.LeaderResponse;
import dev.rollcall.storage.api.LeaseGrantRequest;
import dev.rollcall.storage.api.LeaseGrantResponse;
import dev.rollcall.storage.api.LeaseRevokeRequest;
import dev.rollcall.storage.api.LeaseRevokeResponse;
import dev.rollcall.storage.api.LockRequest;
import dev.rollcall.storage.api.LockResponse;
import dev.rollcall.storage.api.ProclaimRequest;
import dev.rollcall.storage.api.ProclaimResponse;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.ResignRequest;
import dev.rollcall.storage.api.ResignResponse;
import dev.rollcall.storage.api.UnlockRequest;
import dev.rollcall.storage.api.UnlockResponse;
import dev.rollcall.storage.apply.StateLimits;
import dev.rollcall.storage.lease.Lessor;
import dev.rollcall.storage.member.MemberRole;
import java.util.List;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the Lock and Election services. Expected texts and codes are those of etcd 3.7. */
class LockAndElectionTest {
    private static final int UNKNOWN = 2;

    private final MemberBackendFixture local = new MemberBackendFixture(
            new LimitsBuilder().leaderlessMs(50).build(),
            StateLimits.DEFAULTS,
            false,
            MemberRole.VOTER,
            ConcurrencyBackend::new);

    @AfterEach
    void close() {
        local.close();
    }

    /** A Lock, Campaign or Observe call. */
    private final class Call {
        final TestSink sink = new TestSink();
        final StreamCall stream;

        Call(EtcdMethod method, MessageLite request) {
            stream = local.open(method, CallContext.internal(true, 0), sink);
            local.send(stream, request);
        }

        LockResponse locked() {
            LockResponse response = parse(sink.next(), LockResponse.getDefaultInstance());
            assertNull(MemberBackendFixture.join(sink.ended));
            return response;
        }

        LeaderKey elected() {
            LeaderKey leader =
                    parse(sink.next(), CampaignResponse.getDefaultInstance()).getLeader();
            assertNull(MemberBackendFixture.join(sink.ended));
            return leader;
        }

        String observed() {
            KeyValue leader =
                    parse(sink.next(), LeaderResponse.getDefaultInstance()).getKv();
            return leader.getKey().toStringUtf8() + " " + leader.getValue().toStringUtf8();
        }

        void cancel() {
            local.onLoop(() -> {
                stream.cancel();
                return true;
            });
        }
    }

    private void grant(long id, long seconds) {
        local.call(
                EtcdMethod.LEASE_GRANT,
                LeaseGrantRequest.newBuilder().setID(id).setTTL(seconds).build(),
                LeaseGrantResponse.getDefaultInstance());
    }

    private void revoke(long id) {
        local.call(
                EtcdMethod.LEASE_REVOKE,
                LeaseRevokeRequest.newBuilder().setID(id).build(),
                LeaseRevokeResponse.getDefaultInstance());
    }

    private Call lock(long lease) {
        return new Call(
                EtcdMethod.LOCK,
                LockRequest.newBuilder().setName(bytes("l")).setLease(lease).build());
    }

    /** Starts a Lock call and waits until it is in the queue. */
    private Call waiter(long lease) {
        grant(lease, 600);
        Call call = lock(lease);
        awaitKey("l/" + Long.toHexString(lease), true);
        return call;
    }

    private void unlock(LockResponse held) {
        local.call(
                EtcdMethod.UNLOCK,
                UnlockRequest.newBuilder().setKey(held.getKey()).build(),
                UnlockResponse.getDefaultInstance());
    }

    private Call campaign(long lease, String value) {
        return new Call(
                EtcdMethod.CAMPAIGN,
                CampaignRequest.newBuilder()
                        .setName(bytes("e"))
                        .setLease(lease)
                        .setValue(bytes(value))
                        .build());
    }

    private void proclaim(LeaderKey leader, String value) {
        local.call(
                EtcdMethod.PROCLAIM,
                ProclaimRequest.newBuilder()
                        .setLeader(leader)
                        .setValue(bytes(value))
                        .build(),
                ProclaimResponse.getDefaultInstance());
    }

    private void resign(LeaderKey leader) {
        local.call(
                EtcdMethod.RESIGN,
                ResignRequest.newBuilder().setLeader(leader).build(),
                ResignResponse.getDefaultInstance());
    }

    private List<String> keys(String prefix) {
        KeyRange range = KeyRange.prefix(bytes(prefix));
        return local
                .call(
                        EtcdMethod.RANGE,
                        RangeRequest.newBuilder()
                                .setKey(range.start())
                                .setRangeEnd(range.end())
                                .build(),
                        RangeResponse.getDefaultInstance())
                .getKvsList()
                .stream()
                .map(pair -> pair.getKey().toStringUtf8())
                .toList();
    }

    private void awaitKey(String key, boolean present) {
        Await.until(key + (present ? " exists" : " is gone"), () -> keys(key).contains(key) == present);
    }

    private static void assertUnknown(String text, EtcdException error) {
        assertEquals(text, error.text());
        assertEquals(UNKNOWN, error.code());
    }

    @Test
    void locksAreGrantedInTheOrderOfTheCalls() {
        Call first = waiter(0xa);
        LockResponse held = first.locked();
        assertEquals("l/a", held.getKey().toStringUtf8());
        List<Call> waiting = List.of(waiter(0xd), waiter(0xc), waiter(0xb));
        for (Call next : waiting) {
            assertEquals(0, next.sink.received());
            unlock(held);
            held = next.locked();
        }
        assertEquals(List.of("l/b"), keys("l/"));
    }

    @Test
    void lockDisappearsWithItsLease() {
        grant(0xa, 5);
        lock(0xa).locked();
        Call next = waiter(0xb);
        local.member.ticks(5 * Lessor.TICKS_PER_SECOND - 2);
        assertEquals(List.of("l/a", "l/b"), keys("l/"));
        local.member.ticks(4 * Lessor.TICKS_PER_SECOND);
        assertEquals("l/b", next.locked().getKey().toStringUtf8());
    }

    @Test
    void cancelledCallLeavesTheQueue() {
        LockResponse held = waiter(0xa).locked();
        Call cancelled = waiter(0xb);
        Call next = waiter(0xc);
        cancelled.cancel();
        awaitKey("l/b", false);
        assertEquals(0, next.sink.received());
        unlock(held);
        next.locked();
        assertEquals(0, cancelled.sink.received());
        assertFalse(cancelled.sink.ended.isDone());
    }

    @Test
    void callCancelledWhileItsKeyIsWrittenLeavesTheQueue() {
        grant(0xa, 600);
        Semaphore apply = new Semaphore(0);
        local.member.holdApply(apply);
        Call cancelled = lock(0xa);
        cancelled.cancel();
        long before = local.member.kv().revision();
        apply.release();
        Await.until("the key was written and deleted", () -> local.member.kv().revision() == before + 2);
        assertEquals(List.of(), keys("l/"));
    }

    @Test
    void lockWithTheSameLeaseIsTheSameLock() {
        LockResponse first = waiter(0xa).locked();
        assertEquals(first, lock(0xa).locked());
    }

    @Test
    void lockWithoutALeaseGetsOne() {
        lock(0).locked();
        local.member.ticks(59 * Lessor.TICKS_PER_SECOND);
        assertEquals(1, keys("l/").size());
        local.member.ticks(5 * Lessor.TICKS_PER_SECOND);
        assertEquals(List.of(), keys("l/"));
    }

    @Test
    void waiterWithoutItsLeaseFails() {
        LockResponse held = waiter(0xa).locked();
        Call expired = waiter(0xb);
        revoke(0xb);
        unlock(held);
        assertUnknown("mutex: session is expired", expired.sink.error());
        assertUnknown("etcdserver: requested lease not found", lock(0x77).sink.error());
        assertUnknown(
                "etcdserver: key is not provided", local.fail(EtcdMethod.UNLOCK, UnlockRequest.getDefaultInstance()));
    }

    /** The watch of a waiting call is interrupted by a missing leader, and by a compaction. */
    @Test
    void waiterSurvivesInterruptedWatch() {
        LockResponse held = waiter(0xa).locked();
        Call next = waiter(0xb);
        SoftState leader = local.member.soft;
        Await.until(
                "the call watches", () -> local.backend.openStreams().watchers.sum() == 1);
        local.member.soft = new SoftState(FakeMember.TERM, 0, Role.FOLLOWER);
        Await.until(
                "the watch is lost", () -> local.backend.openStreams().watchers.sum() == 0);
        Await.until("the call cannot read the queue", () -> local.refusals.get() > 0);
        local.member.soft = leader;
        Await.until(
                "the call watches again",
                () -> local.backend.openStreams().watchers.sum() == 1);
        unlock(held);
        local.call(
                EtcdMethod.COMPACT,
                CompactionRequest.newBuilder()
                        .setRevision(local.member.kv().revision())
                        .build(),
                CompactionResponse.getDefaultInstance());
        next.locked();
        Await.until(
                "no watch is left",
                () -> local.backend.openStreams().watchStreams.sum() == 0);
    }

    @Test
    void electionsHaveOneLeaderAfterTheOther() {
        LeaderRequest election = LeaderRequest.newBuilder().setName(bytes("e")).build();
        assertUnknown("election: no leader", local.fail(EtcdMethod.LEADER, election));
        Call observer = new Call(EtcdMethod.OBSERVE, election);
        grant(0xa, 600);
        grant(0xb, 600);
        LeaderKey first = campaign(0xa, "one").elected();
        assertEquals("e/a one", observer.observed());
        Call second = campaign(0xb, "two");
        awaitKey("e/b", true);

        proclaim(first, "uno");
        assertEquals("e/a uno", observer.observed());
        LeaderKey again = campaign(0xa, "eins").elected();
        assertEquals(first, again);
        assertEquals("e/a eins", observer.observed());
        assertEquals(
                "eins",
                local.call(EtcdMethod.LEADER, election, LeaderResponse.getDefaultInstance())
                        .getKv()
                        .getValue()
                        .toStringUtf8());

        resign(first);
        assertEquals("e/b two", observer.observed());
        assertEquals("e/b", second.elected().getKey().toStringUtf8());
        resign(first); // has no effect
        assertUnknown(
                "election: not leader",
                local.fail(
                        EtcdMethod.PROCLAIM,
                        ProclaimRequest.newBuilder().setLeader(first).build()));
        assertEquals(List.of("e/b"), keys("e/"));
        observer.cancel();
        Await.until(
                "no watch is left",
                () -> local.backend.openStreams().watchStreams.sum() == 0);
    }

    /** In etcd, such a candidate is told that it was elected. */
    @Test
    void candidateWithoutItsLeaseIsNotElected() {
        grant(0xa, 600);
        grant(0xb, 600);
        LeaderKey leader = campaign(0xa, "").elected();
        Call expired = campaign(0xb, "");
        awaitKey("e/b", true);
        revoke(0xb);
        resign(leader);
        assertUnknown("election: not leader", expired.sink.error());
    }

    @Test
    void leaderFieldIsRequired() {
        String missing = "\"leader\" field must be provided";
        assertUnknown(missing, local.fail(EtcdMethod.PROCLAIM, ProclaimRequest.getDefaultInstance()));
        assertUnknown(missing, local.fail(EtcdMethod.RESIGN, ResignRequest.getDefaultInstance()));
    }

    @Test
    void slowObserverGetsTheLatestValue() {
        grant(0xa, 600);
        LeaderKey leader = campaign(0xa, "0").elected();
        Call observer = new Call(
                EtcdMethod.OBSERVE,
                LeaderRequest.newBuilder().setName(bytes("e")).build());
        assertEquals("e/a 0", observer.observed());
        read(observer, 0);
        for (int i = 1; i <= 100; i++) {
            proclaim(leader, "" + i);
        }
        Await.until(
                "all events were sent to the observer",
                () -> local.backend.openStreams().events.sum() == 100);
        read(observer, 1);
        assertEquals("e/a 100", observer.observed());
        assertEquals(0, observer.sink.received());
    }

    private void read(Call call, int messages) {
        local.onLoop(() -> {
            call.sink.read(messages);
            return true;
        });
    }
}
