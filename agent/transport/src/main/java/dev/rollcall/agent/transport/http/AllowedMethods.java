package dev.rollcall.agent.transport.http;

import io.vertx.core.Handler;
import io.vertx.ext.web.RoutingContext;
import java.util.List;

/** Rejects unsupported HTTP methods. */
public final class AllowedMethods {
    private AllowedMethods() {}

    /**
     * Returns a handler that accepts only these methods, and has etcd's response for others.
     *
     * @param methods separated by commas
     */
    public static Handler<RoutingContext> only(String methods, Handler<RoutingContext> handler) {
        List<String> allowed = List.of(methods.split(",", -1));
        RequestFailures.ErrorResponse plain = (context, status, text) -> context.response()
                .setStatusCode(status)
                .putHeader("Content-Type", "text/plain; charset=utf-8")
                .putHeader("X-Content-Type-Options", "nosniff")
                .end(Bodies.of(context, "Method Not Allowed\n"));
        Handler<RoutingContext> others = refuse(String.join(", ", allowed), plain);
        return context -> (allowed.contains(context.request().method().name()) ? handler : others).handle(context);
    }

    /**
     * Returns the handler for all methods that have no other one.
     *
     * @param allowed value of the header {@code Allow}. If it has OPTIONS, that method gets this header alone
     */
    public static Handler<RoutingContext> refuse(String allowed, RequestFailures.ErrorResponse response) {
        return context -> {
            String method = context.request().method().name();
            context.response().putHeader("Allow", allowed);
            if (method.equals("OPTIONS") && allowed.contains(method)) {
                context.response().end();
            } else {
                response.send(context, 405, "method " + method + " not allowed: use " + allowed);
            }
        };
    }
}
