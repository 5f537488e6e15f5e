package dev.rollcall.agent.transport.http;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.ext.web.RoutingContext;

/** Leaves out the body of a response to HEAD. Vert.x would send it over HTTP/2, which is a protocol error. */
public final class Bodies {
    private Bodies() {}

    /** Returns what to end the response with. */
    public static Buffer of(RoutingContext context, Buffer body) {
        if (!context.request().method().equals(HttpMethod.HEAD)) {
            return body;
        }
        context.response().putHeader(HttpHeaders.CONTENT_LENGTH, Integer.toString(body.length()));
        return Buffer.buffer();
    }

    public static Buffer of(RoutingContext context, String body) {
        return of(context, Buffer.buffer(body));
    }
}
