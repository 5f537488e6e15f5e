package dev.rollcall.client.wire;

import dev.rollcall.client.syntax.Authority;
import dev.rollcall.client.syntax.HostNames;
import dev.rollcall.client.syntax.PlainText;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.channels.UnresolvedAddressException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests to one agent with the JDK's HTTP client, without a proxy. Thread-safe.
 *
 * <p>It uses HTTP/1.1, so each event stream has a connection. On Java 17, a caller cannot close an HTTP/2 connection whose peer has
 * vanished, and all later requests would wait on it.
 */
public final class HttpAgent implements EventStream.Source {
    private static final String HTTPS = "https://";
    private static final int DEFAULT_PORT = 2379;

    private final Authority address;
    private final @Nullable PemFiles tls;
    private final @Nullable String token;
    private final Duration timeout;
    private final Executor threads = Daemons.pool("rollcall-http", 2);

    // Guarded by this.
    private @Nullable HttpClient client;
    private String loadedFiles = "";

    /** A status with the agent's explanation, or else the beginning of the body. */
    public record Response(int status, String text) {
        static final int MAX_TEXT_BYTES = 8_192;

        public static Response of(int status, byte[] body) {
            String text = new String(body, 0, Math.min(body.length, MAX_TEXT_BYTES), StandardCharsets.UTF_8);
            try {
                return new Response(status, JsonMap.parse(text).text("detail", text));
            } catch (IllegalArgumentException | ClassCastException noProblem) {
                return new Response(status, text.strip());
            }
        }

        /** Says for the user why this response to the request for an event stream has ended. */
        public String whyStreamEnded() {
            return switch (status) {
                case 200 -> text.isEmpty() ? "the stream has ended" : "it sends no events, so it is no agent";
                case 401, 403 -> "status " + status + ": set a token that may read the service";
                default -> "status " + status + ": " + PlainText.escape(text);
            };
        }
    }

    /** @param timeout time from the start of a request until its response begins */
    public HttpAgent(Authority address, @Nullable PemFiles tls, @Nullable String token, Duration timeout) {
        this.address = address;
        this.tls = tls;
        this.token = token;
        this.timeout = timeout;
    }

    /** Parses at least one {@code host} or {@code host:port}. Either all or none have to begin with {@code https://}. */
    public static List<Authority> parseAddresses(String... texts) {
        if (texts.length == 0) {
            throw new IllegalArgumentException("no agent configured: at least one host:port is required");
        }
        boolean tls = texts[0].startsWith(HTTPS);
        return Stream.of(texts).map(text -> parseAddress(text, tls)).toList();
    }

    private static Authority parseAddress(String text, boolean tls) {
        if (text.startsWith(HTTPS) != tls) {
            throw new IllegalArgumentException("either all agents or none must begin with https://: " + text);
        }
        try {
            Authority agent =
                    Authority.parse(text.trim().replaceAll("^https?://|/$", "").trim());
            boolean bare = agent.port() == Authority.NO_PORT;
            int port = bare ? DEFAULT_PORT : agent.requirePort().port();
            return new Authority(HostNames.require("host", agent.host()), port);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("invalid agent address, expected host:port: " + text, e);
        }
    }

    /** Returns the token without surrounding white space. */
    public static String parseToken(String text) {
        if (!text.strip().matches("[!-~]+")) {
            throw new IllegalArgumentException("the token is not one word: use the output of 'rollcall token create'");
        }
        return text.strip();
    }

    /** Sends the body as JSON, unless it is empty. */
    public CompletableFuture<Response> send(String method, String path, Map<String, Object> body) {
        HttpRequest.Builder request = HttpRequest.newBuilder()
                .header("Content-Type", "application/json")
                .method(method, HttpRequest.BodyPublishers.ofString(body.isEmpty() ? "" : JsonText.write(body)));

        return start(request, path, null).orTimeout(2 * timeout.toMillis(), TimeUnit.MILLISECONDS);
    }

