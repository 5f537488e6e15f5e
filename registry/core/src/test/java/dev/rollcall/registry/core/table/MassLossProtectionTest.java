package dev.rollcall.registry.core.table;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.registry.core.fixture.InMemoryKeyValue.Listing;
import dev.rollcall.registry.core.fixture.Records;
import dev.rollcall.registry.core.liveness.MassLossProtection;
import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.Evidence.Finding;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Scenarios of lost instances: each step writes to the store, and the table shows the result. */
class MassLossProtectionTest {
    private static final int LIMIT = 20;
    private static final long LEASE = 7;
    private static final long SECOND = 1_000;

    private final MassLossProtection protection = new MassLossProtection(LIMIT);
    private final TableModel model = new TableModel(protection, this::nowMs);
    private final Map<String, Pair> store = new TreeMap<>();
    private long nowMs = 1_000_000;
    private long revision = 10;

    private long nowMs() {
        return nowMs;
    }

    @Test
    void keepsAllInstancesLostAtOnce() {
        register("a", "b", "c");
        lose("a", "b", "c");
        assertEquals("a=suspect b=suspect c=suspect", table());
        assertEquals(3, view().endpoints().size());
        assertTrue(view().isProtected());
    }

    @Test
    void firstLossesReturnWhenMoreThanHalfAreLost() {
        register("a", "b", "c", "d", "e");
        lose("a");
        assertEquals("b=passing c=passing d=passing e=passing", table());
        pass(4 * SECOND);
        lose("b");
        assertEquals("c=passing d=passing e=passing", table());
        pass(4 * SECOND);
        lose("c");
        assertEquals("a=suspect b=suspect c=suspect d=passing e=passing", table());
        lose("e");
        assertEquals("a=suspect b=suspect c=suspect d=passing e=suspect", table());
    }

    @Test
    void halfOfTheInstancesCanBeLost() {
        register("a", "b", "c", "d");
        lose("a", "b");
        assertEquals("c=passing d=passing", table());
    }

    @Test
    void slowLossesAreNotAMassLoss() {
        register("a", "b", "c", "d", "e");
        for (String id : List.of("a", "b", "c", "d", "e")) {
            lose(id);
            pass(11 * SECOND);
        }
        assertEquals("", table());
        assertTrue(protection.isIdle());
    }

    @Test
    void lossesWithinALongTtlCountTogether() {
        register(60, "a", "b", "c");
        lose("a");
        pass(59 * SECOND);
        lose("b");
        assertEquals("a=suspect b=suspect c=passing", table());
    }

    @Test
    void smallServicesAreNotProtected() {
        register("a", "b");
        lose("a", "b");
        assertEquals("", table());
    }

    @Test
    void drainedAndCriticalInstancesAreNotLost() {
        register("a", "b", "c", "d");
        write("a", Status.DRAINING);
        write("b", Status.DRAINING);
        write("c", Status.CRITICAL);
        lose("a", "b", "c");
        assertEquals("d=passing", table());
        assertTrue(protection.isIdle());
    }

    @Test
    void rollingDeploymentIsNoLoss() {
        register("a", "b", "c");
        for (String id : List.of("a", "b", "c")) {
            register(id + "2");
            write(id, Status.DRAINING);
            lose(id);
        }
        assertEquals("a2=passing b2=passing c2=passing", table());
        assertTrue(protection.isIdle());
    }

    /** Containers are killed and started on other hosts, and each old lease expires after the new one is granted. */
    @Test
    void replacedInstancesAreRemoved() {
        register("a", "b", "c");
        register("a2", "b2", "c2");
        lose("a", "b", "c");
        assertEquals("a2=passing b2=passing c2=passing", table());
    }

    @Test
    void deletedRecordsWithoutLeaseAreNotLost() {
        for (String id : List.of("a", "b", "c")) {
            put(new Pair(key(id), Records.value(instance(id, Status.PASSING)), 1, ++revision, 0));
        }
        lose("a", "b", "c");
        assertEquals("", table());
    }

    @Test
    void returningInstancesReplaceSuspects() {
        register("a", "b", "c");
        lose("a", "b", "c");
        register("b");
        assertEquals("a=suspect b=passing c=suspect", table());
        register("a", "c");
        assertEquals("a=passing b=passing c=passing", table());
        assertTrue(protection.isIdle());
    }

    /** A restarted agent first writes {@code starting}, which would empty the list if all agents restart. */
    @Test
    void suspectIsListedUntilItsNewAgentHasCheckedIt() {
        register("a", "b", "c");
        lose("a", "b", "c");
        write("a", Status.STARTING);
        assertEquals("a=suspect b=suspect c=suspect", table());
        write("a", Status.CRITICAL);
        assertEquals("a=critical b=suspect c=suspect", table());
        write("b", Status.STARTING);
        pass(11 * SECOND);
        assertEquals("a=critical b=starting c=suspect", table());
    }

