package dev.rollcall.registry.core.register;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.Registry;
import dev.rollcall.registry.core.checks.CheckResult;
import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.core.checks.Probe;
import dev.rollcall.registry.core.checks.Probes;
import dev.rollcall.registry.core.fixture.InMemoryKeyValue;
import dev.rollcall.registry.core.fixture.ManualLoop;
import dev.rollcall.registry.core.fixture.VertxHosts;
import dev.rollcall.registry.core.table.EndpointTable;
import dev.rollcall.registry.core.table.Protection;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.Footprint;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The status of a local instance over time and across restarts of its agent, on one thread with a manual clock. */
class LocalStatusTest {
    private static final Vertx VERTX = Vertx.vertx();
    private static final String ENDPOINT = "rollcall/endpoints/web/web-1";

    @TempDir
    Path directory;

    private List<ServiceDefinition> configured = List.of();
    private CheckResult probed = new CheckResult(Outcome.REFUSED, "connection refused");
    private ManualLoop clock = new ManualLoop(VERTX, 1_000_000_000_000L);
    private final InMemoryKeyValue store = new InMemoryKeyValue(VERTX, () -> clock::run);
    private int run;

    @SuppressWarnings("NullAway.Init")
    private LocalServices services;

    @SuppressWarnings("NullAway.Init")
    private EndpointTable table;

    @AfterAll
    static void close() {
        Await.value(VERTX.close());
    }

    @Test
    void failedTtlCheckStaysCriticalAfterRestart() throws IOException {
        register(ttl().initialStatus(Status.PASSING));
        report(Status.CRITICAL, "disk full");
        restartAfter(ofSeconds(30));
        assertEquals(Status.CRITICAL, instance().status());
        assertEquals("ttl 600s: disk full", instance().details().reason());
        assertEquals("disk full", local().checks().get(0).output());
    }

    @Test
    void registersAgainAfterRestoreThatTheWatchMisses() {
        Runnable empty = store.backup();
        register(ttl().initialStatus(Status.PASSING));
        await("an endpoint", () -> local().state() == RegistrationState.REGISTERED && store.openWatches() == 3);
        store.silenceWatches();
        store.restore(empty);
        report(Status.WARNING, "slow");
        await("it is back", () -> {
            clock.advance(Duration.ofMillis(10));
            return store.get(ENDPOINT) != null;
        });
    }

    @Test
    void listShowsWrittenStatusAtOnceAfterOneThatTheStoreHadNotTaken() {
        register(ttl().initialStatus(Status.PASSING));
        await("an endpoint", () -> listed().equals(List.of(Status.PASSING)));
        store.full(true);
        report(Status.WARNING, "slow");
        await("its own check counts", () -> {
            clock.advance(Duration.ofMillis(100));
            return listed().equals(List.of(Status.WARNING));
        });
        store.full(false);
        report(Status.PASSING, "");
        long revision = value(services.instances().awaitWritten("web", "web-1", 2_000));
        value(table.barrier().awaitRevision("web", revision, 2_000));
        assertEquals(List.of(Status.PASSING), listed());
    }

    private List<Status> listed() {
        return value(table.inspect("web")).view().instances().stream()
                .map(ServiceInstance::status)
                .toList();
    }

    @Test
    void passingTtlCheckKeepsRestOfItsTtl() throws IOException {
        register(ttl().initialStatus(Status.CRITICAL));
        report(Status.PASSING, "");
        clock.advance(ofMinutes(5));
        report(Status.PASSING, "");
        restartAfter(ofMinutes(3));
        clock.advance(ofSeconds(419));
        assertEquals(Status.PASSING, instance().status());
        clock.advance(ofSeconds(2));
        assertEquals(Status.CRITICAL, instance().status());
    }

    @Test
    void ttlEndsWhileAgentIsStopped() throws IOException {
        register(ttl().initialStatus(Status.PASSING));
        restartAfter(ofMinutes(11));
        assertEquals(Status.CRITICAL, instance().status());
        restartAfter(ofMinutes(-11));
        assertEquals(Status.CRITICAL, instance().status(), "also if the clock is set back");
    }

