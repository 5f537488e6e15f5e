package dev.rollcall.registry.core.history;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.election.RecorderElection.Delay;
import dev.rollcall.registry.core.fixture.InMemoryKeyValue;
import dev.rollcall.registry.core.fixture.Records;
import dev.rollcall.registry.core.fixture.Tables;
import dev.rollcall.registry.core.history.HistoryReader.Query;
import dev.rollcall.registry.core.history.RecordingSession.Limits;
import dev.rollcall.registry.core.store.KeyValue.Put;
import dev.rollcall.registry.core.table.EndpointTable;
import dev.rollcall.registry.core.table.Protection;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class EarlierLossesTest {
    private final Vertx vertx = Vertx.vertx();
    private final InMemoryKeyValue store = new InMemoryKeyValue(vertx);
    private final HistoryReader reader = new HistoryReader(new VertxEventLoop(vertx), store);
    private final List<Long> leases = new ArrayList<>();

    @AfterEach
    void close() {
        Await.value(vertx.close());
    }

    @Test
    void listsServicesThatLostAllInstancesBeforeTheStart() {
        register("lost", Status.PASSING, "a", "b", "c");
        register("drained", Status.DRAINING, "a", "b", "c");
        register("confirmed", Status.PASSING, "a", "b", "c");
        register("reduced", Status.PASSING, "a", "b", "c");
        register("single", Status.PASSING, "a");
        EndpointTable running = table();
        new History(new VertxEventLoop(vertx), store, "a", new Delay(0, 5), new Limits(1_000, 60_000), () -> 0).start();
        awaitEvents(13);
        leases.forEach(store::expire);
        register("reduced", Status.PASSING, "d");
        awaitEvents(13 + 13 + 1);
        Await.value(running.suspects().confirmLosses("confirmed", "", store));

        EndpointTable started = table();
        EventLoop loop = new VertxEventLoop(vertx);
        Await.value(loop.call(() -> new EarlierLosses(reader, started.all(), started.suspects()).restore()));
        Await.until("the suspects are listed", () -> started.all().snapshot().protectedServices() > 0);

        assertEquals("[lost [a, b, c], reduced [d]]", show(started));
        ServiceView lost = started.all().snapshot().service("lost");
        assertEquals(running.all().snapshot().service("lost").instances(), lost.instances());
        assertEquals(3, lost.suspects());
    }

    @Test
    void instanceThatIsBackAndDrainedIsNoSuspectWhileTheHistoryIsBehind() {
        register("lost", Status.PASSING, "a", "b", "c", "d");
        History recorder =
                new History(new VertxEventLoop(vertx), store, "a", new Delay(0, 5), new Limits(1_000, 60_000), () -> 0);
        recorder.start();
        awaitEvents(4);
        leases.forEach(store::expire);
        awaitEvents(8);
        Await.value(recorder.stop());
        register("lost", Status.DRAINING, "a");

        EndpointTable started = table();
        EventLoop loop = new VertxEventLoop(vertx);
        Await.value(loop.call(() -> new EarlierLosses(reader, started.all(), started.suspects()).restore()));
        Await.until("the suspects are listed", () -> started.all().snapshot().protectedServices() > 0);

        assertEquals(
                List.of("b", "c", "d"),
                started.all().snapshot().service("lost").endpoints().stream()
                        .map(ServiceInstance::id)
                        .toList());
    }

    private EndpointTable table() {
        EndpointTable table = Tables.of(Protection.ON, vertx, store);
        table.start();
        Await.value(table.status().ready());
        return table;
    }

    private void register(String service, Status status, String... ids) {
        for (String id : ids) {
            long lease = Await.value(store.grant(10)).leaseId();
            leases.add(lease);
            ServiceInstance instance = Records.instance(service, id, "10.0.0." + leases.size(), status);
            Put put = new Put(Records.key(service, id), Records.value(instance), lease);
            Await.value(store.txn(List.of(), List.of(put), List.of()));
        }
    }

    private void awaitEvents(int count) {
        Query all = new Query(null, null, 0, Long.MAX_VALUE, Long.MAX_VALUE, HistoryReader.MAX_EVENTS);
        Await.until(
                count + " events", () -> Await.value(reader.read(all)).events().size() == count);
    }

    private static String show(EndpointTable table) {
        return table.all().snapshot().services().stream()
                .map(service -> service.name() + " "
                        + service.instances().stream().map(ServiceInstance::id).toList())
                .toList()
                .toString();
    }
}
