package dev.rollcall.registry.core.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.core.register.OverrideChange;
import dev.rollcall.registry.core.register.heartbeat.HeartbeatInstances;
import dev.rollcall.registry.core.register.heartbeat.Sender;
import dev.rollcall.registry.core.register.heartbeat.StatusRule;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.InstanceOverride;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.Status;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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

    /** Those that the processes hold, by id. The others use a connection for each request. */
    private final Map<String, Promise<Void>> connections = new HashMap<>();

    @AfterAll
    static void close() {
        VERTX.close().await();
    }

    private HeartbeatInstances at(int agent) {
        return agents.computeIfAbsent(site.nodes.get(agent), node -> {
            KeyValue store = node.link.keyValue();
            return new HeartbeatInstances(
                    node.process,
                    store,
                    store,
                    node.table.barrier(),
                    node.table.review().prober());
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
        return ended(at(agent).register(instance, List.of(), stored -> false, StatusRule.AS_GIVEN, senderOf(id)));
    }

    private Sender senderOf(String id) {
        return new Sender(
                instance -> 30_000,
                connections.containsKey(id)
                        ? connections.get(id).future()
                        : Future.succeededFuture().mapEmpty());
    }

    private void killConnected(String id) {
        setPort(Outcome.REFUSED, id);
        Objects.requireNonNull(connections.remove(id)).complete();
    }

    private void start(String... ids) {
        Stream.of(ids).forEach(id -> assertTrue(register(0, id, Status.PASSING).succeeded()));
        events.run(3_000);
    }

    private boolean heartbeat(int agent, String id) {
        return Boolean.TRUE.equals(ended(at(agent).heartbeat("web", id, stored -> true, senderOf(id)))
                .result());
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

    /**
     * Invariants: a process that serves stays listed, whatever a firewall does to the agents. One that has ended leaves when its heartbeat is
     * overdue at the latest, and does not return with its port.
     */
    @Test
    void onlyTwoWitnessesTakeAProcessOut() {
        for (long seed = SEED; seed < SEED + 20; seed++) {
            events = new Events();
            random = new SplittableRandom(seed);
            site = new SimulatedSite("east", VERTX, events, random, new TreeMap<>());
            connections.clear();
            List<String> live = new ArrayList<>(List.of("a", "b", "c", "d"));
            live.stream().filter(id -> random.nextBoolean()).forEach(id -> connections.put(id, Promise.promise()));
            start(live.toArray(String[]::new));
            List<String> lists = site.nodes.get(1).follow("web");
            for (int round = 0; round < 6; round++) {
                long firewallMs = random.nextLong(20_000);
                events.run(firewallMs);
                Outcome rule = random.nextBoolean() ? Outcome.REFUSED : Outcome.FAIL;
                live.stream().filter(id -> random.nextBoolean()).forEach(id -> setPort(rule, id));
                events.run(25_000 - firewallMs);
                live.forEach(id -> assertTrue(heartbeat(random.nextInt(3), id)));
                // To an agent that gets no heartbeat meanwhile, the end of a rule looks like a new process.
                events.run(1_000);
                live.forEach(id -> assertTrue(heartbeat(0, id) && heartbeat(1, id) && heartbeat(2, id)));
                site.dead.clear();
            }
            assertEquals(List.of("a b c d"), lists, "seed " + seed);

            live.forEach(id -> assertTrue(heartbeat(0, id)));
            events.run(5_000);
            String killed = live.remove(random.nextInt(4));
            if (connections.containsKey(killed)) {
                killConnected(killed);
            }
            setPort(Outcome.REFUSED, killed);
            events.run(2_000);
            if (random.nextBoolean()) {
                site.dead.clear();
            }
            for (int round = 0; round < 3; round++) {
                events.run(15_000);
                live.forEach(id -> assertTrue(heartbeat(0, id)));
                assertEquals(round > 0 ? 2 : lists.size(), lists.size(), "seed " + seed);
            }
            assertEquals(List.of("a b c d", String.join(" ", live)), lists, "seed " + seed);
        }
    }

    @Test
    void processThatHoldsItsConnectionLeavesAtOnce() {
        connections.put("a", Promise.promise());
        start("a", "b");

        killConnected("a");

        expect(1_000, "b");
        site.dead.clear();
        expect(20_000, "b");
        assertTrue(heartbeat(1, "a"));
        expect(1_000, "a b");
    }

    @Test
    void anyOtherLeavesWhenItsHeartbeatIsOverdue() {
        start("a", "b", "c");
        setPort(Outcome.REFUSED, "a");
        expect(25_000, "a b c");
        assertTrue(heartbeat(0, "b") && heartbeat(0, "c"));
        expect(8_000, "b c");

        setPort(Outcome.FAIL, "b");
        expect(18_000, "b c");
        assertTrue(heartbeat(0, "c"));
        expect(11_000, "c");
    }

    @Test
    void orWhenAnotherProgramOpensItsPort() {
        start("a");
        setPort(Outcome.REFUSED, "a");
        events.run(2_000);

        site.dead.clear();

        expect(3_000, "");
        expect(60_000, "");
    }

    @Test
    void openConnectionShowsThatItIsStillTheSameProcess() {
        connections.put("a", Promise.promise());
        start("a");
        List<String> lists = site.nodes.get(1).follow("web");
        setPort(Outcome.REFUSED, "a");
        events.run(5_000);
        site.dead.clear();
        events.run(15_000);
        assertEquals(List.of("a"), lists);
    }

    @Test
    void firewallThatComesAndGoesRemovesNone() {
        List.of("a", "b", "c").forEach(id -> connections.put(id, Promise.promise()));
        start("a", "b", "c");
        List<String> lists = site.nodes.get(1).follow("web");

        setPort(Outcome.REFUSED, "a", "b", "c");
        events.run(10_000);
        connections.values().forEach(Promise::complete);
        events.run(5_000);
        site.dead.clear();
        events.run(10_000);

        assertEquals(List.of("a b c"), lists);
    }

    @Test
    void heartbeatsAtAnotherAgentAreNotOverdue() {
        start("a", "b");
        List<String> lists = site.nodes.get(1).follow("web");
        setPort(Outcome.REFUSED, "a");
        for (int round = 0; round < 5; round++) {
            events.run(25_000);
            assertTrue(heartbeat(1, "a") && heartbeat(1, "b"));
        }
        assertEquals(List.of("a b"), lists);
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
    void ruleKeepsProcessesThatHaveServedAndReportAFailure() {
        site.store.keys.put(
                ServiceRules.key("web"),
                ServiceRules.NONE.withProtectBelow(50, "").encode().encode());
        connections.put("a", Promise.promise());
        start("a", "b");

        Stream.of("a", "b", "new").forEach(id -> register(0, id, Status.CRITICAL));
        expect(3_000, "a b");
        assertTrue(heartbeat(2, "b"));
        killConnected("a");
        expect(1_000, "b");
        register(0, "b", Status.STARTING);
        register(0, "b", Status.CRITICAL);
        expect(1_000, "");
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
                        (given, stored, drained) ->
                                new StatusRule.Decision(given, new OverrideChange(drain, Set.of(), "", "")),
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
        connections.put("a", Promise.promise());
        start("a", "b", "c", "d");
        site.store.keys.full(true);
        assertTrue(heartbeat(1, "d"));
        killConnected("a");
        assertTrue(register(1, "b", Status.CRITICAL).failed());
        assertTrue(ended(at(1).deregister("web", "c", any -> true, "")).succeeded());
        events.run(2_000);
        assertEquals(
                Set.of(InstanceRecord.instanceKey("web", "d")),
                site.store.instances().keySet());
    }
}
