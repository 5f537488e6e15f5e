package dev.rollcall.agent.server;

import dev.rollcall.agent.adapters.http.operator.OperatorRoutes;
import dev.rollcall.agent.discovery.access.Gate;
import dev.rollcall.agent.server.identity.Strangers;
import dev.rollcall.agent.transport.http.HostHeaderFilter;
import dev.rollcall.agent.transport.http.PathPrefixes;
import dev.rollcall.agent.transport.http.Problem;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.agent.transport.http.message.DirectRoute;
import dev.rollcall.agent.transport.http.message.RequestHead;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.util.List;
import java.util.function.Function;

/**
 * Refuses strangers before any route gets their requests, so that a new route is protected without doing anything. It does not get
 * the requests for health, version and metrics.
 */
record RouteGuard(Gate gate, Strangers strangers) {
    /**
     * The paths that it lets pass, with all below them. The files of the web page contain no data. The store checks each call of
     * etcd's API, which has the login, and of Consul's keys and sessions.
     */
    private static final PathPrefixes UNGUARDED =
            new PathPrefixes("/ui", "/v3", "/v3beta", "/v1/kv", "/v1/txn", "/v1/session");

    /** The only API that takes a password in each request. */
    private static final PathPrefixes WITH_PASSWORDS = new PathPrefixes("/eureka");

    /** Mounts the first route of a router. */
    void mountOn(Router router, List<String> hostNames) {
        OperatorRoutes.mountGuard(router, hostNames, this::check);
        // For the routes that have no errors of their own.
        router.route().last().failureHandler(context -> {
            if (context.failure() instanceof RejectedException refusal) {
                Problem.send(context, refusal.status(), String.valueOf(refusal.getMessage()));
            } else {
                context.next();
            }
        });
    }

    /** Returns a direct route behind the same checks. It has to ask the gate for its caller itself, as each route of a lookup does. */
    DirectRoute guard(DirectRoute lookups, List<String> hostNames) {
        HostHeaderFilter hosts = new HostHeaderFilter(hostNames);
        return request -> hosts.accepts(request) && strangers.admits(request) ? lookups.reply(request) : null;
    }

    /** Returns the part of the metrics that needs the checks of a lookup. It is empty for a request that fails them. */
    Function<RoutingContext, Future<Buffer>> guard(ServiceMetrics metrics, List<String> hostNames) {
        HostHeaderFilter hosts = new HostHeaderFilter(hostNames);
        return context -> hosts.accepts(RequestHead.of(context)) && strangers.admitsOnAnyPort(RequestHead.of(context))
                ? metrics.page(ApiRequest.of(context))
                : Future.succeededFuture(Buffer.buffer());
    }

    private void check(RoutingContext context) {
        if (!strangers.admits(context)) {
            return;
        }
        String path = context.normalizedPath();
        ApiRequest request = ApiRequest.of(context);
        boolean reads = reads(context);
        if (UNGUARDED.contains(path) || path.equals("/")) {
            context.next();
        } else if (WITH_PASSWORDS.contains(path)) {
            request.proceed(gate.logIn(request, !reads).compose(loggedIn -> gate.admit(request, reads)));
        } else {
            request.proceed(gate.admit(request, reads));
        }
    }

    private static boolean reads(RoutingContext context) {
        HttpMethod method = context.request().method();
        return method.equals(HttpMethod.GET)
                || method.equals(HttpMethod.HEAD)
                || context.normalizedPath().equals("/dns-query");
    }
}
