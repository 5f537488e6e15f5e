package dev.rollcall.registry.core.table;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.registry.core.checks.CheckResult;
import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.core.checks.Probe;
import dev.rollcall.registry.core.checks.Probes;
import dev.rollcall.registry.core.fixture.InMemoryKeyValue;
import dev.rollcall.registry.core.fixture.ManualLoop;
import dev.rollcall.registry.core.fixture.Records;
import dev.rollcall.registry.core.fixture.VertxHosts;
import dev.rollcall.registry.core.liveness.Prober;
import dev.rollcall.registry.core.table.records.Freshness;
import dev.rollcall.registry.core.table.records.NotLoadedException;
import dev.rollcall.registry.core.table.records.SavedListsFile;
import dev.rollcall.registry.core.table.records.SavedTime;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.Failover;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.SiteCopy;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tables that are killed and started again on one file. Each run has a manual clock, which ends with it. */
@SuppressWarnings("NullAway.Init")
class SavedListsTest {
    private static final Vertx VERTX = Vertx.vertx();
    private static final int MAX_BYTES = 100_000;
    private static final Failover TO_WEST = new Failover(List.of("west"), 2, ofSeconds(30), List.of());

    private ManualLoop clock = new ManualLoop(VERTX, 1_000_000_000L);
    private boolean silent;
    private final InMemoryKeyValue store = new InMemoryKeyValue(VERTX, () -> silent ? task -> {} : clock::run);
    private Path file;
    private String owner = "east";
    private boolean refused;
    private boolean memberResponds;
    private boolean voter;
    private boolean usedOnly;
    /** The ports that refuse probes; null for a table without probes. */
    private @Nullable Set<String> refusing;

    private EndpointTable table;
    private SavedLists saved;

    @BeforeEach
    void fill(@TempDir Path directory) {
        file = directory.resolve("data/saved-lists");
        Records.put(store, "orders", "o1");
        Records.put(store, "unused", "u1");
    }

