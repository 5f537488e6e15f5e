package dev.rollcall.agent.cli.migrate;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import dev.rollcall.agent.client.Endpoint;
import dev.rollcall.agent.tls.TlsCredentials;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.StringWriter;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URL;
import java.net.URLEncoder;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.function.Consumer;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/** A client of Consul's HTTP API, for a Consul or an agent. Thread-safe. */
public final class ConsulApi {
    private static final int CONNECT_TIMEOUT_MS = 8_000;
    /** Consul builds a whole list before it sends the first byte. */
    private static final int READ_TIMEOUT_MS = 120_000;

    private static final JsonFactory JSON = new JsonFactory();
    private static final int BODY_BYTES_MAX = 32 << 20;
    private static final int REASON_CHARS_MAX = 300;

    /**
     * How to reach the API.
     *
     * @param pathPrefix what a proxy needs before {@code /v1}
     * @param serverName name in the certificate; null for the host
     */
    public record Address(
            Endpoint endpoint,
            String pathPrefix,
            @Nullable TlsCredentials tls,
            @Nullable String serverName) {}

    /**
     * A response with any status.
     *
     * @param body empty for a list that was passed to a consumer
     */
    record Response(int status, String body) {
        boolean ok() {
            return status == 200;
        }

        boolean denied() {
            return status == 401 || status == 403;
        }

        String reason() {
            String line = body.lines().findFirst().orElse("no details");
            return status + " " + line.substring(0, Math.min(line.length(), REASON_CHARS_MAX));
        }
    }

    private final String name;
    private final Address address;
    private final Map<String, String> headers;
    private final String parameters;
    private final @Nullable SSLSocketFactory sockets;
    private volatile boolean reached;
    private volatile boolean filtered;

    /**
     * Creates a client.
     *
     * @param program for messages
     * @param datacenter null for that of the agent
     */
    public ConsulApi(String program, Address address, Map<String, String> headers, @Nullable String datacenter) {
        this.name = program + " at " + address.endpoint();
        this.address = address;
        this.headers = Map.copyOf(headers);
        this.parameters = datacenter == null ? "" : "dc=" + escape(datacenter);
        TlsCredentials tls = address.tls();
        SSLSocketFactory trusting = tls == null ? null : tls.clientContext().getSocketFactory();
        String serverName = address.serverName();
        this.sockets = serverName == null
                ? trusting
                : new ServerNameSockets(
                        trusting == null ? HttpsURLConnection.getDefaultSSLSocketFactory() : trusting, serverName);
    }

    /** Escapes a name for a path. Slashes are escaped too, so that {@code a/../b} is not normalized. */
    static String escape(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
    }

    /** Whether an agent of Rollcall responds. */
    public boolean isRollcall() {
        Response version = send("/version", null, null);
        return version.ok()
                && version.body().contains("\"etcdserver\"")
                && send("/v1/status/leader", null, null).status() != 404;
    }

    /** Whether Consul has said that a response lacks what the token may not read. */
    boolean wasFiltered() {
        return filtered;
    }

    /** Returns the JSON of a path; null if there is none. */
    @Nullable
    Object get(String path) {
        Response response = send(path, null, null);
        if (response.status() == 404) {
            return null;
        }
        try {
            return Json.decodeValue(require(path, response).body());
        } catch (DecodeException e) {
            throw notConsul(path);
        }
    }

    /** Passes each element of an array while it is received. A path that is not found has none. */
    void forEach(String path, Consumer<Object> elements) {
        Response response = send(path, null, elements);
        if (response.status() != 404) {
            require(path, response);
        }
    }

    /** Like {@link #forEach}, for an array of objects. */
    void forEachObject(String path, Consumer<JsonObject> objects) {
        forEach(path, element -> objects.accept(object(path, element)));
    }

    JsonObject object(String path, @Nullable Object json) {
        if (json instanceof JsonObject object) {
            return object;
        }
        throw notConsul(path);
    }

    /** Sends a change that may take effect twice. Returns the response if the content is accepted or refused. */
    Response put(String path, byte[] body) {
        Response response = send(path, body, null);
        return response.status() / 100 == 4 && !response.denied() ? response : require(path, response);
    }

