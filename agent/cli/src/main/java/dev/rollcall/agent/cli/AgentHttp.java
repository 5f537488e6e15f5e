package dev.rollcall.agent.cli;

import dev.rollcall.agent.cli.doctor.AgentApi;
import dev.rollcall.agent.cli.doctor.Diagnosis;
import dev.rollcall.agent.client.Endpoint;
import dev.rollcall.agent.tls.TlsCredentials;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.net.NoRouteToHostException;
import java.net.Proxy;
import java.net.SocketTimeoutException;
import java.net.URL;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/** HTTP client of the commands for the API of an agent. */
final class AgentHttp {
    /** In place of the name of a field: the response is an array. */
    static final String ARRAY = "";

    /** In place of the name of a field: the response is any object. */
    static final String OBJECT = "{}";

    /** For requests that wait for the store and for the agent that owns an instance. */
    static final Duration OWNER_TIMEOUT = Duration.ofSeconds(30);

    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(8);
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(3);
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(10);
    /** An event stream has a heartbeat every 15 s. */
    private static final Duration SILENCE_TIMEOUT = Duration.ofSeconds(35);

    private final List<Endpoint> endpoints;
    private final @Nullable String token;
    /** Null for the defaults of the JVM. */
    private final @Nullable SSLSocketFactory sockets;

    AgentHttp(List<Endpoint> endpoints, @Nullable TlsCredentials tls, @Nullable String token) {
        this.token = token;
        this.endpoints = endpoints;
        this.sockets = tls == null ? null : tls.clientContext().getSocketFactory();
    }

    /**
     * The response to a request.
     *
     * @param ageSeconds time since the list was last known to be current
     */
    record Lookup(String body, long ageSeconds) {
        /** Agents confirm their list every 5 s. */
        private static final long WARNING_AGE_SECONDS = 15;

        /** Warns if the list is old or incomplete, on standard error so that the output can still be parsed. */
        void warnIfUnreliable(JsonObject list, PrintWriter err) {
            warnings(list).forEach(warning -> err.println("rollcall: " + warning));
        }

        List<String> warnings(JsonObject list) {
            List<String> warnings = new ArrayList<>();
            if (ageSeconds >= WARNING_AGE_SECONDS) {
                warnings.add("this list is " + ageSeconds + " s old: the agent has lost contact with the quorum");
            }
            if (Boolean.TRUE.equals(list.getValue("incomplete"))) {
                warnings.add("this list is incomplete: the agent lacks the memory for all "
                        + (list.containsKey("agents") ? "agents" : "instances"));
            }
            return warnings;
        }
    }

    /** Returns the response body of the first reachable agent. */
    String get(String path, String field) {
        return lookup(path, field).body();
    }

    String get(String path, String field, Duration timeout) {
        return request("GET", path, null, field, timeout).body();
    }

    /**
     * Returns the response of the first reachable agent and its age.
     *
     * @param field distinguishes the response of an agent from that of another program; {@link #ARRAY} for an array
     */
    Lookup lookup(String path, String field) {
        return request("GET", path, null, field, READ_TIMEOUT);
    }

    /** Sends a request to the first agent that accepts a connection. */
    String post(String path, String body, String field, Duration timeout) {
        return request("POST", path, body, field, timeout).body();
    }

    /** @param field null if the response need not have a body */
    String delete(String path, @Nullable String field) {
        return request("DELETE", path, "", field, OWNER_TIMEOUT).body();
    }

    String put(String path, String body, Duration timeout) {
        return request("PUT", path, body, null, timeout).body();
    }

    /** Opens an event stream of one agent. Reads fail when its heartbeats stop. */
    InputStream events(Endpoint endpoint, String path) {
        try {
            HttpURLConnection connection = open(endpoint, path, SILENCE_TIMEOUT);
            connection.setRequestProperty("Accept", "text/event-stream");
            int status = connection.getResponseCode();
            if (!succeeded(status)) {
                throw new CommandException(
                        endpoint + " returned " + status + ": " + detail(body(connection, status)), status);
            }
            if (!String.valueOf(connection.getContentType()).startsWith("text/event-stream")) {
                connection.disconnect();
                throw new CommandException(endpoint + " sends no events, so it is no agent: set --endpoints");
            }
            return connection.getInputStream();
        } catch (IOException e) {
            throw new CommandException("no agent responds at " + endpoint + " (" + reason(e) + ")");
        }
    }

