package dev.rollcall.registry.core.register;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.Registry;
import dev.rollcall.registry.core.checks.CheckResult;
import dev.rollcall.registry.core.checks.Probe;
import dev.rollcall.registry.core.checks.Probes;
import dev.rollcall.registry.core.fixture.InMemoryKeyValue;
import dev.rollcall.registry.core.fixture.ManualLoop;
import dev.rollcall.registry.core.fixture.VertxHosts;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.table.EndpointTable;
import dev.rollcall.registry.core.table.Protection;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An agent with many services shares a lease among them and appends their changes to its file. With a manual clock. */
@SuppressWarnings("NullAway.Init")
class ManyServicesTest {
    private static final Vertx VERTX = Vertx.vertx();
    private static final int MANY = 30;

    @TempDir
    Path directory;

    private ManualLoop clock = new ManualLoop(VERTX, 1_000_000_000_000L);
    private final InMemoryKeyValue store = new InMemoryKeyValue(VERTX, () -> clock::run);
    /** The methods of the store that the agent has called. */
    private final List<String> calls = new ArrayList<>();

    private LocalServices services;
    private int run;

    @BeforeEach
    void registerMany() {
        start();
        for (int i = 0; i < MANY; i++) {
            register(web(i));
        }
        clock.advance(ofSeconds(1)); // starts the delayed watches
    }

    @AfterAll
    static void close() {
        Await.value(VERTX.close());
    }

    @Test
    void restCostsTheSameWithMoreServices() {
        List<String> before = callsDuring(() -> clock.advance(ofMinutes(5)));
        for (int i = MANY; i < 10 * MANY; i++) {
            register(web(i));
        }
        clock.advance(ofSeconds(1));
        assertEquals(
                before.size(), callsDuring(() -> clock.advance(ofMinutes(5))).size(), 1);
        assertEquals(List.of("renew", "leaseKeys"), before.stream().distinct().toList());
        assertEquals(1, store.leases().size());
    }

