package dev.rollcall.agent.testing.it.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.ClientOptions;
import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.storeclient.Upstream;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.NativeErrors;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.agent.transport.tls.TlsCredentials;
import dev.rollcall.agent.transport.tls.TlsSettings;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three voters with the certificates of {@code rollcall certs init}, which all clients and members have to present. */
@LongTest
class SecureClusterIT {
    private static final int MEMBERS = 3;
    private static final int WRITES_PER_CONNECTION = 20;

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    private final Vertx vertx = Vertx.vertx();
    private final List<Integer> ports = TestCluster.ports(MEMBERS * 2);
    private final List<AgentProcess> agents = new ArrayList<>();
    private final Queue<String> failures = new ConcurrentLinkedQueue<>();
    private final Queue<String> written = new ConcurrentLinkedQueue<>();
    private volatile boolean stopped;

    @BeforeEach
    void start() throws Exception {
        Program.assume("curl");
        createCertificates("certs");
        String initial = String.join(
                ",",
                IntStream.range(0, MEMBERS)
                        .mapToObj(i -> "n" + i + "=https://127.0.0.1:" + ports.get(MEMBERS + i))
                        .toList());
        for (int i = 0; i < MEMBERS; i++) {
            agents.add(new AgentProcess(
                    "n" + i,
                    directory,
                    List.of(
                            "--name=n" + i,
                            "--data-dir=" + directory.resolve("n" + i),
                            "--listen-client-urls=" + url(i),
                            "--initial-cluster=" + initial,
                            "--certs-dir=" + directory.resolve("certs"))));
        }
        agents.forEach(AgentProcess::start);
        for (int i = 0; i < MEMBERS; i++) {
            awaitReady(i);
        }
    }

    @AfterEach
    void stop() {
        stopped = true;
        agents.forEach(AgentProcess::close);
        Await.value(vertx.close());
    }

    private String url(int member) {
        return "https://127.0.0.1:" + ports.get(member);
    }

    private String urls() {
        return url(0) + "," + url(1) + "," + url(2);
    }

    private void createCertificates(String name) throws Exception {
        List<String> init = new ArrayList<>(AgentProcess.rollcall());
        init.addAll(List.of(
                "certs",
                "init",
                "--hosts",
                "127.0.0.1",
                "--directory",
                directory.resolve(name).toString()));
        assertEquals(0, run(init).exit());
    }

    private record Result(int exit, String output) {}

    private static Result run(List<String> command) throws Exception {
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().put("ETCDCTL_API", "3");
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        NativeErrors.scan(command, output);
        return new Result(process.waitFor(), output);
    }

    private Result curl(int member, String path, String... options) throws Exception {
        List<String> command = new ArrayList<>(List.of("curl", "-sS", "-m", "5", url(member) + path));
        command.addAll(List.of("--cacert", file("certs", "ca.crt")));
        command.addAll(List.of(options));
        return run(command);
    }

    private String file(String of, String name) {
        return directory.resolve(of).resolve(name).toString();
    }

    private String[] certificate(String of) {
        return new String[] {"--cert", file(of, "client-root.crt"), "--key", file(of, "client-root.key")};
    }

    private void awaitReady(int member) {
        agents.get(member)
                .await(
                        "is ready",
                        () -> curl(member, "/readyz", certificate("certs"))
                                .output()
                                .startsWith("ok"));
    }

    @Test
    void servesEtcdctlAndCurlWithCertificatesOnly() throws Exception {
        Program.assume("etcdctl");
        List<String> etcdctl = new ArrayList<>(
                List.of("etcdctl", "--endpoints", urls(), "--cacert", file("certs", "ca.crt"), "put", "k", "v"));
        assertNotEquals(0, run(etcdctl).exit());
        etcdctl.addAll(List.of(certificate("certs")));
        assertEquals("OK\n", run(etcdctl).output());
        assertTrue(curl(0, "/version", certificate("certs")).output().contains("etcdserver"));
        assertNotEquals(0, curl(0, "/version").exit());
        assertNotEquals(
                0,
                run(List.of("curl", "-sS", "-m", "5", "http://127.0.0.1:" + ports.get(0) + "/version"))
                        .exit());
    }