    @Test
    void reportsOfSameStatusDoNotReplaceFile() throws IOException {
        register(ttl().initialStatus(Status.PASSING));
        Files.delete(file());
        int before = clock.blockingTasks();
        for (int i = 0; i < 100; i++) {
            report(Status.PASSING, "report " + i);
            clock.advance(Duration.ofMillis(20));
        }
        assertFalse(Files.exists(file()));
        assertTrue(clock.blockingTasks() - before <= 3, "at most one write a second");
    }

    @Test
    void damagedTimesOfReportsShortenTtl() throws IOException {
        register(ttl().initialStatus(Status.PASSING));
        clock.advance(ofMinutes(5));
        String synced = Files.readString(file());
        report(Status.PASSING, "");
        Files.writeString(file(), synced + "{\"web/");
        restartAfter(ofMinutes(4));
        assertEquals(Status.PASSING, instance().status());
        clock.advance(ofSeconds(61));
        assertEquals(Status.CRITICAL, instance().status());
    }

    /** The ids of the instance and of its check derive from the address. */
    @Test
    void configuredServiceKeepsStatusAndMaintenanceAtAnotherAddress() throws IOException {
        configured = List.of(
                ServiceDefinition.named("web").port(80).check(ttl().build()).build());
        start();
        services.setHostAddress("10.0.0.1", "");
        report(Status.WARNING, "slow");
        value(services.modes().setMaintenance("web", instance().id(), true, "new disk", ""));
        restartAfter(ofSeconds(30));
        services.setHostAddress("10.0.0.2", "");
        assertEquals(Status.DRAINING, instance().status());
        value(services.modes().setMaintenance("web", instance().id(), false, "", ""));
        assertEquals(Status.WARNING, instance().status());
    }

    @Test
    void reportBeforeAddressIsKnownCounts() {
        configured = List.of(ServiceDefinition.named("web")
                .port(80)
                .check(ttl().initialStatus(Status.PASSING).build())
                .build());
        start();
        report(Status.CRITICAL, "");
        services.setHostAddress("10.0.0.1", "");
        assertEquals(Status.CRITICAL, instance().status());
    }

    @Test
    void initialStatusOfProbedCheckDoesNotApplyAfterRestart() throws IOException {
        register(tcp().initialStatus(Status.PASSING).fall(10));
        clock.advance(ofSeconds(30));
        restartAfter(ofSeconds(30));
        assertFalse(instance().isEndpoint());
        clock.advance(ofSeconds(1));
        assertEquals(Status.CRITICAL, instance().status());
    }

    @Test
    void healthyServiceNeedsOnePassAfterRestart() throws IOException {
        probed = new CheckResult(Outcome.PASS, "connected");
        register(tcp().initialStatus(Status.CRITICAL).rise(5).interval(ofMinutes(10)));
        restartAfter(ofSeconds(1));
        clock.advance(ofSeconds(1));
        assertEquals(Status.PASSING, instance().status());
    }

    @Test
    void failedCheckReplacesRecordOfEarlierRunAlthoughAnotherHasNoResult() throws IOException {
        start();
        value(services.registrar()
                .register(
                        web().check(ttl().initialStatus(Status.PASSING).build())
                                .check(tcp().initialStatus(Status.PASSING).build())
                                .build(),
                        false,
                        ""));
        await("an endpoint", () -> store.get(ENDPOINT) != null);
        restartAfter(ofMinutes(11));
        await("no endpoint", () -> store.get(ENDPOINT) == null);
    }

    @Test
    void drainLastsUntilItIsUndone() throws IOException {
        configured = List.of(web().withoutPortCheck().build());
        start();
        value(services.modes().drain(null, ""));
        restartAfter(ofSeconds(30));
        assertEquals(Status.DRAINING, instance().status());
        value(services.modes().undrain(null, ""));
        restartAfter(ofSeconds(30));
        assertEquals(Status.PASSING, instance().status());
    }

    @Test
    void drainOfStoppingAgentEndsWithIt() throws IOException {
        register(ttl().initialStatus(Status.PASSING));
        await("an endpoint", () -> store.get(ENDPOINT) != null);
        report(Status.PASSING, "");
        clock.advance(Duration.ofMillis(500));
        report(Status.PASSING, "last");
        value(services.stop());
        restartAfter(ofSeconds(30));
        assertEquals(Status.PASSING, instance().status());
        assertEquals("last", local().checks().get(0).output());
    }

