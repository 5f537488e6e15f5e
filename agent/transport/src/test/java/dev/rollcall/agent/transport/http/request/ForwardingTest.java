package dev.rollcall.agent.transport.http.request;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.rollcall.client.fixture.Await;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.ext.web.Router;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests a query whose agent moves to another member, as it does when its voter pauses. */
class ForwardingTest {
    private static final String OTHER_MEMBER = "127.0.0.2:1";

    private final Vertx vertx = Vertx.vertx();
    private final AtomicInteger checks = new AtomicInteger();
    private final Promise<HttpServerResponse> begun = Promise.promise();
    private volatile String member = "";

    @AfterEach
    void close() {
        Await.value(vertx.close());
    }

    @Test
    void responseThatHasBegunIsCompleted() throws IOException {
        try (InputStream body = query(this::begin)) {
            member = OTHER_MEMBER;
            Await.until("the agent has seen its move", () -> checks.get() > 1);
            Await.value(begun.future()).end("]");
            assertEquals("[]", text(body));
        }
    }

    @Test
    void responseThatStaysSilentIsCutOff() throws IOException {
        try (InputStream body = query(this::begin)) {
            member = OTHER_MEMBER;
            assertEquals(
                    "Premature EOF",
                    assertThrows(IOException.class, body::readAllBytes).getMessage());
        }
    }

    @Test
    void queryWithoutResponseIsAnsweredByTheAgent() throws IOException {
        try (InputStream body = query(request -> member = OTHER_MEMBER)) {
            assertEquals("own", text(body));
        }
    }

    private void begin(HttpServerRequest request) {
        request.response().setChunked(true).write("[");
        begun.complete(request.response());
    }

    /** Sends a blocking query, so that no timeout of the request ends it. */
    private InputStream query(Handler<HttpServerRequest> voter) throws IOException {
        member = "127.0.0.1:" + listen(voter);
        Forwarding forwarding = new Forwarding(new VoterClient(vertx, this::member, null, 1, () -> null));
        Router router = Router.router(vertx);
        router.get("/list")
                .handler(context ->
                        forwarding.handle(ApiRequest.of(context), false, revoke -> {}, () -> context.end("own")));
        URLConnection connection = URI.create("http://127.0.0.1:" + listen(router) + "/list?index=1")
                .toURL()
                .openConnection();
        connection.setReadTimeout(60_000);
        return connection.getInputStream();
    }

    private String member() {
        String current = member;
        if (current.equals(OTHER_MEMBER)) {
            checks.incrementAndGet();
        }
        return current;
    }

    private int listen(Handler<HttpServerRequest> handler) {
        return Await.value(vertx.createHttpServer().requestHandler(handler).listen(0, "127.0.0.1"))
                .actualPort();
    }

    private static String text(InputStream body) throws IOException {
        return new String(body.readAllBytes(), StandardCharsets.UTF_8);
    }
}