    @Test
    void registrationIsOneTransactionAndIsAppended() throws IOException {
        byte[] before = Files.readAllBytes(file());
        assertEquals(List.of("txn", "watchKey", "watchKey"), callsDuring(() -> register(web(MANY))));
        assertArrayEquals(before, Arrays.copyOf(Files.readAllBytes(file()), before.length));
        assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(file())));
    }

    @Test
    void restartReadsAndWritesAllInstancesTogether() throws IOException {
        watchLeases();
        calls.clear();
        restart();
        clock.advance(ofSeconds(1));
        assertEquals(List.of("txn", "grant", "leaseState", "watchLease", "txn"), calls);
    }

    @Test
    void reconnectCostsTheSameWithMoreServices() throws IOException {
        watchLeases();
        value(services.checks().report("web", "i1", "ttl", Status.CRITICAL, ""));
        clock.advance(ofSeconds(1));
        for (int i = MANY; i < 2 * MANY; i++) {
            int added = i;
            assertEquals(List.of("txn"), callsDuring(() -> register(web(added))));
        }
        List<String> reconnect = callsDuring(() -> {
            store.dropWatches();
            clock.advance(ofSeconds(5));
        });
        assertEquals(
                List.of("leaseState", "watchLease"),
                reconnect.stream().filter(call -> !call.equals("renew")).toList());
        assertEquals(1, store.openWatches());
    }

    @ParameterizedTest
    @CsvSource({
        "delete,true",
        "delete,false",
        "endpoint,true",
        "endpoint,false",
        "overwrite,true",
        "overwrite,false",
        "detach,true",
        "detach,false",
        "expire,true",
        "expire,false",
        "restore,true"
    })
    void watchOfTheLeaseLeadsToRepairs(String fault, boolean missed) throws IOException {
        watchLeases();
        Runnable backup = store.backup();
        register(web(1).tag("new"));
        String record = store.get(key(1));
        if (missed) {
            store.dropWatches();
        }
        switch (fault) {
            case "delete" -> store.delete(key(1));
            case "endpoint" -> store.delete(InstanceRecord.endpointKey("web", "i1"));
            case "overwrite" ->
                value(store.txn(List.of(), List.of(new KeyValue.Put(key(1), "{}", lease(1))), List.of()));
            case "detach" -> store.put(key(1), "{}");
            case "expire" -> store.expire(lease(1));
            default -> store.restore(backup);
        }
        clock.advance(ofSeconds(1));
        assertEquals(record, store.get(key(1)));
        assertEquals(2 * MANY, attachedKeys());
        assertEquals(1, store.openWatches());
    }

    /** Continues with a store that can watch a lease. */
    private void watchLeases() throws IOException {
        store.identified();
        store.dropWatches();
        restart();
        clock.advance(ofSeconds(15));
    }

    @Test
    void eachTtlHasALease() {
        long shared = lease(0);
        register(web(1).ttl(ofSeconds(30)));
        register(web(2).ttl(ofSeconds(30)));
        assertEquals(List.of(shared, lease(1)), store.leases());
        assertEquals(lease(1), lease(2));
        register(web(1));
        value(services.registrar().deregister("web", "i2", ""));
        assertEquals(List.of(shared), store.leases());
        assertEquals(shared, lease(1));
    }

    @Test
    void deregistrationDeletesOnlyItsKeys() {
        value(services.registrar().deregister("web", "i1", ""));
        assertNull(store.get(key(1)));
        assertEquals(2 * (MANY - 1), attachedKeys());
    }

    @Test
    void failedDeletionIsRepeated() {
        store.down(true);
        Future<Void> gone = services.registrar().deregister("web", "i1", "");
        clock.advance(ofSeconds(30));
        assertTrue(gone.succeeded());
        store.down(false);
        clock.advance(ofSeconds(5));
        assertNull(store.get(key(1)));
        assertEquals(2 * (MANY - 1), attachedKeys());
    }

    @Test
    void restoreDoesNotBringBackDeregisteredInstance() {
        Runnable backup = store.backup();
        value(services.registrar().deregister("web", "i1", ""));
        clock.advance(ofSeconds(20));
        store.restore(backup);
        assertNotNull(store.get(key(1)));
        clock.advance(ofSeconds(2));
        assertEquals(2 * (MANY - 1), attachedKeys());
    }

    @Test
    void deletionThatTheWatchMissesIsRepaired() {
        store.silenceWatches();
        store.delete(key(1));
        clock.advance(ofSeconds(61));
        assertNotNull(store.get(key(1)));
    }

    @Test
    void lostLeaseIsGrantedOnce() {
        List<String> repair = callsDuring(() -> {
            store.expire(lease(0));
            clock.advance(ofSeconds(1));
        });
        assertEquals(1, repair.stream().filter("grant"::equals).count());
        assertEquals(2 * MANY, attachedKeys());
    }

    @Test
    void instanceOfAnotherAgentIsNotDeleted() {
        String foreign = Objects.requireNonNull(store.get(key(1))).replace("\"n1\"", "\"n2\"");
        store.put(key(1), foreign);
        clock.advance(ofMinutes(2));
        value(services.registrar().deregister("web", "i1", ""));
        assertEquals(foreign, store.get(key(1)));
        assertEquals(2 * (MANY - 1), attachedKeys());
    }

    @Test
    void killedAgentContinuesWithAllChanges() throws IOException {
        Random random = new Random(Long.getLong("test.seed", 1));
        for (int step = 1; step <= 3_000; step++) {
            int i = random.nextInt(2 * MANY);
            String id = "i" + i;
            int choice = value(services.instances().find("web", id)).isEmpty() ? 0 : random.nextInt(6);
            Status status = random.nextBoolean() ? Status.PASSING : Status.CRITICAL;
            value(
                    switch (choice) {
                        case 0 ->
                            services.registrar()
                                    .register(
                                            web(i).tag("t".repeat(1 + random.nextInt(2_000)))
                                                    .build(),
                                            false,
                                            "");
                        case 1 -> services.registrar().deregister("web", id, "");
                        case 2 -> services.modes().setMaintenance("web", id, random.nextBoolean(), "step " + step, "");
                        default -> services.checks().report("web", id, "ttl", status, "");
                    });
            if (random.nextInt(500) == 0 || step == 3_000) {
                List<String> before = states();
                restart();
                assertEquals(before, states(), "after step " + step);
            }
        }
    }

    @Test
    void fileDoesNotGrowWithReports() throws IOException {
        long before = Files.size(file());
        for (int i = 0; i < 600; i++) {
            value(services.checks().report("web", "i1", "ttl", Status.PASSING, "o".repeat(1_000)));
            clock.advance(ofSeconds(1));
            assertTrue(Files.size(file()) < before + 300_000);
        }
        restart();
        clock.advance(ofMinutes(55));
        assertEquals(Status.PASSING, status(1));
        assertEquals(Status.CRITICAL, status(2));
    }

    @Test
    void incompleteLastLineIsLeftOut() throws IOException {
        Files.writeString(file(), "{\"version\":1,\"removed\":[\"web/i1\"]", StandardOpenOption.APPEND);
        restart();
        register(web(MANY));
        register(web(MANY + 1));
        restart();
        assertEquals(MANY + 2, states().size());
    }

    @Test
    void stopLeavesOneLineAndNoLease() throws IOException {
        Future<Void> stopped = services.stop();
        clock.advance(ofSeconds(10));
        Await.until("it has stopped", () -> {
            clock.runTasks();
            return stopped.isComplete();
        });
        assertEquals(1, Files.readAllLines(file()).size());
        assertEquals(List.of(), store.leases());
        restart();
        assertEquals(MANY, states().size());
    }

    private static ServiceDefinition.Builder web(int i) {
        return ServiceDefinition.named("web")
                .id("i" + i)
                .address("10.0.0.1")
                .port(1_000 + i)
                .check(CheckDefinition.of(new CheckAction.Ttl(Duration.ofHours(1)))
                        .id("ttl")
                        .initialStatus(Status.PASSING)
                        .build());
    }

    private static String key(int i) {
        return InstanceRecord.instanceKey("web", "i" + i);
    }

    private long lease(int i) {
        return Objects.requireNonNull(store.pair(key(i))).lease();
    }

    private int attachedKeys() {
        return value(store.leaseKeys(lease(0))).size();
    }

    private Status status(int i) {
        return value(services.instances().find("web", "i" + i))
                .orElseThrow()
                .instance()
                .status();
    }

    private List<String> states() {
        return value(services.instances().list()).stream()
                .map(local -> local.instance().id()
                        + local.instance().tags()
                        + local.maintenance()
                        + local.checks().get(0).status())
                .sorted()
                .toList();
    }

    private void register(ServiceDefinition.Builder service) {
        value(services.registrar().register(service.build(), false, ""));
    }

    private List<String> callsDuring(Runnable action) {
        calls.clear();
        action.run();
        return List.copyOf(calls);
    }

    private Path file() {
        return directory.resolve("run" + run).resolve("services.json");
    }

    private void start() {
        KeyValue counted = (KeyValue) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {KeyValue.class}, (proxy, method, arguments) -> {
                    if (!method.getName().equals("pacing")) {
                        calls.add(method.getName());
                    }
                    return method.invoke(store, arguments);
                });
        Function<EventLoop, Probes> probes = loop -> new Probes(loop, new VertxHosts()) {
            @Override
            public Probe of(CheckDefinition check) {
                return () -> Future.succeededFuture(new CheckResult(CheckResult.Outcome.REFUSED, "refused"));
            }
        };
        // A table on a real event loop would continue the operations that wait for it on a second thread.
        EndpointTable table = EndpointTable.of(Protection.ON, clock, store, probes);
        services = Registry.create(
                        clock,
                        counted,
                        probes,
                        new AgentIdentity("n1", run + 1),
                        table,
                        new LocalServicesOptions(List.of(), Duration.ZERO, file(), false))
                .services();
        services.start();
        clock.runTasks();
    }

    /** Abandons the agent, like SIGKILL, and starts one with a copy of its files. */
    private void restart() throws IOException {
        Path before = directory.resolve("run" + run++);
        Path after = Files.createDirectories(directory.resolve("run" + run));
        try (Stream<Path> files = Files.list(before)) {
            for (Path file : files.toList()) {
                Files.copy(file, after.resolve(file.getFileName()));
            }
        }
        clock = new ManualLoop(VERTX, clock.currentTimeMillis());
        start();
    }

    private <T> T value(Future<T> future) {
        clock.runTasks();
        if (!future.isComplete()) {
            clock.advance(Duration.ofMillis(20)); // a failing instance waits for the probe of its port
        }
        assertTrue(future.succeeded(), future::toString);
        return future.result();
    }

    @Test
    void deletionBeforeADelayedWatchIsRepaired() {
        int last = MANY + WatchStarts.IMMEDIATE;
        List<String> burst = callsDuring(() -> {
            for (int i = MANY; i <= last; i++) {
                register(web(i));
            }
        });
        assertEquals(
                2 * WatchStarts.IMMEDIATE,
                burst.stream().filter("watchKey"::equals).count());
        store.delete(key(last));
        clock.advance(ofSeconds(1));
        assertNotNull(store.get(key(last)));
    }
}
