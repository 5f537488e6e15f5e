package dev.rollcall.agent.adapters.http.discovery;

import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.registry.model.JsonInput;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.platform.settings.GoDuration;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;

/** A JSON object of a request to {@code /v1}. */
public final class RequestBody extends JsonReader {

    /** @param fields all others are refused, so that a misspelt one is not ignored */
    public RequestBody(JsonObject json, List<String> fields) {
        super(json);
        allowOnly(fields);
    }

    public static RequestBody parse(Buffer body, List<String> fields) {
        return new RequestBody(JsonInput.objectOfRequest(body.getBytes()), fields);
    }

    public static RejectedException invalid(String problem) {
        return new RejectedException(400, problem);
    }

    public Duration duration(String field, Duration defaultValue) {
        String text = text(field);
        Duration duration = !has(field)
                ? defaultValue
                : text.matches("[0-9]{1,5}d")
                        ? Duration.ofDays(Long.parseLong(text, 0, text.length() - 1, 10))
                        : GoDuration.parse(text);
        if (duration == null) {
            throw invalid(field + " has to be a number with a unit, such as 10s, 5m, 2h or 7d");
        }
        return duration;
    }
}
