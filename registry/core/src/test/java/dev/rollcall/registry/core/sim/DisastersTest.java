package dev.rollcall.registry.core.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.core.table.AllServices;
import dev.rollcall.registry.core.table.EndpointTable;
import dev.rollcall.registry.core.table.Protection;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.core.table.Suspects;
import dev.rollcall.registry.core.table.Targets;
import dev.rollcall.registry.model.Evidence;
import dev.rollcall.registry.model.Failover;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.ServiceUsers;
import dev.rollcall.registry.model.Split;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.model.Target;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The lists of east when hosts, quorums and links fail. The times are simulated. */
class DisastersTest {

    private static final Vertx VERTX = Vertx.vertx();
    private static final String RULES = ServiceRules.key("web");

    private final Events events = new Events();
    private final Map<String, SimulatedSite> sites = new TreeMap<>();
    private final SplittableRandom random = new SplittableRandom(1);
    private final SimulatedSite east = new SimulatedSite("east", VERTX, events, random, sites);
    private final SimulatedSite west = new SimulatedSite("west", VERTX, events, random, sites);
    private final Map<String, Long> leases = new HashMap<>();

    @AfterAll
    static void close() {
        VERTX.close().await();
    }

    @BeforeEach
    void link() {
        List.of("e1", "e2", "e3").forEach(id -> leases.put(id, east.set("web", id, Status.PASSING)));
        west.set("web", "w1", Status.PASSING, "replica");
        east.link("west");
        east.failover(RULES, 1, List.of("west"));
        expect(5_000, "e1 e2 e3");
        events.run(1_000);
    }

    private void expect(long afterMs, String ids) {
        events.run(afterMs);
        east.nodes.forEach(node -> assertEquals(ids, node.find("web"), node.id));
    }

    private void kill(Outcome outcome, String... ids) {
        List.of(ids).forEach(id -> east.dead.put(east.hostPort("web", id), outcome));
    }

    private void expire(String... ids) {
        List.of(ids).forEach(id -> east.store.keys.expire(Objects.requireNonNull(leases.get(id))));
    }

    private void loseQuorum() {
        east.nodes.forEach(node -> node.link.setCut(true));
    }

    private void restartWith(Protection protection) {
        east.protection = protection;
        List.copyOf(east.nodes).forEach(node -> node.restart().follow("web"));
        events.run(15_000);
    }

    @Test
    void zoneTakesTheQuorumAndAllInstances() {
        List<String> lists = east.sidecar().follow("web");
        loseQuorum();
        kill(Outcome.FAIL, "e1", "e2", "e3");

        expect(13_000, "w1");
        assertEquals(List.of("e1 e2 e3", "w1"), lists);
        assertEquals(3, east.sidecar().table.review().report().unreachable());
        assertEquals(4, east.sidecar().table.review().report().unconfirmed(Evidence.Reason.NO_STORE));
        east.dead.clear();
        expect(5_000, "e1 e2 w1");
        expect(31_000, "e1 e2");
        east.nodes.forEach(node -> node.link.setCut(false));
        expect(25_000, "e1 e2 e3");
    }

    @Test
    void unreachableGuessesFailOverOrStayAsTheLastResort() {
        east.guessed.addAll(List.of("e1", "e2", "e3"));
        east.guessed.forEach(id -> east.set("web", id, Status.PASSING));
        expect(5_000, "e1 e2 e3");
        kill(Outcome.FAIL, "e1", "e2", "e3");
        expect(6_000, "w1");
        west.set("web", "w1", Status.CRITICAL);
        expect(5_000, "e1 e2 e3");
    }

    @Test
    void anOpenPortOnALocalBridgeProvesNothing() {
        east.guessed.add("e1");
        east.nodes.forEach(
                node -> node.table.review().setHidden(instance -> instance.id().equals("e1")));
        east.set("web", "e1", Status.PASSING);
        expect(500, "e2 e3");
    }

    @Test
    void suspectsHoldBackNoFailover() {
        expire("e1", "e2", "e3");
        expect(500, "e1? e2? e3? w1");
        kill(Outcome.FAIL, "e1", "e2", "e3");
        expect(5_000, "w1");
    }

    @Test
    void copiesOfALostLinkJoinOnlyWhenProbesReachThem() {
        east.failover(RULES, 3, List.of("west"));
        east.setCut("west", true);
        east.unreachable.add("west");
        events.run(120_000);
        east.set("web", "e1", Status.DRAINING);

        expect(500, "e2 e3");
        expect(10_000, "e2 e3");
        east.unreachable.clear();
        expect(5_000, "e2 e3 w1");
    }

