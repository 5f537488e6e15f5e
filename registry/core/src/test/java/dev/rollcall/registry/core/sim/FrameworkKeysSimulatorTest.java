package dev.rollcall.registry.core.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.registry.core.checks.Probes;
import dev.rollcall.registry.core.election.RecorderElection;
import dev.rollcall.registry.core.fixture.JvmHosts;
import dev.rollcall.registry.core.imports.keys.FrameworkKeys;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.table.EndpointTable;
import dev.rollcall.registry.core.table.Protection;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.KeyFormat;
import dev.rollcall.registry.model.KeyRule;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Programs that write their own keys, and two agents of which one adopts and publishes, on the simulated store and network. */
@Tag("slow")
class FrameworkKeysSimulatorTest {
    private static final Vertx VERTX = Vertx.vertx();
    private static final String ZERO = "orders.rpc/";
    private static final String PLAIN = "all/orders/";
    private static final KeyRule ADOPT_ALL = new KeyRule(false, "all/", KeyFormat.PLAIN, "", List.of(), "");

    /** Each prefix is both adopted and published. */
    private static final List<KeyRule> RULES = List.of(
            new KeyRule(false, ZERO, KeyFormat.GO_ZERO, "orders", List.of(), ""),
            ADOPT_ALL,
            new KeyRule(true, ZERO, KeyFormat.GO_ZERO, "orders", List.of(), ""),
            new KeyRule(true, PLAIN, KeyFormat.PLAIN, "orders", List.of(), ""));

    private final Events events = new Events();
    private final SimulatedStore store = new SimulatedStore(VERTX, events);
    private final Map<String, String> ofPrograms = new TreeMap<>();
    private final List<Node> nodes = new ArrayList<>();
    private SplittableRandom random = new SplittableRandom(1);
    private boolean hasUsers;
    private long maxBytes = 1 << 20;

    @AfterAll
    static void close() {
        VERTX.close().await();
    }

    private final class Node {
        final SimulatedProcess process = new SimulatedProcess(VERTX, events, random.split(), () -> {});
        final StoreLink link = new StoreLink(events, random.split(), store, process, put -> {});

        Node() {
            Function<EventLoop, Probes> probes = loop -> new Probes(loop, JvmHosts.of(VERTX));
            EndpointTable table = EndpointTable.of(Protection.OFF, process, link.keyValue(), probes);
            var options = new FrameworkKeys.Options(
                    "agent",
                    () -> hasUsers,
                    probes,
                    (target, listener) -> FrameworkKeys.follow(table, false, target, listener),
                    0,
                    maxBytes);
            FrameworkKeys keys = new FrameworkKeys(process, link.keyValue(), options);
            var election = new RecorderElection(
                    process, link.keyValue(), RecorderElection.KEY, "agent", new RecorderElection.Delay(0, 200));
            election.addDuty(keys::start, keys::stop);
            table.start();
            process.run(election::start);
            nodes.add(this);
        }

        void kill() {
            process.kill();
            link.silenceWatches(0);
            nodes.remove(this);
        }
    }

    private void write(String key, @Nullable String value) {
        ofPrograms.compute(key, (same, earlier) -> value);
        if (value == null) {
            store.keys.delete(key);
        } else {
            store.keys.put(key, value);
        }
    }

    private void register(String service, int port, Status status) {
        ServiceInstance own = ServiceInstance.builder(service, "own-" + port, new AgentIdentity("a", 1))
                .address("10.0.0.1", port)
                .status(status)
                .build();
        store.keys.put(
                InstanceRecord.instanceKey(service, own.id()),
                InstanceRecord.encode(own).encode());
    }

    private void begin(List<KeyRule> rules) {
        store.keys.put(KeyRule.KEY, KeyRule.encode(rules));
        new Node();
        events.run(5_000);
    }

    private List<Pair> below(String prefix) {
        return store.keys.list(prefix).result().pairs();
    }

    private List<String> valuesBelow(String prefix) {
        return below(prefix).stream().map(Pair::value).sorted().toList();
    }

    private List<String> endpoints(String service) {
        store.observe();
        return store.instances().values().stream()
                .filter(one -> one.service().equals(service) && one.isEndpoint())
                .map(ServiceInstance::hostPort)
                .sorted()
                .toList();
    }

    private String report() {
        return String.valueOf(store.keys.get(KeyRule.REPORT_KEY));
    }

