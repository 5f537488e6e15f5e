package dev.rollcall.registry.core.table;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.fixture.InMemoryKeyValue;
import dev.rollcall.registry.core.fixture.ManualLoop;
import dev.rollcall.registry.core.fixture.Records;
import dev.rollcall.registry.core.fixture.Tables;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceInstance;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Endpoint table that starts without a quorum and loads the content of one member. */
class StaleTableTest {
    private static final long HOUR_MS = 3_600_000;

    private final Vertx vertx = Vertx.vertx();
    private final InMemoryKeyValue store = new InMemoryKeyValue(vertx);
    private final EndpointTable table = Tables.unprotected(vertx, store);
    private final List<ServiceView> notifications = new CopyOnWriteArrayList<>();

    @AfterEach
    void close() {
        table.close();
        Await.value(vertx.close());
    }

    @Test
    void loadsContentOfOneMemberWithItsAge() {
        startStale("a");
        assertEquals(List.of("a"), ids());
        assertTrue(table.status().isStale());
        assertTrue(table.ageMs() >= HOUR_MS, "age " + table.ageMs());
        store.down(false);
        Await.until("confirmed", () -> !table.status().isStale());
        assertTrue(table.ageMs() < HOUR_MS, "age " + table.ageMs());
    }

    @Test
    void confirmedListReplacesStaleListAndNotifiesAllSubscribers() {
        table.subscribe("orders", (view, reset) -> notifications.add(view));
        table.subscribe("unknown", (view, reset) -> notifications.add(view));
        startStale("a");
        Await.until("both subscribers are notified", () -> notifications.size() == 2);
        Records.put(store, "orders", "b");
        store.down(false);
        Await.until("both subscribers are notified again", () -> notifications.size() == 4);
        assertEquals(List.of("a", "b"), ids());
        assertFalse(table.status().isStale());
        Records.put(store, "orders", "c");
        Await.until("followed", () -> ids().equals(List.of("a", "b", "c")));
    }

    @Test
    void ignoresStaleListAfterConfirmedList() {
        Records.put(store, "orders", "a");
        store.withoutQuorum(HOUR_MS);
        Records.put(store, "orders", "b");
        table.start();
        Await.value(table.status().ready());
        Await.until("watching", () -> store.openWatches() == 1);
        store.down(true);
        assertEquals(List.of("a", "b"), ids());
        assertFalse(table.status().isStale());
        store.down(false);
        Records.put(store, "orders", "c");
        Await.until("followed", () -> ids().equals(List.of("a", "b", "c")));
        assertEquals(1, store.listings());
    }

    @Test
    void keepsNewerOfTwoStaleLists() {
        Records.put(store, "orders", "a");
        store.withoutQuorum(HOUR_MS);
        Runnable older = store.backup();
        Records.put(store, "orders", "b");
        store.down(true);
        store.withoutQuorum(HOUR_MS);
        table.start();
        Await.value(table.status().ready());
        older.run();
        store.withoutQuorum(HOUR_MS / 2);
        int listingsBefore = store.staleListings();
        Await.until("another stale list is requested", () -> store.staleListings() > listingsBefore);
        // The list is applied on the table's loop, at the latest one task after the request.
        Await.value(table.barrier().awaitRevision(1, 10_000));
        Await.value(table.barrier().awaitRevision(1, 10_000));
        assertEquals(List.of("a", "b"), ids());
    }

    @Test
    void loadsAListThatTakesAMinuteAndDoesNotRepeatItAtOnce() {
        SlowList list = new SlowList();

        for (int i = 0; i < 20; i++) {
            list.sendPage("i" + i);
            list.clock.advance(Duration.ofSeconds(3));
        }
        list.end.complete(new KeyValue.Scan(store.revision(), 0));
        list.clock.advance(Duration.ofSeconds(30));

        assertEquals(20, list.reader.snapshot().service("orders").instances().size());
        assertEquals(1, list.scans.size());
    }

    @Test
    void endsAListThatHasStalledAndBeginsAnother() {
        SlowList list = new SlowList();

        list.sendPage("a");
        list.clock.advance(Duration.ofSeconds(25));

        assertEquals(2, list.scans.size());
        assertThrows(CancellationException.class, () -> list.sendPage("b"));
    }

    /** A table with a manual clock, whose stale lists get their pages from the test. */
    private final class SlowList {
        final ManualLoop clock = new ManualLoop(vertx, HOUR_MS);
        final List<Consumer<List<KeyValue.Pair>>> scans = new ArrayList<>();
        final Promise<KeyValue.Scan> end = Promise.promise();
        final EndpointTable reader;

        @SuppressWarnings("unchecked")
        SlowList() {
            InMemoryKeyValue down = new InMemoryKeyValue(vertx, () -> clock::run);
            down.down(true);
            KeyValue member = (KeyValue) Proxy.newProxyInstance(
                    KeyValue.class.getClassLoader(), new Class<?>[] {KeyValue.class}, (proxy, method, arguments) -> {
                        if (method.getName().equals("scan") && (boolean) arguments[1]) {
                            scans.add((Consumer<List<KeyValue.Pair>>) arguments[2]);
                            return end.future();
                        }
                        return method.invoke(down, arguments);
                    });
            reader = Tables.unprotected(clock, member);
            reader.start();
            clock.advance(Duration.ofSeconds(2));
        }

        void sendPage(String id) {
            Records.put(store, "orders", id);
            scans.get(0).accept(List.of(Objects.requireNonNull(store.pair(InstanceRecord.INSTANCES + "orders/" + id))));
        }
    }

    private void startStale(String id) {
        Records.put(store, "orders", id);
        store.withoutQuorum(HOUR_MS);
        store.down(true);
        table.start();
        Await.value(table.status().ready());
    }

    private List<String> ids() {
        return table.snapshot().service("orders").instances().stream()
                .map(ServiceInstance::id)
                .toList();
    }
}
