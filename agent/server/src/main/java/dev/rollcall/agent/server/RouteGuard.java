package dev.rollcall.agent.server;

import dev.rollcall.agent.discovery.access.Gate;
import dev.rollcall.agent.server.identity.Strangers;
import dev.rollcall.agent.transport.http.Problem;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import io.vertx.core.http.HttpMethod;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.util.List;

/**
 * Refuses strangers before any route gets their requests, so that a new route is protected without doing anything. The routes of
 * health, version and metrics precede it.
 */
record RouteGuard(Gate gate, Strangers strangers) {
    /**
     * The paths that it lets pass, with all below them. The files of the web page contain no data. The store checks each call of
     * etcd's API, which has the login, and of Consul's keys and sessions.
     */
    private static final List<String> UNGUARDED =
            List.of("/livez", "/readyz", "/ui", "/v3", "/v3beta", "/v1/kv", "/v1/txn", "/v1/session");

    void mountOn(Router router) {
        strangers.mountOn(router);
        // The only API that takes a password in each request.
        router.route("/eureka/*").handler(context -> gate.logIn(ApiRequest.of(context), !reads(context)));
        router.route().handler(this::check);
        // For the routes that have no errors of their own.
        router.route().last().failureHandler(context -> {
            if (context.failure() instanceof RejectedException refusal) {
                Problem.send(context, refusal.status(), String.valueOf(refusal.getMessage()));
            } else {
                context.next();
            }
        });
    }

    private void check(RoutingContext context) {
        if (isUnguarded(context.normalizedPath())) {
            context.next();
        } else {
            gate.admit(ApiRequest.of(context), reads(context));
        }
    }

    private static boolean isUnguarded(String path) {
        for (String prefix : UNGUARDED) {
            if (path.startsWith(prefix) && (path.length() == prefix.length() || path.charAt(prefix.length()) == '/')) {
                return true;
            }
        }
        return path.equals("/");
    }

    private static boolean reads(RoutingContext context) {
        HttpMethod method = context.request().method();
        return method.equals(HttpMethod.GET)
                || method.equals(HttpMethod.HEAD)
                || context.normalizedPath().equals("/dns-query");
    }
}
