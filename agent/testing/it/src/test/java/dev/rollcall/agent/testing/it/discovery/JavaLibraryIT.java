package dev.rollcall.agent.testing.it.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.TestCommands;
import dev.rollcall.client.Endpoint;
import dev.rollcall.client.Health;
import dev.rollcall.client.Instance;
import dev.rollcall.client.Registration;
import dev.rollcall.client.RegistrationException;
import dev.rollcall.client.Rollcall;
import dev.rollcall.client.RollcallBuilder;
import dev.rollcall.client.Subscription;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests registrations and subscriptions of {@link Rollcall} with agent processes. */
class JavaLibraryIT {
    private static final Duration SHORT_TTL = Duration.ofSeconds(2);

    /** For instances that must not expire while their process runs, even on a busy machine. */
    private static final Duration SAFE_TTL = Duration.ofSeconds(8);

    @TempDir
    @SuppressWarnings("NullAway.Init")
    static Path directory;

    @SuppressWarnings("NullAway.Init")
    private static AgentProcess agent;

    private final Rollcall client = options(agent).zone("eu-1").build();

    /** A service in a JVM of its own. Arguments: the agent, the name, and whether to close the client or to stay. */
    static final class Service {
        private Service() {}

        public static void main(String[] args) throws IOException {
            Rollcall rollcall = Rollcall.builder().agents(args[0]).build();
            rollcall.register(instance(args[1]).withTtl(SAFE_TTL));
            CompletableFuture<Boolean> called = new CompletableFuture<>();
            rollcall.subscribe(args[1], endpoints -> {
                called.complete(true);
                new CompletableFuture<>().join();
            });
            called.join();
            System.out.println("registered");
            if (args[2].equals("close")) {
                rollcall.close();
            } else {
                System.in.read();
            }
        }
    }

    @BeforeAll
    static void start() {
        agent = AgentProcess.singleVoter("shared", directory);
        agent.start();
        new AgentMonitor(agent.clientPort()).awaitReady();
    }

    @AfterAll
    static void stop() {
        agent.close();
    }

    @AfterEach
    void close() {
        client.close();
    }

    @Test
    void registersAllAttributesAndDrainsOnClose() throws Exception {
        Subscription web = client.subscribe("web", endpoints -> {});
        assertEquals(List.of(), web.endpoints());
        Registration plain = client.register(instance("web"));
        Duration drainDelay = Duration.ofSeconds(1);
        Registration full = client.register(Instance.of("web", 8080)
                .withAddress("127.0.0.2")
                .withZone("eu-2")
                .withWeight(5)
                .withTags("blue", "v2")
                .withMeta(Map.of("version", "7"))
                .withDrainDelay(drainDelay));
        assertEquals(Optional.empty(), full.problem());
        assertThrows(IllegalStateException.class, () -> client.register(instance("web")));
        Await.until("the subscriber has both", () -> web.endpoints().size() == 2);
        assertEquals(
                List.of("127.0.0.2:8080 eu-2 5 [blue, v2] {version=7}", "127.0.0.1:8080 eu-1 100 [] {}"),
                web.endpoints().stream().map(JavaLibraryIT::describe).toList());

        long closingNanos = System.nanoTime();
        Thread.currentThread().interrupt();
        full.close();
        assertTrue(Thread.interrupted());
        assertTrue(System.nanoTime() - closingNanos >= drainDelay.toNanos(), "close waits for the drain delay");
        Await.until("the subscriber has only the other", () -> web.endpoints().size() == 1);

        plain.close();
        assertEquals(List.of(), statuses(agent, "web"));
        client.register(instance("web").withWeight(300));
        Await.until("the ID is in use again", () -> web.endpoints().get(0).weight() == 300);
        client.close();
        assertEquals(List.of(), statuses(agent, "web"));
    }

