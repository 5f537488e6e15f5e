package dev.rollcall.examples;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.json.JsonObject;

/**
 * Error response of the gateway: an RFC 9457 problem document.
 *
 * @param status the HTTP status
 * @param title summary of the problem type
 * @param detail explanation for this request
 */
record GatewayProblem(int status, String title, String detail) {

    static final String MEDIA_TYPE = "application/problem+json";

    Buffer body() {
        return JsonObject.of("type", "about:blank", "title", title, "status", status, "detail", detail)
                .toBuffer();
    }

    /** Sends the response. HEAD requests get no body, which the server would otherwise send over HTTP/2. */
    void send(HttpServerRequest request) {
        HttpServerResponse response = request.response().setStatusCode(status).putHeader("content-type", MEDIA_TYPE);
        if (HttpMethod.HEAD.equals(request.method())) {
            response.end();
        } else {
            response.end(body());
        }
    }
}
