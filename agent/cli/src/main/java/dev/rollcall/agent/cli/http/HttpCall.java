package dev.rollcall.agent.cli.http;

import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.agent.transport.tls.TlsCredentials;
import dev.rollcall.registry.platform.runtime.SystemAuthorities;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.SocketTimeoutException;
import java.net.URL;
import java.net.URLEncoder;
import java.net.UnixDomainSocketAddress;
import java.net.UnknownHostException;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/** One blocking HTTP request of a command. It uses no proxy and follows no redirect. */
public final class HttpCall {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(8);

    private final HttpURLConnection connection;

    /** What the requests to one program share. Thread-safe. */
    public static final class Client {
        private final Map<String, String> headers;

        /** Null for the defaults of the JVM. */
        private final @Nullable SSLSocketFactory sockets;

        /** Creates a client for agents. */
        public Client(@Nullable TlsCredentials tls, @Nullable String token) {
            this(tls, null, token == null ? Map.of() : Map.of("Authorization", "Bearer " + token));
        }

        /** @param serverName name in the certificate; null for the host */
        public Client(@Nullable TlsCredentials tls, @Nullable String serverName, Map<String, String> headers) {
            SSLSocketFactory trusting = tls == null ? null : tls.clientContext().getSocketFactory();
            this.sockets = serverName == null
                    ? trusting
                    : new ServerNameSockets(trusting == null ? DefaultSockets.FACTORY : trusting, serverName);
            this.headers = Map.copyOf(headers);
        }
    }

    /** Reads the authorities only when a command uses TLS. */
    private static final class DefaultSockets {
        static final SSLSocketFactory FACTORY = create();

        private static SSLSocketFactory create() {
            // Only the default of the JVM has the client certificate of its key store.
            if (!SystemAuthorities.hasPemFiles() || System.getProperty("javax.net.ssl.keyStore") != null) {
                return HttpsURLConnection.getDefaultSSLSocketFactory();
            }
            try {
                SSLContext context = SSLContext.getInstance("TLS");
                context.init(
                        null,
                        SystemAuthorities.load(warning -> System.err.println("rollcall: " + warning))
                                .getTrustManagers(),
                        null);
                return context.getSocketFactory();
            } catch (GeneralSecurityException | IOException e) {
                throw new IllegalStateException("cannot read the trusted authorities", e);
            }
        }
    }

    /** Prepares a GET request. The timeout applies to each read. */
    public HttpCall(Client client, StoreEndpoint endpoint, String path, Duration timeout) throws IOException {
        // java.net.http rejects host names that java.net.URI cannot parse, e.g. my_app_1.
        URL url = new URL(endpoint.tls() ? "https" : "http", endpoint.host(), endpoint.port(), path);
        connection = (HttpURLConnection) url.openConnection(Proxy.NO_PROXY);
        if (connection instanceof HttpsURLConnection secure) {
            secure.setSSLSocketFactory(client.sockets == null ? DefaultSockets.FACTORY : client.sockets);
        }
        connection.setReadTimeout((int) timeout.toMillis());
        connection.setInstanceFollowRedirects(false);
        client.headers.forEach(connection::setRequestProperty);
        connectWithin(CONNECT_TIMEOUT).accept("application/json");
    }

    public HttpCall connectWithin(Duration timeout) {
        connection.setConnectTimeout((int) timeout.toMillis());
        return this;
    }

    public HttpCall accept(String type) {
        connection.setRequestProperty("Accept", type);
        return this;
    }

    /** Sends a change that may take effect twice: the JDK resends it after a broken connection. */
    public void send(String method, String type, byte[] body) throws IOException {
        connection.setRequestMethod(method);
        connection.setDoOutput(true);
        connection.setRequestProperty("Content-Type", type);
        try (OutputStream out = connection.getOutputStream()) {
            out.write(body);
        }
    }

    /** Sends a change at most once. The JDK then drops the body of a response with status 401. */
    public void sendOnce(String method, String json) throws IOException {
        byte[] body = json.getBytes(StandardCharsets.UTF_8);
        connection.setFixedLengthStreamingMode(body.length);
        send(method, "application/json", body);
    }

    /** Waits for the response. */
    public int status() throws IOException {
        return connection.getResponseCode();
    }

    /** Returns a header of the response; empty if there is none. */
    public String header(String name) {
        return Objects.requireNonNullElse(connection.getHeaderField(name), "");
    }

    /** Returns the body of the response while it is received. */
    public InputStream stream() throws IOException {
        InputStream body = status() < 400 ? connection.getInputStream() : connection.getErrorStream();
        return body == null ? InputStream.nullInputStream() : body;
    }

    /** Reads the response, and cuts a longer body. */
    public HttpResult read(int maxBytes) throws IOException {
        try (InputStream body = stream()) {
            String text = new String(body.readNBytes(maxBytes), StandardCharsets.UTF_8);
            return new HttpResult(status(), text, connection.getDate(), connection.getHeaderFieldLong("Age", 0));
        }
    }

    /** Sends a GET request to a unix socket, which no HTTP client of the JDK supports. */
    public static HttpResult get(Path socket, String path, Duration timeout, int maxBytes) throws IOException {
        try (SocketChannel server = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
            // A blocking channel has no timeout.
            CompletableFuture.delayedExecutor(timeout.toMillis(), TimeUnit.MILLISECONDS)
                    .execute(() -> close(server));
            server.write(StandardCharsets.US_ASCII.encode("GET " + path + " HTTP/1.0\r\nHost: localhost\r\n\r\n"));
            byte[] response = Channels.newInputStream(server).readNBytes(maxBytes);
            String[] parts = new String(response, StandardCharsets.UTF_8).split("\r\n\r\n", 2);
            if (parts.length < 2) {
                throw new IOException("the response is incomplete");
            }
            return new HttpResult(Integer.parseInt(parts[0].split(" ", 3)[1]), parts[1]);
        }
    }

    private static void close(SocketChannel server) {
        try {
            server.close();
        } catch (IOException e) {
            // Its read has failed too.
        }
    }

    /** Says for the user why a request has failed. */
    public static String reason(IOException e) {
        if (e instanceof ConnectException) {
            return "cannot connect";
        }
        if (e instanceof UnknownHostException) {
            return "the name does not resolve";
        }
        if (e instanceof SocketTimeoutException) {
            return "timed out";
        }
        if (e instanceof SSLException) {
            return "TLS: " + TlsCredentials.failureReason(e);
        }
        return Objects.requireNonNullElse(e.getMessage(), e.getClass().getSimpleName());
    }

    /** Escapes a name for a path or a query. Slashes are escaped too, so that {@code a/../b} is not normalized. */
    public static String escape(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
    }
}
