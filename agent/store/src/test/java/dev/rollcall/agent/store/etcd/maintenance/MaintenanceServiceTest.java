package dev.rollcall.agent.store.etcd.maintenance;

import static dev.rollcall.agent.store.etcd.MemberBackendFixture.assertError;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.store.etcd.FakeMember;
import dev.rollcall.agent.store.etcd.MemberBackendFixture;
import dev.rollcall.agent.store.etcd.TestSink;
import dev.rollcall.agent.store.etcd.serving.EtcdLimits;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.raft.core.Role;
import dev.rollcall.raft.core.SoftState;
import dev.rollcall.storage.api.AlarmRequest;
import dev.rollcall.storage.api.AlarmResponse;
import dev.rollcall.storage.api.AlarmType;
import dev.rollcall.storage.api.CompactionRequest;
import dev.rollcall.storage.api.CompactionResponse;
import dev.rollcall.storage.api.DefragmentRequest;
import dev.rollcall.storage.api.DefragmentResponse;
import dev.rollcall.storage.api.DowngradeRequest;
import dev.rollcall.storage.api.DowngradeRequest.DowngradeAction;
import dev.rollcall.storage.api.DowngradeResponse;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.HashKVRequest;
import dev.rollcall.storage.api.HashKVResponse;
import dev.rollcall.storage.api.HashRequest;
import dev.rollcall.storage.api.HashResponse;
import dev.rollcall.storage.api.MemberListRequest;
import dev.rollcall.storage.api.MemberListResponse;
import dev.rollcall.storage.api.SnapshotRequest;
import dev.rollcall.storage.api.SnapshotResponse;
import dev.rollcall.storage.api.StatusRequest;
import dev.rollcall.storage.api.StatusResponse;
import java.io.ByteArrayOutputStream;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class MaintenanceServiceTest {
    private final MemberBackendFixture local = new MemberBackendFixture(EtcdLimits.DEFAULT);

    @AfterEach
    void close() {
        local.close();
    }

    private StatusResponse status() {
        return local.call(EtcdMethod.STATUS, StatusRequest.getDefaultInstance(), StatusResponse.getDefaultInstance());
    }

    private AlarmResponse alarm(AlarmRequest.AlarmAction action, AlarmType type) {
        AlarmRequest request = AlarmRequest.newBuilder()
                .setAction(action)
                .setMemberID(FakeMember.MEMBER)
                .setAlarm(type)
                .build();
        return local.call(EtcdMethod.ALARM, request, AlarmResponse.getDefaultInstance());
    }

    private HashKVResponse hash(long revision) {
        HashKVRequest request = HashKVRequest.newBuilder().setRevision(revision).build();
        return local.call(EtcdMethod.HASH_KV, request, HashKVResponse.getDefaultInstance());
    }

    @Test
    void returnsStatus() {
        local.put("a", "1");
        StatusResponse status = status();
        assertEquals("3.7.1", status.getVersion());
        assertEquals("3.7.0", status.getStorageVersion());
        assertEquals(FakeMember.MEMBER, status.getLeader());
        assertEquals(FakeMember.TERM, status.getRaftTerm());
        assertEquals(2, status.getRaftAppliedIndex());
        assertEquals(2, status.getRaftIndex());
        assertEquals(4096, status.getDbSize());
        assertEquals(2048, status.getDbSizeInUse());
        assertEquals(2L << 30, status.getDbSizeQuota());
        assertFalse(status.getIsLearner());
        assertEquals(0, status.getErrorsCount());
        assertEquals(2, status.getHeader().getRevision());
    }

    @Test
    void statusContainsErrors() {
        alarm(AlarmRequest.AlarmAction.ACTIVATE, AlarmType.NOSPACE);
        local.member.soft = new SoftState(FakeMember.TERM, 0, Role.CANDIDATE);
        assertEquals(List.of("etcdserver: no leader", "memberID:161 alarm:NOSPACE"), status().getErrorsList());
    }

    @Test
    void raisesListsAndDisarmsAlarms() {
        assertEquals(
                1, alarm(AlarmRequest.AlarmAction.ACTIVATE, AlarmType.NOSPACE).getAlarmsCount());
        assertEquals(1, alarm(AlarmRequest.AlarmAction.GET, AlarmType.NONE).getAlarmsCount());
        assertEquals(1, alarm(AlarmRequest.AlarmAction.GET, AlarmType.NOSPACE).getAlarmsCount());
        AlarmResponse corrupt = alarm(AlarmRequest.AlarmAction.GET, AlarmType.CORRUPT);
        assertEquals(0, corrupt.getAlarmsCount());
        assertEquals(FakeMember.CLUSTER, corrupt.getHeader().getClusterId());
        alarm(AlarmRequest.AlarmAction.DEACTIVATE, AlarmType.NOSPACE);
        assertEquals(0, alarm(AlarmRequest.AlarmAction.GET, AlarmType.NONE).getAlarmsCount());
        assertEquals(2, local.put("a", "1"));
    }

    /** Clients can raise alarms for any member id, so their number needs a limit. */
    @Test
    void limitsNumberOfAlarms() {
        AlarmRequest.Builder request = AlarmRequest.newBuilder()
                .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                .setAlarm(AlarmType.CORRUPT);
        for (int member = 1; member <= MaintenanceService.ALARMS_MAX; member++) {
            local.call(EtcdMethod.ALARM, request.setMemberID(member).build(), AlarmResponse.getDefaultInstance());
        }
        assertError(
                EtcdError.TOO_MANY_REQUESTS,
                local.fail(EtcdMethod.ALARM, request.setMemberID(0).build()));
        local.call(
                EtcdMethod.ALARM,
                request.setMemberID(1)
                        .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                        .build(),
                AlarmResponse.getDefaultInstance());
        local.call(
                EtcdMethod.ALARM,
                request.setMemberID(0)
                        .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                        .build(),
                AlarmResponse.getDefaultInstance());
    }

    @Test
    void hashCoversAllKeys() {
        local.put("a", "1");
        HashResponse first =
                local.call(EtcdMethod.HASH, HashRequest.getDefaultInstance(), HashResponse.getDefaultInstance());
        assertEquals(hash(0).getHash(), first.getHash());
        assertEquals(2, first.getHeader().getRevision());
        local.put("a", "1");
        assertNotEquals(
                first.getHash(),
                local.call(EtcdMethod.HASH, HashRequest.getDefaultInstance(), HashResponse.getDefaultInstance())
                        .getHash());
    }

    /** Texts and codes as of etcd 3.7, except that a valid downgrade is refused, too. */
    @Test
    void refusesDowngrades() {
        for (DowngradeAction action : List.of(DowngradeAction.VALIDATE, DowngradeAction.ENABLE)) {
            DowngradeRequest.Builder request = DowngradeRequest.newBuilder().setAction(action);
            for (String malformed : List.of("", "3", "x", "3.6.", "3.6.0.1", "v3.6.0")) {
                assertError(
                        EtcdError.WRONG_DOWNGRADE_VERSION_FORMAT,
                        local.fail(
                                EtcdMethod.DOWNGRADE,
                                request.setVersion(malformed).build()));
            }
            for (String other : List.of("3.5", "3.5.0", "3.7.0", "3.8.0", "4.0.0")) {
                assertError(
                        EtcdError.INVALID_DOWNGRADE_TARGET_VERSION,
                        local.fail(
                                EtcdMethod.DOWNGRADE, request.setVersion(other).build()));
            }
            for (String valid : List.of("3.6", "3.6.5", "3.6.0-rc.1")) {
                assertEquals(
                        MaintenanceService.NO_DOWNGRADE,
                        local.fail(
                                        EtcdMethod.DOWNGRADE,
                                        request.setVersion(valid).build())
                                .text());
            }
        }
        DowngradeRequest cancel =
                DowngradeRequest.newBuilder().setAction(DowngradeAction.CANCEL).build();
        assertEquals(
                "3.7",
                local.call(EtcdMethod.DOWNGRADE, cancel, DowngradeResponse.getDefaultInstance())
                        .getVersion());
    }

    @Test
    void listsMembersWithoutRevision() {
        for (boolean linearizable : new boolean[] {true, false}) {
            MemberListRequest request =
                    MemberListRequest.newBuilder().setLinearizable(linearizable).build();
            MemberListResponse list =
                    local.call(EtcdMethod.MEMBER_LIST, request, MemberListResponse.getDefaultInstance());
            assertEquals(0, list.getHeader().getRevision());
            assertEquals(FakeMember.TERM, list.getHeader().getRaftTerm());
            assertEquals("one", list.getMembers(0).getName());
            assertEquals(FakeMember.MEMBER, list.getMembers(0).getID());
            assertEquals("http://127.0.0.1:2379", list.getMembers(0).getClientURLs(0));
        }
    }

    @Test
    void listsMembersWithoutQuorumOnlyIfSerializable() {
        local.member.soft = new SoftState(FakeMember.TERM, 0, Role.FOLLOWER);
        MemberListRequest request =
                MemberListRequest.newBuilder().setLinearizable(true).build();
        assertError(EtcdError.TIMEOUT, local.fail(EtcdMethod.MEMBER_LIST, request));
        MemberListResponse list = local.call(
                EtcdMethod.MEMBER_LIST,
                MemberListRequest.getDefaultInstance(),
                MemberListResponse.getDefaultInstance());
        assertEquals(1, list.getMembersCount());
    }

    @Test
    void hashesRevision() {
        assertEquals(1_084_519_789, hash(0).getHash()); // as etcd
        local.member.requestTimes.clear();
        local.put("a", "1");
        HashKVResponse before = hash(0);
        assertEquals(List.of("hash true"), List.copyOf(local.member.requestTimes));
        assertEquals(2, before.getHashRevision());
        assertEquals(-1, before.getCompactRevision());
        local.put("a", "2");
        assertEquals(before.getHash(), hash(2).getHash());
        assertTrue(before.getHash() != hash(0).getHash());
        assertError(
                EtcdError.FUTURE_REVISION,
                local.fail(
                        EtcdMethod.HASH_KV,
                        HashKVRequest.newBuilder().setRevision(9).build()));
        local.call(
                EtcdMethod.COMPACT,
                CompactionRequest.newBuilder().setRevision(3).build(),
                CompactionResponse.getDefaultInstance());
        HashKVResponse after = hash(0);
        assertEquals(3, after.getCompactRevision());
        assertEquals(3, after.getHeader().getRevision());
    }

    /** Starts ten times as many calls as hashes may be queued. */
    @Test
    void computesNoHashForACallerThatHasGone() {
        local.put("a", "1");
        local.member.requestTimes.clear();
        CallContext gone = new CallContext(Caller.AGENT, false, 0, Runnable::run);
        assertError(EtcdError.CANCELED, local.fail(EtcdMethod.HASH_KV, new byte[0], gone));
        assertEquals(List.of(), List.copyOf(local.member.requestTimes));
        assertEquals(2, hash(0).getHashRevision());
    }

    @Test
    void concurrentHashesShareOneResult() {
        local.put("a", "1");
        List<CompletableFuture<byte[]>> calls = new ArrayList<>();
        for (int i = 0; i < 1_000; i++) {
            calls.add(local.start(EtcdMethod.HASH_KV, HashKVRequest.getDefaultInstance()));
        }
        int expected = hash(0).getHash();
        for (CompletableFuture<byte[]> call : calls) {
            HashKVResponse response =
                    MemberBackendFixture.parse(MemberBackendFixture.join(call), HashKVResponse.getDefaultInstance());
            assertEquals(expected, response.getHash());
        }
    }

    /** Waits until the snapshot file is deleted, which happens on a worker after the end of the stream. */
    private void awaitNoSnapshots() {
        Await.until("the snapshot file is deleted", () -> local.member.openSnapshots.get() == 0);
    }

    private static byte[] pattern(int size) {
        byte[] bytes = new byte[size];
        for (int i = 0; i < size; i++) {
            bytes[i] = (byte) (i * 31 + i / 251);
        }
        return bytes;
    }

    @Test
    void sendsSnapshotInPiecesAndHash() throws Exception {
        byte[] state = pattern(1_000_448);
        local.member.snapshot = state;
        TestSink sink = new TestSink();
        local.send(local.open(EtcdMethod.SNAPSHOT, CallContext.INTERNAL, sink), SnapshotRequest.getDefaultInstance());
        assertNull(MemberBackendFixture.join(sink.ended));
        ByteArrayOutputStream received = new ByteArrayOutputStream();
        SnapshotResponse piece = SnapshotResponse.parseFrom(sink.next());
        while (sink.received() > 0) {
            assertTrue(piece.getBlob().size() <= 32 << 10);
            piece.getBlob().writeTo(received);
            assertEquals(state.length - received.size(), piece.getRemainingBytes());
            piece = SnapshotResponse.parseFrom(sink.next());
        }
        assertArrayEquals(state, received.toByteArray());
        assertArrayEquals(
                MessageDigest.getInstance("SHA-256").digest(state),
                piece.getBlob().toByteArray());
        awaitNoSnapshots();
    }

    @Test
    void sendsSnapshotAtSpeedOfClient() {
        local.member.snapshot = pattern(64 << 20);
        TestSink sink = new TestSink();
        local.onLoop(() -> {
            sink.read(1);
            return true;
        });
        StreamCall call = local.open(EtcdMethod.SNAPSHOT, CallContext.INTERNAL, sink);
        local.send(call, SnapshotRequest.getDefaultInstance());
        sink.next();
        local.onLoop(() -> true);
        assertTrue(sink.received() < 32, () -> sink.received() + " pieces sent to a client that does not read");
        local.onLoop(() -> {
            call.cancel();
            return true;
        });
        awaitNoSnapshots();
    }

    @Test
    void defragmentResponseHasNoHeader() {
        local.member.snapshot = new byte[1];
        DefragmentResponse response = local.call(
                EtcdMethod.DEFRAGMENT, DefragmentRequest.getDefaultInstance(), DefragmentResponse.getDefaultInstance());
        assertFalse(response.hasHeader());
    }

    @Test
    void returnsReasonIfSnapshotFails() {
        local.member.snapshot = null;
        TestSink sink = new TestSink();
        local.send(local.open(EtcdMethod.SNAPSHOT, CallContext.INTERNAL, sink), SnapshotRequest.getDefaultInstance());
        assertEquals("rollcall: snapshot failed: no space", sink.error().text());
        assertEquals(
                "rollcall: defragmentation failed: no space",
                local.fail(EtcdMethod.DEFRAGMENT, DefragmentRequest.getDefaultInstance())
                        .text());
    }
}
