package dev.rollcall.registry.core.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.core.register.OverrideChange;
import dev.rollcall.registry.core.register.heartbeat.HeartbeatInstances;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.InstanceOverride;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/** Processes that send heartbeats to the agents of a site. The times are simulated. */
class HeartbeatSimulatorTest {

    private static final Vertx VERTX = Vertx.vertx();
    private static final long SEED = Long.getLong("test.seed", 1);

    private Events events = new Events();
    private SplittableRandom random = new SplittableRandom(SEED);
    private SimulatedSite site = new SimulatedSite("east", VERTX, events, random, new TreeMap<>());
    private final Map<SimulatedSite.Node, HeartbeatInstances> agents = new HashMap<>();

    @AfterAll
    static void close() {
        VERTX.close().await();
    }

    private HeartbeatInstances at(int agent) {
        return agents.computeIfAbsent(site.nodes.get(agent), node -> {
            KeyValue store = node.link.keyValue();
            return new HeartbeatInstances(node.process, store, store, node.table.barrier(), node::probes);
        });
    }

    private <T> Future<T> ended(Future<T> call) {
        while (!call.isComplete()) {
            events.run(10);
        }
        return call;
    }

    private Future<Void> register(int agent, String id, Status status) {
        ServiceInstance instance = ServiceInstance.builder("web", id, new AgentIdentity("none", 0))
                .address(id + ".web.east", 80)
                .status(status)
                .ttlSeconds(90)
                .build();
        return ended(at(agent).register(instance, stored -> false, OverrideChange.NONE));
    }

    private void start(String... ids) {
        Stream.of(ids).forEach(id -> assertTrue(register(0, id, Status.PASSING).succeeded()));
        events.run(3_000);
    }

    private boolean heartbeat(int agent, String id) {
        return Boolean.TRUE.equals(
                ended(at(agent).heartbeat("web", id, stored -> true)).result());
    }

    private void setPort(Outcome outcome, String... ids) {
        Stream.of(ids).forEach(id -> site.dead.put(site.hostPort("web", id), outcome));
    }

    private void expect(long afterMs, String ids) {
        events.run(afterMs);
        assertEquals(ids, site.nodes.get(1).find("web"));
    }

    @Test
    void liveProcessIsNeverWrittenAgainWhateverItsAgentsDo() {
        for (long seed = SEED; seed < SEED + 10; seed++) {
            events = new Events();
            random = new SplittableRandom(seed);
            site = new SimulatedSite("east", VERTX, events, random, new TreeMap<>());
            List<String> ids = List.of("a", "b", "c", "hidden");
            setPort(random.nextBoolean() ? Outcome.FAIL : Outcome.REFUSED, "hidden");
            start(ids.toArray(String[]::new));
            var written = site.store
                    .keys
                    .list(InstanceRecord.INSTANCES + "web/")
                    .result()
                    .pairs();
            for (int round = 0; round < 20; round++) {
                SimulatedSite.Node node = site.nodes.get(random.nextInt(3));
                if (random.nextBoolean()) {
                    node.restart();
                } else {
                    node.link.setCut(true);
                }
                for (String id : ids) {
                    int first = random.nextInt(3);
                    assertTrue(heartbeat(first, id) || heartbeat((first + 1) % 3, id), "seed " + seed);
                }
                events.run(random.nextLong(30_000));
                node.link.setCut(false);
                assertEquals(
                        written,
                        site.store
                                .keys
                                .list(InstanceRecord.INSTANCES + "web/")
                                .result()
                                .pairs(),
                        "seed " + seed);
            }
        }
    }

    @Test
    void deadProcessLeavesBeforeItsLeaseEnds() {
        start("a", "b", "c");
        setPort(Outcome.REFUSED, "a");
        expect(1_800, "b c");
        setPort(Outcome.FAIL, "b");
        expect(7_000, "c");
        events.run(20_000);
        site.dead.clear();
        expect(20_000, "c");
    }

