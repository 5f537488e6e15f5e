package dev.rollcall.agent.testing.bench.compare;

import dev.rollcall.agent.cli.http.HttpCall;
import dev.rollcall.agent.cli.http.HttpResult;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;

/** The HTTP API of a server. The connections stay open between requests. A status other than 2xx is an {@link IOException}. */
record HttpApi(StoreEndpoint endpoint, Duration timeout) {
    private static final HttpCall.Client HTTP = new HttpCall.Client(null, null);

    /** @param index of the list, for a blocking query */
    record Response(String body, String index) {}

    HttpApi(String host, int port) {
        this(new StoreEndpoint(host, port, false), Duration.ofMinutes(1));
    }

    HttpApi withTimeout(int seconds) {
        return new HttpApi(endpoint, Duration.ofSeconds(seconds));
    }

    Response get(String path) throws IOException {
        return read(new HttpCall(HTTP, endpoint, path, timeout), path);
    }

    /** Returns the body; empty if the request fails, as it does while the port is closed or there is no leader. */
    Optional<String> tryGet(String path) {
        try {
            return Optional.of(get(path).body());
        } catch (IOException failed) {
            return Optional.empty();
        }
    }

    void put(String path, String json) throws IOException {
        send("PUT", path, "application/json", json);
    }

    /** Returns the body of the response. */
    String send(String method, String path, String type, String body) throws IOException {
        HttpCall call = new HttpCall(HTTP, endpoint, path, timeout);
        call.send(method, type, body.getBytes(StandardCharsets.UTF_8));
        return read(call, path).body();
    }

    private static Response read(HttpCall call, String path) throws IOException {
        HttpResult result = call.read(Integer.MAX_VALUE);
        if (!result.ok()) {
            throw new IOException(path + ": " + result.reason());
        }
        return new Response(result.body(), call.header("X-Consul-Index"));
    }
}
