package dev.rollcall.agent.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.api.rpc.MemoryBackend;
import dev.rollcall.agent.api.rpc.ServerFixture;
import dev.rollcall.agent.call.EtcdMethod;
import dev.rollcall.storage.api.CompactionRequest;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.Event;
import dev.rollcall.storage.api.KeyValue;
import io.vertx.core.Future;
import io.vertx.junit5.Checkpoint;
import io.vertx.junit5.VertxExtension;
import io.vertx.junit5.VertxTestContext;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests the client over a connection. */
class EtcdClientTest {
    private final ServerFixture server = new ServerFixture();
    private final MemoryBackend backend = new MemoryBackend();
    private EtcdClient client;

    @BeforeEach
    void connect() {
        client = EtcdClient.connect(
                server.vertx(), ServerFixture.endpoint(server.serve(backend)).toString());
        server.closeLater(client::close);
    }

    @AfterEach
    void close() {
        server.close();
    }

    /** The example in the README of the client. */
    @Test
    @ExtendWith(VertxExtension.class)
    void watchSeesPutsWithAndWithoutLease(VertxTestContext test) {
        CountDownLatch events = test.checkpoint().asLatch(2);
        Checkpoint read = test.checkpoint();
        client.watch("config/", event -> events.countDown())
                .opened()
                .compose(opened -> client.put("config/color", "blue"))
                .compose(done -> client.lease(Duration.ofSeconds(10)))
                .compose(lease -> client.put("config/owner", "me", lease.id()))
                .compose(done -> client.get("config/color"))
                .onComplete(test.succeeding(pair -> {
                    test.verify(() ->
                            assertEquals("blue", pair.orElseThrow().getValue().toStringUtf8()));
                    read.flag();
                }));
    }

    @Test
    void readsWhatWasWritten() {
        assertEquals(2, ServerFixture.await(client.put("k", "v")).getHeader().getRevision());
        KeyValue found = ServerFixture.await(client.get("k")).orElseThrow();
        assertEquals("v", found.getValue().toStringUtf8());
        assertTrue(ServerFixture.await(client.get("none")).isEmpty());
        assertEquals(List.of(found), ServerFixture.await(client.list("k")).pairs());
    }

    /** The store of a voter responds within the process, so its pages need no turn of the sockets and timers. */
    @Test
    void eventLoopDoesOtherWorkBetweenThePagesOfAList() {
        for (int i = 0; i < 600; i++) {
            ServerFixture.await(client.put("k" + i, "v"));
        }
        List<String> steps = new CopyOnWriteArrayList<>();
        RangeScan scan = new RangeScan(new EtcdClient(server.vertx(), backend), false);

        ServerFixture.await(server.vertx()
                .timer(1)
                .compose(onLoop -> scan.all(KeyRange.prefix("k"), false, page -> {
                    steps.add("page");
                    server.vertx().setTimer(1, id -> steps.add("timer"));
                })));

        assertEquals(List.of("page", "timer", "page"), steps.stream().limit(3).toList());
    }

    @Test
    void deletesKeysWithTheirLease() {
        Lease lease = ServerFixture.await(client.lease(Duration.ofSeconds(1)));
        ServerFixture.await(client.put("k", "v", lease.id()));
        server.until("the lease is renewed", () -> backend.executions(EtcdMethod.LEASE_KEEP_ALIVE) > 0);
        assertFalse(lease.expired().isComplete());
        ServerFixture.await(lease.close());
        assertTrue(ServerFixture.await(client.get("k")).isEmpty());
    }

    @Test
    void reportsExpiredLease() {
        Lease lease = ServerFixture.await(client.lease(Duration.ofSeconds(1)));
        ServerFixture.await(client.revoke(lease.id()));
        ServerFixture.await(lease.expired());
    }