    @Test
    void agentThatLosesItsRouteToSeveralHostsRemovesNone() {
        start("a", "b", "c");
        List<String> lists = site.nodes.get(1).follow("web");
        setPort(Outcome.FAIL, "a", "b");
        events.run(60_000);
        assertEquals(List.of("a b c"), lists);
    }

    @Test
    void portThatReturnsSoonBringsItsInstanceBack() {
        start("a", "b");
        setPort(Outcome.FAIL, "a");
        expect(7_000, "b");
        site.dead.clear();
        expect(3_500, "a b");
    }

    @Test
    void lateHeartbeatOfADeadProcessDoesNotBringItBack() {
        start("a", "b");
        setPort(Outcome.REFUSED, "a");
        while (site.store.isEndpoint(InstanceRecord.instanceKey("web", "a"))) {
            events.run(10);
        }
        assertTrue(heartbeat(1, "a"));
        expect(3_000, "b");
    }

    @Test
    void heartbeatsOutrankANewFirewall() {
        start("a", "b");
        List<String> lists = site.nodes.get(1).follow("web");
        setPort(Outcome.FAIL, "a");
        setPort(Outcome.REFUSED, "b");
        for (int round = 0; round < 30; round++) {
            events.run(2_500);
            assertTrue(heartbeat(0, "a") && heartbeat(0, "b"));
        }
        assertEquals(List.of("a b", "a", "a b"), lists);
    }

    @Test
    void lateHeartbeatRemovesNoUnreachableProcess() {
        setPort(Outcome.REFUSED, "a");
        start("a", "b");
        List<String> lists = site.nodes.get(1).follow("web");
        site.store.announce(List.of(InstanceRecord.instanceKey("web", "a")), true);
        events.run(8_000);
        assertEquals(List.of("a b"), lists);
    }

    @Test
    void unreachableProcessLeavesWithItsLease() {
        setPort(Outcome.REFUSED, "a");
        start("a");
        expect(85_000, "a");
        expect(4_000, "");
        assertFalse(heartbeat(1, "a"));
        assertEquals(0, at(0).closedPorts());
    }

    @Test
    void overrideOutlastsRegistrationsAndEndsAtAHeartbeat() {
        start("a", "b");
        SimulatedSite.Node node = site.nodes.get(1);
        Instant now = Instant.ofEpochMilli(node.process.currentTimeMillis());
        var drain = InstanceOverride.drain(new InstanceOverride.Origin("", "", "", now, now.plusSeconds(20)));
        KeyValue store = node.link.keyValue();
        ended(at(1).override(
                        "web",
                        "a",
                        new OverrideChange(drain, Set.of(), "", ""),
                        (conditions, writes) -> store.txn(conditions, writes, List.of())));
        register(2, "a", Status.PASSING);
        expect(21_000, "b");
        assertTrue(heartbeat(2, "a"));
        expect(1_000, "a b");
    }

    @Test
    void deregistrationsAreNoLossAndLeaveNoLease() {
        int leases = site.store.keys.leases().size();
        start("a", "b", "c");
        Stream.of("a", "b", "c")
                .forEach(id -> assertTrue(
                        ended(at(2).deregister("web", id, any -> true, "")).succeeded()));
        expect(1_000, "");
        assertEquals(leases, site.store.keys.leases().size());
    }

    @Test
    void instanceThatMustGetNoTrafficLeavesAFullStore() {
        start("a", "b", "c", "d");
        site.store.keys.full(true);
        assertTrue(heartbeat(1, "d"));
        setPort(Outcome.REFUSED, "a");
        assertTrue(register(1, "b", Status.CRITICAL).failed());
        assertTrue(ended(at(1).deregister("web", "c", any -> true, "")).succeeded());
        events.run(2_000);
        assertEquals(
                Set.of(InstanceRecord.instanceKey("web", "d")),
                site.store.instances().keySet());
    }
}
