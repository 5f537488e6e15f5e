package dev.rollcall.agent.cli.migrate;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import dev.rollcall.agent.cli.http.HttpCall;
import dev.rollcall.agent.cli.http.HttpResult;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.registry.model.JsonReader;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringWriter;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A client of Consul's HTTP API, for a Consul or an agent. Thread-safe. */
public final class ConsulApi {
    /** Consul builds a whole list before it sends the first byte. */
    private static final Duration READ_TIMEOUT = Duration.ofMinutes(2);

    private static final JsonFactory JSON = new JsonFactory();
    private static final int BODY_BYTES_MAX = 32 << 20;

    private final String name;
    private final HttpCall.Client client;
    private final StoreEndpoint endpoint;
    private final String pathPrefix;
    private final String parameters;
    private volatile boolean reached;
    private volatile boolean filtered;

    /**
     * Creates a client.
     *
     * @param program for messages
     * @param pathPrefix what a proxy needs before {@code /v1}
     * @param datacenter null for that of the agent
     */
    public ConsulApi(
            String program,
            HttpCall.Client client,
            StoreEndpoint endpoint,
            String pathPrefix,
            @Nullable String datacenter) {
        this.name = program + " at " + endpoint;
        this.client = client;
        this.endpoint = endpoint;
        this.pathPrefix = pathPrefix;
        this.parameters = datacenter == null ? "" : "dc=" + HttpCall.escape(datacenter);
    }

    /** Whether an agent of Rollcall responds. */
    public boolean isRollcall() {
        HttpResult version = send("/version", null, null);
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
        HttpResult response = send(path, null, null);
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
        HttpResult response = send(path, null, elements);
        if (response.status() != 404) {
            require(path, response);
        }
    }

    /** Like {@link #forEach}, for an array of objects. */
    void forEachObject(String path, Consumer<JsonReader> objects) {
        forEach(path, element -> objects.accept(object(path, element)));
    }

    JsonReader object(String path, @Nullable Object json) {
        if (json instanceof JsonObject object) {
            return new JsonReader(object);
        }
        throw notConsul(path);
    }

    /** Sends a change that may take effect twice. Returns the response if the content is accepted or refused. */
    HttpResult put(String path, byte[] body) {
        HttpResult response = send(path, body, null);
        return response.status() / 100 == 4 && !response.denied() ? response : require(path, response);
    }

    private HttpResult require(String path, HttpResult response) {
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
    HttpResult send(String path, byte @Nullable [] body, @Nullable Consumer<Object> elements) {
        String query = parameters.isEmpty() ? "" : (path.contains("?") ? "&" : "?") + parameters;
        for (int attempt = 1; ; attempt++) {
            boolean streaming = false;
            try {
                HttpCall call = new HttpCall(client, endpoint, pathPrefix + path + query, READ_TIMEOUT);
                if (body != null) {
                    call.send("PUT", "application/octet-stream", body);
                }
                int status = call.status();
                reached = true;
                if ("true".equals(call.header("X-Consul-Results-Filtered-By-ACLs"))) {
                    filtered = true;
                }
                if (status == 200 && elements != null) {
                    streaming = true;
                    readArray(path, call.stream(), elements);
                    return new HttpResult(status, "");
                }
                HttpResult response = call.read(BODY_BYTES_MAX);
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
                    throw new CopyException(
                            name + (reached ? " stopped responding: " : " does not respond: ") + HttpCall.reason(e));
                }
            }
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