    @Test
    void worseOfReportAndSupplierCounts() throws Exception {
        AtomicReference<Supplier<Health>> supplier = new AtomicReference<>(() -> Health.critical("cold"));
        Registration registration = client.register(instance("db")
                .withTtl(SHORT_TTL)
                .withHealth(() -> Objects.requireNonNull(supplier.get()).get()));
        assertEquals(List.of("critical"), statuses(agent, "db"));
        awaitHealth("db", "critical", "cold");

        supplier.set(Health::passing);
        awaitHealth("db", "passing", "");
        registration.report(Health.warning("disk 91 % \"full\""));
        awaitHealth("db", "warning", "disk 91 % \"full\"");
        supplier.set(() -> {
            throw new IllegalStateException("no pool");
        });
        awaitHealth("db", "critical", "the health supplier has failed: java.lang.IllegalStateException: no pool");

        supplier.set(Health::passing);
        registration.report(Health.passing());
        awaitHealth("db", "passing", "");
    }

    @Test
    void onlyKilledInstancesExpire() throws Exception {
        client.register(instance("sick").withTtl(SAFE_TTL)).report(Health.critical("no database"));
        awaitHealth("sick", "critical", "no database");
        AtomicBoolean blocks = new AtomicBoolean();
        Registration blocked =
                client.register(instance("blocked").withTtl(SHORT_TTL).withHealth(() -> {
                    return blocks.get() ? new CompletableFuture<Health>().join() : Health.passing();
                }));
        blocks.set(true);
        try (Program service = Program.start(service("killed", "stay"))) {
            service.await("registered");
            assertEquals(List.of("passing"), statuses(agent, "killed"));
            service.signal("KILL");
        }
        // The limit is below the minute after which the agent removes any other critical instance.
        Await.until(
                "the killed instance is gone",
                50,
                () -> statuses(agent, "killed").isEmpty());
        awaitHealth("blocked", "critical", "the health supplier has not returned in time");
        blocked.close();

        assertEquals(List.of("critical"), statuses(agent, "sick"));
        assertFalse(agent.log().lines().anyMatch(line -> line.matches(".*sick.*critical for too long.*")), agent::log);
    }

    @Test
    void jvmEndsAfterCloseDespiteABlockedCallback() throws Exception {
        try (Program service = Program.start(service("brief", "close"))) {
            service.await("registered");
            Await.until(
                    "the JVM has ended", () -> ProcessHandle.of(service.pid()).isEmpty());
        }
        assertEquals(List.of(), statuses(agent, "brief"));
    }

    @Test
    void registersWhenTheAgentStartsAndAfterItHasLostItsData() throws Exception {
        try (AgentProcess late = AgentProcess.singleVoter("late", directory);
                Rollcall early = options(late).build()) {
            Registration registration = early.register(instance("web").withTtl(SHORT_TTL));
            registration.report(Health.warning("slow"));
            assertFalse(registration.problem().orElseThrow().isRefusal());
            Instance invalid = instance("other").withTtl(SHORT_TTL).withZone("z".repeat(513));
            Registration refused = early.register(invalid);

            late.start();
            Await.until("it is registered", () -> statuses(late, "web").equals(List.of("warning")));
            Await.until("the problem has ended", () -> registration.problem().isEmpty());
            Await.until(
                    "the refusal is known",
                    () -> refused.problem().orElseThrow().isRefusal());
            refused.close();
            assertRefused(400, "zone", early, invalid);

            late.kill();
            Files.move(directory.resolve("late"), directory.resolve("lost"));
            late.start();
            Await.until("it is registered again", () -> statuses(late, "web").equals(List.of("warning")));

            late.kill();
            Await.until("a heartbeat fails", () -> registration.problem().isPresent());
            CompletableFuture<Void> closed = CompletableFuture.runAsync(registration::close);
            Await.until("close returns without an agent", closed::isDone);
            closed.join();
        }
    }

