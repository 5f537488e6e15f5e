package dev.rollcall.registry.core.table;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.fixture.InMemoryKeyValue;
import dev.rollcall.registry.core.fixture.Records;
import dev.rollcall.registry.core.fixture.Tables;
import dev.rollcall.registry.core.liveness.MassLossProtection;
import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class EndpointTableTest {
    private final Vertx vertx = Vertx.vertx();
    private final InMemoryKeyValue store = new InMemoryKeyValue(vertx);
    private final EndpointTable table = Tables.unprotected(vertx, store);
    private final List<Notification> notifications = new CopyOnWriteArrayList<>();

    private record Notification(List<String> ids, long index, boolean reset, Context context) {}

    @AfterEach
    void close() {
        Await.value(vertx.close());
    }

    @Test
    void listsThenWatches() {
        Records.put(store, "orders", "a");
        assertEquals(0, table.snapshot().revision());
        table.start();
        Await.value(table.status().ready());
        assertEquals(List.of("a"), ids(table.snapshot().service("orders")));
        Records.put(store, "orders", "b");
        awaitIds("a", "b");
        store.delete(Records.key("orders", "a"));
        awaitIds("b");
        assertEquals(1, store.listings());
        assertEquals(List.of("b"), ids(Await.value(service("orders"))));
    }

    @Test
    void listsAgainWhenInstancesThatWereLeftOutFit() {
        TableModel two = new TableModel(new MassLossProtection(0), () -> 0);
        for (String id : List.of("a", "b")) {
            String value = Records.value(Records.instance("orders", id, Status.PASSING));
            two.lists.apply(1, List.of(new Change(new Pair(Records.key("orders", id), value, 1, 1, 0), false)));
        }
        table.withMaxBytes(two.usage().bytes());
        startWith("a", "b");
        Records.put(store, "orders", "c");
        Await.until("c is left out", () -> table.snapshot().isIncomplete("orders"));
        store.delete(Records.key("orders", "a"));
        awaitIds("b", "c");
        assertEquals(0, table.snapshot().omittedInstances());
    }

    @Test
    void waitsUntilStoreIsAvailable() {
        store.down(true);
        Records.put(store, "orders", "a");
        table.start();
        var view = service("orders");
        table.subscribe("orders", this::notify);
        store.down(false);
        assertEquals(List.of("a"), ids(Await.value(view)));
        Await.until("notification", () -> !notifications.isEmpty());
        assertEquals(List.of("a"), notifications.get(0).ids());
    }

    @Test
    void keepsContentAndResumesAfterLostWatch() {
        startWith("a", "b");
        store.down(true);
        assertEquals(List.of("a", "b"), ids(table.snapshot().service("orders")));
        store.delete(Records.key("orders", "a"));
        Records.put(store, "orders", "c");
        assertEquals(List.of("a", "b"), ids(table.snapshot().service("orders")));
        store.down(false);
        awaitIds("b", "c");
        assertEquals(1, store.listings());
    }

    @Test
    void notifiesSubscribersOfAllServices() {
        startWith("a");
        AtomicInteger calls = new AtomicInteger();
        TableSubscription all = table.all().subscribeAll(calls::incrementAndGet);
        Await.until("first call", () -> calls.get() == 1);
        Records.put(store, "payments", "x");
        Await.until("call after a change", () -> calls.get() == 2);
        all.close();
    }

    @Test
    void listsAgainIfMissedRevisionsAreCompacted() {
        startWith("a", "b");
        store.down(true);
        store.delete(Records.key("orders", "a"));
        store.compact();
        long compacted = store.revision();
        store.down(false);
        awaitIds("b");
        assertEquals(2, store.listings());
        assertEquals(compacted, table.snapshot().service("orders").index());
        Records.put(store, "orders", "c");
        awaitIds("b", "c");
    }

    @Test
    void listsAgainAfterStoreIsRestored() {
        startWith("a");
        Runnable backup = store.backup();
        Records.put(store, "orders", "b");
        awaitIds("a", "b");
        store.restore(backup);
        awaitIds("a");
        Records.put(store, "orders", "c");
        awaitIds("a", "c");
    }

    @Test
    void listsAgainIfRestoredStoreHasPassedItsRevision() {
        Runnable backup = store.backup();
        startWith("a1", "a2");
        store.down(true);
        store.restore(backup);
        List.of("b1", "b2", "b3").forEach(id -> Records.put(store, "orders", id));
        store.down(false);
        awaitIds("b1", "b2", "b3");
    }

    @Test
    void notifiesSubscribersOfCurrentStateAndEachChange() {
        startWith("a");
        TableSubscription subscription = table.subscribe("orders", this::notify);
        Await.until("first notification", () -> notifications.size() == 1);
        Records.put(store, "orders", "b");
        Await.until("notification of the change", () -> notifications.size() == 2);
        Records.put(store, "payments", "p");
        store.delete(Records.key("orders", "a"));
        Await.until("notification of the deletion", () -> notifications.size() == 3);
        assertEquals(
                List.of(List.of("a"), List.of("a", "b"), List.of("b")),
                notifications.stream().map(Notification::ids).toList());
        assertEquals(
                List.of(true, false, false),
                notifications.stream().map(Notification::reset).toList());
        assertEquals(store.revision(), notifications.get(2).index());
        assertSame(notifications.get(0).context(), notifications.get(2).context());
        subscription.close();
        Records.put(store, "orders", "z");
        awaitIds("b", "z");
        assertEquals(3, notifications.size());
    }

    @Test
    void coalescesBurstsOfChanges() {
        startWith("a");
        table.subscribe("orders", this::notify);
        Await.until("first notification", () -> notifications.size() == 1);
        for (int i = 0; i < 500; i++) {
            Records.put(store, "orders", "b" + i);
        }
        Await.until(
                "notification with all instances",
                () -> notifications.get(notifications.size() - 1).ids().size() == 501);
        assertTrue(notifications.size() < 100, "500 changes caused " + notifications.size() + " notifications");
    }

    @Test
    void notifiesSubscriberOfUnknownService() {
        table.subscribe("unknown", this::notify);
        table.start();
        Await.until("notification", () -> !notifications.isEmpty());
        assertEquals(List.of(), notifications.get(0).ids());
        assertEquals(0, notifications.get(0).index());
    }

    @Test
    void slowSubscriberGetsOnlyLatestView() {
        startWith("a");
        Context busy = vertx.getOrCreateContext();
        Subscriber subscriber = new Subscriber(task -> busy.runOnContext(ignored -> task.run()), this::notify);
        busy.runOnContext(ignored -> {
            for (int i = 1; i <= 3; i++) {
                subscriber.offer(ServiceView.of("orders", i, List.of()), i == 2);
            }
        });
        Await.until("notification", () -> !notifications.isEmpty());
        assertEquals(1, notifications.size());
        assertEquals(3, notifications.get(0).index());
        assertTrue(notifications.get(0).reset(), "the reset flag of a replaced view is kept");
    }

    @Test
    void awaitRevisionWaitsForRevision() {
        startWith("a");
        long next = store.revision() + 1;
        var revisionReached = table.barrier().awaitRevision(next, 10_000);
        assertFalse(revisionReached.isComplete());
        Records.put(store, "orders", "b");
        Await.value(revisionReached);
        assertTrue(table.snapshot().revision() >= next);
        Await.value(table.barrier().awaitRevision(next, 10_000));
        assertInstanceOf(TimeoutException.class, Await.failure(table.barrier().awaitRevision(next + 100, 10)));
    }

    @Test
    void closedTableKeepsContentWithoutWatch() {
        startWith("a");
        table.close();
        Await.until("no watch", () -> store.openWatches() == 0);
        assertEquals(List.of("a"), ids(table.snapshot().service("orders")));
    }

    private void startWith(String... ids) {
        for (String id : ids) {
            Records.put(store, "orders", id);
        }
        table.start();
        Await.value(table.status().ready());
        Await.until("watching", () -> store.openWatches() == 1);
    }

    private void notify(ServiceView view, boolean reset) {
        notifications.add(new Notification(ids(view), view.index(), reset, vertx.getOrCreateContext()));
    }

    private void awaitIds(String... ids) {
        Await.until(
                "instances " + List.of(ids),
                () -> ids(table.snapshot().service("orders")).equals(List.of(ids)));
    }

    private static List<String> ids(ServiceView view) {
        return view.instances().stream().map(ServiceInstance::id).toList();
    }

    private Future<ServiceView> service(String name) {
        return table.status().ready().compose(ready -> table.find(name)).map(Lookup.Found::view);
    }
}
