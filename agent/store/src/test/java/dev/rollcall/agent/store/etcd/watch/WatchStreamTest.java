package dev.rollcall.agent.store.etcd.watch;

import static dev.rollcall.agent.store.etcd.MemberBackendFixture.assertError;
import static dev.rollcall.agent.store.etcd.MemberBackendFixture.bytes;
import static dev.rollcall.agent.store.etcd.MemberBackendFixture.putOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.store.etcd.FakeMember;
import dev.rollcall.agent.store.etcd.LimitsBuilder;
import dev.rollcall.agent.store.etcd.MemberBackendFixture;
import dev.rollcall.agent.store.etcd.TestSink;
import dev.rollcall.agent.store.etcd.serving.EtcdLimits;
import dev.rollcall.agent.transport.agents.AdmitRequest;
import dev.rollcall.agent.transport.agents.AdmitResponse;
import dev.rollcall.agent.transport.agents.DigestLeaseRequest;
import dev.rollcall.agent.transport.agents.FollowRequest;
import dev.rollcall.agent.transport.agents.FollowResponse;
import dev.rollcall.agent.transport.agents.LeaseDigest;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.raft.core.Role;
import dev.rollcall.raft.core.SoftState;
import dev.rollcall.registry.platform.pacing.AdmissionQueue;
import dev.rollcall.storage.api.CompactionRequest;
import dev.rollcall.storage.api.CompactionResponse;
import dev.rollcall.storage.api.DeleteRangeRequest;
import dev.rollcall.storage.api.DeleteRangeResponse;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.Event;
import dev.rollcall.storage.api.LeaseGrantRequest;
import dev.rollcall.storage.api.LeaseGrantResponse;
import dev.rollcall.storage.api.LeaseRevokeRequest;
import dev.rollcall.storage.api.LeaseRevokeResponse;
import dev.rollcall.storage.api.PutResponse;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.api.TxnResponse;
import dev.rollcall.storage.api.WatchCancelRequest;
import dev.rollcall.storage.api.WatchCreateRequest;
import dev.rollcall.storage.api.WatchProgressRequest;
import dev.rollcall.storage.api.WatchRequest;
import dev.rollcall.storage.api.WatchResponse;
import dev.rollcall.storage.apply.CommandKind;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Requests and responses on a Watch stream. */
class WatchStreamTest {
    private static final int PAGE_BYTES = 1_000;
    private static final EtcdLimits LIMITS = new LimitsBuilder()
            .maxRequestBytes(1 << 20)
            .pendingReads(100)
            .readResponseBytes(1 << 20)
            .pendingResponses(3)
            .streamBytes(6_000)
            .leaderlessMs(50)
            .watch(new EtcdLimits.Watch(20, PAGE_BYTES, 100, 4))
            .build();

    private final MemberBackendFixture local = new MemberBackendFixture(LIMITS);
    private final TestSink sink = new TestSink();
    private final StreamCall stream = local.open(EtcdMethod.WATCH, CallContext.INTERNAL, sink);

    @AfterEach
    void close() {
        local.close();
    }

    @Test
    void agentBeyondTheSlotsWaitsUntilAStreamEndsAndTheLeaderIsTold() {
        List<StreamCall> streams = new ArrayList<>();
        List<TestSink> sinks = new ArrayList<>();

        for (int i = 0; i <= AdmissionQueue.MAX_SLOTS; i++) {
            sinks.add(new TestSink());
            streams.add(local.open(
                    EtcdMethod.ADMIT,
                    new CallContext(new Caller(Caller.Kind.CLIENT, "10.0.0.1:" + i, null, null), false, 0),
                    sinks.get(i)));
            local.send(streams.get(i), AdmitRequest.getDefaultInstance());
            assertFalse(MemberBackendFixture.parse(sinks.get(i).next(), AdmitResponse.getDefaultInstance())
                    .getGranted());
        }
        TestSink last = sinks.get(AdmissionQueue.MAX_SLOTS);
        while (local.member.longWaits.get() == 0) {
            for (int i = 0; i < AdmissionQueue.MAX_SLOTS; i++) {
                CallContext caller =
                        new CallContext(new Caller(Caller.Kind.CLIENT, "10.0.0.1:" + i, null, null), false, 0);
                local.call(
                        EtcdMethod.RANGE,
                        RangeRequest.newBuilder().setKey(bytes("k")).build(),
                        RangeResponse.getDefaultInstance(),
                        caller);
            }
        }
        assertEquals(1, local.backend.admissions().waiting());

        local.onLoop(() -> {
            streams.subList(0, AdmissionQueue.MAX_SLOTS).forEach(StreamCall::cancel);
            return true;
        });
        assertFalse(MemberBackendFixture.parse(last.next(), WatchResponse.getDefaultInstance())
                .getCreated());
        assertEquals(0, local.backend.admissions().waiting());
    }