    @Test
    void watchContinuesAfterReconnect() {
        ServerFixture.await(client.put("w/old", "v"));
        List<Event> events = new CopyOnWriteArrayList<>();
        Watch watch = client.watch("w/", events::add);
        ServerFixture.await(watch.opened());
        for (int i = 0; i < 50; i++) {
            ServerFixture.await(client.put("w/" + i, "v"));
            if (i % 10 == 5) {
                backend.endStreams(EtcdError.NO_LEADER.exception());
            }
        }
        server.until("all events are delivered", () -> events.size() >= 50);
        assertEquals(
                IntStream.range(0, 50).mapToObj(i -> "w/" + i).toList(),
                events.stream()
                        .map(event -> event.getKv().getKey().toStringUtf8())
                        .toList());
        watch.close();
        server.until("the stream is cancelled", () -> backend.cancelled.get() == 1);
        assertTrue(watch.ended().succeeded());
    }

    @Test
    void watchFailsIfItsRevisionIsCompacted() {
        List<Event> events = new CopyOnWriteArrayList<>();
        Watch watch = client.watch("w/", events::add);
        ServerFixture.await(watch.opened());
        ServerFixture.await(client.put("w/1", "v"));
        server.until("the event is delivered", () -> events.size() == 1);
        backend.fail(EtcdMethod.WATCH, EtcdError.NO_LEADER.exception());
        backend.endStreams(EtcdError.NO_LEADER.exception());
        ServerFixture.await(client.put("w/1", "w"));
        ServerFixture.await(client.put("w/1", "x"));
        backend.store().compact(CompactionRequest.newBuilder().setRevision(4).build());
        backend.restore(EtcdMethod.WATCH);
        EtcdException cause = server.error(watch::ended);
        assertEquals(EtcdError.COMPACTED.text(), cause.text());
    }

    @Test
    void watchFailsIfStoreHasAnotherHistory() {
        MemoryBackend restored = new MemoryBackend();
        EtcdClient direct = new EtcdClient(server.vertx(), restored);
        for (String key : List.of("w/b1", "w/b2", "w/b3")) {
            ServerFixture.await(direct.put(key, "v"));
        }
        Endpoint first = ServerFixture.endpoint(server.serve(backend));
        Endpoint second = ServerFixture.endpoint(server.serve(restored));
        Upstream upstream = new Upstream(server.vertx(), List.of(first), ClientOptions.DEFAULT, new Random(1));
        server.closeLater(upstream::close);
        List<Event> events = new CopyOnWriteArrayList<>();
        Watch watch = new EtcdClient(server.vertx(), upstream).watch("w/", events::add);
        ServerFixture.await(watch.opened());
        ServerFixture.await(client.put("w/a", "v"));
        server.until("the event is delivered", () -> events.size() == 1);
        upstream.setMembers(List.of(first, second));
        backend.endStreams(EtcdError.NO_LEADER.exception());
        assertEquals(EtcdError.COMPACTED.text(), server.error(watch::ended).text());
        assertEquals(1, events.size());
    }

    @Test
    void watchesShareOneStream() {
        List<String> keys = new CopyOnWriteArrayList<>();
        List<Watch> watches = Stream.of("a", "b", "c")
                .map(prefix -> client.watch(
                        prefix, event -> keys.add(event.getKv().getKey().toStringUtf8())))
                .toList();
        watches.forEach(watch -> ServerFixture.await(watch.opened()));
        watches.get(1).close();
        List.of("b", "a", "c").forEach(key -> ServerFixture.await(client.put(key, "v")));
        server.until("the events are delivered", () -> keys.containsAll(List.of("a", "c")));
        assertEquals(2, keys.size());
        assertEquals(1, backend.executions(EtcdMethod.WATCH));
    }

    @Test
    void cancelsStreamAfterRenewalTimeout() {
        EtcdClient impatient = new EtcdClient(server.vertx(), backend, Future::succeededFuture, 50);
        long lease = ServerFixture.await(client.grant(20)).getID();
        backend.hold(EtcdMethod.LEASE_KEEP_ALIVE);
        assertEquals(
                "etcdserver: request timed out",
                server.error(() -> impatient.renew(lease)).text());
        server.until("the stream is cancelled", () -> backend.cancelled.get() == 1);
        backend.restore(EtcdMethod.LEASE_KEEP_ALIVE);
        server.until("the lease is renewed", () -> {
            Future<Long> renewal = impatient.renew(lease);
            return renewal.succeeded() || backend.executions(EtcdMethod.LEASE_KEEP_ALIVE) > 1;
        });
        ServerFixture.await(impatient.close());
    }
}