    private Response require(String path, Response response) {
        if (!response.ok()) {
            throw new CopyException(name + " returned " + response.reason() + " for " + path.replaceFirst("\\?.*", "")
                    + (response.denied() ? ": give a token with this permission" : ""));
        }
        return response;
    }

    private CopyException notConsul(String path) {
        return new CopyException(name + " did not respond to " + path + " as Consul does: check the address");
    }

    /**
     * Sends a request, and repeats it during an election or overload.
     *
     * @param body null for GET
     * @param elements receives the elements of a successful response; null to return its body
     */
    Response send(String path, byte @Nullable [] body, @Nullable Consumer<Object> elements) {
        for (int attempt = 1; ; attempt++) {
            boolean streaming = false;
            try {
                HttpURLConnection connection = open(path, body);
                int status = connection.getResponseCode();
                reached = true;
                if ("true".equals(connection.getHeaderField("X-Consul-Results-Filtered-By-ACLs"))) {
                    filtered = true;
                }
                if (status == 200 && elements != null) {
                    streaming = true;
                    readArray(path, connection.getInputStream(), elements);
                    return new Response(status, "");
                }
                Response response = new Response(status, text(connection, status));
                boolean temporary = status == 429
                        || status == 503
                        || (status == 500 && response.body().matches("(?is).*(leader|timed out).*"));
                if (!temporary || !Workers.backOff(attempt)) {
                    return response;
                }
            } catch (JsonProcessingException e) {
                throw new CopyException(name + " sent incomplete or invalid JSON for " + path
                        + ": check the address, and repeat the import");
            } catch (IOException e) {
                if (streaming || !reached || !Workers.backOff(attempt)) {
                    throw new CopyException(name
                            + (reached ? " stopped responding: " : " does not respond: ")
                            + (e instanceof SSLException
                                    ? "TLS: " + TlsCredentials.failureReason(e)
                                    : e instanceof UnknownHostException
                                            ? "the name does not resolve"
                                            : e.getMessage()));
                }
            }
        }
    }

    private HttpURLConnection open(String path, byte @Nullable [] body) throws IOException {
        Endpoint endpoint = address.endpoint();
        String query = parameters.isEmpty() ? "" : (path.contains("?") ? "&" : "?") + parameters;
        URL url = new URL(
                endpoint.tls() ? "https" : "http",
                endpoint.host(),
                endpoint.port(),
                address.pathPrefix() + path + query);
        HttpURLConnection connection = (HttpURLConnection) url.openConnection(Proxy.NO_PROXY);
        if (sockets != null && connection instanceof HttpsURLConnection secure) {
            secure.setSSLSocketFactory(sockets);
        }
        connection.setConnectTimeout(CONNECT_TIMEOUT_MS);
        connection.setReadTimeout(READ_TIMEOUT_MS);
        connection.setInstanceFollowRedirects(false);
        connection.setRequestProperty("Accept", "application/json");
        headers.forEach(connection::setRequestProperty);
        if (body != null) {
            connection.setRequestMethod("PUT");
            connection.setDoOutput(true);
            connection.setRequestProperty("Content-Type", "application/octet-stream");
            try (OutputStream out = connection.getOutputStream()) {
                out.write(body);
            }
        }
        return connection;
    }

    private static String text(HttpURLConnection connection, int status) throws IOException {
        try (InputStream in = status < 400 ? connection.getInputStream() : connection.getErrorStream()) {
            return in == null ? "" : new String(in.readNBytes(BODY_BYTES_MAX), StandardCharsets.UTF_8);
        }
    }

    private void readArray(String path, InputStream body, Consumer<Object> elements) throws IOException {
        try (body;
                JsonParser json = JSON.createParser(body)) {
            JsonToken first = json.nextToken();
            if (first != JsonToken.START_ARRAY && first != JsonToken.VALUE_NULL) {
                throw notConsul(path);
            }
            while (first == JsonToken.START_ARRAY && json.nextToken() != JsonToken.END_ARRAY) {
                StringWriter element = new StringWriter();
                try (JsonGenerator copy = JSON.createGenerator(element)) {
                    copy.copyCurrentStructure(json);
                }
                elements.accept(Json.decodeValue(element.toString()));
            }
        }
    }

    @Override
    public String toString() {
        return name;
    }
}