    @Override
    public Runnable open(String path, EventStream.Sink sink) {
        CompletableFuture<Response> call =
                start(HttpRequest.newBuilder().header("Accept", EventStream.CONTENT_TYPE), path, sink::received);
        var unused = call.whenComplete((response, failure) -> sink.ended(
                "agent " + address + ": " + (failure == null ? response.whyStreamEnded() : reason(failure)),
                failure == null ? response.status : 0));
        return () -> call.cancel(false);
    }

    /** Says for the user why a request has failed. The JDK's exceptions often have no message. */
    public static String reason(Throwable failure) {
        if (failure instanceof HttpTimeoutException || failure instanceof TimeoutException) {
            return "no response in time";
        }
        if (failure instanceof UnresolvedAddressException || failure instanceof UnknownHostException) {
            return "the name does not resolve";
        }
        if (failure.getCause() != null) {
            return reason(failure.getCause());
        }
        return Objects.requireNonNullElse(failure.getMessage(), "cannot connect");
    }

    /** Starts a request. If the result fails or is cancelled, the connection is closed. */
    private CompletableFuture<Response> start(
            HttpRequest.Builder request, String path, @Nullable Function<byte[], CompletableFuture<?>> events) {
        CompletableFuture<Response> result = new CompletableFuture<>();
        if (token != null) {
            request.header("Authorization", "Bearer " + token);
        }
        threads.execute(() -> {
            try {
                if (!result.isDone()) {
                    exchange(request.uri(uri(path)).build(), events, result);
                }
            } catch (IOException | GeneralSecurityException | RuntimeException | LinkageError e) {
                result.completeExceptionally(e);
            }
        });
        return result;
    }

    /** The JDK's timeout of a request is not used, because from Java 26 on it also ends a response that has begun. */
    private void exchange(
            HttpRequest request,
            @Nullable Function<byte[], CompletableFuture<?>> events,
            CompletableFuture<Response> result)
            throws GeneralSecurityException, IOException {
        CompletableFuture<Void> begun = new CompletableFuture<>();
        CompletableFuture<?> call = client().sendAsync(request, head -> {
            begun.complete(null);
            return body(head, events, result);
        });
        var unusedEnd = call.handle((response, failure) -> failure != null && result.completeExceptionally(failure));
        var unusedTimer = begun.orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
                .exceptionally(late -> {
                    result.completeExceptionally(late);
                    call.cancel(true);
                    return null;
                });
    }

    public Authority address() {
        return address;
    }

    private URI uri(String path) throws UnknownHostException {
        // URI finds no host in a name such as my_agent_1.
        String host = URI.create("//" + address).getHost() != null
                ? address.host()
                : InetAddress.getByName(address.host()).getHostAddress();
        return URI.create((tls == null ? "http://" : HTTPS) + new Authority(host, address.port()) + path);
    }

    /** Returns a client with the current certificates. While a file is being replaced, the last ones stay in use. */
    private synchronized HttpClient client() throws GeneralSecurityException, IOException {
        try {
            String files = tls == null ? "" : tls.content();
            if (client == null || !files.equals(loadedFiles)) {
                HttpClient.Builder builder = HttpClient.newBuilder()
                        .version(HttpClient.Version.HTTP_1_1)
                        .proxy(HttpClient.Builder.NO_PROXY)
                        .connectTimeout(timeout)
                        .executor(threads);
                client = (tls == null ? builder : builder.sslContext(tls.context())).build();
                loadedFiles = files;
            }
        } catch (GeneralSecurityException e) {
            if (client == null) {
                throw e;
            }
        }
        return client;
    }

    /** Releases the JDK's client, whose thread and idle connections end with the next garbage collection. */
    public synchronized void close() {
        client = null;
    }

    @Override
    public String toString() {
        return address.toString();
    }

    private static HttpResponse.BodySubscriber<Void> body(
            HttpResponse.ResponseInfo head,
            @Nullable Function<byte[], CompletableFuture<?>> events,
            CompletableFuture<Response> result) {
        boolean isStream = head.statusCode() == 200
                && head.headers().firstValue("Content-Type").orElse("").startsWith(EventStream.CONTENT_TYPE);
        return HttpResponse.BodySubscribers.fromSubscriber(
                new ResponseBody(head.statusCode(), isStream ? events : null, result));
    }
}
