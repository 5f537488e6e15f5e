package dev.rollcall.agent.discovery.keyvalue;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.store.etcd.grpc.ApiFixture;
import dev.rollcall.agent.storeclient.ClientOptions;
import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.storeclient.Upstream;
import dev.rollcall.agent.storeclient.fixture.MemoryBackend;
import dev.rollcall.agent.storeclient.fixture.ServerFixture;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValueException;
import dev.rollcall.registry.core.store.mirror.KeyMirror;
import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import dev.rollcall.storage.api.CompactionRequest;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.PutRequest;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the key-value port over a connection and over an in-process backend. */
class EtcdKeyValueTest {
    private final ApiFixture server = new ApiFixture();
    private final MemoryBackend backend = new MemoryBackend();
    private Upstream upstream;
    private EtcdClient client;
    private EtcdKeyValue store;

    @BeforeEach
    void connect() {
        upstream = new Upstream(
                server.vertx(),
                List.of(ServerFixture.endpoint(server.serve(backend))),
                ClientOptions.DEFAULT,
                new Random(1));
        server.closeLater(upstream::close);
        client = clientOn(upstream);
        store = new EtcdKeyValue(client);
    }

    @AfterEach
    void close() {
        server.close();
    }

    @Test
    void executesTransactions() {
        KeyValue.TxnResult made = ServerFixture.await(store.txn(
                List.of(new KeyValue.Compare("k", 0)),
                List.of(new KeyValue.Put("k", "grün", 0), new KeyValue.Put("l", "2", 0)),
                List.of()));
        assertTrue(made.succeeded());
        assertEquals(2, made.revision());
        KeyValue.TxnResult refused = ServerFixture.await(store.txn(
                List.of(new KeyValue.Compare("k", 0)),
                List.of(new KeyValue.Delete("k")),
                List.of(new KeyValue.Get("k"), new KeyValue.Get("none"), new KeyValue.Get("l"))));
        assertFalse(refused.succeeded());
        assertEquals(
                List.of(new KeyValue.Pair("k", "grün", 2, 2, 0), new KeyValue.Pair("l", "2", 2, 2, 0)),
                refused.found());
        KeyValue.TxnResult deleted = ServerFixture.await(
                store.txn(List.of(new KeyValue.Compare("k", 2)), List.of(new KeyValue.Delete("k")), List.of()));
        assertTrue(deleted.succeeded());
        assertEquals(3, deleted.revision());
    }

    @Test
    void keysThatAreNotUtf8StayDistinctAndCanBeginAPage() {
        List<String> keys = List.of("61c3a4", "6180", "61fe", "61ff", "61ff00", "61f09f9280", "61edb280", "62");
        for (String key : keys) {
            PutRequest put =
                    PutRequest.newBuilder().setKey(ByteString.fromHex(key)).build();
            ServerFixture.await(upstream.unary(EtcdMethod.PUT, put.toByteArray(), CallContext.INTERNAL));
        }
        Set<String> read = new HashSet<>();
        String from = "a";
        for (int i = 0; i < keys.size(); i++) {
            String key = ServerFixture.await(store.range(new KeyValue.Range(from, "c", 1, true, 0, false)))
                    .pairs()
                    .get(0)
                    .key();
            assertTrue(read.add(key), key);
            from = key + '\0';
        }
        assertTrue(read.containsAll(List.of("aä", "b")));
    }

    @Test
    void passesOnErrorCodeAndText() {
        backend.fail(EtcdMethod.TXN, EtcdError.NO_SPACE.exception());
        Throwable cause = server.failure(() -> store.txn(List.of(), List.of(), List.of()));
        KeyValueException failure = assertInstanceOf(KeyValueException.class, cause);
        assertEquals(8, failure.code());
        assertEquals("etcdserver: mvcc: database space exceeded", failure.getMessage());
    }