    static LongStream seeds() {
        return new SplittableRandom(Long.getLong("test.seed", 1)).longs(Integer.getInteger("sim.imports", 10));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void noFaultTakesALastingKeyOutAndAllConverge(long seed) {
        random = new SplittableRandom(seed);
        write(ZERO + "1", "10.0.0.1:1");
        register("orders", 2, Status.PASSING);
        begin(RULES);
        new Node();
        Runnable backup = store.keys.backup();
        Map<String, String> saved = Map.copyOf(ofPrograms);
        for (int step = 0; step < 200; step++) {
            Node one = nodes.get(random.nextInt(2));
            boolean on = random.nextInt(3) == 0;
            int port = random.nextInt(3, 9);
            switch (store.isDown() ? 3 : random.nextInt(24)) {
                case 0 -> {
                    one.kill();
                    new Node();
                }
                case 1 -> one.link.setCut(on);
                case 2 -> one.link.setLosingResponses(on);
                case 3 -> store.setDown(on);
                case 4 -> {
                    one.process.pause();
                    events.after(random.nextLong(15_000), one.process::resume);
                }
                case 5 -> store.keys.compact();
                case 6 -> {
                    backup = store.keys.backup();
                    saved = Map.copyOf(ofPrograms);
                }
                case 7 -> {
                    store.restore(backup);
                    ofPrograms.clear();
                    ofPrograms.putAll(saved);
                }
                case 8, 9, 10 -> register("orders", port, on ? Status.DRAINING : Status.PASSING);
                case 11, 12 -> store.keys.delete(InstanceRecord.instanceKey("orders", "own-" + port));
                default -> write((random.nextBoolean() ? ZERO : PLAIN) + port, on ? null : "10.0.0.1:" + port);
            }
            events.run(random.nextLong(random.nextBoolean() ? 10 : 3_000));
            if (!store.isDown()) {
                assertTrue(endpoints("orders").contains("10.0.0.1:1"));
                assertTrue(valuesBelow(ZERO).contains("10.0.0.1:2")
                        && valuesBelow(PLAIN).contains("10.0.0.1:1"));
                ofPrograms.forEach((key, value) -> assertEquals(value, store.keys.get(key)));
            }
        }
        store.setDown(false);
        nodes.forEach(one -> one.link.setCut(false));
        nodes.forEach(one -> one.link.setLosingResponses(false));
        events.run(90_000);
        assertConverged();
        long revision = store.keys.revision();
        events.run(120_000);
        assertEquals(revision, store.keys.revision(), "nothing is written at rest");

        store.keys.put(KeyRule.KEY, KeyRule.encode(List.of()));
        events.run(10_000);
        assertEquals(
                List.copyOf(ofPrograms.keySet()),
                store.keys.keys("").stream()
                        .filter(key -> !key.contains("/own-") && !key.equals(RecorderElection.KEY))
                        .toList());
    }

    private void assertConverged() {
        List<String> endpoints = endpoints("orders");
        Set<String> expected = new TreeSet<>(ofPrograms.values());
        for (ServiceInstance own : store.instances().values()) {
            if (own.id().startsWith("own-") && own.isEndpoint()) {
                expected.add(own.hostPort());
            } else if (own.id().startsWith("own-")) {
                expected.remove(own.hostPort());
            }
        }
        assertEquals(List.copyOf(expected), endpoints);
        for (String prefix : List.of(ZERO, PLAIN)) {
            Set<String> read = new TreeSet<>(expected);
            ofPrograms.keySet().stream()
                    .filter(key -> key.startsWith(prefix))
                    .forEach(key -> read.add(ofPrograms.get(key)));
            assertEquals(List.copyOf(read), valuesBelow(prefix));
        }
    }

    @Test
    void keyThatAProgramOverwritesIsItsOwn() {
        register("orders", 2, Status.PASSING);
        begin(RULES);
        String key = below(ZERO).get(0).key();
        write(key, "10.0.0.1:9");
        register("orders", 2, Status.DRAINING);
        events.run(5_000);
        assertEquals(List.of("10.0.0.1:9"), valuesBelow(ZERO));
        assertConverged();
    }

    @Test
    void fullStoreLosesDeadEndpointsOnly() {
        write(ZERO + "1", "10.0.0.1:1");
        write(ZERO + "2", "10.0.0.1:2");
        begin(RULES);
        store.keys.full(true);
        write(ZERO + "2", null);
        events.run(30_000);
        assertConverged();
    }

    @Test
    void withUsersARuleWithoutNamesJoinsNoOtherService() {
        register("payments", 1, Status.PASSING);
        write("all/payments/1", "10.6.6.6:1");
        write("all/new/1", "10.0.0.1:2");
        write("all/new/2", "secret");
        begin(List.of(ADOPT_ALL));
        assertEquals(2, endpoints("payments").size());
        hasUsers = true;
        events.run(5_000);
        assertEquals(List.of("10.0.0.1:1"), endpoints("payments"));
        assertEquals(List.of("10.0.0.1:2"), endpoints("new"));
        assertTrue(report().contains("has another source") && report().contains("all/new/2"), report());
        assertFalse(report().contains("secret"));
    }

    @Test
    void largestPrefixGivesWayAndReturns() {
        maxBytes = 100_000;
        IntStream.range(1, 200).forEach(port -> write("all/flood/" + port, "10.0.0.2:" + port));
        begin(RULES);
        write(ZERO + "1", "10.0.0.1:1");
        events.run(5_000);
        assertEquals(List.of("10.0.0.1:1"), endpoints("orders"));
        assertTrue(report().contains("lack of memory"), report());
        IntStream.range(1, 195).forEach(port -> write("all/flood/" + port, null));
        events.run(10_000);
        assertEquals(5, endpoints("flood").size());
        assertFalse(report().contains("lack of memory"), report());
    }
}
