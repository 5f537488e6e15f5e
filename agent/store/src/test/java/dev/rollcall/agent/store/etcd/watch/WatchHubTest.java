package dev.rollcall.agent.store.etcd.watch;

import static dev.rollcall.agent.store.etcd.MemberBackendFixture.bytes;
import static dev.rollcall.agent.store.etcd.MemberBackendFixture.putOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.store.etcd.LimitsBuilder;
import dev.rollcall.agent.store.etcd.MemberBackendFixture;
import dev.rollcall.agent.store.etcd.TestSink;
import dev.rollcall.agent.store.etcd.serving.EtcdLimits;
import dev.rollcall.agent.store.etcd.serving.ReadWorkers;
import dev.rollcall.agent.store.port.TestRuntime;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.storage.api.CompactionRequest;
import dev.rollcall.storage.api.DeleteRangeRequest;
import dev.rollcall.storage.api.DeleteRangeResponse;
import dev.rollcall.storage.api.Event;
import dev.rollcall.storage.api.LeaseGrantRequest;
import dev.rollcall.storage.api.LeaseRevokeRequest;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.api.WatchCreateRequest;
import dev.rollcall.storage.api.WatchRequest;
import dev.rollcall.storage.api.WatchResponse;
import dev.rollcall.storage.apply.CommandKind;
import dev.rollcall.storage.apply.StateLimits;
import dev.rollcall.storage.member.MemberRole;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Delivery of events to synced and unsynced watchers, and the transitions between the two. */
class WatchHubTest {
    /** Small steps and a small ring, so that few revisions cover all paths. */
    private static final EtcdLimits LIMITS = new LimitsBuilder()
            .watch(new EtcdLimits.Watch(600_000, 1 << 20, 5, 10_000))
            .build();

    /** Responses of up to 8 MiB and large steps, so that only the size ends a step. */
    private static final EtcdLimits LARGE_VALUES = new LimitsBuilder()
            .maxRequestBytes(1 << 21)
            .pendingReads(100)
            .readResponseBytes(16 << 20)
            .streamBytes(16 << 20)
            .build();

    private static final String LARGE = "x".repeat(1 << 20);

    private static final StateLimits SMALL = new StateLimits(0, 2_000);

    private final MemberBackendFixture local = new MemberBackendFixture(LIMITS, SMALL, true, MemberRole.VOTER);

    @AfterEach
    void close() {
        local.close();
    }

    private StreamCall open(TestSink sink) {
        return local.open(EtcdMethod.WATCH, CallContext.INTERNAL, sink);
    }

    private void watch(StreamCall stream, WatchCreateRequest.Builder request) {
        local.send(stream, WatchRequest.newBuilder().setCreateRequest(request).build());
    }

    private static WatchCreateRequest.Builder on(String key) {
        return WatchCreateRequest.newBuilder().setKey(bytes(key));
    }

    private static WatchResponse next(TestSink sink) {
        return MemberBackendFixture.parse(sink.next(), WatchResponse.getDefaultInstance());
    }

    private void put(String key, String value) {
        local.member.apply(CommandKind.PUT, putOf(key, value).build().toByteArray());
    }

    private void compact(long revision) {
        local.member.apply(
                CommandKind.COMPACT,
                CompactionRequest.newBuilder().setRevision(revision).build().toByteArray());
    }

    private void read(TestSink sink, int messages) {
        local.onLoop(() -> {
            sink.read(messages);
            return true;
        });
    }

    private static List<Long> revisions(TestSink sink, int count) {
        List<Long> seen = new ArrayList<>();
        while (seen.size() < count) {
            for (Event event : next(sink).getEventsList()) {
                seen.add(event.getKv().getModRevision());
            }
        }
        return seen;
    }

    private static List<Long> between(long first, long last) {
        List<Long> all = new ArrayList<>();
        for (long revision = first; revision <= last; revision++) {
            all.add(revision);
        }
        return all;
    }

