package dev.rollcall.agent.testing.it.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import io.etcd.jetcd.Auth;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.auth.Permission;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests authentication of an agent in its own process. */
public class AuthIT {
    public static final String ROOT_PASSWORD = "secret-of-root-7301";
    public static final String AGENT_PASSWORD = "secret-of-agent-4512";

    /** The agent registers its service as a user. Passwords and tokens appear neither in its log nor in its files. */
    @Test
    public void keepsSecretsAndUsersThroughARestart(@TempDir Path directory) throws Exception {
        Path password = Files.writeString(directory.resolve("password"), AGENT_PASSWORD + "\n");
        List<Integer> ports = TestCluster.ports(2);
        Path data = directory.resolve("data");
        try (AgentProcess agent = new AgentProcess(
                "n1",
                directory,
                List.of(
                        "--name=n1",
                        "--data-dir=" + data,
                        "--listen-client-urls=http://127.0.0.1:" + ports.get(0),
                        "--initial-cluster=n1=http://127.0.0.1:" + ports.get(1),
                        "--service=web",
                        "--service-port=" + ports.get(0),
                        "--agent-user=agents",
                        "--agent-password-file=" + password,
                        "--log-level=debug"))) {
            agent.start();
            AgentMonitor monitor = new AgentMonitor(ports.get(0));
            monitor.awaitReady();
            enable("http://127.0.0.1:" + ports.get(0));
            String token = login(ports.get(0));
            awaitService(monitor);

            agent.kill();
            agent.start();
            monitor.awaitReady();
            awaitService(monitor);
            login(ports.get(0));
            agent.kill();

            String secret = token.substring(0, token.indexOf('.'));
            for (String text : List.of(ROOT_PASSWORD, AGENT_PASSWORD, secret)) {
                assertFalse(agent.log().contains(text), "a secret is in the log");
                assertEquals(List.of(), filesWith(data, text), "files with a secret");
            }
        }
    }

    public static void enable(String url) throws Exception {
        try (Client client = Client.builder().endpoints(url).build()) {
            Auth auth = client.getAuthClient();
            get(auth.userAdd(bytes("root"), bytes(ROOT_PASSWORD)));
            get(auth.userGrantRole(bytes("root"), bytes("root")));
            get(auth.userAdd(bytes("agents"), bytes(AGENT_PASSWORD)));
            get(auth.roleAdd(bytes("agents")));
            get(auth.roleGrantPermission(
                    bytes("agents"), bytes("rollcall/"), bytes("rollcall0"), Permission.Type.READWRITE));
            get(auth.userGrantRole(bytes("agents"), bytes("agents")));
            get(auth.authEnable());
        }
    }

    private static String login(int port) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/v3/auth/authenticate"))
                .POST(HttpRequest.BodyPublishers.ofString(
                        "{\"name\": \"root\", \"password\": \"" + ROOT_PASSWORD + "\"}"))
                .build();
        String response = HttpClient.newHttpClient()
                .send(request, HttpResponse.BodyHandlers.ofString())
                .body();
        assertTrue(response.contains("\"token\":\""), response);
        return response.replaceFirst(".*\"token\":\"([^\"]+)\".*", "$1");
    }

    public static void awaitService(AgentMonitor monitor) {
        Await.until(
                "the service is registered",
                () -> monitor.get("/v1/services/web").body().contains("\"status\":\"passing\""));
    }

    private static List<String> filesWith(Path directory, String text) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(Files::isRegularFile)
                    .filter(file -> contains(file, text))
                    .map(Path::toString)
                    .toList();
        }
    }

    private static boolean contains(Path file, String text) {
        try {
            return Files.readString(file, StandardCharsets.ISO_8859_1).contains(text);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public static <T> T get(CompletableFuture<T> future) throws Exception {
        return future.get(60, TimeUnit.SECONDS);
    }

    public static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }
}