    @Test
    void listsAllPagesAtOneRevision() {
        fill(2_500);
        AtomicInteger pages = new AtomicInteger();
        EtcdClient interrupted = clientOn(new InterruptedBackend(() -> {
            if (pages.incrementAndGet() == 2) {
                put("p/9999", "late");
            }
        }));
        EtcdClient.Listing listing = ServerFixture.await(interrupted.list("p/"));
        assertEquals(4, pages.get());
        assertEquals(2_500, listing.pairs().size());
        assertEquals(2, listing.revision());
        assertEquals("p/1500", listing.pairs().get(1_500).getKey().toStringUtf8());
        assertEquals(2_501, ServerFixture.await(client.list("")).pairs().size());
    }

    @Test
    void restartsListingAfterCompaction() {
        fill(1_500);
        AtomicInteger pages = new AtomicInteger();
        EtcdClient interrupted = clientOn(new InterruptedBackend(() -> {
            if (pages.incrementAndGet() == 2) {
                put("p/9999", "late");
                backend.store()
                        .compact(CompactionRequest.newBuilder().setRevision(3).build());
            }
        }));
        EtcdClient.Listing listing = ServerFixture.await(interrupted.list("p/"));
        assertEquals(3, listing.revision());
        assertEquals(1_501, listing.pairs().size());
    }

    @Test
    void scanGetsPastValuesThatAreTooLargeToReceive() {
        fill(100);
        put("p/0000", "x".repeat(20_000));
        ClientOptions small = new ClientOptions(2_000, 7_000, 10_000, 100, 500, 3_000, 4_000);
        Upstream limited = new Upstream(
                server.vertx(), List.of(ServerFixture.endpoint(server.serve(backend))), small, new Random(1));
        server.closeLater(limited::close);
        List<List<KeyValue.Pair>> pages = new CopyOnWriteArrayList<>();
        ServerFixture.await(storeOn(limited).scan("p/", false, pages::add));
        assertEquals(List.of(1, 4, 16, 64, 15), pages.stream().map(List::size).toList());
        assertEquals(new KeyValue.Pair("p/0000", "", 2, 3, 0), pages.get(0).get(0));
    }

    @Test
    void receivesNoLargePageWhereLargeValuesFollowSmallOnes() {
        fill(300);
        for (int i = 0; i < 40; i++) {
            put("p/large" + i, "x".repeat(150_000));
        }
        List<Integer> received = new CopyOnWriteArrayList<>();
        Backend measured = new Backend() {
            @Override
            public Future<byte[]> unary(EtcdMethod method, byte[] request, CallContext context) {
                return upstream.unary(method, request, context).onSuccess(response -> received.add(response.length));
            }

            @Override
            public StreamCall open(EtcdMethod method, CallContext context, StreamSink sink) {
                return upstream.open(method, context, sink);
            }
        };
        assertEquals(
                340, ServerFixture.await(clientOn(measured).list("p/")).pairs().size());
        assertTrue(received.stream().allMatch(bytes -> bytes <= 4 << 20), received::toString);
    }

    /** A member refuses a large response while others use its memory for reads, but not a small one. */
    @Test
    void scanReadsSmallerPagesFromABusyMember() {
        fill(300);
        Backend busy = new Backend() {
            @Override
            public Future<byte[]> unary(EtcdMethod method, byte[] request, CallContext context) {
                return upstream.unary(method, request, context)
                        .compose(response -> response.length > 1_000
                                ? Future.failedFuture(EtcdError.TOO_MANY_REQUESTS.exception())
                                : Future.succeededFuture(response));
            }

            @Override
            public StreamCall open(EtcdMethod method, CallContext context, StreamSink sink) {
                return upstream.open(method, context, sink);
            }
        };
        assertEquals(300, ServerFixture.await(clientOn(busy).list("p/")).pairs().size());
    }

