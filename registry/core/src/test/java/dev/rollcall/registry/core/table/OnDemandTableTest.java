package dev.rollcall.registry.core.table;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.registry.core.checks.CheckResult;
import dev.rollcall.registry.core.checks.Probe;
import dev.rollcall.registry.core.checks.Probes;
import dev.rollcall.registry.core.fixture.InMemoryKeyValue;
import dev.rollcall.registry.core.fixture.JvmHosts;
import dev.rollcall.registry.core.fixture.ManualLoop;
import dev.rollcall.registry.core.fixture.Records;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.table.records.NotLoadedException;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A table that holds the services in use when the registry does not fit. With a manual clock. */
@SuppressWarnings("NullAway.Init")
class OnDemandTableTest {
    private static final Vertx VERTX = Vertx.vertx();
    /** For about 230 instances. */
    private static final long MAX_BYTES = 100_000;

    private static final int MANY = 60;
    private static final int INSTANCES = 5;

    @TempDir
    Path directory;

    private final ManualLoop clock = new ManualLoop(VERTX, 1_000_000_000L);
    private final InMemoryKeyValue store = new InMemoryKeyValue(VERTX, () -> clock::run);
    private int calls;
    private boolean voter;
    private EndpointTable table;

    @AfterAll
    static void close() {
        VERTX.close().await();
    }

    @Test
    void holdsAllUntilARecordDoesNotFitThenWhatWasUsed() {
        fill(0, 20);
        start();
        List<ServiceView> seen = subscribe("s2");
        assertEquals(INSTANCES, ids("s1").size());
        assertTrue(table.snapshot().holdsAll());

        for (int i = 20; i < MANY; i++) {
            fill(i, i + 1);
            assertTrue(table.find("s1").succeeded(), "from memory");
            assertFalse(table.status().isOutdated());
        }
        assertEquals(List.of("s1", "s2"), held());
        assertFalse(table.snapshot().isIncomplete());
        assertTrue(seen.stream().allMatch(view -> view.endpoints().size() == INSTANCES));

        Records.put(store, "s2", "new");
        clock.advance(ofSeconds(1));
        assertEquals(INSTANCES + 1, seen.get(seen.size() - 1).endpoints().size());
    }

    @Test
    void largeRegistryIsCountedAndNotListed() {
        fill(0, MANY);
        start();
        assertEquals(0, table.status().heapBytes());
        assertEquals(1, store.listings(), "only the range without a service");

        Future<Lookup.Found> first = table.find("s7");
        assertFalse(first.isComplete());
        assertEquals(INSTANCES, value(first).view().endpoints().size());
        assertTrue(table.find("s7").succeeded());
    }

    @Test
    void holdsAllAgainWhenTheRegistryHasShrunk() {
        fill(0, MANY);
        start();
        long index = value(table.find("s1")).view().index();
        IntStream.range(10, MANY).forEach(this::remove);
        clock.advance(ofSeconds(20));

        assertTrue(table.snapshot().holdsAll());
        assertEquals(10, held().size());
        assertEquals(index, value(table.find("s1")).view().index());
        assertEquals(1, store.openWatches());
    }

    @Test
    void registryThatAlmostFitsIsNotListedAgainAndAgain() {
        fill(0, 49);
        start();
        assertFalse(table.snapshot().holdsAll());
        int listings = store.listings();
        clock.advance(Duration.ofHours(2));
        assertEquals(listings, store.listings());
    }

