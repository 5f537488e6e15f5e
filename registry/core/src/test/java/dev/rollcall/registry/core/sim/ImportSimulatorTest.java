package dev.rollcall.registry.core.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.registry.core.imports.AbandonedImports;
import dev.rollcall.registry.core.imports.Importer;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.InstanceDetails;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceAttributes;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.model.WarmUp;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Two importers of one source and the agent that ends abandoned imports, on the simulated store and network. */
@Tag("slow")
class ImportSimulatorTest {
    private static final Duration EXPIRY = Duration.ofMinutes(10);
    private static final Vertx VERTX = Vertx.vertx();
    private static final List<Status> STATUSES = List.of(Status.PASSING, Status.CRITICAL, Status.DRAINING);

    private final Events events = new Events();
    private final SimulatedStore store = new SimulatedStore(VERTX, events);
    private final Map<String, ServiceInstance> truth = new TreeMap<>();
    private final List<Replica> replicas = new ArrayList<>();
    private SplittableRandom random = new SplittableRandom(1);

    @AfterAll
    static void close() {
        VERTX.close().await();
    }

    private class Node {
        final SimulatedProcess process = new SimulatedProcess(VERTX, events, random.split(), () -> {});
        final StoreLink link = new StoreLink(events, random.split(), store, process, put -> {});
    }

    private final class Replica extends Node implements Importer.Source {
        final Importer importer =
                new Importer(process, link.keyValue(), new Importer.Options("k8s", "replica", EXPIRY), this);
        final Map<String, String> problems = new HashMap<>();
        String identity = "first";
        boolean current;

        Replica() {
            replicas.add(this);
            process.run(importer::start);
        }

        Replica connect() {
            process.run(() -> {
                current = true;
                importer.listed();
            });
            return this;
        }

        void kill() {
            process.kill();
            link.silenceWatches(0);
            replicas.remove(this);
        }

        @Override
        public boolean isCurrent() {
            return current;
        }

        @Override
        public String identity() {
            return identity;
        }

        @Override
        public Set<String> services() {
            return new TreeSet<>(World.SERVICES);
        }

        @Override
        public Collection<ServiceInstance> instancesOf(String service, Stream<ServiceInstance> stored) {
            return truth.values().stream()
                    .filter(one ->
                            current && identity.equals("first") && one.service().equals(service))
                    .toList();
        }

        @Override
        public void written(String service, String problem) {
            problems.put(service, problem);
        }

        @Override
        public void electionChanged() {}
    }

    private String set(String service, int number, @Nullable Status status) {
        String key = InstanceRecord.instanceKey(service, "pod-" + number);
        truth.compute(
                key,
                (same, old) -> status == null
                        ? null
                        : Importer.builder("k8s", service, "pod-" + number, InstanceDetails.NONE)
                                .address("10.0.0.1", number)
                                .status(status)
                                .build());
        replicas.forEach(replica -> replica.process.run(() -> replica.importer.changed(service)));
        return key;
    }

    @Test
    void nextImporterContinuesAWarmUp() {
        begin(1);
        String key = set("orders", 2, Status.PASSING);
        ServiceAttributes attributes = ServiceAttributes.NONE.withWarmUp(WarmUp.of(Duration.ofSeconds(50)));
        truth.computeIfPresent(key, (same, pod) -> pod.withDetails(pod.details().withAttributes(attributes)));
        List<Integer> weights = new ArrayList<>();
        store.observers.add(() ->
                weights.add(Objects.requireNonNull(store.instances().get(key)).weight()));
        events.run(15_000);
        assertEquals(List.of(10, 30), weights);

        replicas.get(0).kill();
        events.run(60_000);
        new Replica().connect();
        assertConverges(60_000);
        assertEquals(List.of(10, 30, 50, 70, 90, 100), weights);
    }

    private AbandonedImports begin(int instances) {
        Node voter = new Node();
        AbandonedImports abandoned = new AbandonedImports(voter.process, voter.link.keyValue());
        abandoned.start();
        IntStream.rangeClosed(1, instances).forEach(number -> set("orders", number, Status.PASSING));
        new Replica().connect();
        assertConverges(5_000);
        return abandoned;
    }

    private void assertConverges(long ms) {
        events.run(ms);
        assertEquals(truth, store.instances());
        assertEquals(
                truth.values().stream()
                        .filter(ServiceInstance::isEndpoint)
                        .map(one -> InstanceRecord.endpointKey(one.service(), one.id()))
                        .toList(),
                store.keys.keys(InstanceRecord.ENDPOINTS));
    }

    private List<Pair> records() {
        return store.keys.list(InstanceRecord.INSTANCES).result().pairs();
    }

