package dev.rollcall.registry.core.table;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.checks.Probes;
import dev.rollcall.registry.core.fixture.InMemoryKeyValue;
import dev.rollcall.registry.core.fixture.Records;
import dev.rollcall.registry.core.fixture.VertxHosts;
import dev.rollcall.registry.core.liveness.Prober;
import dev.rollcall.registry.core.store.HostLookup;
import dev.rollcall.registry.core.store.KeyValue.Put;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import io.vertx.core.Vertx;
import io.vertx.core.net.NetServer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Two agents see a mass loss of instances that accept connections. */
class ProtectedTableTest {
    private static final long PROBE_INTERVAL_MS = 50;

    private final Vertx vertx = Vertx.vertx();
    private final InMemoryKeyValue store = new InMemoryKeyValue(vertx);
    private final AtomicInteger probes = new AtomicInteger();
    private final AtomicInteger otherProbes = new AtomicInteger();
    private final EndpointTable table = table(probes);
    private final EndpointTable otherAgent = table(otherProbes);
    private final Map<String, NetServer> servers = new HashMap<>();
    private final Map<String, Long> leases = new HashMap<>();

    private EndpointTable table(AtomicInteger probeCount) {
        HostLookup hosts = (host, port) -> {
            probeCount.incrementAndGet();
            return new VertxHosts().resolve(host, port);
        };
        EventLoop loop = new VertxEventLoop(vertx);
        return new EndpointTable(
                Protection.ON, loop, store, new Prober(loop, on -> new Probes(on, hosts)), PROBE_INTERVAL_MS);
    }

    /** Counts suspects without a lookup of their service. */
    private static long suspects(EndpointTable table) {
        return table.snapshot().suspects();
    }

    @BeforeEach
    void start() {
        for (String id : List.of("a", "b", "c", "d")) {
            servers.put(id, listen());
            register(id);
        }
        table.start();
        otherAgent.start();
        Await.value(table.status().ready());
        Await.value(otherAgent.status().ready());
        Await.until("watching", () -> store.openWatches() == 2);
    }

    @AfterEach
    void close() {
        table.close();
        otherAgent.close();
        Await.value(vertx.close());
    }

    @Test
    void keepsInstancesThatAcceptConnections() {
        List<String> lists = new CopyOnWriteArrayList<>();
        table.subscribe("orders", (view, reset) -> lists.add(show(view)));
        expire("a", "b", "c", "d");
        await(table, "a=suspect b=suspect c=suspect d=suspect");
        awaitProbes();
        Await.value(required(servers, "b").close());
        await(table, "a=suspect c=suspect d=suspect");
        register("c");
        await(table, "a=suspect c=passing d=suspect");
        awaitProbes();
        assertEquals("a=suspect c=passing d=suspect", show(table));
        Await.until("subscribers see suspects", () -> lists.contains("a=suspect c=passing d=suspect"));
        assertFalse(lists.contains(""), lists::toString);
    }

    @Test
    void findsLossesAfterAnOutageOfTheStore() {
        store.down(true);
        expire("a", "b", "c");
        store.compact();
        store.down(false);
        await(table, "a=suspect b=suspect c=suspect d=passing");
        Await.until("both agents have listed all instances again", () -> store.listings() == 4);
    }

    @Test
    void probesOnlyServicesInUse() {
        expire("a", "b", "c", "d");
        Await.until("both tables are protected", () -> suspects(table) == 4 && suspects(otherAgent) == 4);
        await(table, "a=suspect b=suspect c=suspect d=suspect");
        Await.until("several probes of each suspect", () -> probes.get() >= 12);
        assertEquals(0, otherProbes.get());
        await(otherAgent, "a=suspect b=suspect c=suspect d=suspect");
        Await.until("probes of the other agent", () -> otherProbes.get() >= 4);
    }

    @Test
    void confirmationReachesAllAgents() {
        expire("a", "b", "c", "d");
        await(table, "a=suspect b=suspect c=suspect d=suspect");
        await(otherAgent, "a=suspect b=suspect c=suspect d=suspect");
        assertEquals(4, Await.value(table.suspects().confirmLosses("orders", "", store)));
        assertEquals("", show(table));
        await(otherAgent, "");
        assertNull(store.get("rollcall/instances/orders/a"));
        assertEquals(0, Await.value(table.suspects().confirmLosses("orders", "", store)));
        register("a");
        await(otherAgent, "a=passing");
    }

    @Test
    void confirmationFailsWithoutStore() {
        store.down(true);
        Await.failure(table.suspects().confirmLosses("orders", "", store));
    }

    private NetServer listen() {
        return Await.value(vertx.createNetServer().connectHandler(socket -> {}).listen(0, "127.0.0.1"));
    }

    private void register(String id) {
        int port = required(servers, id).actualPort();
        ServiceInstance instance = Records.instance("orders", id, "127.0.0.1", port, Status.PASSING, 10, "agent-" + id);
        long lease = Await.value(store.grant(10)).leaseId();
        leases.put(id, lease);
        Await.value(store.txn(
                List.of(), List.of(new Put(Records.key("orders", id), Records.value(instance), lease)), List.of()));
    }

    private static <T> T required(Map<String, T> values, String id) {
        return Objects.requireNonNull(values.get(id), id);
    }

    private void expire(String... ids) {
        List.of(ids).forEach(id -> store.expire(required(leases, id)));
    }

    private void awaitProbes() {
        int before = probes.get();
        Await.until("several probes of each suspect", () -> probes.get() >= before + 12);
    }

    private static void await(EndpointTable table, String expected) {
        Await.until(expected, () -> show(table).equals(expected));
    }

    private static String show(EndpointTable table) {
        return show(table.snapshot().service("orders"));
    }

    private static String show(ServiceView view) {
        return String.join(
                " ",
                view.instances().stream()
                        .map(instance -> instance.id() + "=" + instance.status().text())
                        .toList());
    }
}
