package dev.rollcall.agent.testing.it.consul;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs Vault with Consul as its storage and its service registration: on two voters and on a client agent. */
@LongTest
class VaultIT {
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private final List<Vault> vaults = new ArrayList<>();
    private String token = "";

    private record Vault(Process process, int port) {}

    @AfterEach
    void stop() {
        vaults.forEach(vault -> vault.process().destroyForcibly().onExit().join());
    }

    @Test
    void initialisesUnsealsAndFailsOver(@TempDir Path directory) throws Exception {
        Program.assume("vault");
        try (TestCluster cluster = new TestCluster(directory)) {
            cluster.start();
            Vault first = start(directory, cluster.url(0));
            JsonObject keys =
                    new JsonObject(send(first, "PUT", "sys/init", "{\"secret_shares\":1,\"secret_threshold\":1}"));
            token = keys.getString("root_token");
            String key =
                    JsonObject.of("key", keys.getJsonArray("keys").getString(0)).encode();
            send(first, "PUT", "sys/unseal", key);
            awaitActive(cluster, first);
            send(first, "POST", "sys/mounts/secret", "{\"type\":\"kv\"}");
            send(first, "PUT", "secret/first", "{\"value\":\"1\"}");

            Vault second = start(directory, cluster.url(TestCluster.VOTERS));
            send(second, "PUT", "sys/unseal", key);
            Await.until(
                    "the standby is registered", () -> ports(cluster, "standby").equals(List.of(second.port())));
            // Its lock is free when its session has expired.
            first.process().destroyForcibly();
            awaitActive(cluster, second);
            assertEquals("1", secret(second, "first"));
            send(second, "PUT", "secret/second", "{\"value\":\"2\"}");

            Vault third = start(directory, cluster.url(1));
            send(third, "PUT", "sys/unseal", key);
            second.process().destroy();
            awaitActive(cluster, third);
            assertEquals("2", secret(third, "second"));
            send(third, "DELETE", "secret/first", "");
            assertEquals(JsonArray.of("second"), data(third, "secret?list=true").getJsonArray("keys"));
        }
    }

    private Vault start(Path directory, String agent) throws IOException {
        List<Integer> ports = TestCluster.ports(2);
        int port = ports.get(0);
        Path config = Files.writeString(directory.resolve(port + ".hcl"), """
                storage "consul" {
                  address = "%s"
                  session_ttl = "10s"
                }
                listener "tcp" {
                  address = "127.0.0.1:%d"
                  cluster_address = "127.0.0.1:%d"
                  tls_disable = true
                }
                api_addr = "http://127.0.0.1:%2$d"
                cluster_addr = "https://127.0.0.1:%3$d"
                disable_mlock = true
                """.formatted(agent, port, ports.get(1)));
        ProcessBuilder builder = new ProcessBuilder("vault", "server", "-config=" + config)
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve(port + ".log").toFile());
        builder.environment().keySet().removeIf(name -> name.startsWith("VAULT_") || name.startsWith("CONSUL_"));
        // Libraries of its plugins would ask the metadata services of clouds, and start a D-Bus daemon.
        builder.environment().put("SNOWFLAKE_DISABLE_PLATFORM_DETECTION", "true");
        builder.environment().put("AWS_EC2_METADATA_DISABLED", "true");
        builder.environment().put("DBUS_SESSION_BUS_ADDRESS", "/dev/null");
        Vault vault = new Vault(builder.start(), port);
        vaults.add(vault);
        Await.until(
                "Vault listens",
                () -> request(vault, "GET", "sys/seal-status", "").statusCode() == 200);
        return vault;
    }

    private void awaitActive(TestCluster cluster, Vault vault) {
        Await.until(
                "Vault is active, and the only one with that tag",
                120,
                () -> request(vault, "GET", "sys/health", "").statusCode() == 200
                        && ports(cluster, "active").equals(List.of(vault.port())));
    }

    /** Returns the ports of the Vaults with this tag whose TTL check passes. */
    private static List<Integer> ports(TestCluster cluster, String tag) throws IOException, InterruptedException {
        return new JsonArray(cluster.get(2, "/v1/health/service/vault?passing&tag=" + tag)
                        .body())
                .stream()
                        .map(entry ->
                                ((JsonObject) entry).getJsonObject("Service").getInteger("Port"))
                        .toList();
    }

    private String secret(Vault vault, String name) throws IOException, InterruptedException {
        return data(vault, "secret/" + name).getString("value");
    }

    private JsonObject data(Vault vault, String path) throws IOException, InterruptedException {
        return new JsonObject(send(vault, "GET", path, "")).getJsonObject("data");
    }

    private String send(Vault vault, String method, String path, String body) throws IOException, InterruptedException {
        HttpResponse<String> response = request(vault, method, path, body);
        assertTrue(response.statusCode() < 300, path + ": " + response.body());
        return response.body();
    }

    private HttpResponse<String> request(Vault vault, String method, String path, String body)
            throws IOException, InterruptedException {
        return HTTP.send(
                HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + vault.port() + "/v1/" + path))
                        .header("X-Vault-Token", token)
                        .timeout(Duration.ofSeconds(60))
                        .method(method, HttpRequest.BodyPublishers.ofString(body))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }
}