    static LongStream seeds() {
        return new SplittableRandom(Long.getLong("test.seed", 1)).longs(Integer.getInteger("sim.imports", 20));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void noFaultTakesALastingInstanceOutAndAllConverge(long seed) {
        random = new SplittableRandom(seed);
        begin(3);
        List<String> lasting = List.copyOf(truth.keySet());
        Set<String> interrupted = new HashSet<>();
        store.observers.add(
                () -> lasting.stream().filter(key -> !store.isEndpoint(key)).forEach(interrupted::add));
        new Replica().connect();
        Runnable backup = store.keys.backup();
        for (int step = 0; step < 300; step++) {
            Replica one = replicas.get(random.nextInt(2));
            boolean on = random.nextInt(3) == 0;
            switch (random.nextInt(30)) {
                case 0 -> {
                    one.kill();
                    new Replica();
                }
                case 1 -> one.current = false;
                case 2, 3, 4 -> one.connect();
                case 5 -> one.link.setCut(on);
                case 6 -> one.link.setLosingResponses(on);
                case 7 -> {
                    one.process.pause();
                    events.after(random.nextLong(15_000), one.process::resume);
                }
                case 8 -> store.setDown(on);
                case 9 -> store.keys.full(on);
                case 10 -> store.keys.compact();
                case 11 -> backup = store.keys.backup();
                case 12 -> store.restore(backup);
                default ->
                    set(
                            World.SERVICES.get(random.nextInt(3)),
                            random.nextInt(4, 12),
                            on ? null : STATUSES.get(random.nextInt(3)));
            }
            events.run(random.nextLong(random.nextBoolean() ? 10 : 3_000));
        }
        store.setDown(false);
        store.keys.full(false);
        for (Replica one : replicas) {
            one.link.setCut(false);
            one.link.setLosingResponses(false);
            one.connect();
        }
        assertConverges(90_000);
        assertEquals(Set.of(), interrupted);
        assertEquals(1, replicas.stream().filter(one -> one.importer.isActive()).count());
        long revision = store.keys.revision();
        events.run(120_000);
        assertEquals(revision, store.keys.revision(), "an idle importer writes nothing");
    }

    @Test
    void restartWithoutAListChangesNothingHoweverLongItTakes() {
        begin(130);
        List<Pair> before = records();
        replicas.get(0).kill();
        Replica next = new Replica();
        events.run(3 * EXPIRY.toMillis());
        next.connect();
        events.run(10_000);
        assertEquals(before, records());
    }

    @Test
    void outageOfTheStoreDoesNotCountAsAnAbsence() {
        begin(3);
        List<Pair> before = records();
        replicas.get(0).kill();
        events.run(30_000);
        store.setDown(true);
        events.run(2 * EXPIRY.toMillis());
        store.setDown(false);
        events.run(45_000);
        assertEquals(before, records());
    }

    @Test
    void abandonedInstancesSaySoAndLeaveInTimeWhicheverAgentWatches() {
        AbandonedImports abandoned = begin(300);
        replicas.get(0).kill();
        events.run(75_000);
        assertEquals(1, abandoned.count());
        assertTrue(store.instances().values().stream()
                .allMatch(one -> one.isEndpoint() && one.details().reason().contains("is gone since")));
        new Replica().connect();
        assertConverges(5_000);
        assertEquals(0, abandoned.count());

        replicas.get(0).kill();
        events.run(EXPIRY.toMillis() / 2);
        abandoned.start();
        events.run(EXPIRY.toMillis() / 2);
        assertEquals(truth.keySet(), store.instances().keySet());
        events.run(15_000);
        assertEquals(List.of(), store.keys.keys("rollcall/"));
    }

    @Test
    void replicaThatReachesTheSourceTakesOver() {
        begin(1);
        new Replica().connect();
        replicas.get(0).current = false;
        set("orders", 2, Status.PASSING);
        assertConverges(10_000);
    }

    @Test
    void anotherSourceWithTheSameNameTouchesNothing() {
        begin(3);
        replicas.get(0).kill();
        Replica other = new Replica().connect();
        other.identity = "second";
        assertConverges(30_000);
        assertTrue(other.importer.problem().contains("another source has the name k8s"));
    }

    @Test
    void recordOfAnotherOwnerStaysAndDamagedOnesReturn() {
        begin(2);
        ServiceInstance foreign = ServiceInstance.builder("orders", "pod-3", new AgentIdentity("k8s", 0))
                .address("10.0.0.9", 80)
                .build();
        String key = set("orders", 3, Status.PASSING);
        store.keys.put(key, InstanceRecord.encode(foreign).encode());
        store.keys.put(InstanceRecord.instanceKey("orders", "pod-1"), "junk");
        store.keys.delete(InstanceRecord.instanceKey("orders", "pod-2"));
        events.run(5_000);
        assertEquals(truth.keySet(), store.instances().keySet());
        assertEquals(foreign, store.instances().get(key));
        assertTrue(replicas.get(0).problems.toString().contains("has registered the id pod-3"));
        store.keys.delete(key);
        assertConverges(5_000);
    }

    @Test
    void fullStoreLosesDeadInstancesOnlyAlsoAfterARestart() {
        begin(2);
        store.keys.full(true);
        replicas.get(0).kill();
        new Replica().connect();
        set("orders", 2, Status.DRAINING);
        set("orders", 3, Status.PASSING);
        events.run(2 * EXPIRY.toMillis());
        assertEquals(
                Set.of(InstanceRecord.instanceKey("orders", "pod-1")),
                store.instances().keySet());
        store.keys.full(false);
        assertConverges(15_000);
    }
}