    @Test
    void drainAndReportSucceedWithoutWritableDirectory() throws IOException {
        Files.createFile(directory.resolve("run0"));
        configured = List.of(web().check(ttl().build()).build());
        start();
        report(Status.PASSING, "");
        value(services.modes().drain(null, ""));
        assertEquals(Status.DRAINING, instance().status());
    }

    @Test
    void drainOfWithdrawnServiceSucceeds() {
        configured =
                List.of(web().check(tcp().deregisterAfter(ofMinutes(1)).build()).build());
        start();
        clock.advance(ofSeconds(62));
        value(services.modes().drainAndWait(null, ""));
        assertNull(store.get(ENDPOINT));
    }

    @Test
    void maintenanceOfAgentAndOfInstanceAreIndependent() throws IOException {
        start();
        value(services.modes().setAgentMaintenance(true, "new kernel", ""));
        value(services.registrar().register(web().withoutPortCheck().build(), false, ""));
        assertEquals("new kernel", instance().details().reason(), "it applies to later registrations");
        value(services.modes().setMaintenance("web", "web-1", true, "new disk", ""));
        value(services.modes().setAgentMaintenance(false, "", ""));
        assertEquals("new disk", instance().details().reason());
        value(services.modes().setAgentMaintenance(true, "new kernel", ""));
        value(services.modes().setMaintenance("web", "web-1", false, "", ""));
        restartAfter(ofSeconds(30));
        assertEquals(Status.DRAINING, instance().status());
        value(services.modes().setAgentMaintenance(false, "", ""));
        assertEquals(Status.PASSING, instance().status());
    }

    @Test
    void failuresWarnBeforeTheyAreCritical() {
        register(tcp().initialStatus(Status.PASSING).warnAfter(2).fall(4).interval(ofSeconds(1)));
        clock.advance(Duration.ofMillis(500));
        for (Status expected : List.of(Status.PASSING, Status.WARNING, Status.WARNING, Status.CRITICAL)) {
            assertEquals(expected, instance().status());
            clock.advance(ofSeconds(1));
        }
    }

    @Test
    void explicitFallCountsRefusedConnections() throws IOException {
        probed = new CheckResult(Outcome.PASS, "connected");
        register(tcp().fall(10).interval(ofSeconds(1)));
        restartAfter(ofSeconds(1));
        clock.advance(Duration.ofMillis(500));
        probed = new CheckResult(Outcome.REFUSED, "connection refused");
        clock.advance(ofSeconds(9));
        assertEquals(Status.PASSING, instance().status());
        clock.advance(ofSeconds(1));
        assertEquals(Status.CRITICAL, instance().status());
    }

    @Test
    void checkThatNeverPassedHasReasonAndIsCriticalAfterOneMinute() {
        register(tcp());
        clock.advance(ofSeconds(59));
        assertEquals(Status.STARTING, instance().status());
        assertEquals("10.0.0.1:80: connection refused", instance().details().reason());
        clock.advance(ofSeconds(2));
        assertEquals(Status.CRITICAL, instance().status());
        assertEquals(Status.CRITICAL, instance().details().checks().get(0).status());
        probed = new CheckResult(Outcome.PASS, "connected");
        clock.advance(ofSeconds(2));
        assertEquals(Status.PASSING, instance().status(), "the first pass is enough");
    }

    @Test
    void checkThatCannotRunHasReason() {
        probed = new CheckResult(Outcome.INCONCLUSIVE, "cannot read CA file");
        register(tcp());
        clock.advance(ofSeconds(61));
        assertEquals(Status.CRITICAL, instance().status());
        assertEquals("10.0.0.1:80: cannot read CA file", instance().details().reason());
    }

    @Test
    void checkThatBeginsAsCriticalHasReason() {
        register(tcp().initialStatus(Status.CRITICAL));
        clock.advance(ofSeconds(1));
        assertEquals("10.0.0.1:80: connection refused", instance().details().reason());
    }

    @Test
    void controlCharactersDoNotReachRecord() {
        String text = "a\u001b[2J\u009b\u202eb";
        String escaped = "a\\u001b[2J\\u009b\\u202eb";
        register(ttl().name(text).notes(text + "\nmore"));
        report(Status.CRITICAL, text);
        assertEquals("ttl 600s: a [2J\\u009b\\u202eb", instance().details().reason());
        assertEquals(escaped, instance().details().checks().get(0).name());
        assertEquals(escaped + "\nmore", local().checks().get(0).description().notes());
        value(services.modes().setMaintenance("web", "web-1", true, text + "\nINFO forged", ""));
        assertEquals(escaped + "\\nINFO forged", instance().details().reason());
    }

