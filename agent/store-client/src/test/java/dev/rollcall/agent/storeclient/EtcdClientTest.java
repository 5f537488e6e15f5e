package dev.rollcall.agent.storeclient;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.fixture.MemoryBackend;
import dev.rollcall.agent.storeclient.fixture.ServerFixture;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.Event;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.RangeRequest;
import io.vertx.core.Future;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the client over a connection. */
class EtcdClientTest {
    private final ServerFixture server = new ServerFixture();
    private final MemoryBackend backend = new MemoryBackend();
    private EtcdClient client;

    @BeforeEach
    void connect() {
        client = Clients.connect(
                server.vertx(), ServerFixture.endpoint(server.serve(backend)).toString());
        server.closeLater(client::close);
    }

    @AfterEach
    void close() {
        server.close();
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
    void readsPlainlyOnlyWhileAStreamHasHadToFallBack() {
        List<RangeRequest> any = List.of(KeyRange.prefix("k").request().build());
        Supplier<Long> storeId = () -> ServerFixture.await(client.read(any, CallContext.INTERNAL))
                .get(0)
                .storeId();
        assertEquals(0, storeId.get());
        long lease = ServerFixture.await(client.grant(20)).getID();
        assertEquals(20, ServerFixture.await(client.renew(lease)));

        backend.store().setStoreId(7);
        assertEquals(0, storeId.get());
        assertEquals(0, backend.executions(EtcdMethod.READ_RANGES));

        backend.endStreams(EtcdError.STOPPED.exception());
        Await.until("the next server is asked again", () -> storeId.get() == 7);
    }

    @Test
    void deletesKeysWithTheirLease() {
        long lease = ServerFixture.await(client.grant(20)).getID();
        ServerFixture.await(client.put("k", "v", lease));
        assertEquals(20, ServerFixture.await(client.renew(lease)));
        ServerFixture.await(client.revoke(lease));
        assertTrue(ServerFixture.await(client.get("k")).isEmpty());
        assertEquals(0, ServerFixture.await(client.renew(lease)));
    }

    @Test
    void watchesShareOneStream() {
        List<String> keys = new CopyOnWriteArrayList<>();
        List<Watch> watches = Stream.of("a", "b", "c")
                .map(prefix -> client.watch(KeyRange.prefix(prefix), 0, new ChangedKeys(keys)))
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
        EtcdClient impatient = new EtcdClient(server.vertx(), backend, 50);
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

    /** Records the changed keys, and the end of the watch. */
    private record ChangedKeys(List<String> keys) implements WatchListener {
        @Override
        public void events(long revision, List<Event> events) {
            events.forEach(event -> keys.add(event.getKv().getKey().toStringUtf8()));
        }

        @Override
        public void compacted(long compactRevision) {
            keys.add("compacted");
        }

        @Override
        public void closed(Throwable cause) {
            keys.add("closed");
        }
    }
}