    @Test
    void instanceDiesWithoutAQuorum() {
        loseQuorum();
        events.run(20_000);
        kill(Outcome.FAIL, "e1");
        kill(Outcome.REFUSED, "e2");
        expect(5_000, "e3");
        expect(300_000, "e3");
    }

    @Test
    void addressOfADeadInstanceReturnsOnlyWhileTheServiceHasHalfOfItsEndpoints() {
        east.nodes.forEach(node -> node.follow("web"));
        loseQuorum();
        events.run(20_000);
        kill(Outcome.REFUSED, "e1", "e2");
        expect(5_000, "e3");
        east.dead.remove(east.hostPort("web", "e2"));
        expect(3_000, "e2 e3");

        events.run(10_000);
        east.dead.clear();
        expect(60_000, "e2 e3");
        kill(Outcome.REFUSED, "e2");
        expect(3_000, "e1 e3");
    }

    @Test
    void deadInstanceDoesNotReturnWithTheQuorum() {
        List<String> lists = east.sidecar().follow("web");
        loseQuorum();
        kill(Outcome.REFUSED, "e1");
        events.run(30_000);
        east.dead.clear();
        east.nodes.forEach(node -> node.link.setCut(false));
        events.run(10_000);
        expire("e1");
        expect(20_000, "e2 e3");
        assertEquals(List.of("e1 e2 e3", "e2 e3"), lists);
    }

    @Test
    void agentThatReachesNothingListsAllWhenTheQuorumReturns() {
        east.sidecar().follow("web");
        east.sidecar().blocked = Outcome.REFUSED;
        loseQuorum();
        events.run(30_000);
        east.nodes.forEach(node -> node.link.setCut(false));
        east.set("web", "e4", Status.PASSING);
        for (int step = 0; step < 200 && !east.sidecar().find("web").contains("e4"); step++) {
            events.run(100);
        }
        events.run(2_000);
        assertEquals("e1 e2 e3 e4", east.sidecar().find("web"));
    }

    @Test
    void restoredRecordOfADeadInstanceGetsNoTraffic() {
        List<String> lists = east.sidecar().follow("web");
        Runnable backup = east.store.keys.backup();
        expire("e1");
        events.run(15_000);
        east.store.restore(backup);
        expect(9_000, "e2 e3");
        assertEquals(
                3,
                east.sidecar().table.all().snapshot().service("web").instances().size());
        assertEquals(List.of("e1 e2 e3", "e2 e3"), lists);
    }

    @Test
    void readerThatReturnsWaitsForTheOthersBeforeItEmptiesAList() {
        east.store.keys.delete(RULES);
        east.set("web", "e3", Status.DRAINING);
        events.run(1_000);
        List<String> lists = east.sidecar().follow("web");
        loseQuorum();
        events.run(10_000);
        expire("e1", "e2");
        events.run(15_000);
        east.nodes.forEach(node -> node.link.setCut(false));
        events.run(13_000);
        east.set("web", "e1", Status.PASSING);
        expect(20_000, "e1");
        assertEquals(List.of("e1 e2", "e2", "e1? e2?", "e1 e2?", "e1"), lists);
    }

    @Test
    void probesArePacedByTheUsersOfTheirService() {
        east.sidecar().table.review().assumeFleetSize(5_000);
        east.store.keys.put(
                ServiceUsers.KEY,
                ServiceUsers.of(5_000, Map.of("web", 10L, "login", 5_000L), 0).encode());
        east.set("login", "l1", Status.PASSING);
        List.of("web", "login").forEach(east.sidecar()::follow);
        events.run(1_000);
        loseQuorum();
        events.run(20_000);
        long before = east.sidecar().table.review().probes();
        kill(Outcome.REFUSED, "e1");
        expect(3_000, "e2 e3");
        events.run(77_000);
        long ofWeb = 4 * 80_000 / 2_500;
        assertEquals(ofWeb + 1.0, (double) (east.sidecar().table.review().probes() - before), 4);
    }

    @Test
    void servicesStayInUseWhileAClientWatchesTheHealthOfAll() {
        EndpointTable table = east.sidecar().table;
        for (int i = 0; i < 8; i++) {
            table.uses().noteHealthWatch();
            table.expireUses();
            events.run(600_000);
        }
        loseQuorum();
        kill(Outcome.FAIL, "e1", "e2", "e3");
        events.run(13_000);
        assertEquals("w1", east.sidecar().find("web"));

        events.run(180_000);
        long probes = table.review().probes();
        events.run(60_000);
        assertEquals(probes, table.review().probes());
    }