    /** A turn of the event loop ends when a task runs that was queued during it. */
    @ParameterizedTest
    @CsvSource({"40000,4,false,false", "40000,4,true,true", "4000,40,false,true"})
    void largeDeletionLeavesTurnsForOtherTasks(int keys, int watchers, boolean previous, boolean byLease) {
        try (MemberBackendFixture large = new MemberBackendFixture()) {
            large.member.apply(
                    CommandKind.LEASE_GRANT,
                    LeaseGrantRequest.newBuilder().setID(7).setTTL(600).build().toByteArray());
            TxnRequest.Builder puts = TxnRequest.newBuilder();
            for (int i = 0; i < keys; i++) {
                puts.addSuccessBuilder().setRequestPut(putOf("k" + i, "v").setLease(7));
            }
            large.member.apply(CommandKind.TXN, puts.build().toByteArray());
            AtomicInteger inTurn = new AtomicInteger();
            AtomicInteger mostInTurn = new AtomicInteger();
            List<TestSink> sinks =
                    Stream.generate(TestSink::new).limit(watchers).toList();
            for (TestSink sink : sinks) {
                WatchCreateRequest.Builder all = on("k").setRangeEnd(bytes("l")).setPrevKv(previous);
                large.send(
                        large.open(EtcdMethod.WATCH, CallContext.INTERNAL, sink),
                        WatchRequest.newBuilder().setCreateRequest(all).build());
                next(sink);
                sink.onMessage = () -> {
                    mostInTurn.accumulateAndGet(inTurn.incrementAndGet(), Math::max);
                    Vertx.currentContext().runOnContext(nextTurn -> inTurn.set(0));
                };
            }

            if (byLease) {
                large.member.apply(
                        CommandKind.LEASE_REVOKE,
                        LeaseRevokeRequest.newBuilder().setID(7).build().toByteArray());
            } else {
                large.member.apply(
                        CommandKind.DELETE_RANGE,
                        DeleteRangeRequest.newBuilder()
                                .setKey(bytes("k"))
                                .setRangeEnd(bytes("l"))
                                .build()
                                .toByteArray());
            }

            Await.until("all have the deletion", () -> sinks.stream().allMatch(sink -> sink.received() > 0));
            assertTrue(mostInTurn.get() * keys <= 40_000, mostInTurn + " responses in one turn");
            long later = large.put("k", "later");
            for (TestSink sink : sinks) {
                WatchResponse deletion = next(sink);
                assertEquals(keys, deletion.getEventsCount());
                assertEquals(previous, deletion.getEvents(keys - 1).hasPrevKv());
                assertEquals(List.of(later), revisions(sink, 1));
            }
        }
    }

    /** The hub pauses after each of these deliveries. */
    @Test
    void manyWatchersGetTheEventsOfAPause() {
        List<TestSink> sinks = Stream.generate(TestSink::new).limit(300).toList();
        for (TestSink sink : sinks) {
            watch(open(sink), on("a"));
            next(sink);
        }
        for (long revision = 2; revision < 20; revision += 3) {
            put("a", "first");
            assertEquals(List.of(revision), revisions(sinks.get(0), 1));
            put("a", "second");
            put("a", "third");
            assertEquals(between(revision + 1, revision + 2), revisions(sinks.get(0), 2));
        }
        assertEquals(between(2, 19), revisions(sinks.get(299), 18));
    }

    @Test
    void slowReaderDoesNotDelayOthers() {
        TestSink slow = new TestSink();
        TestSink fast = new TestSink();
        watch(open(slow), on("a"));
        watch(open(fast), on("a"));
        next(slow);
        next(fast);
        read(slow, 0);
        for (int i = 0; i < 200; i++) {
            put("a", "value " + i);
        }
        assertEquals(between(2, 201), revisions(fast, 200));
        assertEquals(0, slow.received());
        // Read one message at a time while writes continue.
        for (int i = 0; i < 20; i++) {
            read(slow, 1);
            put("a", "more " + i);
        }
        read(slow, Integer.MAX_VALUE);
        assertEquals(between(2, 221), revisions(slow, 220));
    }

