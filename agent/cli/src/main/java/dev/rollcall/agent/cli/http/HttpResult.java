package dev.rollcall.agent.cli.http;

import dev.rollcall.registry.model.JsonReader;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;

/**
 * A response with any status.
 *
 * @param dateMs time of the server's clock in the header {@code Date}, in milliseconds since 1970; 0 if there is none
 * @param ageSeconds time since the body was last known to be current
 */
public record HttpResult(int status, String body, long dateMs, long ageSeconds) {
    /** The field of {@link #json} that has a body which is an array. */
    public static final String ARRAY = "[]";

    private static final int MAX_LINE_CHARS = 300;

    public HttpResult(int status, String body) {
        this(status, body, 0, 0);
    }

    public boolean ok() {
        return status / 100 == 2;
    }

    public boolean denied() {
        return status == 401 || status == 403;
    }

    /** Parses the body. The result has no fields if another program has responded without JSON. */
    public JsonReader json() {
        try {
            Object value = Json.decodeValue(body);
            JsonObject wrapped = JsonObject.of(ARRAY, value instanceof JsonArray ? value : null);
            return new JsonReader(value instanceof JsonObject object ? object : wrapped);
        } catch (DecodeException notJson) {
            return new JsonReader(new JsonObject());
        }
    }

    /** Returns the message of an agent's error, or else the first line of the body. */
    public String detail() {
        return json().source().getValue("detail") instanceof String detail
                ? detail
                : body.lines().findFirst().orElse("no details");
    }

    /** Returns the status and the beginning of the {@link #detail}. */
    public String reason() {
        String line = detail();
        return status + " " + line.substring(0, Math.min(line.length(), MAX_LINE_CHARS));
    }
}