    @Test
    void flappingInstancesAreCountedOnce() {
        register("a", "b", "c", "d", "e");
        for (int i = 0; i < 10; i++) {
            lose("a");
            register("a");
            pass(SECOND);
        }
        lose("a");
        assertEquals("b=passing c=passing d=passing e=passing", table());
        lose("b", "c");
        register("a", "b", "c");
        lose("a", "b", "c");
        assertEquals("a=suspect b=suspect c=suspect d=passing e=passing", table());
    }

    @Test
    void singleLossAfterRecoveryIsNotProtected() {
        register("a", "b", "c", "d", "e");
        lose("a", "b", "c", "d", "e");
        register("a", "b", "c", "d");
        lose("d");
        assertEquals("a=passing b=passing c=passing e=suspect", table());
    }

    /** The agent is back with another address, and so with another id. */
    @Test
    void instanceReturnsWithAnotherAddress() {
        register("a", "b", "c");
        lose("a", "b", "c");
        write("a2", "agent-a", "10.0.9.9", Status.PASSING);
        assertEquals("a=suspect a2=passing b=suspect c=suspect", table());
        pass(11 * SECOND);
        assertEquals("a2=passing b=suspect c=suspect", table());
    }

    /** The agent replaces the records in one transaction while it keeps its lease. */
    @Test
    void movedInstancesAreNotLost() {
        register("a", "b", "c");
        for (String id : List.of("a", "b", "c")) {
            revision++;
            store.remove(key(id));
            Pair moved = pair(id + "2", "agent-" + id, "10.0.9." + id.charAt(0) % 10, Status.PASSING);
            store.put(moved.key(), moved);
            model.lists.apply(revision, List.of(deletion(id), new Change(moved, false)));
        }
        assertEquals("a2=passing b2=passing c2=passing", table());
        assertTrue(protection.isIdle());
    }

    @Test
    void addressTakenOverByAnotherServiceIsNoLongerListed() {
        register("a", "b", "c");
        lose("a", "b", "c");
        ServiceInstance other = Records.instance("payments", "p", address("b"), 8080, Status.PASSING, 10, "agent-p");
        put(new Pair(Records.key("payments", "p"), Records.value(other), 1, ++revision, LEASE));
        assertEquals("a=suspect c=suspect", table());
    }

    /** Letters are the losses of the instances, and "+" is the registration of another service at the address of a. */
    @ParameterizedTest
    @ValueSource(strings = {"+abc", "a+bc", "ab+c", "abc+", "b+ac", "bc+a", "+cba"})
    void takenAddressIsNotListedInAnyOrderOfEvents(String events) {
        register("a", "b", "c");
        for (String event : events.split("(?<=.)(?=.)", -1)) {
            if (event.equals("+")) {
                writeOther("billing", "a", "agent-p");
            } else {
                lose(event);
            }
        }
        assertEquals("b=suspect c=suspect", table());
    }

    @Test
    void takenAddressIsNotListedAfterALostWatch() {
        register("a", "b", "c");
        writeOther("billing", "a", "agent-p");
        List.of("a", "b", "c").forEach(id -> store.remove(key(id)));
        revision++;
        list(true);
        assertEquals("b=suspect c=suspect", table());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void agentWithAReusedNameTakesAnAddress(boolean beforeTheLoss) {
        register("a", "b", "c");
        ServiceInstance billing = ServiceInstance.builder("billing", "p", new AgentIdentity("agent-a", 2))
                .address(address("a"), 8080)
                .build();
        Runnable write = () -> put(new Pair(Records.key("billing", "p"), Records.value(billing), 1, ++revision, LEASE));
        if (beforeTheLoss) {
            write.run();
        }
        lose("a", "b", "c");
        if (!beforeTheLoss) {
            write.run();
        }
        assertEquals("b=suspect c=suspect", table());
    }

    @Test
    void returningAgentHasAnotherServiceAtTheAddress() {
        register("a", "b", "c");
        lose("a", "b", "c");
        writeOther("billing", "a", "agent-a");
        assertEquals("b=suspect c=suspect", table());
    }

    @Test
    void addressThatWasLeftAgainIsFree() {
        register("a", "b", "c");
        writeOther("billing", "a", "agent-p");
        writeOther("billing", "z", "agent-p");
        lose("a", "b", "c");
        assertEquals("a=suspect b=suspect c=suspect", table());
    }

    @Test
    void instancesOfOneAgentShareAnAddress() {
        List.of("a", "b", "c").forEach(id -> write(id, "agent", "10.0.0.9", Status.PASSING));
        List.of("a", "b", "c").forEach(this::lose);
        assertEquals("a=suspect b=suspect c=suspect", table());
    }

    @Test
    void servicesOfOneAgentShareAPort() {
        register("a", "b", "c");
        writeOther("admin", "a", "agent-a");
        lose("a", "b", "c");
        assertEquals("a=suspect b=suspect c=suspect", table());
        store.remove(Records.key("admin", "p"));
        model.lists.apply(
                ++revision, List.of(new Change(new Pair(Records.key("admin", "p"), "", 0, revision, 0), true)));
        pass(60 * SECOND);
        writeOther("admin", "a", "agent-a");
        assertEquals("a=suspect b=suspect c=suspect", table());
        // The agent is back, and has not written the other record.
        pass(10 * SECOND);
        assertEquals("b=suspect c=suspect", table());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 40, 200})
    void manyInstancesOfOneAgentShareAPort(int services) {
        register("a", "b", "c");
        for (int i = 0; i < 200; i++) {
            String service = "other" + i % services;
            ServiceInstance other =
                    Records.instance(service, "p" + i, address("a"), 8080, Status.PASSING, 10, "agent-a");
            put(new Pair(Records.key(service, other.id()), Records.value(other), 1, ++revision, LEASE));
        }
        writeOther("search", "a", "agent-a");
        lose("a", "b", "c");
        writeOther("search", "a", "agent-a");
        assertEquals("a=suspect b=suspect c=suspect", table());
        writeOther("billing", "a", "agent-p");
        assertEquals("b=suspect c=suspect", table());
    }

