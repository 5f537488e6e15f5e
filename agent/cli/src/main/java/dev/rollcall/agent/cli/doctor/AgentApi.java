package dev.rollcall.agent.cli.doctor;

import dev.rollcall.agent.cli.http.HttpResult;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.registry.model.JsonReader;
import io.vertx.core.json.JsonArray;
import java.io.IOException;

/** Sends requests to the HTTP API of agents. Thread-safe. */
@FunctionalInterface
public interface AgentApi {

    /**
     * @throws IOException if the agent does not respond; the message is the reason, for the user, and the cause is the
     *     error of the connection
     */
    HttpResult get(StoreEndpoint endpoint, String path) throws IOException;

    /** Returns a response that has a list in this field. Any other response is a failure. */
    default JsonReader getList(StoreEndpoint endpoint, String path, String field) throws IOException {
        HttpResult response = get(endpoint, path);
        JsonReader body = response.json();
        if (response.ok() && body.source().getValue(field) instanceof JsonArray) {
            return body;
        }
        throw new IOException(body.has("detail") ? response.detail() : "status " + response.status());
    }
}