    @Test
    void amongManyAgentsRenewalsReplaceMostProbes() {
        fill(0, 3);
        store.crowded(1_875);
        start(true, Set.of("s0", "s1"));
        clock.advance(ofSeconds(10));
        int before = store.samples();
        for (int i = 0; i < 40; i++) {
            store.renew(1);
            clock.advance(ofSeconds(3));
            assertTrue(table.ageMs() <= 3_000, () -> "age " + table.ageMs());
        }
        assertEquals(2, store.samples() - before);

        for (int i = 0; i < 60; i++) {
            clock.advance(ofSeconds(1));
            assertFalse(table.status().isOutdated(), "probes resume without renewals");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void renewalsReplaceProbesButDoNotHideASilentWatch(boolean usedOnly) {
        fill(0, 1);
        start(usedOnly, Set.of("s0"));
        clock.advance(ofSeconds(10));
        int before = store.samples();
        renewFor(120);
        assertTrue(store.samples() - before <= 4, () -> store.samples() - before + " probes");

        store.silenceWatches();
        Records.put(store, "s0", "late");
        renewFor(45);
        assertTrue(ids("s0").contains("late"));
    }

    private void renewFor(int seconds) {
        for (int i = 0; i < seconds; i += 3) {
            store.renew(1);
            clock.advance(ofSeconds(3));
        }
    }

    @Test
    void holdsAllAsAVoter() {
        fill(0, 3);
        start(true, Set.of());
        assertEquals(List.of(), held());
        voter = true;
        clock.advance(ofSeconds(5));
        assertEquals(3, held().size());
    }

    @Test
    void dropsUnusedServicesButNotDuringAnOutage() {
        fill(0, MANY);
        start(false, Set.of("s0"));
        subscribe("s1");
        ids("s2");
        ids("s3");
        clock.advance(ofMinutes(4));
        ids("s2");
        clock.advance(ofMinutes(2));
        assertEquals(List.of("s0", "s1", "s2"), held());
        assertEquals(4, store.openWatches());

        store.down(true);
        clock.advance(ofMinutes(30));
        assertEquals(INSTANCES, ids("s2").size());
    }

    @Test
    void keepsTheServicesOfAHealthWatch() {
        fill(0, MANY);
        start();
        ids("s1");
        table.uses().noteHealthWatch();
        clock.advance(ofMinutes(10));
        assertEquals(List.of("s1"), held());
    }

    @Test
    void holdsAllServicesThatFitWhileAHealthWatchLasts() {
        fill(0, 3);
        start(true, Set.of());
        ids("s1");

        table.uses().noteHealthWatch();
        clock.runTasks();
        assertTrue(table.snapshot().holdsAll());

        clock.advance(ofMinutes(12));
        assertFalse(table.snapshot().holdsAll());
        assertEquals(INSTANCES, ids("s2").size());
    }

    @Test
    void leastRecentlyUsedServicesMakeRoom() {
        fill(0, MANY);
        start();
        for (int i = 1; i < MANY; i++) {
            assertEquals(INSTANCES, ids("s" + i).size());
            assertEquals(INSTANCES, ids("s0").size());
        }
        assertTrue(held().containsAll(List.of("s0", "s" + (MANY - 1))));
        assertFalse(held().contains("s1"));
        assertFalse(table.snapshot().isIncomplete());
    }

    @Test
    void serviceLargerThanTheTableSaysSoUntilItFits() {
        fill(0, 1);
        IntStream.range(0, 400).forEach(i -> Records.put(store, "big", "i" + i));
        start();
        assertTrue(value(table.find("big")).incomplete());

        IntStream.range(100, 400).forEach(i -> store.delete(Records.key("big", "i" + i)));
        clock.advance(ofSeconds(3));
        assertFalse(value(table.find("big")).incomplete());
        assertEquals(100, ids("big").size());
    }

    @Test
    void withoutTheStoreOnlyHeldServicesAreAnswered() {
        fill(0, MANY);
        start();
        ids("s1");
        store.down(true);
        clock.advance(ofSeconds(20));

        assertTrue(table.status().isOutdated() && table.ageMs() >= 20_000);
        assertEquals(INSTANCES, ids("s1").size());
        for (String name : List.of("s2", "unknown")) {
            Future<Lookup.Found> found = table.find(name);
            clock.runTasks();
            assertInstanceOf(NotLoadedException.class, found.cause());
        }
        List<ServiceView> seen = subscribe("s3");
        assertEquals(List.of(), seen);

        store.down(false);
        clock.advance(ofSeconds(10));
        assertFalse(table.status().isOutdated());
        assertEquals(INSTANCES, seen.get(0).endpoints().size());
    }

    @Test
    void restartWithoutAQuorumLoadsTheNamesInUse() {
        fill(0, MANY);
        start();
        ids("s1");
        ids("unknown");
        clock.advance(ofSeconds(1));
        table.close();
        store.withoutQuorum(3_000);
        store.down(true);

        start();
        clock.advance(ofSeconds(2));
        assertTrue(table.status().isStale());
        assertEquals(List.of("s1"), held());
        assertEquals(1, table.snapshot().heldServices());
    }

    @Test
    void restCostsTheSameWithMoreServices() {
        fill(0, MANY);
        start(true, Set.of());
        subscribe("s0");
        int one = callsDuring(ofMinutes(2));
        IntStream.range(1, 15).forEach(i -> subscribe("s" + i));
        assertEquals(one, callsDuring(ofMinutes(2)));
        assertTrue(table.ageMs() <= 5_000);
    }

    @Test
    void floodOfUnknownNamesStopsCostingTheStore() {
        fill(0, MANY);
        start();
        ids("s1");
        IntStream.range(0, 200).forEach(i -> ids("first-" + i));
        int before = calls;
        IntStream.range(0, 20_000).forEach(i -> assertEquals(List.of(), ids("none-" + i)));
        assertEquals(before, calls);
        assertTrue(held().contains("s1"));
        assertEquals(INSTANCES, ids("s9").size());

        List<ServiceView> seen = subscribe("late");
        Records.put(store, "late", "a");
        Records.put(store, "later", "a");
        clock.advance(ofSeconds(1));
        assertEquals(
                List.of(0, 1),
                seen.stream().map(view -> view.instances().size()).toList());
        assertEquals(List.of("a"), ids("later"));

        store.down(true);
        clock.runTasks();
        Future<Lookup.Found> unknown = table.find("none-1");
        clock.advance(ofSeconds(5));
        assertTrue(unknown.failed());
    }

    @Test
    void waitingLookupsAreLimited() {
        fill(0, MANY);
        start();
        IntStream.range(0, EndpointTable.MAX_FIRST_LOOKUPS).forEach(i -> table.find("s1"));
        assertTrue(table.find("s2").failed());
        clock.runTasks();
        assertEquals(INSTANCES, ids("s2").size());
    }

    @Test
    void heldServiceIsProtectedUntilAnotherAgentConfirms() {
        fill(0, MANY);
        store.put(InstanceRecord.INSTANCES + "web", "an earlier confirmation");
        long lease = value(store.grant(10)).leaseId();
        List<KeyValue.Op> records = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            ServiceInstance instance = Records.instance("web", "i" + i, "10.0.1." + i, Status.PASSING);
            records.add(new KeyValue.Put(Records.key("web", "i" + i), Records.value(instance), lease));
        }
        value(store.txn(List.of(), records, List.of()));
        start();
        ids("web");
        store.expire(lease);
        clock.advance(ofSeconds(30));
        assertEquals(4, value(table.find("web")).view().suspects());

        store.put(InstanceRecord.INSTANCES + "web", "confirmed");
        clock.runTasks();
        assertEquals(List.of(), ids("web"));
    }

    @ParameterizedTest
    @CsvSource({"other, before, i1 i2", "other, after, i1 i2", "agent-x, before, i0 i1 i2", "agent-x, after, i1 i2"})
    void serviceThatIsNotHeldTakesTheAddressOfASuspect(String agent, String when, String expected) {
        long lease = value(store.grant(10)).leaseId();
        for (int i = 0; i < 3; i++) {
            String record = Records.value(Records.instance("orders", "i" + i, "127.0.1." + i, Status.PASSING));
            value(store.txn(
                    List.of(), List.of(new KeyValue.Put(Records.key("orders", "i" + i), record, lease)), List.of()));
        }
        start(true, Set.of("orders"));
        int watches = store.openWatches();
        String billing = Records.value(Records.instance("billing", "b", "127.0.1.0", 8080, Status.PASSING, 10, agent));
        if (when.equals("before")) {
            store.put(Records.key("billing", "b"), billing);
        }
        store.expire(lease);
        clock.advance(ofSeconds(5));
        if (when.equals("after")) {
            store.put(Records.key("billing", "b"), billing);
        }
        clock.advance(ofSeconds(2));
        assertEquals(List.of(expected.split(" ")), ids("orders"));
        assertEquals(List.of("orders"), held());

        clock.advance(Duration.ofMinutes(11));
        assertEquals(watches, store.openWatches());
    }

    @ParameterizedTest
    @CsvSource({"3, 2", "300, 6", "1000, 52"})
    void amongManyAgentsATakenAddressIsOnlyNoticedLater(int agents, int seconds) {
        long lease = value(store.grant(10)).leaseId();
        for (int i = 0; i < 3; i++) {
            String record = Records.value(Records.instance("orders", "i" + i, "127.0.1." + i, Status.PASSING));
            value(store.txn(
                    List.of(), List.of(new KeyValue.Put(Records.key("orders", "i" + i), record, lease)), List.of()));
        }
        store.crowded(agents);
        start(true, Set.of("orders"));
        store.put(
                Records.key("billing", "b"),
                Records.value(Records.instance("billing", "b", "127.0.1.0", 8080, Status.PASSING, 10, "other")));

        store.expire(lease);
        clock.advance(ofSeconds(seconds));

        assertEquals(List.of("i1", "i2"), ids("orders"));
    }

    @Test
    void serviceThatFillsTheTableLeavesSmallOnesInMemory() {
        fill(0, 2);
        start(true, Set.of("shop"));
        ids("s0");
        IntStream.range(0, 400).forEach(i -> Records.put(store, "shop", "i" + i));
        clock.runTasks();
        assertEquals(INSTANCES, ids("s1").size());
        assertEquals(List.of("s0", "s1", "shop"), held());
    }

    @Test
    void confirmationIsWrittenOnlyForAServiceWithInstancesOrHistory() {
        Records.put(store, "web", "w");
        store.put("rollcall/history/lost/1", "[]");
        start(true, Set.of());
        for (String service : List.of("web", "lost", "we", "unknown")) {
            assertEquals(0, value(table.suspects().confirmLosses(service, "", store)));
        }
        assertEquals(
                List.of("rollcall/instances/lost", "rollcall/instances/web", "rollcall/instances/web/w"),
                store.keys(InstanceRecord.INSTANCES));
        assertEquals(2, store.leases().size());
    }

    @Test
    void restoreResetsTheIndexesOfAllHeldServices() {
        fill(0, MANY);
        Runnable backup = store.backup();
        start();
        ids("s1");
        ids("s2");
        IntStream.range(0, 10).forEach(i -> Records.put(store, "s1", "later" + i));
        clock.runTasks();
        store.restore(backup);
        clock.advance(ofSeconds(5));

        assertEquals(1, table.snapshot().version().generation());
        assertEquals(INSTANCES, ids("s1").size());
        assertTrue(value(table.find("s2")).view().index() <= store.revision() + 1);
    }

    @Test
    void heldServicesAreNotListedAgainAtAStoreWithTheSameId() {
        store.identified();
        fill(0, MANY);
        start();
        IntStream.range(0, 10).forEach(i -> ids("s" + i));
        clock.advance(ofSeconds(11));
        int listings = store.listings();
        store.dropWatches();
        clock.advance(ofSeconds(10));
        assertFalse(table.status().isOutdated());
        assertEquals(listings, store.listings());
    }

    static LongStream seeds() {
        long first = Long.getLong("test.seed", 1) * 1_000;
        return LongStream.range(first, first + Integer.getInteger("onDemand.runs", 30));
    }

    /** The registry grows and shrinks around the limit, between faults. */
    @ParameterizedTest
    @MethodSource("seeds")
    @Tag("slow")
    void lookupsAreRightAfterAnyHistory(long seed) {
        Random random = new Random(seed);
        if (random.nextBoolean()) {
            store.identified();
        }
        fill(0, random.nextInt(MANY));
        start();
        Runnable backup = store.backup();
        Map<String, Lookup.Found> last = new HashMap<>();
        List<ServiceView> seen = subscribe("s0");
        for (int step = 0; step < 60; step++) {
            int from = random.nextInt(MANY);
            int settleSeconds = 10;
            int fault = random.nextInt(9);
            switch (fault) {
                case 0, 1 -> fill(from / 2, from / 2 + MANY / 2);
                case 2 -> IntStream.range(from, MANY).forEach(this::remove);
                case 3 -> {
                    store.down(true);
                    Records.put(store, "s" + from % 5, "away" + step);
                    remove(random.nextInt(5));
                    clock.advance(ofSeconds(random.nextInt(30)));
                    store.compact();
                    store.down(false);
                }
                case 4 -> store.restore(backup);
                case 5 -> backup = store.backup();
                case 6 -> {
                    store.silenceWatches();
                    remove(from % 5);
                    clock.advance(ofSeconds(200));
                    assertEquals(List.of(), ids("s" + from % 5));
                    store.dropWatches();
                }
                case 7 -> settleSeconds = 400;
                default -> Records.put(store, "s" + from % 5, "i" + random.nextInt(9));
            }
            clock.advance(ofSeconds(settleSeconds));
            assertFalse(
                    table.status().isOutdated(),
                    "fault " + fault + ": " + table.ageMs() + " ms, "
                            + table.status().storeError());
            assertTrue(table.status().heapBytes() <= MAX_BYTES);
            assertEquals(
                    stored("s0"),
                    seen.get(seen.size() - 1).instances().stream()
                            .map(ServiceInstance::id)
                            .toList());
            for (int i = 0; i < 4; i++) {
                String name = "s" + random.nextInt(random.nextBoolean() ? 5 : MANY);
                Lookup.Found found = value(table.find(name));
                assertEquals(stored(name), ids(name), name + " in step " + step);
                Lookup.Found before = last.put(name, found);
                if (before != null
                        && before.version().generation() == found.version().generation()) {
                    long needed = before.view().instances().equals(found.view().instances()) ? 0 : 1;
                    assertTrue(
                            found.view().index() - before.view().index() >= needed,
                            name + " after fault " + fault + ": "
                                    + before.view().index() + ", then "
                                    + found.view().index());
                }
            }
        }
    }

    private void start() {
        start(false, Set.of());
    }

    private void start(boolean always, Set<String> pinned) {
        KeyValue counted = (KeyValue) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {KeyValue.class}, (proxy, method, arguments) -> {
                    calls += method.getName().equals("pacing") ? 0 : 1;
                    return method.invoke(store, arguments);
                });
        table = EndpointTable.of(Protection.ON, clock, counted, SilentProbes::new)
                .withMaxBytes(MAX_BYTES)
                .onDemand(new OnDemand(() -> !voter, always, pinned, directory.resolve("agent/used")));
        table.start();
        clock.runTasks();
    }