    @Test
    void readerOfAllServicesProbesThemToo() {
        events.run(70_000);
        AllServices all = east.nodes.get(0).table.all();
        all.noteUse();

        kill(Outcome.REFUSED, "e1");
        east.store.announce(List.of(InstanceRecord.instanceKey("web", "e1")), true);
        events.run(1_000);

        assertEquals("e2 e3", SimulatedSite.ids(all.snapshot().service("web")));
        assertEquals(0, east.nodes.get(1).table.review().probes());
    }

    @Test
    void agentThatReachesNothingKeepsALongListWhole() {
        IntStream.range(4, 300).forEach(number -> east.set("web", "e" + number, Status.PASSING));
        events.run(5_000);
        List<String> lists = east.sidecar().follow("web");
        east.sidecar().blocked = Outcome.FAIL;
        loseQuorum();
        events.run(60_000);

        assertEquals(300, east.sidecar().table.review().report().unreachable());
        assertEquals(1, lists.size());
    }

    @Test
    void withdrawnPartComesAfterTheOtherSite() {
        Failover rule = new Failover(List.of("west"), 1, Duration.ZERO, List.of("canary"));
        east.store.keys.put(
                RULES,
                new ServiceRules(new Split(Map.of("canary", 0)), rule, "", "", 0)
                        .encode()
                        .encode());
        east.set("web", "e1", Status.PASSING, "canary");
        west.set("web", "w2", Status.PASSING, "canary");
        List.of("e2", "e3").forEach(id -> east.set("web", id, Status.DRAINING));

        expect(1_000, "w1");
        assertEquals("e1", east.sidecar().find("canary.web"));
        west.set("web", "w1", Status.DRAINING);
        expect(1_000, "e1");
        assertEquals(
                List.of(), east.sidecar().table.all().snapshot().service("web").failsOverTo());
    }

    @Test
    void standbyFollowsTheOtherSiteWithoutANewIndex() {
        List<ServiceView> views = new ArrayList<>();
        east.sidecar().table.subscribe("web", (view, reset) -> views.add(view));
        west.set("web", "w2", Status.PASSING);
        events.run(1_000);

        assertEquals(
                List.of("w1", "w1 w2"),
                views.stream().map(view -> SimulatedSite.ids(view.standby())).toList());
        assertEquals(views.get(0).index(), views.get(1).index());
        assertEquals("", standby("web@east") + standby("replica.web") + standby("web?zone=&zone=a"));
        east.failover(RULES, 1, List.of("west"), "replica");
        leases.put("e1", east.set("web", "e1", Status.PASSING, "replica"));
        events.run(35_000);
        assertEquals("w1", standby("replica.web"));
        expire("e1", "e2", "e3");
        events.run(1_000);
        assertEquals("", standby("web"));
    }

    private String standby(String target) {
        var found = Targets.find(Target.candidates(target), east.nodes.get(0).table::find);
        return SimulatedSite.ids(found.result().view().standby());
    }

    @Test
    void lastEndpointOutlastsItsLeaseOnlyWithProtectionAlways() {
        east.store.keys.delete(RULES);
        List.of("e2", "e3").forEach(id -> east.set("web", id, Status.DRAINING));
        expire("e1");
        expect(1_000, "");

        leases.put("e1", east.set("web", "e1", Status.PASSING));
        restartWith(Protection.ALWAYS);
        List<String> lists = east.sidecar().follow("web");
        expire("e1");
        expect(Suspects.MAX_SUSPECT_MS + 60_000, "e1?");
        kill(Outcome.REFUSED, "e1");
        expect(3_000, "");
        assertEquals(List.of("e1", "e1?", ""), lists);
    }

    @Test
    void nothingIsProbedAtRestWithoutClientsOrWithoutProtection() {
        events.run(70_000);
        loseQuorum();
        events.run(60_000);
        east.nodes.forEach(node -> assertEquals(0, node.table.review().probes()));

        restartWith(Protection.OFF);
        loseQuorum();
        kill(Outcome.REFUSED, "e1");
        expect(60_000, "e1 e2 e3");
        east.nodes.forEach(node -> assertEquals(0, node.table.review().probes()));
    }
}