    @Test
    void listsOnlyKeysWithPrefix() {
        put("a", "");
        put("a/1", "");
        put("a/2", "");
        put("a0", "");
        assertEquals(2, ServerFixture.await(client.list("a/")).pairs().size());
        assertEquals(0, ServerFixture.await(client.list("b")).pairs().size());
        assertEquals(4, ServerFixture.await(client.list("")).pairs().size());
    }

    @Test
    void grantsRenewsAndRevokesLeases() {
        KeyValue.Grant grant = ServerFixture.await(store.grant(12));
        assertEquals(12, grant.ttlSeconds());
        ServerFixture.await(store.txn(List.of(), List.of(new KeyValue.Put("k", "v", grant.leaseId())), List.of()));
        assertEquals(12, ServerFixture.await(store.renew(grant.leaseId())));
        assertEquals(
                grant.leaseId(),
                ServerFixture.await(client.list("k")).pairs().get(0).getLease());
        ServerFixture.await(store.revoke(grant.leaseId()));
        assertEquals(0, ServerFixture.await(client.list("k")).pairs().size());
        assertEquals(0, ServerFixture.await(store.renew(grant.leaseId())));
        ServerFixture.await(store.revoke(grant.leaseId()));
    }

    @Test
    void renewsAllLeasesOverOneStream() {
        List<KeyValue.Grant> grants = LongStream.range(2, 102)
                .mapToObj(ttl -> ServerFixture.await(store.grant(ttl)))
                .toList();
        List<Future<Long>> renewals = new ArrayList<>();
        for (int round = 0; round < 3; round++) {
            grants.forEach(grant -> renewals.add(store.renew(grant.leaseId())));
        }
        for (int i = 0; i < renewals.size(); i++) {
            assertEquals(grants.get(i % grants.size()).ttlSeconds(), ServerFixture.await(renewals.get(i)));
        }
        assertEquals(1, backend.executions(EtcdMethod.LEASE_KEEP_ALIVE));
    }

    @Test
    void reopensBrokenKeepAliveStream() {
        long lease = ServerFixture.await(store.grant(20)).leaseId();
        ServerFixture.await(store.renew(lease));
        backend.hold(EtcdMethod.LEASE_KEEP_ALIVE);
        Future<Long> held = store.renew(lease);
        // The renewal gets no response, but it has been sent once the following call completes.
        ServerFixture.await(client.list("k"));
        backend.endStreams(EtcdError.NO_LEADER.exception());
        assertEquals(
                14,
                assertInstanceOf(KeyValueException.class, server.failure(() -> held))
                        .code());
        backend.restore(EtcdMethod.LEASE_KEEP_ALIVE);
        assertEquals(20, ServerFixture.await(store.renew(lease)));
        assertEquals(2, backend.executions(EtcdMethod.LEASE_KEEP_ALIVE));
    }

    @Test
    void failsRenewalIfStreamCannotBeOpened() {
        backend.fail(EtcdMethod.LEASE_KEEP_ALIVE, EtcdError.INVALID_AUTH_TOKEN.exception());
        KeyValueException failure = assertInstanceOf(KeyValueException.class, server.failure(() -> store.renew(7)));
        assertEquals(16, failure.code());
    }

    @Test
    void deliversEveryRevisionOnceAcrossReconnects() {
        Recorder recorder = new Recorder();
        recorder.watch("w/", 2);
        for (int i = 0; i < 100; i++) {
            put("w/" + i % 7, "v" + i);
            if (i % 3 == 0) {
                put("other", "x");
            }
            if (i % 10 == 0) {
                backend.endStreams(EtcdError.NO_LEADER.exception());
            }
        }
        server.until("all changes are delivered", () -> recorder.received.size() >= 100);
        assertEquals(
                IntStream.range(0, 100).mapToObj(i -> "v" + i).toList(),
                recorder.received.stream().map(change -> change.pair().value()).toList());
        assertEquals(1, recorder.contexts.stream().distinct().count());
        assertTrue(recorder.breaks.get() > 1);
    }