    private static WatchCreateRequest.Builder watch(String key) {
        return WatchCreateRequest.newBuilder().setKey(bytes(key));
    }

    private void send(WatchCreateRequest.Builder request) {
        local.send(stream, WatchRequest.newBuilder().setCreateRequest(request).build());
    }

    private WatchResponse create(WatchCreateRequest.Builder request) {
        send(request);
        return next();
    }

    private WatchResponse next() {
        return MemberBackendFixture.parse(sink.next(), WatchResponse.getDefaultInstance());
    }

    private void requestProgress() {
        local.send(
                stream,
                WatchRequest.newBuilder()
                        .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                        .build());
    }

    private void cancel(long id) {
        local.send(
                stream,
                WatchRequest.newBuilder()
                        .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(id))
                        .build());
    }

    private void compact(long revision) {
        local.call(
                EtcdMethod.COMPACT,
                CompactionRequest.newBuilder().setRevision(revision).build(),
                CompactionResponse.getDefaultInstance());
    }

    private static List<Long> revisions(WatchResponse response) {
        return response.getEventsList().stream()
                .map(event -> event.getKv().getModRevision())
                .toList();
    }

    @Test
    void creationReturnsCurrentRevision() {
        local.put("a", "1");
        WatchResponse created = create(watch("a"));
        assertTrue(created.getCreated());
        assertFalse(created.getCanceled());
        assertEquals(0, created.getWatchId());
        assertEquals(2, created.getHeader().getRevision());
        assertEquals(FakeMember.MEMBER, created.getHeader().getMemberId());
    }

    @Test
    void watchesTheKeysOfALease() {
        for (long id : List.of(7L, 8L)) {
            local.call(
                    EtcdMethod.LEASE_GRANT,
                    LeaseGrantRequest.newBuilder().setID(id).setTTL(60).build(),
                    LeaseGrantResponse.getDefaultInstance());
        }
        TestSink agent = followLease(7, 0);
        long[] leases = {0, 7, 7, 8, 8, 7};
        for (long lease : leases) {
            local.call(EtcdMethod.PUT, putOf("a", "").setLease(lease).build(), PutResponse.getDefaultInstance());
        }
        var digest = DigestLeaseRequest.newBuilder().setLease(7).build();
        assertEquals(
                LeaseDigest.newBuilder()
                        .setStoreId(FakeMember.STORE)
                        .setRevision(7)
                        .setDigest(7 * 7 * 7)
                        .build(),
                local.call(EtcdMethod.DIGEST_LEASE, digest, LeaseDigest.getDefaultInstance()));
        local.call(
                EtcdMethod.LEASE_REVOKE,
                LeaseRevokeRequest.newBuilder().setID(7).build(),
                LeaseRevokeResponse.getDefaultInstance());
        assertEquals(List.of(3L, 4L, 5L, 7L, 8L), revisionsThrough(agent, 8));

        compact(4);
        assertEquals(List.of(5L, 7L, 8L), revisionsThrough(followLease(7, 5), 8));
    }

    private TestSink followLease(long lease, long startRevision) {
        FollowRequest.Builder request = FollowRequest.newBuilder().setLease(lease);
        request.getWatchBuilder().getCreateRequestBuilder().setStartRevision(startRevision);
        TestSink agent = new TestSink();
        local.send(local.open(EtcdMethod.FOLLOW, CallContext.INTERNAL, agent), request.build());
        assertFalse(followed(agent).getCanceled());
        return agent;
    }

    private static WatchResponse followed(TestSink agent) {
        return MemberBackendFixture.parse(agent.next(), FollowResponse.getDefaultInstance())
                .getWatch();
    }

    private List<Long> revisionsThrough(TestSink agent, long last) {
        List<Long> all = new ArrayList<>();
        while (!all.contains(last)) {
            all.addAll(revisions(followed(agent)));
        }
        return all;
    }

    @Test
    void sendsEvents() {
        create(watch("a"));
        local.put("a", "1");
        local.put("b", "other");
        local.delete("a");
        WatchResponse put = next();
        assertEquals(Event.EventType.PUT, put.getEvents(0).getType());
        assertEquals(bytes("1"), put.getEvents(0).getKv().getValue());
        assertEquals(1, put.getEvents(0).getKv().getVersion());
        assertEquals(2, put.getHeader().getRevision());
        WatchResponse deletion = next();
        assertEquals(Event.EventType.DELETE, deletion.getEvents(0).getType());
        assertEquals(
                Event.newBuilder()
                        .setType(Event.EventType.DELETE)
                        .setKv(deletion.getEvents(0).getKv().toBuilder()
                                .clear()
                                .setKey(bytes("a"))
                                .setModRevision(4))
                        .build(),
                deletion.getEvents(0));
    }

    @Test
    void choosesIdIfNoneIsGiven() {
        assertEquals(0, create(watch("a")).getWatchId());
        assertEquals(7, create(watch("a").setWatchId(7)).getWatchId());
        assertEquals(1, create(watch("a").setWatchId(1)).getWatchId());
        assertEquals(2, create(watch("a")).getWatchId());
    }

    @Test
    void creationFailsWithErrorsOfEtcd() {
        assertRefused("mvcc: watcher range is empty", create(watch("b").setRangeEnd(bytes("a"))));
        assertRefused("mvcc: watcher range is empty", create(watch("b").setRangeEnd(bytes("b"))));
        assertRefused(
                "etcdserver: mvcc: required revision has been compacted",
                create(watch("b").setRangeEnd(bytes("a")).setStartRevision(-1)));
        create(watch("a").setWatchId(5));
        assertRefused(
                "mvcc: duplicate watch ID provided on the WatchStream",
                create(watch("a").setWatchId(5)));
        local.put("a", "1");
        assertEquals(5, next().getWatchId());
    }

    private static void assertRefused(String reason, WatchResponse response) {
        assertTrue(response.getCreated());
        assertTrue(response.getCanceled());
        assertEquals(-1, response.getWatchId());
        assertEquals(reason, response.getCancelReason());
        assertEquals(1, response.getHeader().getRevision());
    }

    @Test
    void watchesPrefixOpenRangeAndAllKeys() {
        create(watch("b").setWatchId(1).setRangeEnd(bytes("c")));
        create(watch("b").setWatchId(2).setRangeEnd(ByteString.copyFrom(new byte[1])));
        create(watch("").setWatchId(3).setRangeEnd(ByteString.copyFrom(new byte[1])));
        local.put("a", "1");
        local.put("bb", "1");
        local.put("c", "1");
        List<String> seen = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            WatchResponse response = next();
            response.getEventsList()
                    .forEach(event -> seen.add(
                            response.getWatchId() + event.getKv().getKey().toStringUtf8()));
        }
        seen.sort(null);
        assertEquals(List.of("1bb", "2bb", "2c", "3a", "3bb", "3c"), seen);
    }

    @Test
    void sendsHistoryFirst() {
        local.put("a", "1");
        local.put("b", "1");
        local.put("a", "2");
        assertTrue(create(watch("a").setStartRevision(2)).getCreated());
        List<Long> seen = new ArrayList<>(revisions(next()));
        local.put("a", "3");
        while (seen.size() < 3) {
            seen.addAll(revisions(next()));
        }
        assertEquals(List.of(2L, 4L, 5L), seen);
    }

    @Test
    void startsAtRevisionOne() {
        create(watch("a").setStartRevision(1));
        local.put("a", "1");
        assertEquals(List.of(2L), revisions(next()));
        create(watch("a").setStartRevision(1));
        assertEquals(List.of(2L), revisions(next()));
    }

    /** Clients resume after the last event, not after the revision in the header. */
    @Test
    void pastEventsHaveStoreRevisionInHeader() {
        String large = "x".repeat(50_000); // two values exceed the size of a response
        local.put("a", large);
        local.put("a", large);
        create(watch("a").setStartRevision(1));
        for (long revision = 2; revision <= 3; revision++) {
            WatchResponse past = next();
            assertEquals(List.of(revision), revisions(past));
            assertEquals(3, past.getHeader().getRevision());
        }
    }

    @Test
    void sendsNothingBeforeFutureStartRevision() {
        create(watch("a").setStartRevision(4));
        local.put("a", "1");
        local.put("a", "2");
        requestProgress();
        local.put("a", "3");
        WatchResponse first = next();
        assertEquals(List.of(4L), revisions(first));
        requestProgress();
        assertEquals(4, next().getHeader().getRevision());
    }

    @Test
    void filtersPutsOrDeletes() {
        create(watch("a").setWatchId(1).addFilters(WatchCreateRequest.FilterType.NOPUT));
        create(watch("a").setWatchId(2).addFilters(WatchCreateRequest.FilterType.NODELETE));
        local.put("a", "1");
        assertEquals(2, next().getWatchId());
        local.delete("a");
        assertEquals(1, next().getWatchId());
        local.put("a", "2");
        assertEquals(2, next().getWatchId());
    }

    @Test
    void sendsPreviousValueIfRequested() {
        create(watch("a").setPrevKv(true));
        local.put("a", "1");
        assertFalse(next().getEvents(0).hasPrevKv());
        local.put("a", "2");
        Event put = next().getEvents(0);
        assertEquals(bytes("1"), put.getPrevKv().getValue());
        assertEquals(2, put.getPrevKv().getModRevision());
        local.delete("a");
        assertEquals(bytes("2"), next().getEvents(0).getPrevKv().getValue());
        local.put("a", "3");
        assertFalse(next().getEvents(0).hasPrevKv());
    }

    /** The client saw the compaction at another member that had applied it earlier. */
    @Test
    void watchOfPastWaitsForPendingCompaction() {
        local.put("a", "1");
        local.put("a", "2");
        Semaphore permit = new Semaphore(0);
        local.member.holdApply(permit);
        CompletableFuture<byte[]> compaction = local.start(
                EtcdMethod.COMPACT,
                CompactionRequest.newBuilder().setRevision(3).build());
        assertTrue(create(watch("a").setStartRevision(2)).getCreated());
        cancel(create(watch("a").setStartRevision(2)).getWatchId());
        assertTrue(next().getCanceled());
        permit.release();
        MemberBackendFixture.join(compaction);
        assertEquals(3, next().getCompactRevision());
        local.put("b", "1");
        assertEquals(0, sink.received());
    }

    @Test
    void omitsCompactedPreviousValue() {
        local.put("a", "1");
        local.put("a", "2");
        local.put("a", "3");
        compact(3);
        create(watch("a").setPrevKv(true).setStartRevision(3));
        WatchResponse response = next();
        assertFalse(response.getEvents(0).hasPrevKv());
        assertEquals(bytes("2"), response.getEvents(1).getPrevKv().getValue());
    }

    @Test
    void sendsNothingAfterCancel() {
        create(watch("a").setWatchId(1));
        create(watch("a").setWatchId(2));
        cancel(9);
        cancel(1);
        WatchResponse canceled = next();
        assertEquals(1, canceled.getWatchId());
        assertTrue(canceled.getCanceled());
        assertFalse(canceled.getCreated());
        assertEquals("", canceled.getCancelReason());
        assertEquals(1, canceled.getHeader().getRevision());
        local.put("a", "1");
        assertEquals(2, next().getWatchId());
        assertEquals(0, sink.received());
    }

    @Test
    void cancelsWatcherBelowCompactRevision() {
        local.put("a", "1");
        local.put("a", "2");
        local.put("a", "3");
        compact(3);
        WatchResponse created = create(watch("a").setStartRevision(2));
        assertTrue(created.getCreated());
        assertFalse(created.getCanceled());
        WatchResponse canceled = next();
        assertTrue(canceled.getCanceled());
        assertEquals(3, canceled.getCompactRevision());
        assertEquals(0, canceled.getHeader().getRevision());
        assertEquals("", canceled.getCancelReason());
    }

    @Test
    void sendsCompactRevisionWithTombstone() {
        local.put("a", "1");
        local.delete("a");
        local.put("b", "1");
        compact(3);
        create(watch("a").setStartRevision(3));
        WatchResponse response = next();
        assertEquals(Event.EventType.DELETE, response.getEvents(0).getType());
        assertEquals(List.of(3L), revisions(response));
    }

    @Test
    void sendsProgressOnlyIfAllWatchersAreSynced() {
        requestProgress();
        create(watch("a"));
        create(watch("b"));
        local.put("x", "1");
        requestProgress();
        WatchResponse progress = next();
        assertEquals(-1, progress.getWatchId());
        assertEquals(2, progress.getHeader().getRevision());
        assertEquals(0, progress.getEventsCount());
        assertFalse(progress.getCreated() || progress.getCanceled());
        assertEquals(0, sink.received());
    }

    @Test
    void sendsProgressAfterItsEvents() {
        create(watch("a"));
        local.onLoop(() -> {
            // The command is applied before the event loop is notified.
            local.member.apply(CommandKind.PUT, putOf("a", "1").build().toByteArray());
            stream.message(WatchRequest.newBuilder()
                    .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                    .build()
                    .toByteArray());
            return true;
        });
        assertEquals(List.of(2L), revisions(next()));
        assertEquals(2, next().getHeader().getRevision());
    }

    @Test
    void notifiesIdleWatcher() {
        create(watch("a").setWatchId(3).setProgressNotify(true));
        local.put("b", "1");
        WatchResponse notified = next();
        while (notified.getHeader().getRevision() < 2) {
            notified = next();
        }
        assertEquals(3, notified.getWatchId());
        assertEquals(0, notified.getEventsCount());
        assertEquals(2, notified.getHeader().getRevision());
    }

    @Test
    void keepsEventsOfRevisionTogether() {
        create(watch("k").setRangeEnd(bytes("l")));
        writeBigRevision();
        WatchResponse response = next();
        assertEquals(5, response.getEventsCount());
        assertFalse(response.getFragment());
    }

    @Test
    void marksFragments() {
        create(watch("k").setRangeEnd(bytes("l")).setFragment(true));
        writeBigRevision();
        local.put("k9", "1");
        List<String> keys = new ArrayList<>();
        List<Boolean> marks = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            WatchResponse part = next();
            marks.add(part.getFragment());
            part.getEventsList()
                    .forEach(event -> keys.add(event.getKv().getKey().toStringUtf8()));
        }
        assertEquals(List.of("k0", "k1", "k2", "k3", "k4", "k9"), keys);
        assertEquals(List.of(true, true, false, false), marks);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void revisionAboveTheLimitCountsAsCompacted(boolean fragments) {
        for (int i = 0; i < 4; i++) {
            local.put("k" + i + "x".repeat(300_000), "");
        }
        local.put("k", "before");
        local.call(
                EtcdMethod.DELETE_RANGE,
                DeleteRangeRequest.newBuilder()
                        .setKey(bytes("k"))
                        .setRangeEnd(bytes("l"))
                        .build(),
                DeleteRangeResponse.getDefaultInstance());

        create(watch("k").setRangeEnd(bytes("l")).setStartRevision(6).setFragment(fragments));
        assertEquals(List.of(6L), revisions(next()));
        WatchResponse cancelled = next();
        assertTrue(cancelled.getCanceled());
        assertEquals(8, cancelled.getCompactRevision());
        assertTrue(cancelled.getCancelReason().contains("revision 7 exceed"), cancelled.getCancelReason());

        create(watch("k").setRangeEnd(bytes("k3")).setStartRevision(7));
        assertEquals(List.of(7L, 7L, 7L, 7L), revisions(next()), "only the watched keys count");
    }

    /** Writes one revision with five events, each two fifths of a page. */
    private void writeBigRevision() {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (int i = 0; i < 5; i++) {
            txn.addSuccess(RequestOp.newBuilder().setRequestPut(putOf("k" + i, "v".repeat(PAGE_BYTES * 2 / 5))));
        }
        local.call(EtcdMethod.TXN, txn.build(), TxnResponse.getDefaultInstance());
    }

    @Test
    void splitsResponsesBetweenRevisions() {
        for (int i = 0; i < 5; i++) {
            local.put("k" + i, "v".repeat(PAGE_BYTES * 2 / 5));
        }
        create(watch("k").setRangeEnd(bytes("l")).setStartRevision(2));
        assertEquals(List.of(2L, 3L), revisions(next()));
        assertEquals(List.of(4L, 5L), revisions(next()));
        assertEquals(List.of(6L), revisions(next()));
    }

    @Test
    void limitsWatchersOfStream() {
        for (int i = 0; i < 4; i++) {
            create(watch("a"));
        }
        assertRefused("etcdserver: too many watchers on the WatchStream", create(watch("a")));
    }

    @Test
    void limitsWatchersOfAllStreams() {
        List<StreamCall> others = new ArrayList<>();
        List<WatchResponse> responses = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            TestSink other = new TestSink();
            StreamCall call = local.open(EtcdMethod.WATCH, CallContext.INTERNAL, other);
            others.add(call);
            local.send(
                    call, WatchRequest.newBuilder().setCreateRequest(watch("a")).build());
            responses.add(MemberBackendFixture.parse(other.next(), WatchResponse.getDefaultInstance()));
        }
        int made = (int)
                responses.stream().filter(response -> !response.getCanceled()).count();
        assertTrue(made > 4 && made < 20, () -> made + " watches");
        responses.subList(made, 20).forEach(response -> assertRefused("etcdserver: too many requests", response));
        // Released memory is available to other streams.
        local.onLoop(() -> {
            others.forEach(StreamCall::cancel);
            return true;
        });
        assertEquals(0, local.backend.openStreams().reservedBytes());
        assertEquals("", create(watch("a")).getCancelReason());
    }

    /** In etcd, the gauge was once decremented by both the cancellation of a watcher and the end of its stream. */
    @Test
    void countsEachWatcherOnce() {
        create(watch("a"));
        create(watch("b"));
        cancel(0);
        assertTrue(next().getCanceled());
        assertEquals(1, local.backend.openStreams().watchers.sum());
        local.onLoop(() -> {
            stream.cancel();
            return true;
        });
        assertEquals(0, local.backend.openStreams().watchers.sum());
        assertEquals(0, local.backend.openStreams().watchStreams.sum());
    }

    /** In etcd, a refused creation once closed the watcher with the id 0. */
    @Test
    void refusedCreationKeepsOtherWatchers() {
        assertEquals(0, create(watch("a")).getWatchId());
        assertRefused("mvcc: watcher range is empty", create(watch("b").setRangeEnd(bytes("a"))));
        local.put("a", "1");
        assertEquals(0, next().getWatchId());
    }

    @Test
    void endsStreamOfClientThatDoesNotRead() {
        local.onLoop(() -> {
            sink.read(0);
            return true;
        });
        for (int i = 0; i < 4; i++) {
            send(watch("a"));
        }
        assertError(EtcdError.TOO_MANY_REQUESTS, sink.error());
    }

    @Test
    void sendsEventsAfterHalfClose() {
        create(watch("a"));
        local.onLoop(() -> {
            stream.halfClose();
            return true;
        });
        local.put("a", "1");
        assertEquals(List.of(2L), revisions(next()));
    }

    @Test
    void sendsNothingAfterClientCancelled() {
        create(watch("a").setProgressNotify(true));
        local.onLoop(() -> {
            stream.cancel();
            return true;
        });
        int before = sink.received();
        local.put("a", "1");
        send(watch("a"));
        assertEquals(before, sink.received());
    }

    @Test
    void endsStreamAfterMalformedMessage() {
        local.onLoop(() -> {
            stream.message(new byte[] {(byte) 0xff});
            return true;
        });
        assertEquals(13, sink.error().code());
    }

    @Test
    void endsStreamThatRequiresLeaderAfterLoss() {
        TestSink requiring = new TestSink();
        local.open(
                EtcdMethod.WATCH,
                new CallContext(new Caller(Caller.Kind.CLIENT, "test", null, null), true, 0),
                requiring);
        local.member.soft = new SoftState(FakeMember.TERM, 0, Role.FOLLOWER);
        assertError(EtcdError.NO_LEADER, requiring.error());
        assertFalse(sink.ended.isDone());
    }

    @Test
    void closedMemberEndsAllStreams() {
        create(watch("k"));
        TestSink renewals = new TestSink();
        local.open(EtcdMethod.LEASE_KEEP_ALIVE, CallContext.INTERNAL, renewals);
        local.backend.close();
        assertError(EtcdError.STOPPED, sink.error());
        assertError(EtcdError.STOPPED, renewals.error());
        assertEquals(0, local.backend.openStreams().watchers.sum());
    }
}