    private static final class SilentProbes extends Probes {
        SilentProbes(EventLoop loop) {
            super(loop, JvmHosts.of(VERTX));
        }

        @Override
        public Probe of(CheckDefinition check) {
            return () -> Promise.<CheckResult>promise().future();
        }
    }

    private void fill(int from, int to) {
        for (int service = from; service < to; service++) {
            for (int i = 0; i < INSTANCES; i++) {
                Records.put(store, "s" + service, "i" + i);
            }
        }
        clock.runTasks();
    }

    private void remove(int service) {
        store.delete(stored("s" + service).stream()
                .map(id -> Records.key("s" + service, id))
                .toArray(String[]::new));
    }

    private List<String> stored(String service) {
        String prefix = InstanceRecord.INSTANCES + service + "/";
        return store.keys(prefix).stream()
                .map(key -> key.substring(prefix.length()))
                .toList();
    }

    private List<ServiceView> subscribe(String service) {
        List<ServiceView> seen = new ArrayList<>();
        table.subscribe(service, (view, reset) -> seen.add(view));
        clock.runTasks();
        return seen;
    }

    private List<String> held() {
        return table.snapshot().services().stream().map(ServiceView::name).toList();
    }

    private List<String> ids(String service) {
        return value(table.find(service)).view().instances().stream()
                .map(ServiceInstance::id)
                .toList();
    }

    private int callsDuring(Duration time) {
        clock.advance(ofSeconds(10));
        int before = calls;
        clock.advance(time);
        return calls - before;
    }

    private <T> T value(Future<T> future) {
        clock.runTasks();
        assertTrue(future.succeeded(), () -> String.valueOf(future.cause()));
        return future.result();
    }
}
