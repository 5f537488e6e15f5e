package dev.rollcall.registry.core.table;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.client.fixture.RetainedHeap;
import dev.rollcall.registry.core.fixture.InMemoryKeyValue.Listing;
import dev.rollcall.registry.core.fixture.Records;
import dev.rollcall.registry.core.liveness.MassLossProtection;
import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.table.records.Omissions;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.Footprint;
import dev.rollcall.registry.model.ServiceInstance;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the table's limit in bytes. */
class TableLimitTest {
    private static final long MAX_BYTES = 100_000;
    private static final int LARGE = 15_000;

    private final SortedMap<String, Pair> store = new TreeMap<>();
    private final MassLossProtection protection = new MassLossProtection(MassLossProtection.MAX_LOSSES);
    private final TableModel model = new TableModel(protection, () -> 0);
    private long revision = 1;
    private boolean watching = true;
    private long lease;

    TableLimitTest() {
        model.lists.setMaxBytes(MAX_BYTES);
    }

    @Test
    void leavesOutWhatDoesNotFitAndSaysWhich() {
        put("web", "w", 1);
        putMany("big", 10, LARGE);
        put("other", "o", 6 * LARGE + 5_000);
        for (int pass = 0; pass < 2; pass++) {
            TableSnapshot snapshot = model.snapshot();
            assertEquals(6, snapshot.service("big").instances().size());
            assertEquals(5, snapshot.omittedInstances());
            assertTrue(snapshot.isIncomplete("big") && !snapshot.find("big").isLeftOut());
            assertTrue(snapshot.find("other").isLeftOut());
            assertFalse(snapshot.isIncomplete("web") || snapshot.find("unknown").isLeftOut());
            assertFalse(model.lists.isListUseful());
            list();
        }
    }

    @Test
    void ordinaryInstancesDisplaceLargeOnes() {
        putMany("big", 10, LARGE);
        putMany("web", 100, 1);

        for (int pass = 0; pass < 2; pass++) {
            assertEquals(100, model.snapshot().service("web").instances().size());
            assertFalse(model.snapshot().isIncomplete("web"));
            assertEquals(0, model.snapshot().suspects());
            list();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"shop", "team-a-%d", "team-a-%d-x"})
    void largestServiceOrFamilyGivesWay(String names) {
        model.lists.setMaxBytes(10 * MAX_BYTES);
        putMany("team-b-web", 30, 1);
        put("tagged", "t", LARGE);
        for (int i = 0; i < 600; i++) {
            put(names.replace("%d", "" + i), "i" + i, 3_000);
        }
        putMany("web", 30, 1);
        put("web-tagged", "t", LARGE);
        for (int pass = 0; pass < 2; pass++) {
            assertTrue(model.snapshot().isIncomplete());
            Map.of("team-b-web", 30, "tagged", 1, "web", 30, "web-tagged", 1).forEach((service, count) -> {
                assertEquals(
                        count, model.snapshot().service(service).instances().size(), service);
                assertFalse(model.snapshot().isIncomplete(service), service);
            });
            assertTrue(model.usage().bytes() <= model.lists.maxBytes());
            list();
        }
    }

    @Test
    void changesOfTheLargestServiceLeaveMemoryForOthersInAList() {
        putMany("shop", 200, 1);
        put("web", "w", 1);
        watching = false;
        putMany("shop", 200, 2);
        put("web", "w", 2);
        list();
        assertEquals(1, model.snapshot().service("web").instances().size());
    }

    @Test
    void suspectsOfOneServiceTakeNeitherInstancesNorProtectionFromAnother() {
        lease = 7;
        putMany("orders", 4, 1);
        for (int i = 0; i < 300; i++) {
            put("shop", "i" + i, 1);
            delete(Records.key("shop", "i" + i));
        }
        List.copyOf(store.keySet()).forEach(this::delete);
        assertEquals(4, model.snapshot().service("orders").suspects());

        putMany("web", 90, 1);
        assertEquals(90, model.snapshot().service("web").instances().size());
        assertEquals(4, model.snapshot().service("orders").suspects());
        assertWithinLimit();
    }

    @Test
    void asksForListWhenThereIsRoomOrNothingIsMissing() {
        putMany("big", 7, LARGE);
        delete(Records.key("big", "i0"));
        assertTrue(model.lists.isListUseful());
        list();
        assertFalse(model.snapshot().isIncomplete());

        put("big", "o", LARGE);
        put("big", "o", LARGE + 1);
        assertFalse(model.lists.isListUseful());
        delete(Records.key("big", "o"));
        assertTrue(model.lists.isListUseful());
    }

    @Test
    void beyondTheNamedServicesAnyWithTheirPrefixMayBeIncomplete() {
        for (int i = 0; i < Omissions.MAX_SERVICES + 300; i++) {
            put("s" + i, "a", 1);
        }
        assertEquals(
                Omissions.MAX_SERVICES, model.snapshot().incompleteServices().size());
        assertTrue(model.snapshot().find("s" + (Omissions.MAX_SERVICES + 299)).isLeftOut());
        assertFalse(model.snapshot().isIncomplete("web"));
    }

    @Test
    void listSharesUnchangedInstances() {
        putMany("big", 6, LARGE);
        ServiceInstance before = model.snapshot().service("big").instances().get(5);
        list();
        assertSame(before, model.snapshot().service("big").instances().get(5));
        assertFalse(model.snapshot().isIncomplete());
    }