    @Test
    void usesTlsAndTokensAndReportsRefusals() throws Exception {
        Path certs = directory.resolve("certs");
        command("certs", "init", "--hosts=127.0.0.1", "--directory=" + certs);
        try (AgentProcess secure = AgentProcess.singleVoter("secure", directory)) {
            String url = "https://127.0.0.1:" + secure.clientPort();
            secure.withArguments(
                            "--listen-client-urls=" + url,
                            "--advertise-client-urls=" + url,
                            "--cert-file=" + certs.resolve("server.crt"),
                            "--key-file=" + certs.resolve("server.key"),
                            "--anonymous-hosts=none",
                            "--require-read-permission",
                            "--quota-backend-bytes=1048576")
                    .start();
            Await.until("the agent is ready", () -> secure.log().contains("ready to serve"));
            String endpoints = "--endpoints=" + url;
            String ca = "--cacert=" + certs.resolve("ca.crt");
            command("auth", "init", endpoints, ca, "--directory=" + directory);
            command("auth", "grant-service", "web", endpoints, ca, "--directory=" + directory);
            String password = "--password-file=" + directory.resolve("root.password");
            String token = command("token", "create", "web", endpoints, ca, "--user=root", password);

            RollcallBuilder trusting = Rollcall.builder()
                    .agents(url)
                    .caFile(certs.resolve("ca.crt"))
                    .firstListTimeout(Duration.ofMinutes(1));
            try (Rollcall distrusting = Rollcall.builder().agents(url).build();
                    Rollcall anonymous = trusting.build();
                    Rollcall web = trusting.token(token).build()) {
                assertRefused(0, "check the CA file", distrusting, instance("web"));
                assertRefused(401, "set a token", anonymous, instance("web"));
                assertRefused(403, "Permission denied", web, instance("db"));
                assertEquals(Optional.empty(), web.register(instance("web")).problem());
                assertEquals(1, web.subscribe("web", list -> {}).endpoints().size());

                String[] tags = IntStream.range(0, 200)
                        .mapToObj(tag -> tag + "t".repeat(200))
                        .toArray(String[]::new);
                assertRefused(503, "share of the store", () -> {
                    for (int port = 1; port <= 200; port++) {
                        web.register(Instance.of("web", port)
                                .withDrainDelay(Duration.ZERO)
                                .withTags(tags));
                    }
                });
            }
        }
    }

    private static RollcallBuilder options(AgentProcess process) {
        return Rollcall.builder().agents("127.0.0.1:" + process.clientPort()).firstListTimeout(Duration.ofMinutes(1));
    }

    private static Instance instance(String service) {
        return Instance.of(service, 8080).withDrainDelay(Duration.ZERO);
    }

    private static List<String> service(String name, String end) {
        return List.of(
                AgentProcess.javaProgram(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Service.class.getName(),
                "127.0.0.1:" + agent.clientPort(),
                name,
                end);
    }

    private static String describe(Endpoint e) {
        return e.address() + ":" + e.port() + " " + e.zone() + " " + e.weight() + " " + e.tags() + " " + e.meta();
    }

    /** Returns the status of each instance, whether it gets traffic or not. */
    private static List<String> statuses(AgentProcess process, String service) throws Exception {
        JsonArray instances =
                get(process, "/v1/services/" + service + "?all=true").getJsonArray("instances");
        return instances.stream()
                .map(each -> ((JsonObject) each).getString("status"))
                .toList();
    }

    private static void awaitHealth(String service, String status, String text) {
        Await.until(service + " is " + status + ": " + text, () -> {
            JsonObject check = get(agent, "/v1/agent/checks").getJsonObject("health:" + service + "-8080");
            return check.getString("Output").equals(text)
                    && statuses(agent, service).equals(List.of(status));
        });
    }

    private static JsonObject get(AgentProcess process, String path) throws Exception {
        return new JsonObject(new AgentMonitor(process.clientPort()).get(path).body());
    }

    private static void assertRefused(int status, String text, Rollcall client, Instance instance) {
        assertRefused(status, text, () -> client.register(instance));
    }

    private static void assertRefused(int status, String text, Runnable registration) {
        RegistrationException refusal = assertThrows(RegistrationException.class, registration::run);
        assertEquals(status, refusal.httpStatus(), refusal::getMessage);
        assertTrue(String.valueOf(refusal.getMessage()).contains(text), refusal::getMessage);
    }

    private static String command(String... words) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(output, true, StandardCharsets.UTF_8);
        assertEquals(0, TestCommands.run(List.of(words), Map.of(), out, System.err));
        return output.toString(StandardCharsets.UTF_8);
    }
}