    @Test
    void compactionCancelsOnlyWatchersBehindIt() {
        TestSink slow = new TestSink();
        TestSink fast = new TestSink();
        watch(open(slow), on("a"));
        watch(open(fast), on("a"));
        next(slow);
        next(fast);
        read(slow, 0);
        for (int i = 0; i < 50; i++) {
            put("a", "value " + i);
        }
        assertEquals(between(2, 51), revisions(fast, 50));
        compact(40);
        read(slow, Integer.MAX_VALUE);
        WatchResponse canceled = next(slow);
        assertTrue(canceled.getCanceled());
        assertEquals(40, canceled.getCompactRevision());
        assertEquals(0, canceled.getEventsCount());
        put("a", "last");
        assertEquals(List.of(52L), revisions(fast, 1));
        assertEquals(0, slow.received());
    }

    @Test
    void losesNoEventsIfLoopWasBlocked() throws InterruptedException {
        TestSink plain = new TestSink();
        TestSink previous = new TestSink();
        watch(open(plain), on("a"));
        watch(open(previous), on("a").setPrevKv(true));
        next(plain);
        next(previous);
        CountDownLatch held = new CountDownLatch(1);
        CountDownLatch release = new CountDownLatch(1);
        Thread holder = new Thread(() -> local.onLoop(() -> {
            held.countDown();
            awaitQuietly(release);
            return true;
        }));
        holder.start();
        held.await();
        for (int i = 0; i < 300; i++) {
            put("a", "value " + i);
        }
        assertTrue(local.member.kv().feed().ringStart() > 100);
        release.countDown();
        holder.join();
        assertEquals(between(2, 301), revisions(plain, 300));
        assertPreviousValues(previous);
    }

    private static void assertPreviousValues(TestSink sink) {
        int seen = 0;
        while (seen < 300) {
            for (Event event : next(sink).getEventsList()) {
                assertEquals(seen + 2, event.getKv().getModRevision());
                assertEquals(seen > 0, event.hasPrevKv());
                if (seen > 0) {
                    assertEquals(bytes("value " + (seen - 1)), event.getPrevKv().getValue());
                }
                seen++;
            }
        }
    }