    @Test
    void countsInvalidRecordsAndKeepsNothingOfTheirKeys() {
        write(Records.key("big", "i1"), "x".repeat(1_400_000));
        write(Records.key("x".repeat(100_000), "i1"), "{}");

        assertEquals(2, model.lists.reader().ignored());
        assertEquals(
                List.of("big"),
                model.snapshot().views().stream().map(ServiceView::name).toList());
        assertFalse(model.snapshot().isIncomplete());
    }

    @Test
    void suspectsCountAndLeaveRoomForRegisteredInstances() {
        lease = 7;
        for (int round = 0; round < 3; round++) {
            putMany("lost" + round, 50, 1_000);
            List.copyOf(store.keySet()).forEach(this::delete);
        }
        assertTrue(model.snapshot().suspects() >= 50);
        assertWithinLimit();
        putMany("web", 20, 1);
        assertEquals(20, model.snapshot().service("web").instances().size());
    }

    @Test
    void suspectsOfManySmallServicesGiveWayToRecords() {
        lease = 7;
        for (int service = 0; service < 20; service++) {
            putMany(service + "s", 4, 1);
        }
        List.copyOf(store.keySet()).forEach(this::delete);
        assertEquals(80, model.snapshot().suspects());

        putMany("web", 90, 1);
        assertEquals(90, model.snapshot().service("web").instances().size());
        assertTrue(model.snapshot().suspects() > 0);
        assertWithinLimit();
    }

    @Test
    void serviceIsCompleteOrMarkedAfterAnyChanges() {
        Random random = new Random(Long.getLong("test.seed", 1));
        for (int step = 0; step < 400; step++) {
            String service = "s" + random.nextInt(6);
            String id = "i" + random.nextInt(8);
            if (random.nextInt(3) > 0) {
                put(service, id, random.nextInt(4) == 0 ? random.nextInt(20_000) : random.nextInt(3_000));
            } else if (store.containsKey(Records.key(service, id))) {
                delete(Records.key(service, id));
            }
            if (random.nextInt(40) == 0) {
                list();
                watching = random.nextBoolean();
            }
            assertWithinLimit();
            for (int i = 0; watching && i < 6; i++) {
                int stored = store.subMap(Records.key("s" + i, ""), Records.key("s" + i, "z"))
                        .size();
                int held = model.snapshot().service("s" + i).instances().size();
                assertTrue(held == stored || model.snapshot().isIncomplete("s" + i), "step " + step);
            }
        }
        List.copyOf(store.keySet()).forEach(this::delete);
        list();
        assertEquals(0, model.usage().bytes());
    }

    @Test
    void instancesHoldEqualTextsOnce() {
        model.lists.setMaxBytes(700_000);
        for (int pass = 0; pass < 3; pass++) {
            watching = pass != 1;
            for (int i = 0; i < 1_000; i++) {
                ServiceInstance instance = ServiceInstance.builder(
                                "s" + i % 10, "instance-" + i, new AgentIdentity("agent-" + i, 1))
                        .address("10.0." + i / 250 + "." + i % 250, 8080 + (i < 100 ? pass : 0))
                        .zone("eu-west-1a")
                        .tags(List.of("production", "http"))
                        .meta(Map.of("version", "1.2.3", "team", "payments", "runtime", "jvm"))
                        .build();
                write(Records.key(instance.service(), instance.id()), Records.value(instance));
            }
            list();

            assertFalse(model.snapshot().isIncomplete());
            Set<String> objects = Collections.newSetFromMap(new IdentityHashMap<>());
            model.snapshot()
                    .services()
                    .forEach(view -> view.instances().forEach(instance -> {
                        objects.addAll(instance.tags());
                        objects.addAll(instance.meta().values());
                    }));
            assertEquals(5, objects.size());
        }
        List.copyOf(store.keySet()).forEach(this::delete);
        assertEquals(0, model.usage().bytes());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 7})
    void countsItsRealMemoryAfterChurn(int leaseId) {
        lease = leaseId;
        model.lists.setMaxBytes(100 * MAX_BYTES);
        RetainedHeap heap = new RetainedHeap(model);
        for (int round = 1; round <= 3; round++) {
            for (int service = 0; service < 25; service++) {
                putMany("s" + service, 40, round);
            }
            list();
            heap.assertWithin(model.usage().bytes());
            List.copyOf(store.keySet()).stream()
                    .filter(key -> !key.endsWith("0"))
                    .forEach(this::delete);

            heap.assertWithin(model.usage().bytes());
        }
    }

    private void assertWithinLimit() {
        long held = model.snapshot().services().stream()
                .flatMap(view -> view.instances().stream())
                .mapToLong(Footprint::ofSharing)
                .sum();
        assertTrue(held <= MAX_BYTES + MAX_BYTES / 4, held + " bytes");
    }

    private void putMany(String service, int count, int tagLength) {
        for (int i = 0; i < count; i++) {
            put(service, "i" + i, tagLength);
        }
    }

    private void put(String service, String id, int tagLength) {
        ServiceInstance instance = ServiceInstance.builder(service, id, new AgentIdentity("x", 1))
                .address(service + "-" + id, 80)
                .tags(List.of("t".repeat(tagLength)))
                .build();
        write(Records.key(service, id), Records.value(instance));
    }

    private void write(String key, String value) {
        Pair before = store.get(key);
        revision++;
        Pair pair = new Pair(key, value, before == null ? revision : before.createRevision(), revision, lease);
        store.put(key, pair);
        notify(new Change(pair, false));
    }

    private void delete(String key) {
        store.remove(key);
        notify(new Change(new Pair(key, "", 0, ++revision, 0), true));
    }

    private void notify(Change change) {
        if (watching) {
            model.lists.apply(revision, List.of(change));
        }
    }

    private void list() {
        Listings.replace(model, new Listing(revision, List.copyOf(store.values())), true);
    }
}