    @Test
    void refusedConnectionRemovesSuspectAtOnceAndTimeoutsAfterThree() {
        register("a", "b", "c", "d");
        lose("a", "b", "c", "d");
        probe("a", Finding.REFUSED);
        assertEquals("b=suspect c=suspect d=suspect", table());
        probe("b", Finding.SILENT, Finding.SILENT, Finding.REACHED, Finding.SILENT, Finding.UNKNOWN, Finding.SILENT);
        assertEquals("b=suspect c=suspect d=suspect", table());
        probe("b", Finding.SILENT);
        assertEquals("c=suspect d=suspect", table());
    }

    @Test
    void removesSuspectsAfterTenMinutes() {
        register("a", "b", "c");
        lose("a", "b", "c");
        pass(599 * SECOND);
        assertEquals("a=suspect b=suspect c=suspect", table());
        pass(SECOND);
        assertEquals("", table());
        assertTrue(protection.isIdle());
    }

    @Test
    void confirmationRemovesSuspectsButNotLaterOnes() {
        register("a", "b", "c", "d", "e", "f");
        lose("a", "b", "c", "d");
        put(new Pair("rollcall/instances/orders", "{}", 1, ++revision, LEASE));
        assertEquals("e=passing f=passing", table());
        register("a", "b");
        lose("a", "b", "e");
        assertEquals("a=suspect b=suspect e=suspect f=passing", table());
        model.lists.apply(
                ++revision, List.of(new Change(new Pair("rollcall/instances/orders", "", 0, revision, 0), true)));
        assertEquals("a=suspect b=suspect e=suspect f=passing", table());
    }

    @Test
    void listAfterLostWatchShowsLosses() {
        register("a", "b", "c");
        store.remove(key("a"));
        store.remove(key("b"));
        revision += 5;
        list(true);
        assertEquals("a=suspect b=suspect c=passing", table());
        list(true);
        assertEquals("a=suspect b=suspect c=passing", table());
        store.put(key("a"), pair("a", "agent-a", address("a"), Status.PASSING));
        list(true);
        assertEquals("a=passing b=suspect c=passing", table());
    }

    @Test
    void listContainsConfirmationOfMissedLosses() {
        register("a", "b", "c");
        store.clear();
        store.put("rollcall/instances/orders", new Pair("rollcall/instances/orders", "{}", 1, ++revision, LEASE));
        list(true);
        assertEquals("", table());
        register("a", "b", "c");
        lose("a", "b", "c");
        list(true);
        assertEquals("a=suspect b=suspect c=suspect", table(), "the confirmation is older than these losses");
    }

    @Test
    void restoredStoreLacksRecentInstances() {
        register("a");
        Map<String, Pair> backup = Map.copyOf(store);
        long backupRevision = revision;
        register("b", "c", "d");
        store.clear();
        store.putAll(backup);
        revision = backupRevision;
        list(true);
        assertEquals("a=passing b=suspect c=suspect d=suspect", table());
        assertTrue(view().index() > 0);
        register("b", "c", "d");
        assertEquals("a=passing b=passing c=passing d=passing", table());
    }

    /** A list of one member without a quorum can be hours old. */
    @Test
    void instancesOfStaleListsAreNotProtected() {
        register("a", "b", "c");
        store.clear();
        revision++;
        list(false);
        assertEquals("", table());
    }

