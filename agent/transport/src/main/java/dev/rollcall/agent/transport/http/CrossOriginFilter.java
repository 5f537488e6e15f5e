package dev.rollcall.agent.transport.http;

import dev.rollcall.agent.transport.http.RequestFailures.ErrorResponse;
import io.vertx.core.Handler;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.web.RoutingContext;

/**
 * Rejects cross-origin requests (CSRF protection). Some requests that change the agent need no body, so browsers send them
 * without a preflight request.
 */
public record CrossOriginFilter(ErrorResponse response) implements Handler<RoutingContext> {
    @Override
    public void handle(RoutingContext context) {
        HttpServerRequest request = context.request();
        String origin = request.getHeader(HttpHeaders.ORIGIN);
        String authority =
                request.authority() == null ? "" : request.authority().toString();
        if (origin == null || origin.endsWith("://" + authority)) {
            context.next();
        } else {
            response.send(context, 403, "requests from other origins are refused");
        }
    }
}
