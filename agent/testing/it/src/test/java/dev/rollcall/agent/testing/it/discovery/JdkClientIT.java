package dev.rollcall.agent.testing.it.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.agent.testing.it.TestCommands;
import dev.rollcall.client.Endpoint;
import dev.rollcall.client.Health;
import dev.rollcall.client.Instance;
import dev.rollcall.client.NoEndpointsException;
import dev.rollcall.client.Registration;
import dev.rollcall.client.RegistrationException;
import dev.rollcall.client.Rollcall;
import dev.rollcall.client.RollcallBuilder;
import dev.rollcall.client.Subscription;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.client.syntax.Authority;
import dev.rollcall.client.wire.EventStream;
import dev.rollcall.client.wire.HttpAgent;
import java.io.File;
import java.io.IOException;
import java.io.StringWriter;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.openssl.jcajce.JcaPKCS8Generator;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@link Rollcall} with agent processes. {@link JavaLibraryIT} tests its registrations, through the adapter. */
class JdkClientIT {
    @TempDir
    @SuppressWarnings("NullAway.Init")
    static Path directory;

    @SuppressWarnings("NullAway.Init")
    private static AgentProcess agent;

    private final Rollcall client = builder(address(agent)).build();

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
    void picksByWeightZoneTargetAndSplit() {
        Subscription web = client.subscribe("web");
        assertThrows(NoEndpointsException.class, web::pick);
        client.register(instance("web", 1).withZone("a").withWeight(300));
        client.register(instance("web", 2).withZone("b").withTags("canary").withPort("grpc", 9));
        Await.until("both have arrived", () -> web.endpoints().size() == 2);

        assertEquals(Map.of(1, 75L, 2, 25L), picks(web));
        assertEquals(Map.of(9, 100L), picks(client.subscribe("canary.web:grpc")));
        try (Rollcall inZone = builder(address(agent)).zone("a").build()) {
            assertEquals(Map.of(1, 100L), picks(inZone.subscribe("web")));
        }

        List<String> split = List.of("split", "web", "canary=10", "--endpoints=" + address(agent));
        assertEquals(0, TestCommands.run(split, Map.of(), System.out, System.err));
        Await.until("the split applies", () -> picks(web).equals(Map.of(1, 90L, 2, 10L)));
    }

    @Test
    void followsTheNamesOfServices() {
        List<List<String>> seen = new CopyOnWriteArrayList<>();
        client.onServicesChanged(() -> seen.add(client.services().join()));
        Map<String, String> meta = Map.of("owner", "Zoë \"日本\" \\");
        Registration registration =
                client.register(instance("Order_Service.v2", 1).withMeta(meta));
        Await.until("the name is known", () -> seen.get(seen.size() - 1).contains("Order_Service.v2"));
        Await.until(
                "its metadata is unchanged",
                () -> client.lookup("Order_Service.v2").join().get(0).meta().equals(meta));

        registration.close();
        Await.until("the name is gone", () -> !seen.get(seen.size() - 1).contains("Order_Service.v2"));
    }

    @Test
    void lookupsOfUnknownNamesDisplaceNoServiceAndLeaveNoStream() {
        client.register(instance("kept", 1));
        try (Rollcall small = builder(address(agent)).maxTargets(2).build()) {
            Await.until("it has arrived", () -> !small.lookup("kept").join().isEmpty());
            List<Endpoint> kept = small.lookup("kept").join();
            for (int i = 0; i < 50; i++) {
                assertEquals(List.of(), small.lookup("unknown-" + i).join());
            }
            assertSame(kept, small.lookup("KEPT").getNow(List.of()));
        }
        AgentMonitor monitor = new AgentMonitor(agent.clientPort());
        client.close();
        Await.until(
                "all streams are closed", () -> monitor.get("/metrics").body().contains("\nrollcall_event_streams 0"));
    }

    @Test
    void explainsWhyThereIsNoList() {
        try (Rollcall impatient =
                builder(address(agent)).firstListTimeout(Duration.ofSeconds(1)).build()) {
            Subscription wrong = impatient.subscribe("web?port=a&port=b");
            Await.until(
                    "the reason is known",
                    () -> assertThrows(NoEndpointsException.class, wrong::pick)
                            .toString()
                            .contains("status 400"));
            Await.until(
                    "lookups fail at once",
                    () -> impatient.lookup("web?port=a&port=b").isCompletedExceptionally());
        }
    }

