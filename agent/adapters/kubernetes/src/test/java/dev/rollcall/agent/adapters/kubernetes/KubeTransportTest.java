package dev.rollcall.agent.adapters.kubernetes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import dev.rollcall.client.fixture.Await;
import io.fabric8.kubernetes.client.RequestConfigBuilder;
import io.fabric8.kubernetes.client.http.HttpClient;
import io.fabric8.kubernetes.client.http.WebSocket;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.http.HttpClosedException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Sends requests to a server whose connections break. */
class KubeTransportTest {
    private static final int NEVER_SECONDS = 600;
    private static final byte[] HALF_A_RESPONSE =
            "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{".getBytes(StandardCharsets.US_ASCII);

    private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
    private final List<Throwable> unhandled = new CopyOnWriteArrayList<>();
    private final ServerSocket server = new ServerSocket(0, 10, InetAddress.getLoopbackAddress());

    KubeTransportTest() throws IOException {
        server.setSoTimeout(60_000);
        server.setReceiveBufferSize(4_096);
    }

    @AfterEach
    void close() throws IOException {
        server.close();
        Await.value(vertx.close());
    }

    @Test
    void connectionThatClosesDuringAWriteFailsOnlyItsRequest() throws IOException {
        try (HttpClient client = client(NEVER_SECONDS)) {
            // The second request ends after the event loop has handled all events of the first.
            for (int i = 0; i < 2; i++) {
                Future<?> response = post(client, 16 << 20); // more than the sockets hold
                try (Socket connection = acceptRequest()) {
                    connection.shutdownOutput();
                    assertInstanceOf(IOException.class, causeOf(response));
                }
            }
            RuntimeException other = new IllegalStateException("another defect");
            vertx.runOnContext(ignored -> {
                throw other;
            });
            Await.until("other exceptions are reported", () -> unhandled.contains(other));
            assertEquals(List.of(other), unhandled);
        }
    }

    @Test
    void responseThatIsCutOffFails() throws IOException {
        try (HttpClient client = client(NEVER_SECONDS)) {
            Future<?> response = post(client, 1);
            try (Socket connection = acceptRequest()) {
                connection.getOutputStream().write(HALF_A_RESPONSE);
                connection.shutdownOutput();
                assertInstanceOf(HttpClosedException.class, causeOf(response));
            }
        }
    }

    @Test
    void responseThatStallsFails() throws IOException {
        try (HttpClient client = client(1)) {
            Future<?> response = post(client, 1);
            try (Socket connection = acceptRequest()) {
                connection.getOutputStream().write(HALF_A_RESPONSE);
                Await.until("the request fails", response::failed);
            }
        }
    }

    @Test
    void watchWhoseHandshakeStallsFails() {
        try (HttpClient client = client(1)) {
            Future<?> watch = Future.fromCompletionStage(client.newWebSocketBuilder()
                    .uri(url())
                    .connectTimeout(1, TimeUnit.SECONDS)
                    .buildAsync(new WebSocket.Listener() {}));
            Await.until("the watch fails", watch::failed);
        }
    }

    private URI url() {
        return URI.create("http://127.0.0.1:" + server.getLocalPort() + "/");
    }

    private HttpClient client(int idleSeconds) {
        var withoutRetries =
                new RequestConfigBuilder().withRequestRetryBackoffLimit(0).build();
        return new KubeTransport(vertx, idleSeconds, unhandled::add)
                .newBuilder()
                .tag(withoutRetries)
                .build();
    }

    private Future<?> post(HttpClient client, int bytes) {
        var request = client.newHttpRequestBuilder()
                .uri(url())
                .timeout(30, TimeUnit.SECONDS)
                .post("application/json", new byte[bytes]);
        return Future.fromCompletionStage(client.sendAsync(request.build(), String.class));
    }

    /** Returns when a request has begun. */
    private Socket acceptRequest() throws IOException {
        Socket connection = server.accept();
        var unused = connection.getInputStream().read();
        return connection;
    }

    private static Throwable causeOf(Future<?> response) {
        Throwable failure = Await.failure(response);
        return failure instanceof CompletionException ? Objects.requireNonNull(failure.getCause()) : failure;
    }
}
