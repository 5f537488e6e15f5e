package dev.rollcall.registry.core.sim;

import static dev.rollcall.registry.model.Status.DRAINING;
import static dev.rollcall.registry.model.Status.PASSING;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.client.fixture.RetainedHeap;
import dev.rollcall.registry.core.fixture.InMemoryKeyValue;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.table.Suspects;
import dev.rollcall.registry.core.table.records.Freshness;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.LinkState.Phase;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.model.SiteLink;
import dev.rollcall.registry.model.Split;
import io.vertx.core.Vertx;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Three sites that import each other, on simulated stores and networks. */
@Tag("slow")
class SitesSimulatorTest {
    private static final Vertx VERTX = Vertx.vertx();
    private static final String WEB = ServiceRules.key("web");

    private final Events events = new Events();
    private final Map<String, SimulatedSite> sites = new TreeMap<>();
    private final SplittableRandom random = new SplittableRandom(1);
    private final SimulatedSite east = new SimulatedSite("east", VERTX, events, random, sites);
    private final SimulatedSite west = new SimulatedSite("west", VERTX, events, random, sites);
    private final SimulatedSite north = new SimulatedSite("north", VERTX, events, random, sites);

    @AfterAll
    static void close() {
        VERTX.close().await();
    }

    @BeforeEach
    void linkEast() {
        sites.values().forEach(site -> site.set("web", site.name.charAt(0) + "1", PASSING, "primary"));
        east.link("west");
        east.link(north.name);
        events.run(5_000);
    }

    private void expect(long afterMs, String target, String ids) {
        events.run(afterMs);
        east.nodes.forEach(node -> assertEquals(ids, node.find(target), target + " at " + node.id));
    }