    @Test
    void eachChangeIncreasesTheIndexes() {
        register("a", "b", "c");
        lose("a", "b", "c");
        long before = view().index();
        long tableBefore = model.snapshot().index();
        probe("a", Finding.REFUSED);
        assertTrue(view().index() > before);
        assertTrue(model.snapshot().index() > tableBefore);
        before = view().index();
        tableBefore = model.snapshot().index();
        register("a");
        assertTrue(view().index() > before);
        assertTrue(model.snapshot().index() > tableBefore);
    }

    @Test
    void keepsLimitedNumberOfLosses() {
        String[] ids = new String[LIMIT + 5];
        for (int i = 0; i < ids.length; i++) {
            ids[i] = "i" + (char) ('a' + i);
        }
        register(ids);
        lose(ids);
        assertEquals(LIMIT, view().suspects());
        register(ids);
        assertEquals(ids.length, view().endpoints().size());
        assertTrue(protection.isIdle());
    }

    @Test
    void disabledProtectionKeepsNothing() {
        TableModel unprotected = new TableModel(new MassLossProtection(0), this::nowMs);
        register("a", "b", "c");
        Listings.replace(unprotected, new Listing(revision, List.copyOf(store.values())), true);
        unprotected.lists.apply(++revision, List.of(deletion("a"), deletion("b"), deletion("c")));
        assertEquals(List.of(), unprotected.snapshot().service("orders").instances());
    }

    @Test
    void remembersLookupsOfProtectedServices() {
        register("a", "b", "c");
        view();
        assertFalse(model.isLookedUp("orders"));
        lose("a", "b", "c");
        assertFalse(model.isLookedUp("orders"));
        view();
        assertTrue(model.isLookedUp("orders"));
        pass(60 * SECOND);
        assertFalse(model.isLookedUp("orders"));
    }

    // Steps of a scenario.

    private void register(String... ids) {
        register(10, ids);
    }

    private void register(int ttlSeconds, String... ids) {
        for (String id : ids) {
            ServiceInstance instance =
                    Records.instance("orders", id, address(id), 8080, Status.PASSING, ttlSeconds, "agent-" + id);
            put(new Pair(key(id), Records.value(instance), 1, ++revision, LEASE));
        }
    }

    private void write(String id, Status status) {
        write(id, "agent-" + id, address(id), status);
    }

    private void write(String id, String agent, String address, Status status) {
        revision++;
        put(pair(id, agent, address, status));
    }

    /** Writes an instance of another service at the address of an instance. */
    private void writeOther(String service, String addressOf, String agent) {
        ServiceInstance other = Records.instance(service, "p", address(addressOf), 8080, Status.PASSING, 10, agent);
        put(new Pair(Records.key(service, "p"), Records.value(other), 1, ++revision, LEASE));
    }

    private void put(Pair pair) {
        store.put(pair.key(), pair);
        model.lists.apply(revision, List.of(new Change(pair, false)));
    }

    /** The records vanish in one revision. */
    private void lose(String... ids) {
        revision++;
        List<Change> changes = new ArrayList<>();
        for (String id : ids) {
            store.remove(key(id));
            changes.add(deletion(id));
        }
        model.lists.apply(revision, changes);
    }

    private void list(boolean wasConfirmed) {
        Listings.replace(model, new Listing(revision, List.copyOf(store.values())), wasConfirmed);
    }

    private void pass(long ms) {
        nowMs += ms;
        protection.expire(nowMs);
        model.applyProtection();
    }

    private void probe(String id, Finding... findings) {
        ServiceInstance suspect = protection.suspects("orders").stream()
                .filter(instance -> instance.id().equals(id))
                .findFirst()
                .orElseThrow();
        Arrays.asList(findings).forEach(finding -> protection.probed(suspect.hostPort(), finding, nowMs()));
        model.applyProtection();
    }

    private ServiceView view() {
        return model.snapshot().service("orders");
    }

    private String table() {
        return String.join(
                " ",
                view().instances().stream()
                        .map(instance -> instance.id() + "=" + instance.status().text())
                        .toList());
    }

    private Change deletion(String id) {
        return new Change(new Pair(key(id), "", 0, revision, 0), true);
    }

    private Pair pair(String id, String agent, String address, Status status) {
        ServiceInstance instance = Records.instance("orders", id, address, 8080, status, 10, agent);
        return new Pair(key(id), Records.value(instance), 1, revision, LEASE);
    }

    private static ServiceInstance instance(String id, Status status) {
        return Records.instance("orders", id, address(id), 8080, status, 10, "agent-" + id);
    }

    private static String address(String id) {
        return "10.0." + id.length() + "." + (id.charAt(id.length() - 1) + id.charAt(0)) % 250;
    }

    private static String key(String id) {
        return Records.key("orders", id);
    }
}