    /** The usual order: trust the old and new authorities, replace the certificates, trust the new ones only. */
    @Test
    void replacesItsAuthoritiesWhileClientsWrite() throws Exception {
        TlsCredentials credentials = TlsCredentials.of(
                "writers",
                new TlsSettings(
                        new TlsSettings.Files(
                                null,
                                new TlsSettings.KeyFiles(
                                        file("certs", "client-root.crt"), file("certs", "client-root.key")),
                                file("certs", "ca.crt"),
                                null),
                        TlsSettings.Verification.OF_SERVERS,
                        TlsSettings.Protocols.DEFAULT));
        List<Thread> writers = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            String name = "w" + i;
            writers.add(new Thread(() -> write(name, credentials), name));
        }
        writers.forEach(Thread::start);
        Files.copy(Path.of(file("certs", "client-root.crt")), Path.of(file("certs", "old.crt")));
        Files.copy(Path.of(file("certs", "client-root.key")), Path.of(file("certs", "old.key")));
        createCertificates("next");

        List<String> authorities = List.of("ca.crt", "peer-ca.crt");
        for (String name : authorities) {
            replace(
                    name,
                    Files.readString(Path.of(file("certs", name))) + Files.readString(Path.of(file("next", name))));
        }
        credentials.refresh();
        for (int i = 0; i < MEMBERS; i++) {
            int member = i;
            Await.until(
                    "n" + i + " trusts the new authority",
                    () -> curl(member, "/version", certificate("next")).exit() == 0);
        }
        for (String name : List.of("server", "peer", "client-root")) {
            for (String type : List.of(".crt", ".key")) {
                replace(name + type, Files.readString(Path.of(file("next", name + type))));
            }
        }
        credentials.refresh();
        for (int i = 0; i < MEMBERS; i++) {
            int member = i;
            Await.until(
                    "n" + i + " has its new certificate",
                    () -> run(Stream.concat(
                                                    Stream.of("curl", "-sS", "-m", "5", url(member) + "/version"),
                                                    Stream.concat(
                                                            Stream.of("--cacert", file("next", "ca.crt")),
                                                            Stream.of(certificate("next"))))
                                            .toList())
                                    .exit()
                            == 0);
        }
        for (String name : authorities) {
            replace(name, Files.readString(Path.of(file("next", name))));
        }
        credentials.refresh();
        for (int i = 0; i < MEMBERS; i++) {
            int member = i;
            Await.until(
                    "n" + i + " refuses the old authority",
                    () -> curl(
                                            member,
                                            "/version",
                                            "--cert",
                                            file("certs", "old.crt"),
                                            "--key",
                                            file("certs", "old.key"))
                                    .exit()
                            != 0);
        }
        int before = written.size();
        Await.until("the clients write", () -> written.size() > before + 3 * WRITES_PER_CONNECTION);
        stopped = true;
        for (Thread writer : writers) {
            writer.join();
        }
        assertEquals(List.of(), List.copyOf(failures));

        // Members connect to each other again only after a restart or a lost connection.
        assertEquals(0, agents.get(0).terminate());
        agents.get(0).start();
        awaitReady(0);
        Upstream upstream = upstream(credentials, 1);
        assertEquals(
                written.size(),
                Await.value(new EtcdClient(vertx, upstream).list("w")).pairs().size());
    }

    private void replace(String name, String content) throws IOException {
        Path file = Files.writeString(directory.resolve("replacement"), content);
        Files.move(file, Path.of(file("certs", name)), StandardCopyOption.ATOMIC_MOVE);
    }

    private Upstream upstream(TlsCredentials credentials, long seed) {
        return new Upstream(
                vertx, StoreEndpoint.parseList(urls()), ClientOptions.DEFAULT.withTls(credentials), new Random(seed));
    }

    /** Writes keys, always with few writes on a connection, until the test ends. */
    private void write(String name, TlsCredentials credentials) {
        int next = 0;
        while (!stopped) {
            Upstream upstream = upstream(credentials, next);
            EtcdClient client = new EtcdClient(vertx, upstream);
            for (int i = 0; i < WRITES_PER_CONNECTION && !stopped; i++) {
                String key = name + "-" + next++;
                try {
                    client.put(key, "v")
                            .toCompletionStage()
                            .toCompletableFuture()
                            .get(20, TimeUnit.SECONDS);
                    written.add(key);
                } catch (Exception e) {
                    failures.add(key + ": " + e);
                }
            }
            Await.value(upstream.close());
        }
    }
}