    static LongStream seeds() {
        return new SplittableRandom(Long.getLong("test.seed", 1)).longs(Integer.getInteger("sim.sites", 5));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void noCopyIsPassedOnOrOutlivesItsSourceAndLocalListsNeedNoLink(long seed) {
        SplittableRandom faults = new SplittableRandom(seed);
        List<SimulatedSite> all = List.copyOf(sites.values());
        Map<SimulatedSite, Runnable> backups = new HashMap<>();
        IdentityHashMap<List<String>, String> watched = new IdentityHashMap<>();
        BiConsumer<SimulatedSite, SimulatedSite.Node> watch =
                (site, node) -> watched.put(node.follow("web"), site.name.charAt(0) + "1");
        for (SimulatedSite site : all) {
            others(site).forEach(site::link);
            site.failover(ServiceRules.key("s0"), 2, others(site));
            backups.put(site, site.store.keys.backup());
            site.nodes.forEach(node -> watch.accept(site, node));
        }
        List<String> ofAll = east.sidecar().follow("s1@all");
        List<String> ruled = east.sidecar().follow("s0");
        for (int step = 0; step < 250; step++) {
            SimulatedSite site = all.get(faults.nextInt(3));
            SimulatedSite.Node node = site.nodes.get(faults.nextInt(site == east ? 2 : 3));
            String other = others(site).get(faults.nextInt(2));
            String service = "s" + faults.nextInt(3);
            String id = site.name + faults.nextInt(5);
            boolean on = faults.nextInt(3) == 0;
            switch (faults.nextInt(30)) {
                case 0 -> watch.accept(site, node.restart());
                case 1, 2, 3 -> site.setCut(other, on);
                case 4 -> node.link.setCut(on);
                case 5 -> node.link.setLosingResponses(on);
                case 6 -> {
                    node.process.pause();
                    events.after(faults.nextLong(15_000), node.process::resume);
                }
                case 7 -> site.store.setDown(on);
                case 8 -> site.store.keys.full(on);
                case 9 -> site.store.keys.compact();
                case 10 -> backups.put(site, site.store.keys.backup());
                case 11 -> site.store.restore(Objects.requireNonNull(backups.get(site)));
                case 12 -> {
                    site.store.setDown(false);
                    site.store.keys.full(false);
                    site.unlink(other);
                    events.run(faults.nextLong(3_000));
                    assertEquals(List.of(), site.copies(other));
                    site.link(other);
                }
                case 13, 14, 15 -> site.store.keys.delete(InstanceRecord.instanceKey(service, id));
                default -> site.set(service, id, on ? DRAINING : PASSING);
            }
            events.run(faults.nextLong(faults.nextBoolean() ? 10 : 3_000));
            for (String key : site.copies(other)) {
                assertEquals(other.charAt(0), key.charAt(key.lastIndexOf('/') + 1), "passed on: " + key);
            }
        }
        for (SimulatedSite site : all) {
            site.store.setDown(false);
            site.store.keys.full(false);
            others(site).forEach(other -> site.setCut(other, false));
            site.nodes.forEach(node -> node.link.setCut(false));
            site.nodes.forEach(node -> node.link.setLosingResponses(false));
        }
        events.run(Suspects.MAX_SUSPECT_MS + 180_000);
        watched.forEach((lists, own) -> assertTrue(List.of(own).containsAll(lists), lists::toString));
        all.forEach(this::assertCopiesEqualTheirSources);
        expect(0, "s1@all", ofAll.get(ofAll.size() - 1));
        expect(0, "s0", ruled.get(ruled.size() - 1));
    }

    private List<String> others(SimulatedSite site) {
        return sites.keySet().stream().filter(name -> !name.equals(site.name)).toList();
    }

    private void assertCopiesEqualTheirSources(SimulatedSite site) {
        for (String name : others(site)) {
            SimulatedSite source = Objects.requireNonNull(sites.get(name));
            assertEquals(Phase.UP, site.state(name).phase(), site.state(name)::toString);
            assertEquals(
                    source.store.instances().keySet().stream()
                            .map(source.store.keys::get)
                            .toList(),
                    site.copies(name).stream().map(site.store.keys::get).toList());
            for (String service : List.of("s0", "s1", "s2")) {
                String target = service + "@" + name;
                site.nodes.forEach(node ->
                        assertEquals(source.nodes.get(0).find(target), node.find(target), target + " at " + node.id));
            }
        }
    }

    @Test
    void failoverLeavesNoGapAndReturnsOnceTheInstanceStopsFlapping() {
        east.failover(WEB, 1, List.of("west", "north"));
        List<List<String>> seen =
                east.nodes.stream().map(node -> node.follow("web")).toList();
        for (int flap = 0; flap < 2; flap++) {
            events.run(20_000);
            east.set("web", "e1", DRAINING);
            events.run(1_000);
            east.set("web", "e1", PASSING);
        }
        expect(28_000, "web", "e1 w1");
        expect(4_000, "web", "e1");
        seen.forEach(lists -> assertEquals(List.of("e1", "w1", "e1 w1", "w1", "e1 w1", "e1"), lists));
    }

    @Test
    void sitesAreAddedInOrderAndALostOneComesLast() {
        east.failover(WEB, 2, List.of("west", "north"));
        expect(1_000, "web", "e1 w1");
        east.setCut("west", true);
        expect(15_000, "web", "e1 n1");
        east.set("web", "e1", DRAINING);
        expect(1_000, "web", "n1 w1");
        expect(0, "web@east", "");
        east.unlink("north");
        expect(1_000, "web", "w1");
        east.store.keys.delete(WEB);
        expect(1_000, "web", "");
    }

    @Test
    void subsetFailsOverOnlyIfTheRuleNamesItAndThenByItsOwnCount() {
        east.failover(WEB, 1, List.of("west"));
        east.set("web", "e1", DRAINING, "primary");
        expect(1_000, "web", "w1");
        expect(0, "primary.web", "");
        expect(0, "primary.web@west", "w1");
        east.set("web", "e2", PASSING, "replica");
        east.failover(WEB, 1, List.of("west"), "Primary");
        expect(35_000, "primary.web", "w1");
        expect(0, "web", "e2");
        expect(0, "web?tag=primary&zone=&zone=a", "");
    }

    @Test
    void restartedAgentsNeverShowAnEmptyListOfAServiceThatOnlyAnotherSiteHas() {
        west.set("db", "w1", PASSING);
        east.failover(SiteDirectory.DEFAULTS_KEY, 1, List.of("west"));
        expect(2_000, "db", "w1");
        for (SimulatedSite.Node node : List.copyOf(east.nodes)) {
            List<String> lists = node.restart().follow("db");
            events.run(10_000);
            assertEquals(List.of("w1"), lists);
        }
        List<String> unknown = east.sidecar().follow("unknown");
        east.failover(ServiceRules.key("db"), 1, List.of());
        expect(2_000, "db", "");
        assertEquals(List.of(""), unknown);
    }

    @Test
    void equalIdsStayApartAndTheSplitOfTheOtherSiteHolds() {
        west.set("web", "e1", PASSING);
        expect(1_000, "web@all", "e1 e1-west n1 w1");
        west.store.keys.put(
                WEB,
                ServiceRules.NONE
                        .withSplit(new Split(Map.of("primary", 0)), "")
                        .encode()
                        .encode());
        east.set("web", "e1", DRAINING);
        east.failover(WEB, 1, List.of("west"));
        expect(1_000, "web", "e1-west");
        expect(0, "web.service.west", "e1");
    }

    @Test
    void splitOfTheOtherSiteTakesNoLocalEndpointOut() {
        west.set("web", "w2", PASSING);
        west.store.keys.put(
                WEB,
                ServiceRules.NONE
                        .withSplit(new Split(Map.of("primary", 0)), "")
                        .encode()
                        .encode());
        east.failover(WEB, 2, List.of("west"));
        expect(1_000, "web", "e1 w2");
        expect(0, "web@all", "e1 n1 w2");
    }

    @Test
    void copiesKeepTheirAgeAcrossRestartsThenLeaveAndReturn() {
        List<String> lists = east.sidecar().follow("web@west");
        east.setCut("west", true);
        east.store.setDown(true);
        events.run(600_000);
        east.nodes.get(0).restart();
        east.nodes.get(1).restart();
        east.store.setDown(false);
        expect(20_000, "web@west", "w1");
        assertEquals(630, (double) east.sidecar().table.site("west").ageMs() / 1_000, 15);
        assertFalse(east.sidecar().table.status().isOutdated()
                || east.sidecar().table.site("north").freshness() != Freshness.CURRENT);
        expect(SimulatedSite.EXPIRY.toMillis() - 660_000, "web@west", "w1");
        expect(50_000, "web@west", "");
        assertEquals(Phase.EXPIRED, east.state("west").phase());
        east.setCut("west", false);
        events.run(20_000);
        assertEquals(List.of("w1", "", "w1"), lists);
    }

    @Test
    void newImporterRewritesNothingAndAnIdleLinkSendsAgentsNothing() {
        String copy = east.copies("west").get(0);
        List<Pair> before = Stream.of(copy, SiteDirectory.LINKS + "west")
                .map(east.store.keys::pair)
                .toList();
        east.importerOf("west").restart();
        west.set("db", "w1", PASSING);
        expect(8_000, "db@west", "w1");
        events.run(300_000);
        assertEquals(
                before,
                Stream.of(copy, SiteDirectory.LINKS + "west")
                        .map(east.store.keys::pair)
                        .toList());
    }

    @Test
    void voterWithARouteTakesOver() {
        east.importerOf("west").withoutRoute = true;
        east.importerOf("west").applyCuts();
        west.set("web", "w2", PASSING);
        expect(60_000, "web@west", "w1 w2");
    }

    @Test
    void massLossStaysProtectedUnderANewImporterUntilItIsConfirmedThere() {
        List<Long> leases =
                Stream.of("w2", "w3").map(id -> west.set("web", id, PASSING)).toList();
        events.run(1_000);
        leases.forEach(west.store.keys::expire);
        expect(1_000, "web@west", "w1 w2? w3?");
        List<String> lists = east.sidecar().follow("web@west");
        east.importerOf("west").restart();
        events.run(60_000);
        west.store.keys.put(InstanceRecord.INSTANCES + "web", "{}");
        events.run(1_000);
        assertEquals(List.of("w1 w2? w3?", "w1"), lists);
    }

    @Test
    void listOfServicesLimitsTheCopies() {
        west.set("db", "w1", PASSING);
        east.link("west", "db", "later");
        expect(3_000, "web@west", "");
        west.set("later", "w1", PASSING);
        expect(1_000, "later@west", "w1");
        assertEquals(2, east.copies("west").size());
    }

    @Test
    void linkToTheOwnClusterCopiesNothing() {
        west.link("west", "web");
        events.run(5_000);
        assertTrue(west.state("west").problem().contains("correct --join"));
        assertEquals(List.of(), west.copies("west"));
    }

    @Test
    void clusterWithAnotherNameIsCopiedOnlyByForce() {
        west.store.keys.put(SiteDirectory.NAME_KEY, "staging");
        for (String[] services : new String[][] {{}, {"web"}}) {
            east.unlink("west");
            east.link("west", services);
            expect(5_000, "web@west", "");
            assertTrue(east.state("west").problem().contains("is the site staging"));
        }
        east.forced = true;
        east.link("west");
        expect(5_000, "web@west", "w1");
    }

    @Test
    void largeSiteStopsAtItsLimitAndItsLargestServiceGivesWay() {
        IntStream.range(0, 2_000).forEach(number -> west.set("flood", "w" + number, PASSING));
        west.store.keys.put(InstanceRecord.instanceKey("web", "junk"), "{");
        west.set("web", "w2", PASSING);
        expect(10_000, "web@all", "e1 n1 w1 w2");
        assertEquals(List.of("flood"), east.state("west").incomplete());
        assertTrue(east.copies("west").size() < 1_000);
        assertTrue(east.nodes.get(0).table.sites().heapBytes() < east.siteBytes / 2);
    }

    @Test
    void importerHoldsWhatItCountsAfterChurn() {
        SimulatedSite.Node node = east.importerOf("west");
        RetainedHeap heap = new RetainedHeap(
                node.importers,
                Vertx.class,
                Events.class,
                SimulatedSite.class,
                SimulatedStore.class,
                InMemoryKeyValue.class,
                StoreLink.class);
        for (int round = 0; round < 5; round++) {
            String service = "churn" + round;
            List<String> ids =
                    IntStream.range(0, 100).mapToObj(number -> "w" + number).toList();
            ids.forEach(id -> west.set(service, id, PASSING));
            events.run(5_000);
            heap.assertWithin(node.importers.heapBytes() + node.table.sites().heapBytes());
            ids.stream().skip(1).forEach(id -> west.store.keys.delete(InstanceRecord.instanceKey(service, id)));
            events.run(5_000);
            heap.assertWithin(node.importers.heapBytes() + node.table.sites().heapBytes());
        }
    }

    @Test
    void longFirstListIsNoSilence() {
        east.unlink("west");
        east.listMs = 15_000;
        events.run(10_000);

        east.link("west");
        for (int step = 0; step < 3_000; step++) {
            events.run(10);
            String report = String.valueOf(east.store.keys.get(SiteLink.REPORTS + "west"));
            assertFalse(report.contains("cannot read"), report);
        }
        expect(0, "web@west", "w1");
    }

    @Test
    void flappingSiteIsThrottledAndItsQuietServicesStayCurrent() {
        east.bytesPerHour = 200_000;
        List.copyOf(east.nodes).forEach(SimulatedSite.Node::restart);
        events.run(10_000);
        long before = east.store.keys.revision();
        for (int flap = 0; flap < 2_000; flap++) {
            west.set("flapping", "w1", PASSING, "t" + flap);
            events.run(50);
        }
        assertTrue(east.store.keys.revision() - before < 400);
        west.set("web", "w2", PASSING);
        expect(1_000, "web@west", "w1 w2");
    }

    @Test
    void fullStoreMarksTheLinkAndStillLosesDeadInstances() {
        east.store.keys.full(true);
        west.set("web", "w1", DRAINING);
        west.set("web", "w2", PASSING);
        expect(30_000, "web@west", "");
        assertEquals(Phase.LOST, east.state("west").phase());
        east.store.keys.full(false);
        expect(30_000, "web@west", "w2");
        assertEquals(Phase.UP, east.state("west").phase());
    }

    @Test
    void linkOutlastsTheDeletionOfAllInstances() {
        east.store.keys.delete(east.store.keys.keys(InstanceRecord.INSTANCES).toArray(String[]::new));
        expect(5_000, "web@west", "w1");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void nothingIsCopiedFromAClusterThatTakesTheAddressOfALink(boolean someServices) {
        Runnable empty = west.store.keys.backup();
        west.store.keys.put(SiteDirectory.NAME_KEY, "staging");
        Stream.of("s1", "s2", "s3", "s4").forEach(id -> west.set("web", id, PASSING));
        Runnable staging = west.store.keys.backup();
        east.unlink("west");
        west.store.restore(empty);
        IntStream.range(0, 50).forEach(write -> west.store.keys.put(SiteDirectory.NAME_KEY, "west"));
        east.link("west", someServices ? new String[] {"web"} : new String[0]);
        expect(30_000, "web@west", "w1");
        List<String> lists = east.sidecar().follow("web@west");

        west.store.restore(staging);
        expect(60_000, "web@west", "w1");
        assertTrue(east.state("west").problem().contains("is the site staging"), east.state("west")::toString);

        west.store.restore(empty);
        west.set("web", "w2", PASSING);
        expect(60_000, "web@west", "w1 w2");
        assertEquals(List.of("w1", "w1 w2"), lists);

        west.store.keys.put(SiteDirectory.NAME_KEY, "staging");
        events.run(30_000);
        west.set("web", "s1", PASSING);
        expect(30_000, "web@west", "w1 w2");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 5})
    void servicesWithLargeChangesSlowOnlyThemselves(int services) {
        east.bytesPerHour = 2 << 20;
        List.copyOf(east.nodes).forEach(SimulatedSite.Node::restart);
        events.run(10_000);
        for (int round = 0; round < 400; round++) {
            for (int record = 0; record < 6 * services; record++) {
                west.set("large" + record / 6, "w" + record, PASSING, round + "x".repeat(2_000));
            }
            west.set("web", "w2", round % 20 < 10 ? PASSING : DRAINING);
            events.run(2_000);
            assertEquals(Phase.UP, east.state("west").phase());
            if (round % 10 == 0) {
                expect(0, "web@west", round % 20 < 10 ? "w1 w2" : "w1");
            }
        }
        assertTrue(
                String.valueOf(east.store.keys.get(SiteLink.REPORTS + "west")).contains("large0"));
        west.set("large0", "w0", DRAINING);
        expect(1_000, "large0@west", "w1 w2 w3 w4 w5");
        events.run(1_800_000);
        assertEquals(
                west.store.keys.get(InstanceRecord.instanceKey("large0", "w1")),
                east.store.keys.get("rollcall/sites/west/large0/w1"));
    }
}
