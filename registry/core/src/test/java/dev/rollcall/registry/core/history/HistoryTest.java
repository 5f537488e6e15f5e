package dev.rollcall.registry.core.history;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.client.balance.Backoff;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.election.RecorderElection;
import dev.rollcall.registry.core.election.RecorderElection.Delay;
import dev.rollcall.registry.core.fixture.InMemoryKeyValue;
import dev.rollcall.registry.core.fixture.Records;
import dev.rollcall.registry.core.history.HistoryReader.Query;
import dev.rollcall.registry.core.history.HistoryReader.Result;
import dev.rollcall.registry.core.history.RecordingSession.Limits;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Compare;
import dev.rollcall.registry.core.store.KeyValue.Delete;
import dev.rollcall.registry.core.store.KeyValue.Op;
import dev.rollcall.registry.core.store.KeyValue.Put;
import dev.rollcall.registry.core.store.mirror.TimedStore;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.InstanceDetails;
import dev.rollcall.registry.model.Liveness;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.model.WarmUp;
import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import io.vertx.core.Vertx;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HistoryTest {
    private static final int CHECK_MS = 100;
    /** Agents do not write {@link Status#SUSPECT}. */
    private static final List<Status> STORED =
            List.of(Status.STARTING, Status.PASSING, Status.WARNING, Status.CRITICAL, Status.DRAINING);

    private final Vertx vertx = Vertx.vertx();
    private final InMemoryKeyValue store = new InMemoryKeyValue(vertx);
    private final HistoryReader reader = new HistoryReader(new VertxEventLoop(vertx), store);
    private final List<History> agents = new ArrayList<>();

    @AfterEach
    void close() {
        Await.value(vertx.close());
    }

    @Test
    void recordsWhatHappenedToAnInstance() {
        start("a");
        long lease = grant();
        put("orders", "o1", Status.STARTING, "", lease);
        put("orders", "o1", Status.PASSING, "", lease);
        put("orders", "o1", Status.CRITICAL, "connection refused\nsecond line", lease);
        store.expire(lease);
        awaitEvents("orders", "registered", "passing", "critical", "expired");
        assertEquals(
                "the agent did not renew the lease",
                read("orders").events().get(0).change().reason());
        HistoryEvent critical = read("orders").events().get(1);
        assertEquals("connection refused", critical.change().reason());
        assertEquals("10.0.0.7:8080", critical.change().address());
        assertEquals("agent-x", critical.change().agent());
        assertEquals(false, critical.late());
        assertEquals(4, read(null).events().size());
    }

    @Test
    void namesWhatHasChangedInADefinition() {
        start("a");
        ServiceInstance.Builder instance = ServiceInstance.builder("orders", "o1", new AgentIdentity("x", 1))
                .address("127.0.0.1", 80)
                .tags(List.of("http", "v1"))
                .meta(Map.of("team", "a", "version", "1"));
        store.put(Records.key("orders", "o1"), Records.value(instance.build()));
        awaitEvents("orders", "registered");
        instance.zone("b").weight(5).tags(List.of("http", "v2")).meta(Map.of("team", "a", "version", "2\n"));
        store.put(Records.key("orders", "o1"), Records.value(instance.build()));
        awaitEvents("orders", "registered", "changed");
        assertEquals(
                "zone from none to b; weight from 100 to 5; tags from http,v1 to http,v2; metadata version from 1 to 2\\n",
                read("orders").events().get(0).change().reason());
    }

    @Test
    void stepsOfAWarmUpAndAnOpenPortAreNoEvents() {
        start("a");
        ServiceInstance instance = Records.instance("orders", "o1", "10.0.0.1", Status.PASSING);
        ServiceInstance failing = instance.withStatus(Status.CRITICAL);
        for (int step = WarmUp.FIRST; step <= WarmUp.DONE; step++) {
            store.put(Records.key("orders", "o1"), Records.value(Records.warmingUp(instance, step)));
        }
        for (boolean open : List.of(false, true, false)) {
            store.put(
                    Records.key("orders", "o1"), Records.value(failing.withLiveness(Liveness.NONE.withPortOpen(open))));
        }
        store.put(Records.key("orders", "o1"), Records.value(instance));
        awaitEvents("orders", "registered", "critical", "passing");
    }

    @Test
    void batchOfTheLongestTextsFitsIntoOneRequest() {
        String text = "\u0001".repeat(255);
        Batch batch = new Batch(new FrequentChanges(), 1);
        for (int i = 0; !batch.isFull(); i++) {
            batch.add(
                    new InstanceChange(
                            i,
                            "shop",
                            "i" + i,
                            "h:1",
                            EventType.REGISTERED,
                            Status.PASSING,
                            text,
                            text,
                            text.substring(127),
                            "",
                            ""),
                    0,
                    false);
        }
        int bytes = batch.writes(new Retention()).stream()
                .mapToInt(write -> ((Put) write).value().length())
                .sum();
        assertTrue(bytes < 1 << 20, bytes + " bytes");
    }

    @Test
    void recordsInstancesThatDoNotFitIntoItsMemory() {
        new History(new VertxEventLoop(vertx), store, "a", new Delay(0, 5), new Limits(4, CHECK_MS, 1), () -> 0)
                .start();
        Records.put(store, "first", "f");
        awaitEvents("first", "registered");
        long lease = grant();
        put("orders", "o1", Status.PASSING, "", lease);
        put("orders", "o1", Status.PASSING, "", lease);
        put("orders", "o1", Status.CRITICAL, "", lease);
        for (int i = 0; i < 8; i++) {
            put("web", "w" + i, Status.PASSING, "", lease);
            Await.value(store.txn(
                    List.of(), List.of(new Put(Records.key("invalid", "i" + i), "{}", lease)), List.of()));
        }
        store.expire(lease);
        Records.put(store, "last", "l");
        awaitEvents("last", "registered");
        awaitEvents("orders", "registered", "critical", "expired");
        assertEquals(16, read("web").events().size());
        assertEquals(List.of(), read("invalid").events());
    }

    @Test
    void distinguishesRemovals() {
        start("a");
        long drained = grant();
        long deleted = grant();
        put("orders", "o1", Status.DRAINING, "", drained);
        put("orders", "o2", Status.PASSING, "", deleted);
        awaitEvents("orders", "registered", "registered");
        store.expire(drained);
        awaitEvents("orders", "registered", "registered", "deregistered");
        store.delete(Records.key("orders", "o2"));
        awaitEvents("orders", "registered", "registered", "deregistered", "deregistered");
        assertEquals("record deleted", read("orders").events().get(0).change().reason());
    }

    /** Without services, a cluster has no keys but those of its clients. */
    @Test
    void writesNothingWithoutInstancesAndWhenNothingHappens() {
        History idle = new History(
                new VertxEventLoop(vertx),
                store,
                "idle",
                new Delay(0, 1),
                new Limits(100, CHECK_MS),
                () -> store.revision() > 1 ? 0 : 1);
        idle.start();
        pause(50);
        assertEquals(1, store.revision());
        Records.put(store, "orders", "o1");
        Records.put(store, "orders", "o1", Status.CRITICAL);
        awaitEvents("orders", "registered", "critical");
        store.put("foreign", "1");
        Await.until("the position has followed", () -> position().revision() > 3);
        awaitQuiet();
        store.compact();
        Await.value(idle.stop());
        start("b");
        Await.until("the recorder watches the instances", () -> store.openWatches() == 2);
        Records.put(store, "orders", "o2");
        awaitEvents("orders", "registered", "critical", "registered");
        assertEquals(false, read("orders").events().get(0).late());
    }

    @Test
    void continuesWithAnotherAgent() {
        History first = start("a");
        Records.put(store, "orders", "o1");
        awaitEvents("orders", "registered");
        History second = start("b");
        Await.value(first.stop());
        Records.put(store, "orders", "o2");
        awaitEvents("orders", "registered", "registered");
        assertTrue(second.isRecorder());
    }

    @Test
    void clientAgentOfACrowdedStoreLeavesTheElectionToASlowMember() {
        InMemoryKeyValue ofMany = new InMemoryKeyValue(vertx);
        ofMany.crowded(5_000);
        KeyValue crowded = (KeyValue) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {KeyValue.class},
                (proxy, method, arguments) ->
                        method.getName().equals("pacing") ? ofMany.pacing() : method.invoke(store, arguments));
        Records.put(store, "orders", "o1");
        History client = new History(
                new VertxEventLoop(vertx), crowded, "c", new Delay(0, 1), new Limits(100, CHECK_MS), () -> 0);
        client.start();
        History member = new History(
                new VertxEventLoop(vertx), store, "m", new Delay(300, 300), new Limits(100, CHECK_MS), () -> 0);
        member.start();
        Await.until("one is elected", () -> client.isRecorder() || member.isRecorder());
        assertTrue(member.isRecorder());
    }

    /** The first agent was paused while its lease expired, and does not know yet that it was replaced. */
    @Test
    void replacedRecorderCannotWrite() {
        start("a");
        Records.put(store, "orders", "o1");
        awaitEvents("orders", "registered");
        long lease = lease();
        start("b");
        store.expire(lease);
        for (int i = 2; i < 40; i++) {
            Records.put(store, "orders", "o" + i);
        }
        awaitEvents("orders", repeat("registered", 39));
    }

    @Test
    void findsChangesOfCompactedRevisions() {
        History first = start("a");
        Records.put(store, "orders", "stays");
        Records.put(store, "orders", "gone");
        Records.put(store, "orders", "fails");
        awaitEvents("orders", repeat("registered", 3));
        Await.value(first.stop());
        store.delete(Records.key("orders", "gone"));
        Records.put(store, "orders", "fails", Status.CRITICAL);
        Records.put(store, "orders", "new");
        store.compact();
        start("b");
        awaitEvents("orders", "registered", "registered", "registered", "critical", "registered", "expired");
        assertTrue(read("orders").events().get(0).late());
        Records.put(store, "orders", "new", Status.WARNING);
        awaitEvents("orders", "registered", "registered", "registered", "critical", "registered", "expired", "warning");
    }

    @Test
    void continuesAfterRestoreOfTheStore() {
        start("a");
        Records.put(store, "orders", "o1");
        awaitEvents("orders", "registered");
        Runnable backup = store.backup();
        for (int i = 0; i < 10; i++) {
            Records.put(store, "orders", "later" + i);
        }
        awaitEvents("orders", repeat("registered", 11));
        store.restore(backup);
        Records.put(store, "orders", "o2");
        awaitEvents("orders", "registered", "registered");
    }

    @Test
    void writesManyChangesInFewTransactions() {
        start("a");
        for (int i = 0; i < 1_000; i++) {
            Records.put(store, "s" + i % 3, "i" + i);
        }
        long registered = store.revision();
        Await.until("all are recorded", () -> position().instances() == 1_000);
        long written = store.commits().stream()
                .filter(commit -> commit.summary().contains("=" + Position.KEY))
                .count();
        assertTrue(written <= 10, () -> written + " transactions");
        assertTrue(store.revision() > registered);
        assertEquals(334, readAll("s0", 100).size());
        assertEquals(1_000, readAll(null, 77).size());
    }

    @Test
    void continuesAtOnceAfterFullQueue() {
        EventLoop loop = new VertxEventLoop(vertx);
        Recorder recorder = new Recorder(
                new TimedStore(loop, store), new Limits(0, 60_000), new Backoff(3_600_000, 3_600_000, new Random(1)));
        loop.run(() -> recorder.start(new Compare("recorder", 0)));
        Records.put(store, "orders", "o1");
        awaitEvents("orders", "registered");
        Records.put(store, "orders", "o2");
        awaitEvents("orders", "registered", "registered");
        Records.put(store, "orders", "o3");
        awaitEvents("orders", "registered", "registered", "registered");
        loop.run(recorder::stop);
    }

    /** An earlier recorder has filled the history with a clock that was ahead, so a new block is the first to give way. */
    @Test
    void continuesIfANewBlockHasNoRoom() {
        long aheadMs = System.currentTimeMillis() + Retention.MIN_AGE_MS;
        for (int i = 0; i < Retention.MAX_EVENTS / 500; i++) {
            String key = new Block(i + "x", i + 1, aheadMs, 500).key();
            Await.value(store.txn(List.of(), List.of(new KeyValue.Put(key, "[]", 0)), List.of()));
        }
        Recorder recorder = new Recorder(
                new TimedStore(reader.loop(), store), new Limits(100, 60_000), new Backoff(50, 100, new Random(1)));
        Records.put(store, "orders", "o1");
        reader.loop().run(() -> recorder.start(new Compare("recorder", 0)));

        Await.until("the position is written", 20, () -> store.pair(Position.KEY) != null);

        assertEquals(1, position().instances());
    }

    /** One revision can have more changes than a transaction, and the recorder can stop in between. */
    @Test
    void recordsLargeRevisionOnce() {
        History first = start("a");
        String[] keys = new String[500];
        for (int i = 0; i < keys.length; i++) {
            keys[i] = Records.key("orders", "i" + i);
            Records.put(store, "orders", "i" + i);
        }
        Await.until("all are recorded", () -> position().instances() == keys.length);
        AtomicBoolean interrupted = new AtomicBoolean();
        store.watch(Position.KEY, store.revision() + 1, new KeyValue.WatchHandler() {
            @Override
            public void changes(long revision, List<KeyValue.Change> changes) {
                if (position().partial() > 0) {
                    store.dropWatches();
                    interrupted.set(true);
                }
            }

            @Override
            public void compacted(long compactRevision) {}

            @Override
            public void closed(Throwable cause) {}
        });
        store.delete(keys);
        Await.until("a part is recorded", interrupted::get);
        Await.until(
                "the rest is recorded",
                () -> position().instances() == 0 && position().partial() == 0);
        List<HistoryEvent> events = readAll("orders", 1_000);
        assertEquals(1_000, events.size());
        assertEquals(
                500,
                events.stream()
                        .map(event -> event.change().instance())
                        .distinct()
                        .count());
        Await.value(first.stop());
    }

    @Test
    void combinesFrequentChanges() {
        start("a");
        Records.put(store, "orders", "calm");
        for (int i = 0; i < 100; i++) {
            Records.put(store, "orders", "o1", i % 2 == 0 ? Status.PASSING : Status.CRITICAL);
            if (i == 60) {
                awaitCount("orders", 62);
            }
        }
        awaitCount("orders", 101);
        List<HistoryEvent> events = read("orders").events();
        assertEquals(1 + FrequentChanges.MAX_EVENTS + 1, events.size());
        assertEquals(90, events.get(0).count());
        assertEquals(Status.CRITICAL, events.get(0).change().status());
    }

    /** Compares the history with the commits of the store, while watches, responses and recorders are lost. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void losesAndRepeatsNothing(int seed) {
        Random random = new Random(seed);
        History one = startBeforeInstances("a");
        startBeforeInstances("b");
        Map<String, Status> instances = new HashMap<>();
        List<String> expected = new ArrayList<>();
        for (int i = 0; i < 600; i++) {
            String id = "i" + random.nextInt(200);
            Status before = instances.get(id);
            Status status = STORED.get(random.nextInt(STORED.size()));
            if (before != null && random.nextInt(3) == 0) {
                store.delete(Records.key("orders", id));
                instances.remove(id);
                expected.add(id + (before == Status.DRAINING ? " deregistered" : " expired"));
            } else if (status != before) {
                Records.put(store, "orders", id, status);
                instances.put(id, status);
                expected.add(id + " " + (before == null ? "registered" : status.text()));
            }
            switch (random.nextInt(60)) {
                case 0 -> store.dropWatches();
                case 1 -> store.losingResponses(true);
                case 2 -> store.losingResponses(false);
                case 3 -> store.leases().forEach(store::expire);
                case 4 -> {
                    store.down(true);
                    pause(20);
                    store.down(false);
                }
                default -> pause(2);
            }
        }
        store.losingResponses(false);
        Await.value(one.stop());
        // A candidate whose response and revocation were both lost holds the recorder's key until its lease expires.
        store.leases().forEach(store::expire);
        Await.until("all are recorded", () -> readAll("orders", 1_000).size() >= expected.size());
        awaitQuiet();
        List<String> recorded = new ArrayList<>();
        readAll("orders", 100)
                .forEach(event -> recorded.add(
                        0,
                        event.change().instance() + " " + event.change().type().text()));
        assertEquals(expected, recorded);
    }

    private History start(String name) {
        History agent = start(name, 10_000, () -> 0);
        if (agents.size() == 1) {
            // Of the changes before its first list, a recorder learns only the last one.
            Await.until("the recorder watches the instances", () -> store.openWatches() >= 2);
        }
        return agent;
    }

    /** Starts an agent that knows a revision without instances, where the history begins. */
    private History startBeforeInstances(String name) {
        long revision = Math.max(1, store.revision());
        AtomicBoolean empty = new AtomicBoolean(true);
        return start(name, 150, () -> empty.getAndSet(false) ? revision : 0);
    }

    private History start(String name, int queue, LongSupplier emptyRevision) {
        History agent = new History(
                new VertxEventLoop(vertx), store, name, new Delay(0, 5), new Limits(queue, CHECK_MS), emptyRevision);
        agents.add(agent);
        agent.start();
        if (agents.size() == 1) {
            Await.until("there is a recorder", agent::isRecorder);
        }
        return agent;
    }

    private void pause(long ms) {
        Await.value(vertx.timer(ms, TimeUnit.MILLISECONDS));
    }

    private long grant() {
        return Await.value(store.grant(10)).leaseId();
    }

    private long lease() {
        return Objects.requireNonNull(store.pair(RecorderElection.KEY)).lease();
    }

    private void put(String service, String id, Status status, String reason, long lease) {
        ServiceInstance instance =
                Records.instance(service, id, status).withDetails(InstanceDetails.NONE.withReason(reason));
        Op put = new Put(Records.key(service, id), Records.value(instance), lease);
        Await.value(store.txn(List.of(), List.of(put, new Delete("none")), List.of()));
    }

    private Position position() {
        return Position.decode(Objects.requireNonNull(store.pair(Position.KEY)));
    }

    private void awaitQuiet() {
        Await.until("the store is quiet", () -> {
            long revision = store.revision();
            pause(3 * CHECK_MS);
            return store.revision() == revision;
        });
    }

    private Result read(@Nullable String service) {
        return Await.value(
                reader.read(new Query(service, null, 0, Long.MAX_VALUE, Long.MAX_VALUE, HistoryReader.MAX_EVENTS)));
    }

    private List<HistoryEvent> readAll(@Nullable String service, int limit) {
        List<HistoryEvent> events = new ArrayList<>();
        for (long before = Long.MAX_VALUE; before != 0; ) {
            Result result = Await.value(reader.read(new Query(service, null, 0, Long.MAX_VALUE, before, limit)));
            events.addAll(result.events());
            before = result.next();
        }
        return events;
    }

    private void awaitCount(String service, int changes) {
        Await.until(
                changes + " changes",
                () -> read(service).events().stream()
                                .mapToInt(HistoryEvent::count)
                                .sum()
                        == changes);
    }

    /** @param types oldest first */
    private void awaitEvents(String service, String... types) {
        List<String> recorded = new ArrayList<>();
        Await.until("events " + List.of(types), () -> {
            recorded.clear();
            read(service)
                    .events()
                    .forEach(event -> recorded.add(0, event.change().type().text()));
            return recorded.size() >= types.length;
        });
        assertEquals(List.of(types), recorded);
    }

    private static String[] repeat(String type, int count) {
        return Collections.nCopies(count, type).toArray(String[]::new);
    }
}
