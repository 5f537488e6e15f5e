package dev.rollcall.agent.testing.it.startup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.SocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code --listen-client-urls} with {@code unix:///path} and {@code unixs:///path}. */
@LongTest
class UnixSocketIT {
    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    @Test
    void replacesSocketAfterKillAndDeletesItAfterStop() throws Exception {
        Path socket = directory.resolve("s");
        Vertx vertx = Vertx.vertx(new VertxOptions().setPreferNativeTransport(true));
        HttpClient http = vertx.createHttpClient();
        RequestOptions health = new RequestOptions()
                .setServer(SocketAddress.domainSocketAddress(socket.toString()))
                .setHost("localhost")
                .setURI("/health");
        try (AgentProcess agent = voter("unix://" + socket, "n1")) {
            agent.start();
            awaitHealthy(http, health);
            try (AgentProcess second = voter("unix://" + socket, "n2")) {
                second.start();
                assertEquals(1, second.awaitExit());
                assertTrue(second.log().contains("the socket is in use by another process"), second.log());
            }

            agent.kill();
            assertTrue(Files.exists(socket));
            agent.start();
            awaitHealthy(http, health);
            assertEquals(0, agent.terminate());
            assertFalse(Files.exists(socket));

            Files.writeString(socket, "a file");
            agent.start();
            assertEquals(1, agent.awaitExit());
            assertEquals("a file", Files.readString(socket));
        } finally {
            Await.value(vertx.close());
        }
    }

    @Test
    void servesTls() throws Exception {
        Path socket = directory.resolve("s");
        Vertx vertx = Vertx.vertx(new VertxOptions().setPreferNativeTransport(true));
        HttpClient https = vertx.createHttpClient(
                new HttpClientOptions().setSsl(true).setTrustAll(true).setVerifyHost(false));
        RequestOptions health = new RequestOptions()
                .setServer(SocketAddress.domainSocketAddress(socket.toString()))
                .setHost("localhost")
                .setURI("/health");
        try (AgentProcess agent = voter("unixs://" + socket, "n1", "--auto-tls")) {
            agent.start();
            awaitHealthy(https, health);
        } finally {
            Await.value(vertx.close());
        }
    }

    private static void awaitHealthy(HttpClient http, RequestOptions health) {
        Await.until(
                "the agent is healthy",
                () -> Await.value(http.request(health)
                                .compose(request -> request.send())
                                .map(response -> response.statusCode()))
                        == 200);
    }

    private AgentProcess voter(String url, String name, String... flags) {
        List<String> all = new ArrayList<>(List.of(
                "--name=" + name,
                "--data-dir=" + directory.resolve(name),
                "--listen-client-urls=" + url,
                "--initial-advertise-peer-urls=http://127.0.0.1:"
                        + TestCluster.ports(1).get(0)));
        all.addAll(List.of(flags));
        return new AgentProcess(name, directory, all);
    }
}
