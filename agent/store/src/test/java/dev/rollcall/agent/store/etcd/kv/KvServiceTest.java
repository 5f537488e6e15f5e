package dev.rollcall.agent.store.etcd.kv;

import static dev.rollcall.agent.store.etcd.MemberBackendFixture.assertError;
import static dev.rollcall.agent.store.etcd.MemberBackendFixture.bytes;
import static dev.rollcall.agent.store.etcd.MemberBackendFixture.putOf;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.store.etcd.FakeMember;
import dev.rollcall.agent.store.etcd.LimitsBuilder;
import dev.rollcall.agent.store.etcd.MemberBackendFixture;
import dev.rollcall.agent.store.etcd.TestSink;
import dev.rollcall.agent.store.etcd.serving.EtcdLimits;
import dev.rollcall.agent.transport.agents.ReadRangesRequest;
import dev.rollcall.agent.transport.agents.ReadRangesResponse;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.call.Cancellation;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.raft.core.Role;
import dev.rollcall.raft.core.SoftState;
import dev.rollcall.storage.api.AlarmType;
import dev.rollcall.storage.api.CompactionRequest;
import dev.rollcall.storage.api.CompactionResponse;
import dev.rollcall.storage.api.Compare;
import dev.rollcall.storage.api.DeleteRangeRequest;
import dev.rollcall.storage.api.DeleteRangeResponse;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.LeaseGrantRequest;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.PutResponse;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeRequest.SortOrder;
import dev.rollcall.storage.api.RangeRequest.SortTarget;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.RangeStreamResponse;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.ResponseHeader;
import dev.rollcall.storage.api.StatusRequest;
import dev.rollcall.storage.api.StatusResponse;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.api.TxnResponse;
import dev.rollcall.storage.apply.CommandKind;
import dev.rollcall.storage.apply.StateLimits;
import dev.rollcall.storage.member.MemberRole;
import io.vertx.core.Promise;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class KvServiceTest {
    private MemberBackendFixture local = new MemberBackendFixture(EtcdLimits.DEFAULT);

    @BeforeEach
    void leader() {
        assertEquals(FakeMember.MEMBER, local.member.soft().leader());
    }

    @AfterEach
    void close() {
        local.close();
    }

    private static RangeRequest.Builder rangeOf(String key) {
        return RangeRequest.newBuilder().setKey(bytes(key));
    }

    private RangeResponse range(RangeRequest.Builder request) {
        return local.call(EtcdMethod.RANGE, request.build(), RangeResponse.getDefaultInstance());
    }

    @Test
    void returnsHeader() {
        assertEquals(1, range(rangeOf("a")).getHeader().getRevision());
        ResponseHeader header = local.call(EtcdMethod.PUT, putOf("a", "1").build(), PutResponse.getDefaultInstance())
                .getHeader();
        assertEquals(FakeMember.CLUSTER, header.getClusterId());
        assertEquals(FakeMember.MEMBER, header.getMemberId());
        assertEquals(FakeMember.TERM, header.getRaftTerm());
        assertEquals(2, header.getRevision());
    }

    @Test
    void readsPutValues() {
        local.put("a", "1");
        local.put("a", "2");
        RangeResponse response = range(rangeOf("a"));
        assertEquals(1, response.getCount());
        assertEquals(bytes("2"), response.getKvs(0).getValue());
        assertEquals(2, response.getKvs(0).getVersion());
        assertEquals(3, response.getHeader().getRevision());
        assertEquals(bytes("1"), range(rangeOf("a").setRevision(2)).getKvs(0).getValue());
    }

    private TestSink stream(RangeRequest.Builder request) {
        TestSink sink = new TestSink();
        local.send(local.open(EtcdMethod.RANGE_STREAM, CallContext.INTERNAL, sink), request.build());
        return sink;
    }

    private static RangeResponse merged(TestSink sink) {
        assertNull(MemberBackendFixture.join(sink.ended));
        RangeResponse.Builder merged = RangeResponse.newBuilder();
        while (sink.received() > 0) {
            assertFalse(merged.hasHeader(), "only the last part has a header");
            merged.mergeFrom(MemberBackendFixture.parse(sink.next(), RangeStreamResponse.getDefaultInstance())
                    .getRangeResponse());
        }
        return merged.build();
    }

    @Test
    void mergedStreamPartsEqualRange() {
        for (int i = 0; i < 2_500; i++) {
            local.put("k" + i, "v".repeat(i % 200));
        }
        RangeRequest.Builder all = rangeOf("k").setRangeEnd(bytes("l"));
        for (RangeRequest.Builder request : List.of(
                all.clone(),
                all.clone().setLimit(1),
                all.clone().setLimit(77),
                all.clone().setLimit(2_500),
                all.clone().setLimit(9_999),
                all.clone().setRevision(1_000),
                all.clone().setKeysOnly(true).setSerializable(true),
                all.clone().setCountOnly(true),
                all.clone().setSortTarget(SortTarget.MOD).setLimit(77),
                all.clone().setSortTarget(SortTarget.VALUE).setKeysOnly(true),
                all.clone().setSortTarget(SortTarget.VERSION).setCountOnly(true),
                all.clone().setSortOrder(SortOrder.ASCEND),
                rangeOf("k7"),
                rangeOf("none"),
                rangeOf("k").setRangeEnd(ByteString.copyFrom(new byte[1])))) {
            assertEquals(range(request), merged(stream(request)), request::toString);
        }
    }

    @Test
    void streamReadsOneRevisionForSlowClient() {
        for (int i = 100; i < 200; i++) {
            local.put("k" + i, "v");
        }
        RangeRequest.Builder all = rangeOf("k").setRangeEnd(bytes("l"));
        RangeResponse before = range(all);
        TestSink sink = new TestSink();
        local.onLoop(() -> {
            sink.read(1);
            return true;
        });
        local.send(local.open(EtcdMethod.RANGE_STREAM, CallContext.INTERNAL, sink), all.build());
        RangeResponse.Builder merged =
                MemberBackendFixture.parse(sink.next(), RangeStreamResponse.getDefaultInstance())
                        .getRangeResponse()
                        .toBuilder();
        local.delete("k150");
        local.put("k199", "new");
        assertEquals(0, sink.received());
        local.onLoop(() -> {
            sink.read(Integer.MAX_VALUE);
            return true;
        });
        assertEquals(before, merged.mergeFrom(merged(sink)).build());
    }

    @Test
    void streamRefusesUnsupportedOptions() {
        EtcdException order =
                stream(rangeOf("a").setSortOrder(SortOrder.DESCEND)).error();
        assertEquals(12, order.code());
        assertEquals("RangeStream does not support custom sort orders", order.text());
        EtcdException filter = stream(rangeOf("a").setMinModRevision(1)).error();
        assertEquals(12, filter.code());
        assertEquals("RangeStream does not support revision filters", filter.text());
        assertError(EtcdError.EMPTY_KEY, stream(rangeOf("")).error());
        assertError(
                EtcdError.FUTURE_REVISION, stream(rangeOf("a").setRevision(9)).error());
    }

    @Test
    void logsRequestBytesUnchanged() {
        // Field 99 is unknown to this version. It would be lost if the request were decoded and encoded again.
        byte[] request = putOf("a", "1")
                .build()
                .toByteString()
                .concat(ByteString.copyFrom(new byte[] {(byte) 0x98, 0x06, 0x01}))
                .toByteArray();
        local.onLoop(() -> local.backend.unary(EtcdMethod.PUT, request, CallContext.INTERNAL));
        assertArrayEquals(request, local.onLoop(() -> local.member.lastBody));
    }

    @Test
    void checksFormatBeforeProposing() {
        assertError(
                EtcdError.EMPTY_KEY, local.fail(EtcdMethod.RANGE, rangeOf("").build()));
        assertError(
                EtcdError.EMPTY_KEY, local.fail(EtcdMethod.PUT, putOf("", "x").build()));
        assertError(EtcdError.EMPTY_KEY, local.fail(EtcdMethod.DELETE_RANGE, DeleteRangeRequest.getDefaultInstance()));
        assertError(
                EtcdError.VALUE_PROVIDED,
                local.fail(EtcdMethod.PUT, putOf("a", "x").setIgnoreValue(true).build()));
        assertError(
                EtcdError.LEASE_PROVIDED,
                local.fail(
                        EtcdMethod.PUT,
                        putOf("a", "x").setLease(1).setIgnoreLease(true).build()));
        TxnRequest.Builder wide = TxnRequest.newBuilder();
        for (int i = 0; i < 129; i++) {
            wide.addSuccess(RequestOp.newBuilder().setRequestPut(putOf("k" + i, "v")));
        }
        assertError(EtcdError.TOO_MANY_OPS, local.fail(EtcdMethod.TXN, wide.build()));
        assertEquals(null, local.member.lastBody);
    }

    @Test
    void returnsErrorsOfStateMachine() {
        assertError(
                EtcdError.KEY_NOT_FOUND,
                local.fail(EtcdMethod.PUT, putOf("a", "").setIgnoreValue(true).build()));
        assertError(
                EtcdError.LEASE_NOT_FOUND,
                local.fail(EtcdMethod.PUT, putOf("a", "x").setLease(77).build()));
        assertError(
                EtcdError.FUTURE_REVISION,
                local.fail(EtcdMethod.RANGE, rangeOf("a").setRevision(9).build()));
    }

    @Test
    void refusesMalformedRequestLikeGrpc() {
        EtcdException error = local.fail(EtcdMethod.PUT, new byte[] {(byte) 0xff, (byte) 0xff}, CallContext.INTERNAL);
        assertEquals(13, error.code());
        assertTrue(error.text().startsWith("grpc: failed to unmarshal the received message"), error.text());
    }

    @Test
    void refusesRequestAboveLimit() {
        ByteString value = ByteString.copyFrom(new byte[EtcdLimits.DEFAULT.maxRequestBytes()]);
        PutRequest request = putOf("a", "").setValue(value).build();
        assertError(EtcdError.REQUEST_TOO_LARGE, local.fail(EtcdMethod.PUT, request));
    }

    @Test
    void refusesWritesDuringBacklog() {
        local.member.commitAhead = 100_001;
        assertError(
                EtcdError.TOO_MANY_REQUESTS,
                local.fail(EtcdMethod.PUT, putOf("a", "x").build()));
        local.member.commitAhead = 100_000;
        assertEquals(2, local.put("a", "x"));
    }

    @Test
    void deleteOfMissingKeyKeepsRevision() {
        DeleteRangeRequest request =
                DeleteRangeRequest.newBuilder().setKey(bytes("a")).build();
        DeleteRangeResponse response =
                local.call(EtcdMethod.DELETE_RANGE, request, DeleteRangeResponse.getDefaultInstance());
        assertEquals(0, response.getDeleted());
        assertEquals(1, response.getHeader().getRevision());
    }

    @Test
    void linearizableReadSeesEarlierWrites() {
        Semaphore permit = new Semaphore(0);
        local.member.holdApply(permit);
        CompletableFuture<byte[]> put =
                local.start(EtcdMethod.PUT, putOf("a", "1").build());
        RangeRequest request = rangeOf("a").build();
        CompletableFuture<byte[]> read = local.start(EtcdMethod.RANGE, request);
        // A serializable read does not wait.
        assertEquals(0, range(rangeOf("a").setSerializable(true)).getCount());
        assertFalse(read.isDone());
        permit.release();
        MemberBackendFixture.join(put);
        assertEquals(
                1,
                MemberBackendFixture.parse(MemberBackendFixture.join(read), RangeResponse.getDefaultInstance())
                        .getCount());
    }

    @Test
    void readsLargeRange() {
        for (int i = 0; i < 1_500; i++) {
            local.member.apply(
                    CommandKind.PUT, putOf("k%04d".formatted(i), "v").build().toByteArray());
        }
        RangeResponse response = range(rangeOf("k").setRangeEnd(bytes("l")));
        assertEquals(1_500, response.getKvsCount());
        assertEquals(FakeMember.CLUSTER, response.getHeader().getClusterId());
        assertEquals(1_501, response.getHeader().getRevision());
        RangeResponse page = range(rangeOf("k").setRangeEnd(bytes("l")).setLimit(10));
        assertTrue(page.getMore());
        assertEquals(1_500, page.getCount());
    }

    @Test
    void readsValuesFromDisk() {
        local.close();
        local = new MemberBackendFixture(EtcdLimits.DEFAULT, new StateLimits(0, 1 << 20), true, MemberRole.VOTER);
        local.put("a", "1");
        local.put("b", "2");
        assertEquals(bytes("1"), range(rangeOf("a")).getKvs(0).getValue());
        TxnRequest txn = TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(bytes("b"))
                        .setTarget(Compare.CompareTarget.VALUE)
                        .setValue(bytes("2")))
                .addSuccess(RequestOp.newBuilder().setRequestRange(rangeOf("a")))
                .build();
        TxnResponse response = local.call(EtcdMethod.TXN, txn, TxnResponse.getDefaultInstance());
        assertTrue(response.getSucceeded());
        assertEquals(
                bytes("1"),
                response.getResponses(0).getResponseRange().getKvs(0).getValue());
    }

    @Test
    void agentReadsRangesWithTheIdOfTheStoreFromMemoryAndFromDisk() {
        for (boolean cold : List.of(false, true)) {
            local.close();
            local = new MemberBackendFixture(
                    EtcdLimits.DEFAULT, new StateLimits(cold ? 0 : 1 << 20, 1 << 20), cold, MemberRole.VOTER);
            local.put("a", "1".repeat(300));
            local.put("b", "2");
            var both = ReadRangesRequest.newBuilder().addRanges(rangeOf("a")).addRanges(rangeOf("b"));

            ReadRangesResponse read =
                    local.call(EtcdMethod.READ_RANGES, both.build(), ReadRangesResponse.getDefaultInstance());

            assertEquals(FakeMember.STORE, read.getStoreId());
            assertEquals(3, read.getResult().getHeader().getRevision());
            assertEquals(
                    List.of(bytes("1".repeat(300)), bytes("2")),
                    read.getResult().getResponsesList().stream()
                            .map(op -> op.getResponseRange().getKvs(0).getValue())
                            .toList());
        }
    }

    @Test
    void readOnlyTransactionIsNotProposed() {
        local.put("a", "1");
        local.member.lastBody = null;
        TxnRequest txn = TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(bytes("a"))
                        .setTarget(Compare.CompareTarget.VERSION)
                        .setVersion(1))
                .addSuccess(RequestOp.newBuilder().setRequestRange(rangeOf("a")))
                .addFailure(RequestOp.newBuilder().setRequestRange(rangeOf("b")))
                .build();
        TxnResponse response = local.call(EtcdMethod.TXN, txn, TxnResponse.getDefaultInstance());
        assertTrue(response.getSucceeded());
        assertEquals(2, response.getHeader().getRevision());
        assertEquals(FakeMember.MEMBER, response.getHeader().getMemberId());
        assertEquals(1, response.getResponses(0).getResponseRange().getCount());
        assertEquals(null, local.member.lastBody);
    }

    @Test
    void writeTransactionHasOneRevision() {
        TxnRequest txn = TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestPut(putOf("a", "1")))
                .addSuccess(RequestOp.newBuilder().setRequestPut(putOf("b", "2")))
                .build();
        TxnResponse response = local.call(EtcdMethod.TXN, txn, TxnResponse.getDefaultInstance());
        assertEquals(2, response.getHeader().getRevision());
        assertEquals(2, response.getResponses(1).getResponsePut().getHeader().getRevision());
        assertEquals(0, response.getResponses(1).getResponsePut().getHeader().getMemberId());
    }

    @Test
    void refusesCompactedRevisions() {
        local.put("a", "1");
        local.put("a", "2");
        local.put("a", "3");
        CompactionRequest request =
                CompactionRequest.newBuilder().setRevision(3).setPhysical(true).build();
        assertEquals(
                4,
                local.call(EtcdMethod.COMPACT, request, CompactionResponse.getDefaultInstance())
                        .getHeader()
                        .getRevision());
        assertError(
                EtcdError.COMPACTED,
                local.fail(EtcdMethod.RANGE, rangeOf("a").setRevision(2).build()));
        assertEquals(bytes("2"), range(rangeOf("a").setRevision(3)).getKvs(0).getValue());
        assertEquals(List.of("range false", "range true"), List.copyOf(local.member.requestTimes));
        assertError(EtcdError.COMPACTED, local.fail(EtcdMethod.COMPACT, request));
        assertError(
                EtcdError.FUTURE_REVISION,
                local.fail(
                        EtcdMethod.COMPACT,
                        CompactionRequest.newBuilder().setRevision(5).build()));
    }

    @Test
    void measuresRequestsByType() {
        local.put("a", "1");
        local.fail(
                EtcdMethod.COMPACT,
                CompactionRequest.newBuilder().setRevision(9).build());
        range(rangeOf("a"));
        range(rangeOf("a").setSerializable(true));
        local.fail(
                EtcdMethod.RANGE,
                rangeOf("a").setSerializable(true).setRevision(9).build());
        TxnRequest.Builder reads = TxnRequest.newBuilder();
        reads.addSuccessBuilder().setRequestRange(rangeOf("a"));
        local.call(EtcdMethod.TXN, reads.build(), TxnResponse.getDefaultInstance());
        // A rejection by the state machine counts as success, as in etcd.
        assertEquals(
                List.of("PUT true", "COMPACT true", "range true", "range true", "range false", "transaction true"),
                List.copyOf(local.member.responseTimes));
    }

    @Test
    void physicalCompactionWaitsForDeletion() {
        local.put("a", "1");
        local.put("a", "2");
        local.member.deleteCompacted = false;
        CompletableFuture<byte[]> compaction = local.start(
                EtcdMethod.COMPACT,
                CompactionRequest.newBuilder().setRevision(3).setPhysical(true).build());
        // The compaction is applied before this later entry.
        local.put("b", "1");
        assertFalse(compaction.isDone());
        local.member.deleteCompacted = true;
        local.put("b", "2");
        MemberBackendFixture.join(compaction);
        assertEquals(3, local.member.kv().compactFinished());
    }

    @Test
    void physicalCompactionWaitsAsLongAsItsCaller() {
        holdSweepWithShortRequestTimeout();
        CompletableFuture<byte[]> patient = compactPhysically(600_000, Cancellation.NEVER);
        CompletableFuture<byte[]> endless = compactPhysically(0, Cancellation.NEVER);
        assertFails(EtcdError.TIMEOUT, compactPhysically(200, Cancellation.NEVER));
        local.member.deleteCompacted = true;
        local.put("b", "1");
        MemberBackendFixture.join(patient);
        MemberBackendFixture.join(endless);
    }

    @Test
    void callersThatWaitForASweepAreLimited() {
        holdSweepWithShortRequestTimeout();
        Promise<Void> gone = Promise.promise();
        CompletableFuture<byte[]> first =
                compactPhysically(0, task -> gone.future().onComplete(ended -> task.run()));
        for (int i = 1; i < 100; i++) {
            var unused = compactPhysically(0, Cancellation.NEVER);
        }
        assertFails(EtcdError.TIMEOUT, compactPhysically(0, Cancellation.NEVER));
        local.onLoop(gone::tryComplete);
        assertFails(EtcdError.CANCELED, first);

        CompletableFuture<byte[]> next = compactPhysically(0, Cancellation.NEVER);
        assertFails(EtcdError.TIMEOUT, compactPhysically(0, Cancellation.NEVER));
        local.backend.close();
        assertFails(EtcdError.STOPPED, next);
    }

    private void holdSweepWithShortRequestTimeout() {
        local.close();
        local = new MemberBackendFixture(
                new LimitsBuilder().requestTimeoutMs(20).build());
        local.member.deleteCompacted = false;
    }

    private CompletableFuture<byte[]> compactPhysically(long timeoutMs, Cancellation cancellation) {
        CompactionRequest.Builder request = CompactionRequest.newBuilder().setRevision(local.put("a", "1"));
        CallContext context = new CallContext(Caller.AGENT, false, timeoutMs, cancellation);
        return local.start(EtcdMethod.COMPACT, request.setPhysical(true).build().toByteArray(), context);
    }

    private static void assertFails(EtcdError expected, CompletableFuture<byte[]> call) {
        Throwable failure = MemberBackendFixture.join(call.handle((response, error) -> error));
        assertError(expected, assertInstanceOf(EtcdException.class, failure));
    }

    @Test
    void refusesWritesAtIndexQuota() {
        local.put("a", "1");
        local.member.indexQuotaBytes = local.member.kv().indexBytes();
        assertError(
                EtcdError.NO_SPACE, local.fail(EtcdMethod.PUT, putOf("b", "x").build()));
        range(rangeOf("a"));
        assertTrue(local.member.alarms().raised(AlarmType.NOSPACE));
    }

    @Test
    void refusesWritesOnShortDiskWithoutAlarm() {
        local.put("a", "1");
        local.member.shortOfSpace = true;
        assertError(
                EtcdError.NO_SPACE, local.fail(EtcdMethod.PUT, putOf("b", "x").build()));
        local.delete("a");
        assertEquals(0, range(rangeOf("a")).getCount());
        assertFalse(local.member.alarms().raised(AlarmType.NOSPACE));
        local.member.shortOfSpace = false;
        local.put("b", "1");
    }

    @Test
    void refusesWritesAtQuotaAndRaisesAlarm() {
        local.put("a", "1");
        local.member.dbSizeInUseBytes = local.member.quotaBytes;
        assertError(
                EtcdError.NO_SPACE, local.fail(EtcdMethod.PUT, putOf("a", "x").build()));
        // The alarm is proposed after that refusal and before this read.
        range(rangeOf("a"));
        assertTrue(local.member.alarms().raised(AlarmType.NOSPACE));
        local.member.dbSizeInUseBytes = 2048;
        assertError(
                EtcdError.NO_SPACE, local.fail(EtcdMethod.PUT, putOf("a", "x").build()));
        assertError(EtcdError.NO_SPACE, local.fail(EtcdMethod.LEASE_GRANT, LeaseGrantRequest.getDefaultInstance()));
        TxnRequest inElse = TxnRequest.newBuilder()
                .addFailure(RequestOp.newBuilder().setRequestPut(putOf("a", "1")))
                .build();
        assertError(EtcdError.NO_SPACE, local.fail(EtcdMethod.TXN, inElse));
        TxnRequest nested = TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestTxn(inElse))
                .build();
        assertError(EtcdError.NO_SPACE, local.fail(EtcdMethod.TXN, nested));
        local.delete("a");
        assertEquals(0, range(rangeOf("a")).getCount());
    }

    @Test
    void callsThatRequireLeaderFailWithoutOne() {
        local.member.soft = new SoftState(FakeMember.TERM, 0, Role.FOLLOWER);
        CallContext requiring = new CallContext(new Caller(Caller.Kind.CLIENT, "test", null, null), true, 0);
        byte[] serializable = rangeOf("a").setSerializable(true).build().toByteArray();
        assertError(EtcdError.NO_LEADER, local.fail(EtcdMethod.RANGE, serializable, requiring));
        assertEquals(0, range(rangeOf("a").setSerializable(true)).getCount());
    }

    @Test
    void learnerRefusesMostCalls() {
        local.close();
        local = new MemberBackendFixture(EtcdLimits.DEFAULT, StateLimits.DEFAULTS, false, MemberRole.LEARNER);
        assertEquals(0, range(rangeOf("a").setSerializable(true)).getCount());
        assertTrue(
                local.call(EtcdMethod.STATUS, StatusRequest.getDefaultInstance(), StatusResponse.getDefaultInstance())
                        .getIsLearner());
        assertError(
                EtcdError.NOT_SUPPORTED_FOR_LEARNER,
                local.fail(EtcdMethod.RANGE, rangeOf("a").build()));
        assertError(
                EtcdError.NOT_SUPPORTED_FOR_LEARNER,
                local.fail(EtcdMethod.PUT, putOf("a", "x").build()));
        TestSink sink = new TestSink();
        local.open(EtcdMethod.WATCH, CallContext.INTERNAL, sink);
        assertError(EtcdError.NOT_SUPPORTED_FOR_LEARNER, sink.error());
    }

    @Test
    void refusesCallsAfterClose() {
        local.backend.close();
        assertError(EtcdError.STOPPED, local.fail(EtcdMethod.RANGE, rangeOf("a").build()));
    }
}