    @Test
    void leavesASuspendedAgentAndStartsFromTheCache() throws Exception {
        client.register(instance("db", 1));
        Path cache = directory.resolve("cache");
        // Like a suspended agent, this socket accepts connections and never responds.
        try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            String suspended = "127.0.0.1:" + silent.getLocalPort();
            try (Rollcall first = builder(suspended, "http://" + address(agent))
                    .cacheDirectory(cache)
                    .build()) {
                Await.until(
                        "the second agent is used",
                        () -> first.lookup("db").join().size() == 1);
            }
            try (Rollcall second =
                    Rollcall.builder().agents(suspended).cacheDirectory(cache).build()) {
                Await.until(
                        "the cache is used", () -> second.lookup("db").join().size() == 1);
            }
        }
    }

    /** Registers an instance at the agent of its argument, and prints what it picks. */
    static final class Application {
        private Application() {}

        public static void main(String[] args) {
            try (Rollcall rollcall = Rollcall.builder().agents(args[0]).build()) {
                rollcall.register(Instance.of("bare", 7).withDrainDelay(Duration.ZERO));
                CompletableFuture<Endpoint> first = new CompletableFuture<>();
                rollcall.subscribe("bare", list -> list.forEach(first::complete));
                System.out.println("found " + first.join().authority());
            }
        }
    }

    @Test
    void runsWithoutLibrariesBesideAProxyAndWithAnUnderscoreInTheHost() throws Exception {
        Path hosts = Files.writeString(directory.resolve("hosts"), "127.0.0.1 my_agent_1\n");
        String classPath = Stream.of(Rollcall.class, Authority.class, Application.class)
                .map(type -> Path.of(URI.create(type.getProtectionDomain()
                                .getCodeSource()
                                .getLocation()
                                .toString()))
                        .toString())
                .collect(Collectors.joining(File.pathSeparator));
        try (Program program = Program.start(List.of(
                AgentProcess.javaProgram(),
                "-XX:TieredStopAtLevel=1",
                "-Djdk.net.hosts.file=" + hosts,
                "-Dhttp.proxyHost=proxy.invalid",
                "-Dhttp.nonProxyHosts=",
                "-cp",
                classPath,
                Application.class.getName(),
                "my_agent_1:" + agent.clientPort()))) {
            program.await("found 127.0.0.1:7");
        }
    }

    @Test
    void presentsEachFormOfKeyAndReadsReplacedFiles() throws Exception {
        Path certificates =
                Path.of("../../../registry/core/src/test/resources/tls").toAbsolutePath();
        Path server = certificates.resolve("valid.pem");
        List<String> identities = new ArrayList<>();
        StringBuilder trusted = new StringBuilder();
        for (String algorithm : List.of("RSA", "EC")) {
            KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
            generator.initialize(algorithm.equals("EC") ? 256 : 2_048);
            KeyPair pair = generator.generateKeyPair();
            String certificate = selfSigned(pair);
            trusted.append(certificate);
            identities.add(certificate + pem(pair.getPrivate()));
            identities.add((pem(new JcaPKCS8Generator(pair.getPrivate(), null)) + certificate).replace("\n", "\r\n"));
        }
        try (AgentProcess secure = AgentProcess.singleVoter("secure", directory)) {
            String url = "https://" + address(secure);
            secure.withArguments(
                            "--listen-client-urls=" + url,
                            "--advertise-client-urls=" + url,
                            "--cert-file=" + server,
                            "--key-file=" + server,
                            "--client-cert-auth",
                            "--trusted-ca-file=" + Files.writeString(directory.resolve("trusted.pem"), trusted))
                    .start();
            Await.until("the agent is ready", () -> secure.log().contains("ready to serve"));

            for (String identity : identities) {
                Path own = Files.writeString(directory.resolve("own.pem"), "\uFEFF" + identity.replace("\n", "\r\n"));
                Path ca = Files.write(
                        directory.resolve("ca.pem"), Files.readAllBytes(certificates.resolve("other-ca.pem")));
                try (Rollcall rollcall =
                        builder(url).caFile(ca).certificate(own, own).build()) {
                    assertThrows(RegistrationException.class, () -> rollcall.register(instance("web", 1)));
                    Files.write(ca, Files.readAllBytes(certificates.resolve("ca.pem")));
                    assertEquals(List.of(), rollcall.lookup("none").join());
                }
            }
            try (Rollcall rollcall =
                    builder(url).caFile(directory.resolve("missing.pem")).build()) {
                String refusal = assertThrows(RegistrationException.class, () -> rollcall.register(instance("web", 1)))
                        .toString();
                assertTrue(refusal.contains("missing.pem does not exist"), refusal);
                Files.writeString(directory.resolve("missing.pem"), trusted, StandardCharsets.UTF_16);
                refusal = assertThrows(RegistrationException.class, () -> rollcall.register(instance("web", 1)))
                        .toString();
                assertTrue(refusal.contains("convert it from UTF-16"), refusal);
            }
        }
    }

    private static String selfSigned(KeyPair pair) throws Exception {
        String algorithm = pair.getPublic().getAlgorithm();
        X500Name name = new X500Name("CN=" + algorithm);
        Instant now = Instant.now();
        return pem(new JcaX509v3CertificateBuilder(
                        name,
                        BigInteger.ONE,
                        Date.from(now.minusSeconds(60)),
                        Date.from(now.plusSeconds(3_000)),
                        name,
                        pair.getPublic())
                .build(new JcaContentSignerBuilder("SHA256with" + algorithm.replace("EC", "ECDSA"))
                        .build(pair.getPrivate())));
    }

    private static String pem(Object content) throws IOException {
        StringWriter text = new StringWriter();
        try (JcaPEMWriter writer = new JcaPEMWriter(text)) {
            writer.writeObject(content);
        }
        return text.toString();
    }

    private static Map<Integer, Long> picks(Subscription subscription) {
        return Stream.generate(subscription::pick)
                .limit(100)
                .collect(Collectors.groupingBy(Endpoint::port, Collectors.counting()));
    }

    private static Instance instance(String service, int port) {
        return Instance.of(service, port).withDrainDelay(Duration.ZERO);
    }

    private static RollcallBuilder builder(String... agents) {
        return Rollcall.builder().agents(agents).firstListTimeout(Duration.ofSeconds(30));
    }

    private static String address(AgentProcess process) {
        return "127.0.0.1:" + process.clientPort();
    }

    private static AgentProcess clientAgent(String name, int port) {
        return new AgentProcess(
                name,
                directory,
                List.of(
                        "--name=" + name,
                        "--join=" + address(agent),
                        "--data-dir=" + directory.resolve(name),
                        "--listen-client-urls=http://127.0.0.1:" + port));
    }

    @Test
    void anInstanceWithItsOwnAddressMovesToTheNextAgentWithItsOverride() {
        List<Integer> ports = TestCluster.ports(2);
        try (AgentProcess first = clientAgent("first", ports.get(0));
                AgentProcess second = clientAgent("second", ports.get(1));
                Rollcall both = Rollcall.builder()
                        .agents("127.0.0.1:" + ports.get(0), "127.0.0.1:" + ports.get(1))
                        .build()) {
            first.start();
            new AgentMonitor(ports.get(0)).awaitReady();
            Registration registration =
                    both.register(instance("moving", 1).withAddress("127.0.0.9").withTtl(Duration.ofHours(1)));
            Subscription moving = client.subscribe("moving");
            Await.until("it is listed", () -> moving.endpoints().size() == 1);
            String id = moving.pick().id();
            assertEquals(
                    0,
                    TestCommands.run(
                            List.of("set", "moving/" + id, "--weight=7", "--for=1h", "--endpoints=" + address(agent)),
                            Map.of(),
                            System.out,
                            System.err));
            // The second report shows that the response to the first has arrived.
            for (Health health : List.of(Health.warning(""), Health.passing())) {
                registration.report(health);
                Await.until(
                        "the report has arrived",
                        () -> moving.pick()
                                .status()
                                .equalsIgnoreCase(health.level().name()));
            }
            first.kill();
            // Any sooner, and a late response of the first agent would move the instance too early.
            second.start();
            Await.until("it has moved", () -> !moving.pick().id().equals(id));
            moving.endpoints().forEach(endpoint -> assertEquals(7, endpoint.weight()));
        }
    }

    @Test
    void aStreamOutlastsTheTimeoutOfItsRequest() throws Exception {
        CompletableFuture<String> outcome = new CompletableFuture<>();
        Runnable cancel = new HttpAgent(
                        new Authority("127.0.0.1", agent.clientPort()), null, null, Duration.ofSeconds(7))
                .open("/v1/services/quiet", new EventStream.Sink() {
                    @Override
                    public CompletableFuture<?> received(byte[] bytes) {
                        return CompletableFuture.completedFuture(
                                new String(bytes, StandardCharsets.UTF_8).equals(":\n\n")
                                        && outcome.complete("heartbeat"));
                    }

                    @Override
                    public void ended(String reason) {
                        outcome.complete(reason);
                    }
                });
        assertEquals("heartbeat", outcome.get(2, TimeUnit.MINUTES));
        cancel.run();
    }
}