    @AfterAll
    static void close() {
        VERTX.close().await();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void servesTheListsInUseWithTheirAgeUntilTheStoreIsBack(boolean mode) {
        useOrders(mode);
        Records.put(store, "orders", "o2");
        clock.advance(ofMillis(250));
        List<ServiceInstance> stored = table.model.lists.instances("orders");

        for (int hours = 1; hours <= 2; hours++) {
            restartWithoutStore(Duration.ofHours(1));
            assertEquals(List.of("o1", "o2"), ids("orders"));
            assertEquals(stored, table.model.lists.instances("orders"));
            assertEquals(60L * hours, table.ageMs() / 60_000);
            assertTrue(table.freshness() == Freshness.SAVED
                    && table.status().isOutdated()
                    && !table.all().hasAllFromDisk());
            assertNotLoaded("unused");
        }
        List<ServiceView> orders = subscribe("orders");
        List<ServiceView> unused = subscribe("unused");
        assertEquals(List.of(), unused);
        assertEquals(Freshness.SAVED, table.freshness());

        store.delete(Records.key("orders", "o1"));
        store.down(false);
        clock.advance(ofSeconds(15));
        assertFalse(table.freshness() == Freshness.SAVED || table.status().isOutdated());
        assertEquals(!usedOnly, table.status().holdsAll());
        assertEquals(1, orders.get(orders.size() - 1).endpoints().size());
        assertTrue(orders.get(orders.size() - 1).index() > orders.get(0).index());
        assertEquals(1, unused.get(0).endpoints().size());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void startWithTheStoreServesNoSavedListAndKeepsSavingIt(boolean mode) {
        useOrders(mode);
        clock.advance(ofSeconds(1));
        Records.put(store, "orders", "o2");
        restart(ofSeconds(1));
        Future<Lookup.Found> first = table.inspect("orders");
        clock.advance(ofSeconds(1));
        assertEquals(2, first.result().view().instances().size());

        restartWithoutStore(ofSeconds(1));
        assertEquals(List.of("o1", "o2"), ids("orders"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void lookupWaitsForASilentStore(boolean mode) {
        useOrders(mode);
        silent = true;
        restart(ofSeconds(1));
        Future<Lookup.Found> first = table.find("orders");
        clock.advance(ofMillis(SavedLists.RESPONSE_MS - 1));
        assertFalse(first.isComplete());
        clock.advance(ofMillis(1));
        assertTrue(first.succeeded());
    }

    @Test
    void waitsOnlyBrieflyAfterARunThatEndedInAnOutage() {
        useOrders(false);
        store.down(true);
        clock.advance(ofSeconds(20));
        silent = true;
        restart(ofSeconds(1));
        Future<Lookup.Found> first = table.find("orders");
        clock.advance(ofMillis(SavedLists.RESPONSE_IN_OUTAGE_MS));

        assertTrue(first.succeeded());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void prefersTheListOfAMemberWithoutQuorum(boolean mode) {
        useOrders(mode);
        Records.put(store, "orders", "o2");
        store.withoutQuorum(0);
        restartWithoutStore(ofSeconds(1));
        Future<Lookup.Found> first = table.find("orders");
        clock.advance(ofSeconds(5));
        assertEquals(2, first.result().view().instances().size());
        assertFalse(table.freshness() == Freshness.SAVED);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void storeWithALowerRevisionReplacesTheLists(boolean mode) {
        Runnable backup = store.backup();
        Records.put(store, "orders", "o2");
        useOrders(mode);
        restartWithoutStore(ofSeconds(1));
        assertEquals(List.of("o1", "o2"), ids("orders"));
        store.restore(backup);
        store.down(false);
        clock.advance(ofSeconds(10));
        assertEquals(List.of("o1"), ids("orders"));
        restartWithoutStore(ofSeconds(1));
        assertEquals(List.of("o1"), ids("orders"));
    }

    @ParameterizedTest
    @CsvSource({"false,false", "false,true", "true,false", "true,true"})
    void keepsTheCopiesOfARuleThatFollowedTheLastLookup(boolean mode, boolean byDefault) {
        store.crowded(1_000);
        useOrders(mode);
        store.put(SiteDirectory.NAME_KEY, "east");
        store.put(SiteDirectory.LINKS + "west", "{\"state\":\"up\"}");
        store.put(SiteDirectory.IMPORTERS + "west", "n1");
        store.put(
                SiteCopy.prefix("west") + "orders/w1", Records.value(Records.instance("orders", "w1", Status.PASSING)));
        store.put(
                byDefault ? SiteDirectory.DEFAULTS_KEY : ServiceRules.key("orders"),
                ServiceRules.NONE.withFailover(TO_WEST, "").encode().encode());
        clock.advance(ofSeconds(6));
        SiteDirectory directory = table.directory();
        store.down(true);
        clock.advance(ofMinutes(30));
        assertEquals(List.of("o1", "w1"), ids("orders"));

        store.crowded(0);
        restartWithoutStore(ofSeconds(1));
        assertEquals(List.of("west"), subscribe("orders").get(0).failsOverTo());
        assertEquals(directory, table.directory());
        assertEquals(30, table.ageMs() / 60_000);
        assertEquals(1_000, table.review().fleetSize());

        store.delete(SiteCopy.prefix("west") + "orders/w1");
        store.down(false);
        clock.advance(ofSeconds(15));
        assertEquals(List.of("o1"), ids("orders"));
        assertEquals(0, table.review().fleetSize());
    }

    @Test
    void knowsFollowedNamesWithoutInstancesAndThatNoServiceIsMissing() {
        useOrders(false);
        subscribe("unused");
        table.observe("absent", (view, reset) -> {}).close();
        clock.advance(ofSeconds(1));
        restartWithoutStore(ofSeconds(1));
        assertEquals(List.of(), ids("absent"));
        assertTrue(table.all().hasAllFromDisk());
        assertNotLoaded("other");
    }

    @Test
    void writesRarelyAtRestAndForgetsUnusedLists() {
        useOrders(false);
        restart(ofSeconds(1));
        clock.advance(ofSeconds(1));
        int writes = clock.blockingTasks();
        for (int minute = 0; minute < 25; minute++) {
            Records.put(store, "unused", "u" + minute);
            clock.advance(ofMinutes(1));
        }
        assertEquals(2, clock.blockingTasks() - writes);
        clock.advance(ofMinutes(50));
        assertFalse(Files.exists(file));
    }

    @Test
    void waitsLongerForTheStoreIfAMemberResponds() {
        useOrders(false);
        silent = true;
        memberResponds = true;
        restart(ofSeconds(1));
        clock.advance(ofSeconds(9));
        assertFalse(table.freshness() == Freshness.SAVED);
        clock.advance(ofSeconds(2));
        assertTrue(table.freshness() == Freshness.SAVED);
    }

    @Test
    void stopSavesTheTime() {
        useOrders(false);
        clock.advance(ofMinutes(5));
        Future<Void> stopped = saved.stop();
        clock.runTasks();
        assertTrue(stopped.succeeded());
        restartWithoutStore(ofMinutes(1));
        ids("orders");
        assertEquals(1, table.ageMs() / 60_000);
    }

    @Test
    void clockThatIsSetBackDoesNotLowerTheAge() {
        SavedTime then = new SavedTime(5_000, "boot", 100);
        assertEquals(900, then.msUntil(new SavedTime(1_000, "boot", 1_000)));
        assertEquals(2_000, then.msUntil(new SavedTime(7_000, "boot", 200)));
        assertTrue(then.msUntil(new SavedTime(1_000, "next", 1_000)) < 0);
    }

    @Test
    void ignoresListsOfAnotherOwnerOrOfAnUnknownOrHighAge() {
        useOrders(false);
        restartWithoutStore(ofMinutes(-1));
        assertNotLoaded("orders");
        owner = "west";
        restartWithoutStore(ofMinutes(2));
        assertNotLoaded("orders");
        owner = "east";
        restartWithoutStore(ofMinutes(1));
        assertEquals(List.of("o1"), ids("orders"));
        restartWithoutStore(SavedLists.MAX_AGE);
        assertNotLoaded("orders");
    }

    @Test
    void detectsEachTruncationAndEachChangedByte() throws IOException {
        useOrders(false);
        byte[] whole = Files.readAllBytes(file);
        for (int at = 0; at < whole.length; at++) {
            byte[] changed = whole.clone();
            changed[at] ^= 1;
            for (byte[] damaged : List.of(changed, Arrays.copyOf(whole, at))) {
                Files.write(file, damaged);
                assertThrows(IOException.class, new SavedListsFile(file, MAX_BYTES)::read);
            }
        }
        restartWithoutStore(ofSeconds(1));
        assertNotLoaded("orders");
    }

    @Test
    void leavesOutAServiceThatDoesNotFit() throws IOException {
        for (int i = 0; i < 60; i++) {
            JsonObject record = InstanceRecord.encode(Records.instance("large", "l" + i, Status.PASSING));
            JsonObject meta = JsonObject.of("escaped", "\"".repeat(400));
            store.put(Records.key("large", "l" + i), record.put("meta", meta).encode());
        }
        useOrders(false);
        assertEquals(60, ids("large").size());
        assertTrue(Files.size(file) <= MAX_BYTES / 2);
        restartWithoutStore(ofSeconds(1));
        assertEquals(List.of("o1"), ids("orders"));
        assertNotLoaded("large");
    }

    @Test
    void savesAsSoonAsTheDirectoryIsUsable() throws IOException {
        Path obstacle = Files.createFile(Objects.requireNonNull(file.getParent()));
        useOrders(false);
        Files.delete(obstacle);
        clock.advance(ofSeconds(11));
        assertTrue(Files.exists(file));
    }

    @ParameterizedTest
    @CsvSource({"false,false", "false,true", "true,false", "true,true"})
    void refusalOfTheAgentEndsTheLists(boolean mode, boolean atTheStart) {
        useOrders(mode);
        refused = atTheStart;
        restartWithoutStore(ofSeconds(1));
        clock.runTasks();
        assertEquals(!atTheStart, table.status().holds("orders"));
        refused = true;
        clock.advance(ofSeconds(6));
        assertNotLoaded("orders");
        assertFalse(Files.exists(file));
        store.down(false);
        clock.advance(ofSeconds(15));
        assertEquals(List.of("o1"), ids("orders"));
    }

    @Test
    void endpointThatWasDeadStaysOutWhenAnotherProgramHasItsAddress() {
        refusing = Set.of("10.9.9.2:80");
        for (int number = 2; number <= 3; number++) {
            ServiceInstance instance = Records.instance("orders", "o" + number, Status.PASSING).toBuilder()
                    .address("10.9.9." + number, 80)
                    .build();
            store.put(Records.key("orders", instance.id()), Records.value(instance));
        }
        useOrders(true);
        store.down(true);
        clock.advance(ofSeconds(30));
        assertEquals(List.of("o1", "o3"), ids("orders"));

        refusing = Set.of();
        restartWithoutStore(ofSeconds(1));
        assertEquals(List.of("o1", "o3"), ids("orders"));
        clock.advance(ofSeconds(30));
        assertEquals(List.of("o1", "o3"), ids("orders"));
    }

    @Test
    void agentThatBecomesAVoterDeletesItsLists() {
        useOrders(false);
        assertTrue(Files.exists(file));
        voter = true;
        clock.advance(ofSeconds(6));
        assertFalse(Files.exists(file));
    }

    private void useOrders(boolean holdUsedOnly) {
        usedOnly = holdUsedOnly;
        restart(Duration.ZERO);
        clock.runTasks();
        ids("orders");
    }

    private void restartWithoutStore(Duration pause) {
        store.down(true);
        restart(pause);
    }

    private void restart(Duration pause) {
        clock = new ManualLoop(VERTX, clock.currentTimeMillis() + pause.toMillis());
        OnDemand held = new OnDemand(() -> !voter, usedOnly, Set.of(), file.resolveSibling("used-services"));
        table = new EndpointTable(
                refusing == null ? Protection.OFF : Protection.ON,
                clock,
                store,
                new Prober(clock, this::probes),
                1_000);
        table.withMaxBytes(MAX_BYTES).onDemand(held).sites().configure("dc1", MAX_BYTES, held);
        saved = new SavedLists(table, file, new Owner());
        table.start();
        saved.start();
    }

    private Probes probes(EventLoop loop) {
        return new Probes(loop, new VertxHosts()) {
            @Override
            public Probe of(CheckDefinition check) {
                boolean refuses = Objects.requireNonNull(refusing).contains(check.target());
                return () -> Future.succeededFuture(new CheckResult(refuses ? Outcome.REFUSED : Outcome.PASS, ""));
            }
        };
    }

    private List<String> ids(String service) {
        Future<Lookup.Found> found = table.find(service);
        clock.advance(ofMillis(250));
        assertTrue(found.succeeded(), found::toString);
        return found.result().view().routed().endpoints().stream()
                .map(ServiceInstance::id)
                .toList();
    }

    private void assertNotLoaded(String service) {
        Future<Lookup.Found> found = table.find(service);
        clock.advance(ofSeconds(1));
        assertInstanceOf(NotLoadedException.class, found.cause());
    }

    private List<ServiceView> subscribe(String service) {
        List<ServiceView> seen = new ArrayList<>();
        table.subscribe(service, (view, reset) -> seen.add(view));
        clock.runTasks();
        return seen;
    }

    private final class Owner implements SavedLists.Owner {
        @Override
        public String name() {
            return owner;
        }

        @Override
        public JsonObject access() {
            return JsonObject.of("authentication", true);
        }

        @Override
        public void assumeAccess(JsonObject earlier) {
            assertEquals(access(), earlier);
        }

        @Override
        public Future<?> reachAnyMember() {
            return memberResponds ? Future.succeededFuture() : Future.failedFuture("no member");
        }

        @Override
        public boolean isRefusal(@Nullable Throwable error) {
            return refused && error != null;
        }
    }
}
