package dev.rollcall.agent.transport.http.request;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.rollcall.agent.transport.http.LoggedLines;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.ext.web.Router;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ApiRequestTest {
    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void close() {
        Await.value(vertx.close());
    }

    @Test
    void logsWhyAResponseIsCutOffWithoutItsParameters() throws IOException {
        Router router = Router.router(vertx);
        router.get("/list").handler(context -> {
            ApiRequest request = ApiRequest.of(context);
            request.respond(() -> request.send(
                    () -> false,
                    stream -> context.response().headWritten()
                            ? Future.failedFuture("the store does not answer")
                            : stream.write(Buffer.buffer("["), false)));
        });
        int port = Await.value(vertx.createHttpServer().requestHandler(router).listen(0, "127.0.0.1"))
                .actualPort();
        URI uri = URI.create("http://127.0.0.1:" + port + "/list?token=secret");

        try (LoggedLines log = new LoggedLines(ApiRequest.class);
                InputStream body = uri.toURL().openStream()) {
            assertThrows(IOException.class, body::readAllBytes);
            Await.until("the reason is logged", () -> !log.lines().isEmpty());
            assertEquals(
                    List.of("HTTP API: the response to GET /list is cut off: the store does not answer"), log.lines());
        }
    }
}
