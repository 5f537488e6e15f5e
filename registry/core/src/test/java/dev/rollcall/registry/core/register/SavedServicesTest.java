package dev.rollcall.registry.core.register;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.Registry;
import dev.rollcall.registry.core.checks.CheckView;
import dev.rollcall.registry.core.checks.Probes;
import dev.rollcall.registry.core.checks.ReportedStatus;
import dev.rollcall.registry.core.fixture.InMemoryKeyValue;
import dev.rollcall.registry.core.fixture.Tables;
import dev.rollcall.registry.core.fixture.VertxHosts;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.CheckTls;
import dev.rollcall.registry.model.DefinitionJson;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.model.StatusCodes;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What was registered at runtime survives a restart of the agent. */
class SavedServicesTest {
    private static final String INSTANCE = "rollcall/instances/web/web-1";
    private static final ServiceDefinition WEB = ServiceDefinition.named("web")
            .id("web-1")
            .address("127.0.0.1")
            .port(80)
            .check(CheckDefinition.of(new CheckAction.Ttl(Duration.ofMinutes(5)))
                    .build())
            .build();

    @TempDir
    Path directory;

    private final Vertx vertx = Vertx.vertx();
    private final InMemoryKeyValue store = new InMemoryKeyValue(vertx);

    @AfterEach
    void close() {
        Await.value(vertx.close());
    }