    /** Half of a surrogate pair has no UTF-8 form, so the store would never have the record that the agent wants. */
    @Test
    void reasonIsNotCutWithinCharacter() {
        register(ttl());
        report(Status.CRITICAL, "x".repeat(255) + "😀");
        assertEquals(
                "ttl 600s: " + "x".repeat(255) + "...", instance().details().reason());
    }

    @Test
    void recordHasLastKnownAddressOfAgent() {
        register(ttl());
        services.setHostAddress("10.0.0.9", "");
        services.setHostAddress(null, "");
        assertEquals("10.0.0.9", instance().details().agentAddress());
        assertEquals("10.0.0.1", instance().address());
    }

    @Test
    void sizeOfRegistrationsIsLimited() {
        start(null);
        ServiceDefinition.Builder large = ServiceDefinition.named("web").port(80);
        String tag = "x".repeat(500);
        IntStream.range(0, 180).forEach(i -> large.tag(i + tag));
        long fitting = Footprint.maxRegistrationBytes() / large.id("i0").build().heapBytes();
        for (int i = 0; i < fitting; i++) {
            value(services.registrar().register(large.id("i" + i).build(), false, ""));
        }
        Future<Void> refused = services.registrar().register(large.id("more").build(), false, "");
        clock.runTasks();
        assertTrue(String.valueOf(Await.failure(refused).getMessage()).contains("would exceed their limit"));
        value(services.registrar().register(large.id("i0").port(81).build(), false, ""));
        value(services.registrar().deregister("web", "i1", ""));
        value(services.registrar().register(large.id("more").build(), false, ""));
    }

    private static CheckDefinition.Builder ttl() {
        return CheckDefinition.of(new CheckAction.Ttl(ofMinutes(10)));
    }

    private static CheckDefinition.Builder tcp() {
        return CheckDefinition.tcp("10.0.0.1:80");
    }

    private static ServiceDefinition.Builder web() {
        return ServiceDefinition.named("web").id("web-1").address("10.0.0.1").port(80);
    }

    private void register(CheckDefinition.Builder check) {
        start();
        value(services.registrar().register(web().check(check.build()).build(), false, ""));
    }

    private void report(Status status, String output) {
        value(services.checks()
                .report("web", instance().id(), local().checks().get(0).id(), status, output));
    }

    private Path file() {
        return directory.resolve("run" + run).resolve("services.json");
    }

    private void start() {
        start(file());
    }

    private void start(@Nullable Path file) {
        Function<EventLoop, Probes> probes = loop -> new Probes(loop, new VertxHosts()) {
            @Override
            public Probe of(CheckDefinition check) {
                return () -> Future.succeededFuture(probed);
            }
        };
        table = EndpointTable.of(Protection.ON, clock, store, probes);
        table.start();
        services = Registry.create(
                        clock,
                        store,
                        probes,
                        new AgentIdentity("n1", run + 1),
                        table,
                        new LocalServicesOptions(configured, Duration.ZERO, file, false))
                .services();
        services.start();
        clock.runTasks();
    }

    /** Abandons the agent, like SIGKILL, and starts one with a copy of its files. */
    private void restartAfter(Duration downtime) throws IOException {
        clock.runTasks();
        Path before = Files.createDirectories(directory.resolve("run" + run));
        run++;
        Path after = Files.createDirectories(directory.resolve("run" + run));
        try (Stream<Path> files = Files.list(before)) {
            for (Path file : files.toList()) {
                Files.copy(file, after.resolve(file.getFileName()));
            }
        }
        clock = new ManualLoop(VERTX, clock.currentTimeMillis() + downtime.toMillis());
        start();
    }

    private LocalService local() {
        return value(services.instances().list()).get(0);
    }

    private ServiceInstance instance() {
        return local().instance();
    }

    private <T> T value(Future<T> future) {
        await("a result", future::isComplete);
        return Await.value(future);
    }

    private void await(String what, BooleanSupplier condition) {
        Await.until(what, () -> {
            clock.runTasks();
            return condition.getAsBoolean();
        });
    }
}
