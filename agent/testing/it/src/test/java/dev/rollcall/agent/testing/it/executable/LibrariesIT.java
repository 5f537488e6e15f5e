package dev.rollcall.agent.testing.it.executable;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.NativeOnly;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Uses the options for which a library loads classes by name: algorithms, protocols and formats. */
@NativeOnly
class LibrariesIT {
    private final Path directory;
    private final Callers http = new Callers(null);

    LibrariesIT(@TempDir Path directory) {
        this.directory = directory;
    }

    @ParameterizedTest
    @CsvSource({"HS256, EC, 256", "RS256, RSA, 2048", "PS384, RSA, 2048", "ES384, EC, 384", "EdDSA, Ed25519, 255"})
    void signsAndVerifiesJsonWebTokens(String method, String algorithm, int bits) throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
        generator.initialize(bits);
        String encoded = Base64.getMimeEncoder()
                .encodeToString(generator.generateKeyPair().getPrivate().getEncoded());
        Path key = Files.writeString(
                directory.resolve("key"),
                "-----BEGIN %s-----\n%s\n-----END %1$s-----\n".formatted("PRIVATE KEY", encoded));
        try (AgentProcess agent = AgentProcess.singleVoter("n1", directory)) {
            int port = agent.clientPort();
            start(
                    agent,
                    http.listenUrls(port),
                    "--bcrypt-cost=4",
                    "--auth-token=jwt,sign-method=" + method + ",priv-key=" + key);
            http.addUser(Who.LOCAL, port, "root", "READWRITE");
            http.etcd(Who.LOCAL, port, "auth/enable", "{}");
            Who root = http.logIn(port, "root", "root");
            assertEquals(3, root.token().split("\\.", -1).length);
            assertEquals(
                    200, http.send(root, port, "POST /v3/auth/user/list {}").statusCode());
            assertEquals(
                    401,
                    http.send(Who.withToken(root.token() + "AAAA"), port, "POST /v3/auth/user/list {}")
                            .statusCode());
        }
    }

    @Test
    void passesEachKindOfCheck() {
        try (AgentProcess agent = AgentProcess.singleVoter("n1", directory)) {
            String plain = "://localhost:" + agent.clientPort();
            String secure = "://localhost:" + TestCluster.ports(1).get(0);
            Stream.of(
                            "tcp" + plain,
                            "http" + plain + "/livez",
                            "grpc" + plain,
                            "tls" + secure,
                            "https" + secure + "/livez",
                            "grpcs" + secure,
                            "exec:/bin/true")
                    .forEach(check -> agent.withArguments("--check=" + check));
            start(
                    agent,
                    "--listen-client-urls=https" + secure,
                    "--auto-tls",
                    "--enable-script-checks",
                    "--service=web",
                    "--service-port=1",
                    "--check-tls-verify=false",
                    "--check-interval=1s");
            Awaitility.await().atMost(Duration.ofSeconds(60)).untilAsserted(() -> {
                String checks = http.send(Who.LOCAL, agent.clientPort(), "GET /v1/agent/checks")
                        .body();
                assertEquals(
                        7,
                        Pattern.compile("\"passing\"").matcher(checks).results().count(),
                        checks);
            });
        }
    }

    @Test
    void readsAConfigurationFileAndLogsJson() throws IOException {
        List<Integer> ports = TestCluster.ports(2);
        Path log = directory.resolve("json.log");
        Path file = Files.writeString(directory.resolve("config.yaml"), """
                name: n1
                data-dir: %s
                listen-client-urls: http://127.0.0.1:%d
                initial-cluster: n1=http://127.0.0.1:%d
                log-format: json
                log-outputs: [stderr, %s]
                """.formatted(
                        directory.resolve("n1"), ports.get(0), ports.get(1), log));
        try (AgentProcess agent = new AgentProcess("n1", directory, List.of())) {
            start(agent, "--config-file=" + file);
            assertEquals(0, agent.terminate(), agent::log);
        }
        assertEquals("info", new JsonObject(Files.readAllLines(log).get(0)).getString("level"));
    }

    private static void start(AgentProcess agent, String... flags) {
        agent.withArguments(flags).start();
        Await.until("the agent is ready", () -> !agent.alive() || agent.log().contains("ready to serve"));
        assertTrue(agent.alive(), agent::log);
    }
}