    @Test
    void restartedAgentContinuesWithServiceAndStatus() throws IOException {
        Path file = directory.resolve("data/services.json");
        Registry first = start(1, file, false);
        assertFalse(Files.exists(file.getParent()), "created only when needed");
        Await.value(first.services().registrar().register(WEB, false, ""));
        Await.value(first.services().checks().report("web", "web-1", "service:web-1", Status.PASSING, ""));
        awaitStatus(Status.PASSING, 1);
        assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(file)));
        // As after a crash: the record is still in the store, and the service does not report again soon.
        Path copy = Files.copy(file, directory.resolve("copy.json"));
        int before = store.commits().size();
        Registry second = start(2, copy, false);
        awaitStatus(Status.PASSING, 2);
        assertTrue(
                store.commits().subList(before, store.commits().size()).stream()
                        .noneMatch(commit -> commit.summary().toString().contains("-rollcall/endpoints")),
                "it stays an endpoint");
        Await.value(second.services().modes().setMaintenance("web", "web-1", true, "new disk", ""));
        Registry third = start(3, Files.copy(copy, directory.resolve("third.json")), false);
        awaitStatus(Status.DRAINING, 3);
        Await.value(third.services().registrar().deregister("web", "web-1", ""));
        assertEquals(
                List.of(),
                Await.value(start(4, Files.copy(directory.resolve("third.json"), directory.resolve("4.json")), false)
                        .services()
                        .instances()
                        .list()));
    }

    @Test
    void changeOfTheOnlyServiceIsAppended() throws IOException {
        Path file = directory.resolve("services.json");
        Registry registry = start(1, file, false);
        Await.value(registry.services().registrar().register(WEB, false, ""));
        String whole = Files.readString(file);

        Await.value(registry.services()
                .registrar()
                .register(WEB.toBuilder().tag("new").build(), false, ""));

        assertTrue(Files.readString(file).startsWith(whole + "{"));
        LocalServices second = start(2, Files.copy(file, directory.resolve("later.json")), false)
                .services();
        assertEquals(
                List.of("new"),
                Await.value(second.instances().list()).get(0).instance().tags());
    }

    @Test
    void unchangedRegistrationIsNotWritten() throws IOException {
        Path file = directory.resolve("services.json");
        Registry registry = start(1, file, false);
        Await.value(registry.services().registrar().register(WEB, false, ""));
        Files.delete(file);
        Await.value(registry.services().registrar().register(WEB, false, ""));
        assertFalse(Files.exists(file));
    }

    @Test
    void damagedFileIsKeptAside() throws IOException {
        Path file = Files.writeString(directory.resolve("services.json"), "{\"version\":1,\"serv");
        Registry registry = start(1, file, false);
        assertEquals(List.of(), Await.value(registry.services().instances().list()));
        assertEquals("{\"version\":1,\"serv", Files.readString(directory.resolve("services.json.damaged")));
        Await.value(registry.services().registrar().register(WEB, false, ""));
        assertTrue(Files.exists(file));
    }

    @Test
    void secondAgentWithSameDirectoryTakesNoServices() {
        Path file = directory.resolve("services.json");
        Await.value(start(1, file, false).services().registrar().register(WEB, false, ""));
        Registry other = start(2, file, false);
        assertEquals(List.of(), Await.value(other.services().instances().list()));
        Await.value(other.services().registrar().register(WEB, false, ""));
        assertTrue(
                other.services().registrar().saveProblem().orElseThrow().contains("another agent uses this directory"));
    }

    @Test
    void commandsNeedPermission() throws IOException {
        ServiceDefinition runs = ServiceDefinition.named("job")
                .id("job-1")
                .address("127.0.0.1")
                .port(80)
                .check(CheckDefinition.of(new CheckAction.Command(List.of("true")))
                        .build())
                .build();
        Registry strict = start(1, directory.resolve("strict.json"), false);
        Throwable refused = Await.failure(strict.services().registrar().register(runs, false, ""));
        assertInstanceOf(InvalidServiceException.class, refused);
        assertTrue(String.valueOf(refused.getMessage()).contains("--enable-script-checks"));
    }

    @Test
    void savedCommandWithoutPermissionIsCriticalAndStays() throws IOException {
        CheckDefinition command = CheckDefinition.of(new CheckAction.Command(List.of("true")))
                .id("runs")
                .initialStatus(Status.PASSING)
                .deregisterAfter(Duration.ofMinutes(1))
                .build();
        Path file = directory.resolve("services.json");
        LocalServices first = start(1, file, true).services();
        Await.value(first.registrar().register(WEB.withChecks(List.of(command)), false, ""));
        Await.value(first.node().addCheck(command));
        awaitStatus(Status.PASSING, 1);

        Path later = Files.copy(file, directory.resolve("later.json"));
        LocalServices strict = start(2, later, false).services();

        awaitStatus(Status.CRITICAL, 2);
        assertRefused(
                "--enable-script-checks",
                Await.value(strict.instances().list()).get(0).checks());
        assertRefused("--enable-script-checks", Await.value(strict.node().checks()));
        Await.value(strict.registrar().register(WEB.toBuilder().id("web-2").build(), false, ""));
        SavedServices written = SavedServices.read(later);
        assertEquals(List.of(command), written.services().get(0).checks());
        assertEquals(List.of(command), written.node().checks());
    }

    @ParameterizedTest
    @CsvSource({"intervalMs,2000,1", "weight,100,-1", "ttl,10,1", "address,\"127.0.0.1\",\"0.0.0.0\""})
    void invalidDefinitionIsCriticalAndStays(String field, String valid, String invalid) throws IOException {
        Path file = directory.resolve("services.json");
        LocalServices first = start(1, file, false).services();
        Await.value(first.registrar().register(WEB, false, ""));
        String wrong = '"' + field + "\":" + invalid + ",";
        String text = Files.readString(file).replace('"' + field + "\":" + valid + ",", wrong);
        Path later = Files.writeString(directory.resolve("later.json"), text);

        LocalServices second = start(2, later, false).services();

        awaitStatus(Status.CRITICAL, 2);
        LocalService opened = Await.value(second.instances().list()).get(0);
        assertEquals(WEB.port(), opened.instance().port());
        assertRefused("register the service again", opened.checks());
        assertInstanceOf(
                InvalidServiceException.class,
                Await.failure(second.checks().removeCheck("web", "web-1", "service:web-1", "")));
        Await.value(second.registrar().register(WEB.toBuilder().id("web-2").build(), false, ""));
        assertTrue(Files.readString(later).contains(wrong));

        Await.value(second.registrar().register(WEB, true, ""));
        Await.value(second.checks().report("web", "web-1", "service:web-1", Status.PASSING, ""));
        awaitStatus(Status.PASSING, 2);
        SavedServices saved = SavedServices.read(later);
        assertTrue(saved.services().contains(WEB.withCheckIds()), saved::toString);
    }

    @Test
    void warmUpWithTooSmallAWeightIsCritical() throws IOException {
        Path file = directory.resolve("services.json");
        ServiceDefinition light =
                WEB.toBuilder().weight(5).warmUp(Duration.ofMinutes(1)).build();
        Await.value(start(1, file, false).services().registrar().register(light, false, ""));

        LocalServices second = start(2, Files.copy(file, directory.resolve("later.json")), false)
                .services();

        awaitStatus(Status.CRITICAL, 2);
        assertRefused(
                "weights of at least 10",
                Await.value(second.instances().list()).get(0).checks());
    }

    @Test
    void journalOfTheLastReleaseMovesIntoTheFile() throws IOException {
        Path file = Files.writeString(directory.resolve("services.json"), """
                {
                "version" : 1, "id" : 7,
                "services" : [ %s ]
                }
                """.formatted(savedWeb("gone")));
        Path journal = Files.writeString(
                directory.resolve("services.json.journal"), """
                {"key":"web/early","service":%s,"follows":6}
                {"key":"web/web-1","service":%s,"follows":7}
                {"key":"web/gone","service":null,"follows":7}
                {"key":"web/web-1","maintenance":"disk","instance":{"name":"web/web-1","drained":true,"checks":{}},"follows":7}
                {"key":"web/web-1","service":nu""".formatted(savedWeb("early"), savedWeb("web-1")));
        byte[] changes = Files.readAllBytes(journal);

        LocalServices services = start(1, file, false).services();
        awaitStatus(Status.DRAINING, 1);
        Await.value(services.registrar().register(WEB.toBuilder().id("new").build(), false, ""));

        assertFalse(Files.exists(journal));
        // A power loss can undo its deletion.
        Files.write(journal, changes);
        Await.value(services.modes().setMaintenance("web", "web-1", true, "cable", ""));
        SavedServices saved = SavedServices.read(file);
        assertEquals(
                List.of("web-1", "new"),
                saved.services().stream().map(ServiceDefinition::id).toList());
        assertEquals(Map.of("web/web-1", "cable"), saved.maintenance());
    }

    private static String savedWeb(String id) {
        return DefinitionJson.encode(WEB.toBuilder().id(id).build()).encode();
    }

    @Test
    void tornChangeLosesNoEarlierOne() throws IOException {
        StringWriter text = new StringWriter();
        SavedServices.NONE.encode(text);
        SavedServices.change("web/web-1", true, WEB, null, null).encode(text);
        int synced = text.toString().getBytes(StandardCharsets.UTF_8).length;
        SavedServices.change("web/web-1", true, WEB.toBuilder().tag("gr\u00fcn").build(), null, null)
                .encode(text);
        byte[] bytes = text.toString().getBytes(StandardCharsets.UTF_8);
        Path file = directory.resolve("services.json");

        for (int length = synced; length < bytes.length - 1; length++) {
            Files.write(file, Arrays.copyOf(Arrays.copyOf(bytes, length), length + length % 3));
            assertEquals(List.of(WEB), SavedServices.read(file).services());
        }
    }

    private static void assertRefused(String reason, List<CheckView> checks) {
        assertEquals(
                List.of(Status.CRITICAL), checks.stream().map(CheckView::status).toList());
        assertTrue(checks.get(0).output().contains(reason), checks::toString);
    }

    @Test
    void decodesAllKindsOfChecks() throws IOException {
        CheckTls unverified = new CheckTls(null, false, "db.example");
        HostPort target = new HostPort("10.0.0.7", 80);
        ServiceDefinition all = ServiceDefinition.named("all")
                .id("a")
                .port(1)
                .tag("t")
                .meta("k", "v")
                .attributes(none -> none.withConsulExtension("{\"x\":1}"))
                .withoutPortCheck()
                .check(CheckDefinition.of(new CheckAction.Http(
                                "https://a/",
                                "POST",
                                Map.of("X-Token", List.of("a", "b")),
                                "{}",
                                StatusCodes.parse("200,300-302"),
                                true,
                                unverified))
                        .id("http")
                        .name("n")
                        .notes("o")
                        .fall(5)
                        .warnAfter(2)
                        .deregisterAfter(Duration.ofHours(1))
                        .initialStatus(Status.CRITICAL)
                        .build())
                .check(CheckDefinition.of(new CheckAction.Tcp(target, null)).build())
                .check(CheckDefinition.of(new CheckAction.Grpc(target, "s", CheckTls.DEFAULT))
                        .build())
                .check(CheckDefinition.of(new CheckAction.Command(List.of("a", "b c")))
                        .build())
                .check(CheckDefinition.of(new CheckAction.Ttl(Duration.ofMillis(1500)))
                        .build())
                .build();
        SavedServices saved = new SavedServices(
                List.of(all, WEB),
                Map.of("web/1", "disk"),
                "kernel",
                Map.of(
                        "web/0",
                        new SavedInstance("web/1", true, Map.of("c", new ReportedStatus(Status.WARNING, "slow", 7)))),
                new SavedNode(
                        List.of(CheckDefinition.tcp("db:1").id("db").build()),
                        Map.of("c", new ReportedStatus(Status.PASSING, "fine", 8))),
                Optional.of(new Handover.Lease(-5, 9)));
        for (SavedServices content : List.of(saved, SavedServices.NONE)) {
            StringWriter text = new StringWriter();
            content.encode(text);
            assertEquals(content, SavedServices.read(Files.writeString(directory.resolve("saved"), text.toString())));
        }
    }

    private Registry start(long epoch, Path file, boolean commands) {
        Registry registry = Registry.create(
                new VertxEventLoop(vertx),
                store,
                on -> new Probes(on, new VertxHosts()),
                new AgentIdentity("n1", epoch),
                Tables.unprotected(vertx, store),
                new LocalServicesOptions(List.of(), Duration.ZERO, file, commands));
        registry.start();
        return registry;
    }

    private void awaitStatus(Status status, long epoch) {
        Await.until("status " + status, () -> {
            String value = store.get(INSTANCE);
            return value != null
                    && InstanceRecord.decode(INSTANCE, value).status() == status
                    && InstanceRecord.decode(INSTANCE, value).agent().epoch() == epoch;
        });
    }
}