    @Test
    void deliversDeletions() {
        put("w/1", "v");
        Recorder recorder = new Recorder();
        recorder.watch("w/", 2);
        ServerFixture.await(store.txn(List.of(), List.of(new KeyValue.Delete("w/1")), List.of()));
        server.until("both changes are delivered", () -> recorder.received.size() == 2);
        KeyValue.Change deletion = recorder.received.get(1);
        assertTrue(deletion.deleted());
        assertEquals(new KeyValue.Pair("w/1", "", 0, 3, 0), deletion.pair());
    }

    @Test
    void reportsCompactedRevision() {
        put("w/1", "v");
        put("w/1", "w");
        backend.store().compact(CompactionRequest.newBuilder().setRevision(3).build());
        Recorder recorder = new Recorder();
        recorder.watch("w/", 2);
        assertEquals(3, ServerFixture.await(recorder.compacted.future()));
    }

    @Test
    void watchOfAKeyIgnoresLongerKeys() {
        Recorder recorder = new Recorder();
        store.watchKey("w", 2, recorder);
        put("w/1", "longer");
        put("w", "own");
        server.until("the change is delivered", () -> !recorder.received.isEmpty());
        assertEquals("own", recorder.received.get(0).pair().value());
    }

    @Test
    void mirrorNoticesThatTheNextEndpointHasAnotherHistory() {
        MemoryBackend restored = new MemoryBackend();
        EtcdClient direct = clientOn(restored);
        Stream.of("w/b1", "w/b2", "w/b3").forEach(key -> ServerFixture.await(direct.put(key, "v")));
        StoreEndpoint first = ServerFixture.endpoint(server.serve(backend));
        StoreEndpoint second = ServerFixture.endpoint(server.serve(restored));
        Upstream moving = new Upstream(server.vertx(), List.of(first), ClientOptions.DEFAULT, new Random(1));
        server.closeLater(moving::close);
        List<KeyValue.Change> received = new CopyOnWriteArrayList<>();
        Promise<String> lost = Promise.promise();
        KeyMirror.Listener listener = new KeyMirror.Listener() {
            @Override
            public void changed(long revision, List<KeyValue.Change> changes) {
                received.addAll(changes);
            }

            @Override
            public void lost(String reason) {
                lost.complete(reason);
            }
        };
        EventLoop loop = new VertxEventLoop(server.vertx());
        loop.run(KeyMirror.ofChanges(loop, storeOn(moving), "w/", listener, 1)::start);
        put("w/a", "v");
        server.until("the change is delivered", () -> received.size() == 1);

        moving.setMembers(List.of(first, second));
        backend.endStreams(EtcdError.NO_LEADER.exception());

        assertTrue(ServerFixture.await(lost.future()).contains("another history"));
        assertEquals(1, received.size());
    }

    @Test
    void stopsDeliveryAfterClose() {
        Recorder recorder = new Recorder();
        KeyValue.Watch watch = recorder.watch("w/", 2);
        put("w/1", "v");
        server.until("the change is delivered", () -> recorder.received.size() == 1);
        watch.close();
        server.until("the backend's stream is closed", () -> backend.openStreams.get() == 0);
        put("w/1", "w");
        ServerFixture.await(client.list("w/"));
        assertEquals(1, recorder.received.size());
        assertEquals(0, recorder.breaks.get());
        assertEquals(1, backend.cancelled.get());
    }

    @Test
    void completesFuturesOnCallersContext() {
        Context caller = server.run(Vertx::currentContext);
        Context completed = server.call(() -> store.scan("k", false, page -> {}).map(scan -> Vertx.currentContext()));
        assertSame(caller, completed);
    }