    private static void awaitQuietly(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    @Test
    void servesWatchersWithDifferentStartRevisions() {
        for (int i = 0; i < 400; i++) {
            put("a", "value " + i);
        }
        List<TestSink> sinks = new ArrayList<>();
        for (int start = 2; start < 400; start += 7) {
            TestSink sink = new TestSink();
            sinks.add(sink);
            watch(open(sink), on("a").setStartRevision(start).setPrevKv(start % 2 == 0));
        }
        put("a", "last");
        for (int i = 0; i < sinks.size(); i++) {
            long start = 2 + 7L * i;
            assertEquals(between(start, 402), revisions(sinks.get(i), (int) (402 - start + 1)));
        }
    }

    @Test
    void servesManyWatchersOfOneKeyAndManyKeys() {
        TestSink sink = new TestSink();
        StreamCall stream = open(sink);
        for (int i = 0; i < 2_000; i++) {
            watch(stream, on("key" + i));
        }
        for (int i = 0; i < 500; i++) {
            watch(stream, on("same"));
        }
        for (int i = 0; i < 2_500; i++) {
            assertTrue(next(sink).getCreated());
        }
        put("key1234", "v");
        assertEquals(1_234, next(sink).getWatchId());
        put("same", "v");
        List<Long> ids = new ArrayList<>();
        for (int i = 0; i < 500; i++) {
            ids.add(next(sink).getWatchId());
        }
        ids.sort(null);
        assertEquals(between(2_000, 2_499), ids);
        assertEquals(0, sink.received());
    }

    @Test
    void servesNewStreamAfterAllOthersClosed() {
        TestSink first = new TestSink();
        StreamCall firstStream = open(first);
        watch(firstStream, on("a"));
        next(first);
        local.onLoop(() -> {
            firstStream.cancel();
            return true;
        });
        put("a", "1");
        put("a", "2");
        TestSink second = new TestSink();
        watch(open(second), on("a"));
        assertEquals(3, next(second).getHeader().getRevision());
        put("a", "3");
        assertEquals(List.of(4L), revisions(second, 1));
        assertEquals(0, first.received());
    }

    @Test
    void looksUpPreviousValuesInSteps() {
        // Each revision is small but replaces a large value. All previous values together exceed the limit of a
        // response.
        try (MemberBackendFixture small = new MemberBackendFixture(LARGE_VALUES, SMALL, true, MemberRole.VOTER)) {
            for (int i = 0; i < 24; i++) {
                small.put("a" + i, LARGE);
            }
            for (int i = 0; i < 24; i++) {
                small.delete("a" + i);
            }
            TestSink sink = new TestSink();
            TestSink nearer = new TestSink();
            StreamCall stream = small.open(EtcdMethod.WATCH, CallContext.INTERNAL, sink);
            StreamCall other = small.open(EtcdMethod.WATCH, CallContext.INTERNAL, nearer);
            small.onLoop(() -> {
                stream.message(all(26).toByteArray());
                other.message(all(40).toByteArray());
                return true;
            });
            assertDeletions(sink, 26, 49);
            assertDeletions(nearer, 40, 49);
            assertEquals(0, nearer.received());
            assertEquals(0, small.backend.heavyReadBytes());
        }
    }

    private static void assertDeletions(TestSink sink, int first, int last) {
        assertTrue(next(sink).getCreated());
        for (int revision = first; revision <= last; ) {
            WatchResponse response = next(sink);
            assertFalse(response.getCanceled(), response.getCancelReason());
            for (Event event : response.getEventsList()) {
                assertEquals(revision, event.getKv().getModRevision());
                assertEquals(LARGE.length(), event.getPrevKv().getValue().size());
                revision++;
            }
        }
    }

    @Test
    void cancelsOnlyWatcherWithTooLargePreviousValues() {
        try (MemberBackendFixture small = new MemberBackendFixture(LARGE_VALUES, SMALL, true, MemberRole.VOTER)) {
            for (int i = 0; i < 12; i++) {
                small.put("a" + i, LARGE);
            }
            TestSink sink = new TestSink();
            StreamCall stream = small.open(EtcdMethod.WATCH, CallContext.INTERNAL, sink);
            small.send(stream, all(14));
            small.send(
                    stream,
                    WatchRequest.newBuilder()
                            .setCreateRequest(on("a7").setStartRevision(14).setPrevKv(true))
                            .build());
            next(sink);
            next(sink);
            small.call(
                    EtcdMethod.DELETE_RANGE,
                    DeleteRangeRequest.newBuilder()
                            .setKey(bytes("a"))
                            .setRangeEnd(bytes("b"))
                            .build(),
                    DeleteRangeResponse.getDefaultInstance());
            WatchResponse canceled = next(sink);
            WatchResponse event = next(sink);
            if (event.getCanceled()) {
                WatchResponse other = event;
                event = canceled;
                canceled = other;
            }
            assertEquals(0, canceled.getWatchId());
            assertTrue(canceled.getCanceled());
            assertTrue(canceled.getCancelReason().contains("previous values"), canceled.getCancelReason());
            assertEquals(1, event.getWatchId());
            assertEquals(
                    LARGE.length(), event.getEvents(0).getPrevKv().getValue().size());
            small.put("a7", "again");
            assertEquals(15, next(sink).getEvents(0).getKv().getModRevision());
        }
    }

    private static WatchRequest all(long from) {
        return WatchRequest.newBuilder()
                .setCreateRequest(
                        on("a").setRangeEnd(bytes("b")).setStartRevision(from).setPrevKv(true))
                .build();
    }

    @Test
    void queuesAtMostOneTaskOnEventLoop() {
        AtomicInteger tasks = new AtomicInteger();
        ReadWorkers workers = new ReadWorkers(TestRuntime.REAL, "reads", 1, 1, 1_000, 1);
        WatchHub hub = new WatchHub(TestRuntime.REAL, task -> tasks.incrementAndGet(), local.member.kv(), workers, 10);
        hub.wake();
        assertEquals(0, tasks.get(), "no watchers");
        hub.activate();
        for (int i = 0; i < 100; i++) {
            hub.wake();
        }
        assertEquals(1, tasks.get());
    }
}
