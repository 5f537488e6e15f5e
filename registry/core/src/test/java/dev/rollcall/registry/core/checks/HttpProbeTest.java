package dev.rollcall.registry.core.checks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.core.fixture.JvmHosts;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.StatusCodes;
import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServer;
import io.vertx.core.net.NetServer;
import io.vertx.core.parsetools.RecordParser;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class HttpProbeTest {
    private static final String OK = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n";
    private static final String NOT_FOUND = "HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n";

    private final Vertx vertx = Vertx.vertx();
    private final EventLoop loop = new VertxEventLoop(vertx);
    private final Probes probes = new Probes(loop, JvmHosts.of(vertx));
    private HttpServer server = vertx.createHttpServer();

    /** Accepts POST /ok with a token and a body; /moved redirects there, /loop to itself. */
    @BeforeEach
    void serve() {
        server.requestHandler(request -> request.body().onSuccess(body -> {
            String token = String.valueOf(request.getHeader("X-Token"));
            switch (request.path()) {
                case "/ok" -> {
                    boolean expected = request.method().name().equals("POST")
                            && token.equals("secret")
                            && body.toString().equals("deep");
                    request.response().setStatusCode(expected ? 204 : 403).end();
                }
                case "/elsewhere" ->
                    request.response()
                            .setStatusCode(307)
                            .putHeader("Location", "http://localhost:" + server.actualPort() + "/token")
                            .end();
                case "/token" ->
                    request.response()
                            .setStatusCode(token.equals("null") ? 200 : 500)
                            .end();
                default ->
                    request.response()
                            .setStatusCode(307)
                            .putHeader("Location", request.path().equals("/moved") ? "/ok" : "/loop")
                            .end();
            }
        }));
        server = Await.value(server.listen(0, "127.0.0.1"));
    }

    @AfterEach
    void close() {
        Await.value(vertx.close());
    }

    @Test
    void sendsMethodHeadersAndBody() {
        assertEquals("HTTP 204 No Content", run("/ok", "200-299", false).output());
        assertEquals(Outcome.FAIL, run("/ok", "200,201", false).outcome());
        assertEquals(Outcome.PASS, run("/ok", "200,204", false).outcome());
    }

    @Test
    void followsRedirectsOnlyIfAsked() {
        assertEquals(Outcome.FAIL, run("/moved", "200-299", false).outcome());
        assertEquals(Outcome.PASS, run("/moved", "300-399", false).outcome());
        assertEquals(Outcome.PASS, run("/moved", "200-299", true).outcome());
        assertEquals("more than 10 redirects", run("/loop", "200-299", true).output());
    }

    @Test
    void sendsHeadersToHostOfCheckOnly() {
        assertEquals(Outcome.PASS, run("/elsewhere", "200", true).outcome());
    }

    @ParameterizedTest
    @CsvSource({
        "127.0.0.1, http://0.0.0.0:PORT/",
        "127.0.0.1, tcp://0.0.0.0:PORT",
        "127.0.0.1, tcp://[::]:PORT",
        "127.0.0.1, tcp://:PORT",
        "127.0.0.1, http://:PORT",
        "::1,       tcp://:PORT",
        "::1,       tcp://localhost:PORT",
        "::1,       http://localhost:PORT/",
    })
    void reachesServiceOfThisHost(String listen, String url) {
        Future<NetServer> listening = respond(request -> OK).listen(0, listen);
        Await.until("bound", listening::isComplete);
        assumeTrue(listening.succeeded(), "enable IPv6 on the loopback interface");
        CheckResult result = run(
                CheckAction.parse(url.replace("PORT", "" + listening.result().actualPort())));
        assertEquals(Outcome.PASS, result.outcome(), result.output());
    }

    @Test
    void sendsCredentialsOfUrlAndDoesNotShowThem() {
        String credentials = Base64.getEncoder().encodeToString("me:se/cr+et".getBytes(UTF_8));
        String address = serve(request -> request.contains(": Basic " + credentials + "\r\n") ? OK : NOT_FOUND);
        CheckAction action = CheckAction.parse("http://me:se%2Fcr+et@" + address + "/a@b");
        assertEquals(Outcome.PASS, run(action).outcome());
        assertEquals("http://" + address + "/a@b", action.target());
        assertFalse(action.toString().contains("cr+et"));
        Exception refused =
                assertThrows(InvalidServiceException.class, () -> CheckAction.parse("http://me:se/cret@db/"));
        assertFalse(String.valueOf(refused.getMessage()).contains("cret"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "/a/b; /x|y?q={a|b}; /x%7Cy?q=%7Ba%7Cb%7D",
                "/a/b; ../c d#top; /c%20d",
                "/a/b; ?page=50%; /a/b?page=50%25",
                "/a|b/c?x; d%2F; /a%7Cb/d%2F",
                "''; ok; /ok",
            })
    void followsRedirectThatIsNoValidUri(String path, String location, String expected) {
        String address = serve(request -> request.startsWith("GET " + expected + " ")
                ? OK
                : "HTTP/1.1 302 Found\r\nLocation: " + location + "\r\n\r\n");
        CheckAction action =
                new CheckAction.Http("http://" + address + path, "GET", Map.of(), "", StatusCodes.SUCCESS, true, null);
        assertEquals("HTTP 200 OK", run(action).output());
    }

    @ParameterizedTest
    @ValueSource(strings = {"100 Continue", "102 Processing", "103 Early Hints"})
    void waitsForFinalResponse(String status) {
        String address = serve(request -> ("HTTP/1.1 " + status + "\r\n\r\n").repeat(2) + OK);
        assertEquals("HTTP 200 OK", run(CheckAction.parse("http://" + address)).output());
    }

    @Test
    void sendsHeadersInUtf8AndALengthWithoutBody() {
        String address = serve(request -> request.contains("X-City: Zürich €\r\n")
                        && request.toLowerCase(Locale.ROOT).contains("content-length: 0\r\n")
                ? OK
                : NOT_FOUND);
        Map<String, List<String>> headers = Map.of("X-City", List.of("Zürich €"));
        var post = new CheckAction.Http("http://" + address, "POST", headers, "", StatusCodes.SUCCESS, false, null);
        assertEquals("HTTP 200 OK", run(post).output());
    }

    @Test
    void acceptsLargeHeaders() {
        String address = serve(request -> "HTTP/1.1 200 OK\r\nSet-Cookie: " + "x".repeat(20_000) + "\r\n\r\n");
        assertEquals("HTTP 200 OK", run(CheckAction.parse("http://" + address)).output());
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "SSH-2.0-OpenSSH\r\n", "HTTP/1.1 200 OK\r\nCut: of"})
    void failsWithoutHttpResponse(String response) {
        assertEquals(
                response.startsWith("SSH") ? Outcome.FAIL : Outcome.DROPPED,
                run(CheckAction.parse("http://" + serve(request -> response))).outcome());
    }

    /** Returns the address of a server that sends the given response and closes the connection. */
    private String serve(UnaryOperator<String> response) {
        return "127.0.0.1:"
                + Await.value(respond(response).listen(0, "127.0.0.1")).actualPort();
    }

    private NetServer respond(UnaryOperator<String> response) {
        return vertx.createNetServer()
                .connectHandler(socket -> socket.handler(RecordParser.newDelimited(
                        "\r\n\r\n", head -> socket.end(Buffer.buffer(response.apply(head + "\r\n"))))));
    }

    @Test
    void textsDoNotContainSecrets() {
        CheckAction action = action("/ok", "200", false);
        assertFalse((action + action.target()).contains("secret"));
        assertFalse(CheckDefinition.of(action).build().toString().contains("secret"));
    }

    private CheckResult run(String path, String status, boolean followRedirects) {
        return run(action(path, status, followRedirects));
    }

    private CheckResult run(CheckAction action) {
        CheckDefinition check =
                CheckDefinition.of(action).timeout(Duration.ofSeconds(10)).build();
        return Await.value(loop.call(() -> probes.of(check).run()));
    }

    private CheckAction action(String path, String status, boolean followRedirects) {
        return new CheckAction.Http(
                "http://127.0.0.1:" + server.actualPort() + path,
                "POST",
                Map.of("x-token", List.of("secret")),
                "deep",
                StatusCodes.parse(status),
                followRedirects,
                null);
    }

    @Test
    void encodesThePathAndDropsEmptyDefaultHeadersAsTheKubeletDoes() {
        String address = serve(request -> request.startsWith("GET /sant%C3%A9?a=| ")
                        && !request.contains("Accept")
                        && !request.contains("User-Agent")
                ? OK
                : "HTTP/1.1 400 Bad\r\n\r\n");
        Map<String, List<String>> headers = Map.of("accept", List.of(""), "User-Agent", List.of(""));
        assertEquals(
                "HTTP 200 OK",
                run(new CheckAction.Http(
                                "http://" + address + "/santé?a=|",
                                "GET",
                                headers,
                                "",
                                StatusCodes.SUCCESS,
                                false,
                                null))
                        .output());
    }
}
