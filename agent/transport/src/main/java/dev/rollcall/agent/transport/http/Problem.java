package dev.rollcall.agent.transport.http;

import io.netty.handler.codec.http.HttpResponseStatus;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;

/**
 * HTTP error response as an RFC 9457 problem document.
 *
 * @param status HTTP status
 * @param detail one sentence for the caller: what is wrong and how to correct it
 */
public record Problem(int status, String detail) {
    /** Media type of all error responses. */
    public static final String MEDIA_TYPE = "application/problem+json";

    /** Sends a problem; see {@link RequestFailures.ErrorResponse}. */
    public static void send(RoutingContext context, int status, String detail) {
        new Problem(status, detail).send(context);
    }

    /** Returns the JSON document. */
    public JsonObject toJson() {
        String title = HttpResponseStatus.valueOf(status).reasonPhrase();
        return JsonObject.of("type", "about:blank", "title", title, "status", status, "detail", detail);
    }

    /** Sends the response; a 503 includes {@code Retry-After}. */
    public void send(RoutingContext context) {
        HttpServerResponse response = context.response();
        if (response.headWritten() || response.closed()) {
            return;
        }
        response.setStatusCode(status).putHeader(HttpHeaders.CONTENT_TYPE, MEDIA_TYPE);
        // A list can fail after its headers were set. The age of its data does not apply to the error.
        response.headers().remove(HttpHeaders.AGE);
        if (status == 503) {
            response.putHeader(HttpHeaders.RETRY_AFTER, "1");
        }
        response.end(Bodies.of(context, toJson().encode()));
    }
}