    private Lookup request(
            String method, String path, @Nullable String content, @Nullable String field, Duration timeout) {
        List<String> silent = new ArrayList<>();
        List<String> problems = new ArrayList<>();
        for (Endpoint endpoint : endpoints) {
            boolean connected = false;
            try {
                HttpURLConnection connection = open(endpoint, path, timeout);
                if (content != null) {
                    try (OutputStream out = startBody(connection, method, content)) {
                        connected = true;
                        out.write(content.getBytes(StandardCharsets.UTF_8));
                    }
                }
                int status = connection.getResponseCode();
                String body = body(connection, status);
                if (succeeded(status) && (field == null || hasField(body, field))) {
                    return new Lookup(body, connection.getHeaderFieldLong("Age", 0));
                }
                if (status == 401) {
                    // The JDK drops the body of this status if it has streamed the request.
                    throw new CommandException(
                            endpoint + " returned 401: "
                                    + (!body.isEmpty() && token != null
                                            ? detail(body)
                                            : token != null
                                                    ? "the token is unknown, revoked or expired"
                                                    : "authentication is enabled, and the agent's --anonymous-hosts does not cover this host: give --user, --token or --cert"),
                            status);
                }
                // A proxy in front of an agent responds with 502 to 504.
                String problem = status >= 502 && status <= 504 ? null : Diagnosis.whyNoAgent(api(), endpoint, false);
                if (problem == null && status == 404 && body.startsWith("<html>")) {
                    problem = endpoint + " serves only metrics and probes: name the client port with --endpoints";
                }
                if (problem == null) {
                    throw new CommandException(endpoint + " returned " + status + ": " + detail(body), status);
                }
                problems.add(problem);
            } catch (IOException e) {
                String problem = isSilence(e) ? null : Diagnosis.whyNoAgent(api(), endpoint, false);
                if (problem != null) {
                    problems.add(problem);
                } else if (connected) {
                    throw new CommandException(
                            endpoint + " did not respond (" + reason(e) + "): the request may have taken effect");
                } else {
                    silent.add(endpoint + " (" + reason(e) + ")");
                }
            }
        }
        if (!silent.isEmpty()) {
            problems.add("no agent responds at " + String.join(", ", silent) + ": set --endpoints");
        }
        throw new CommandException(String.join("; ", problems));
    }

    private static boolean hasField(String body, String field) {
        try {
            Object json = Json.decodeValue(body);
            return field.equals(ARRAY)
                    ? json instanceof JsonArray
                    : json instanceof JsonObject object && (field.equals(OBJECT) || object.containsKey(field));
        } catch (DecodeException notJson) {
            return false;
        }
    }

    /** Whether no program has responded, so that further requests would only take time. */
    private static boolean isSilence(IOException e) {
        return e instanceof ConnectException
                || e instanceof NoRouteToHostException
                || e instanceof UnknownHostException
                || e instanceof SocketTimeoutException;
    }

    /** Requests to agents that may be down, with a short timeout for the connection. */
    AgentApi api() {
        return (endpoint, path) -> {
            try {
                HttpURLConnection connection = open(endpoint, path, READ_TIMEOUT);
                connection.setConnectTimeout((int) PROBE_TIMEOUT.toMillis());

                int status = connection.getResponseCode();
                return new AgentApi.Response(status, body(connection, status), connection.getDate());
            } catch (IOException e) {
                throw new IOException(reason(e), e);
            }
        };
    }

    private static OutputStream startBody(HttpURLConnection connection, String method, String content)
            throws IOException {
        connection.setRequestMethod(method);
        connection.setDoOutput(true);
        connection.setRequestProperty("Content-Type", "application/json");
        // Without a fixed length the JDK buffers the body and resends the request after a broken connection.
        connection.setFixedLengthStreamingMode(content.getBytes(StandardCharsets.UTF_8).length);
        return connection.getOutputStream();
    }

    /** java.net.http rejects host names that java.net.URI cannot parse, e.g. my_app_1. */
    private HttpURLConnection open(Endpoint endpoint, String path, Duration timeout) throws IOException {
        URL url = new URL(endpoint.tls() ? "https" : "http", endpoint.host(), endpoint.port(), path);
        HttpURLConnection connection = (HttpURLConnection) url.openConnection(Proxy.NO_PROXY);
        if (sockets != null && connection instanceof HttpsURLConnection secure) {
            secure.setSSLSocketFactory(sockets);
        }
        connection.setConnectTimeout((int) CONNECT_TIMEOUT.toMillis());
        connection.setReadTimeout((int) timeout.toMillis());
        connection.setInstanceFollowRedirects(false);
        connection.setRequestProperty("Accept", "application/json");
        if (token != null) {
            connection.setRequestProperty("Authorization", "Bearer " + token);
        }
        return connection;
    }

    private static boolean succeeded(int status) {
        return status / 100 == 2;
    }

    private static String body(HttpURLConnection connection, int status) throws IOException {
        InputStream stream = succeeded(status) ? connection.getInputStream() : connection.getErrorStream();
        if (stream == null) {
            return "";
        }
        try (stream) {
            return new String(stream.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    static String detail(String body) {
        try {
            Object decoded = Json.decodeValue(body);
            if (decoded instanceof JsonObject problem && problem.getValue("detail") instanceof String detail) {
                return detail;
            }
        } catch (DecodeException notJson) {
            // Not an agent; report the first line of the body.
        }
        return body.lines().findFirst().orElse("no details");
    }

    private static String reason(IOException e) {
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
        @Nullable String message = e.getMessage();
        return message == null ? e.getClass().getSimpleName() : message;
    }
}
