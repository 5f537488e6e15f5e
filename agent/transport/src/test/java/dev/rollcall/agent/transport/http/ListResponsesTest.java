package dev.rollcall.agent.transport.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.client.fixture.Await;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServer;
import io.vertx.ext.web.Router;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ListResponsesTest {
    private static final String ELEMENT = "\"" + "x".repeat(1_000) + "\"";

    private final Vertx vertx = Vertx.vertx();
    private final Context context = vertx.getOrCreateContext();
    private final HttpClient client = vertx.createHttpClient();
    private final ListResponses lists = new ListResponses(1);
    private volatile int failingElement = -1;

    private final HttpServer server = server();

    private HttpServer server() {
        Router router = Router.router(vertx);
        router.get("/:count").handler(context -> {
            int count = Integer.parseInt(context.pathParam("count"));
            var format = new ListResponses.Format<Integer>("[", this::encode, "]");
            if (!lists.send(context, format.parts(IntStream.range(0, count).iterator()))) {
                context.response().setStatusCode(503).end();
            }
        });
        return Await.value(vertx.createHttpServer().requestHandler(router).listen(0, "127.0.0.1"));
    }

    private String encode(int number) {
        if (number == failingElement) {
            throw new IllegalStateException("cannot encode");
        }
        return ELEMENT;
    }

    @AfterEach
    void close() {
        Await.value(vertx.close());
    }

    /** All requests are made on one event loop: on another one, a body could arrive before its handler is set. */
    private Future<Buffer> get(int count) {
        Promise<Buffer> body = Promise.promise();
        context.runOnContext(ignored -> request(count).onComplete(body));
        return body.future();
    }

    private Future<Buffer> request(int count) {
        return client.request(HttpMethod.GET, server.actualPort(), "127.0.0.1", "/" + count)
                .compose(request -> request.send())
                .compose(response -> response.statusCode() == 200
                        ? response.body()
                        : Future.succeededFuture(Buffer.buffer(Integer.toString(response.statusCode()))));
    }

    @Test
    void sendsListsInParts() {
        assertEquals("[]", Await.value(get(0)).toString());
        assertEquals("[" + ELEMENT + "]", Await.value(get(1)).toString());
        String all = Await.value(get(1_000)).toString();
        assertEquals(2 + 1_000 * ELEMENT.length() + 999, all.length());
        assertEquals(0, lists.open());
    }

    @Test
    void listThatCannotBeEncodedEndsAndReleasesItsSlot() {
        failingElement = 0;
        assertEquals("500", Await.value(get(1)).toString());
        assertEquals(0, lists.open());

        failingElement = 500;
        Future<Buffer> cut = get(1_000);
        Await.until("the response ends", cut::isComplete);
        assertTrue(cut.failed());
        Await.until("the slot is released", () -> lists.open() == 0);
    }

    @Test
    void limitsListsBeingSent() throws IOException {
        try (Socket silent = new Socket(InetAddress.getLoopbackAddress(), server.actualPort())) {
            silent.getOutputStream()
                    .write("GET /100000 HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            Await.until("the list is being sent", () -> lists.open() == 1);
            assertEquals("503", Await.value(get(1)).toString());
        }
        Await.until("the transfer is aborted", () -> lists.open() == 0);
        assertEquals("[" + ELEMENT + "]", Await.value(get(1)).toString());
    }
}