    @Test
    void listsThatBeginTogetherShareOneCall() {
        fill(30);
        backend.store().setStoreId(1);
        int before = backend.contexts.size();
        List<KeyValue.Pair> listed = new ArrayList<>();
        server.call(() -> Future.all(Stream.of("p/000", "p/001", "q/")
                .map(prefix -> store.scan(prefix, false, listed::addAll))
                .toList()));
        assertEquals(20, listed.size());
        assertEquals(before + 1, backend.contexts.size());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void listThatAnOutageCutsOffIsContinuedAtTheSameStoreOnly(boolean restored) {
        fill(2_000);
        backend.store().setStoreId(1);
        List<KeyValue.Pair> listed = new CopyOnWriteArrayList<>();
        AtomicInteger pages = new AtomicInteger();
        Future<KeyValue.Scan> scan = server.on(() -> store.scan("p/", false, page -> {
            listed.addAll(page);
            if (pages.incrementAndGet() == 1) {
                backend.fail(EtcdMethod.READ_RANGES, EtcdError.NO_LEADER.exception());
            }
        }));
        server.until("a page has failed twice", () -> backend.contexts.size() >= 4);
        backend.store().setStoreId(restored ? 2 : 1);
        backend.restore(EtcdMethod.READ_RANGES);

        assertEquals(!restored, ServerFixture.await(scan.map(true).otherwise(false)));
        assertEquals(restored ? 256 : 2_000, listed.size());
    }

    private EtcdKeyValue storeOn(Backend any) {
        return new EtcdKeyValue(clientOn(any));
    }

    private EtcdClient clientOn(Backend any) {
        EtcdClient created = new EtcdClient(server.vertx(), any);
        server.closeLater(created::close);
        return created;
    }

    private void put(String key, String value) {
        ServerFixture.await(store.txn(List.of(), List.of(new KeyValue.Put(key, value, 0)), List.of()));
    }

    /** Writes many keys in one revision. */
    private void fill(int keys) {
        List<KeyValue.Op> ops = new ArrayList<>();
        for (int i = 0; i < keys; i++) {
            String number = String.valueOf(i);
            ops.add(new KeyValue.Put("p/" + "0".repeat(4 - number.length()) + number, "v", 0));
        }
        ServerFixture.await(store.txn(List.of(), ops, List.of()));
    }

    /** Records changes, and reopens a broken watch at the next revision. */
    private final class Recorder implements KeyValue.WatchHandler {
        final List<KeyValue.Change> received = new CopyOnWriteArrayList<>();
        final List<Context> contexts = new CopyOnWriteArrayList<>();
        final AtomicInteger breaks = new AtomicInteger();
        final Promise<Long> compacted = Promise.promise();
        private String prefix = "";
        private long next;

        KeyValue.Watch watch(String watched, long from) {
            prefix = watched;
            next = from;
            return store.watch(watched, from, this);
        }

        @Override
        public void changes(long revision, List<KeyValue.Change> changes) {
            contexts.add(Vertx.currentContext());
            received.addAll(changes);
            next = revision + 1;
        }

        @Override
        public void compacted(long compactRevision) {
            compacted.tryComplete(compactRevision);
        }

        @Override
        public void closed(Throwable cause) {
            contexts.add(Vertx.currentContext());
            breaks.incrementAndGet();
            if (cause instanceof KeyValueException failure && failure.code() == 14 && breaks.get() < 100) {
                store.watch(prefix, next, this);
            }
        }
    }

    /** Runs an action before each page of a listing is read. */
    private final class InterruptedBackend implements Backend {
        private final Runnable beforePage;

        InterruptedBackend(Runnable beforePage) {
            this.beforePage = beforePage;
        }

        @Override
        public Future<byte[]> unary(EtcdMethod method, byte[] request, CallContext context) {
            Context loop = Vertx.currentContext();
            Promise<byte[]> outcome = Promise.promise();
            server.vertx()
                    .<Void>executeBlocking(() -> {
                        beforePage.run();
                        return null;
                    })
                    .onComplete(done -> loop.runOnContext(
                            v -> backend.unary(method, request, context).onComplete(outcome)));
            return outcome.future();
        }

        @Override
        public StreamCall open(EtcdMethod method, CallContext context, StreamSink sink) {
            return backend.open(method, context, sink);
        }
    }
}
