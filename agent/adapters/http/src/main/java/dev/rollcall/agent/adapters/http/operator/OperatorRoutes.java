package dev.rollcall.agent.adapters.http.operator;

import dev.rollcall.agent.transport.http.AllowedMethods;
import dev.rollcall.agent.transport.http.Bodies;
import dev.rollcall.agent.transport.http.HostHeaderFilter;
import dev.rollcall.agent.transport.http.Parameters;
import dev.rollcall.agent.transport.http.PathPrefixes;
import dev.rollcall.agent.transport.http.Problem;
import dev.rollcall.agent.transport.http.RequestFailures;
import dev.rollcall.agent.transport.http.StoreErrors;
import dev.rollcall.registry.platform.metrics.Metrics;
import dev.rollcall.registry.platform.process.Version;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/** Routes for operators: health, version, metrics, members, and the description of the HTTP API. */
public final class OperatorRoutes {
    /**
     * Traefik takes a middleware only from a provider. With this one, neither tags nor a second file are needed. It repeats only
     * unsent requests, and its attempts of 1.25 s add up to the 30 s for which Traefik waits for a connection by default.
     */
    private static final String TRAEFIK_MIDDLEWARES = """
            {"http":{"middlewares":{"rollcall-retry":{"retry":{"attempts":24}}}}}""";

    /** The paths of {@link #mountAlways}. */
    private static final PathPrefixes OPEN = new PathPrefixes("/health", "/livez", "/readyz", "/version", "/metrics");

    /** @param ofCaller returns the metrics that follow those which all callers get */
    public record Scrapes(Metrics metrics, Function<RoutingContext, Future<Buffer>> ofCaller) {
        Scrapes(Metrics metrics) {
            this(metrics, context -> Future.succeededFuture(Buffer.buffer()));
        }
    }

    private OperatorRoutes() {}

    /**
     * Mounts the first route of the client port. It checks the URL of each request, and passes those for health, version and metrics on.
     * All others need a known host name, and go to the guard. So a new route is protected wherever it is mounted.
     *
     * @param hostNames names that the {@code Host} header may have
     * @param guard checks the caller
     */
    public static void mountGuard(Router router, List<String> hostNames, Handler<RoutingContext> guard) {
        HostHeaderFilter hosts = new HostHeaderFilter(hostNames);
        Parameters.mountUrlCheck(router, context -> {
            if (OPEN.contains(context.normalizedPath())) {
                context.next();
            } else if (hosts.admits(context)) {
                guard.handle(context);
            }
        });
    }

    /** Mounts the routes, after {@link #mountGuard}. */
    public static void mount(Vertx vertx, Router router, BackendHealth health, Scrapes scrapes, MemberList members) {
        mountAlways(vertx, router, health, scrapes);
        router.get("/v1/members").handler(members::respond);
        router.route("/v1/members").handler(AllowedMethods.refuse("GET", Problem::send));
        // Few agents get this request, so the document is not kept. Concurrent requests share one copy.
        MetricsPage description = new MetricsPage(vertx, OperatorRoutes::readOpenApi);
        router.get("/v1/openapi.json")
                .method(HttpMethod.HEAD)
                .failureHandler(context -> RequestFailures.respond(context, context.failure(), 0, Problem::send))
                .handler(context -> description.get().onComplete(text -> json(context, text), context::fail));
        router.route("/v1/openapi.json").handler(AllowedMethods.refuse("GET, HEAD", Problem::send));
        router.get("/v1/traefik/middlewares")
                .method(HttpMethod.HEAD)
                .handler(context -> json(context, Buffer.buffer(TRAEFIK_MIDDLEWARES)));
        router.route("/v1/traefik/middlewares").handler(AllowedMethods.refuse("GET, HEAD", Problem::send));
        router.errorHandler(404, context -> Problem.send(context, 404, "unknown path " + context.normalizedPath()));
    }

    /** Returns a handler with only the routes for health probes and metrics. */
    public static Handler<HttpServerRequest> probes(Vertx vertx, BackendHealth health, Scrapes scrapes) {
        return probesAnd(vertx, health, scrapes, router -> {});
    }

    /**
     * Returns the handler of the client port while the agent is starting, which can take long with millions of rows. It
     * serves health with the progress, version and metrics, and returns 503 for all other paths.
     *
     * @param progress supplies the progress as text for operators
     * @param apis mounts the error responses of APIs that have a format of their own
     */
    public static Handler<HttpServerRequest> starting(
            Vertx vertx, Metrics metrics, Supplier<String> progress, Consumer<Router> apis) {
        BackendHealth health = BackendHealth.whileStarting(progress);
        return probesAnd(vertx, health, new Scrapes(metrics), router -> {
            apis.accept(router);
            router.route().handler(context -> Problem.send(context, 503, "this agent is starting: " + progress.get()));
        });
    }

    private static Handler<HttpServerRequest> probesAnd(
            Vertx vertx, BackendHealth health, Scrapes scrapes, Consumer<Router> others) {
        ThreadLocal<Router> routers = ThreadLocal.withInitial(() -> {
            Router router = Router.router(vertx);
            Parameters.mountUrlCheck(router, RoutingContext::next);
            mountAlways(vertx, router, health, scrapes);
            others.accept(router);
            return router;
        });
        return request -> routers.get().handle(request);
    }

    /** Mounts the routes that work without a store and accept any host name, for health probes and metrics. */
    private static void mountAlways(Vertx vertx, Router router, BackendHealth health, Scrapes scrapes) {
        new HealthRoutes(health, scrapes.metrics()).mountOn(router);
        router.route("/version").handler(AllowedMethods.only("GET", context -> version(health, context)));
        MetricsPage page = new MetricsPage(vertx, scrapes.metrics()::page);
        router.route("/metrics").handler(AllowedMethods.only("GET,HEAD", context -> metrics(page, scrapes, context)));
    }

    /** Returns the versions. A client agent returns those of its upstream member, which may be any etcd release. */
    private static void version(BackendHealth health, RoutingContext context) {
        if (health.holdsStore()) {
            json(context, version(Version.ETCD_SERVER, Version.ETCD_CLUSTER, Version.STORAGE));
            return;
        }
        health.status()
                .onSuccess(member -> {
                    String cluster = member.getVersion().replaceFirst("(\\d+\\.\\d+).*", "$1.0");
                    json(context, version(member.getVersion(), cluster, member.getStorageVersion()));
                })
                .onFailure(why -> StoreErrors.problem("cannot get the version of a member", why)
                        .send(context));
    }

    private static Buffer version(String server, String cluster, String storage) {
        JsonObject versions = new JsonObject().put("etcdserver", server).put("etcdcluster", cluster);
        if (!storage.isEmpty()) {
            versions.put("storage", storage);
        }
        versions.put("rollcall", Version.ROLLCALL).put("commit", Version.COMMIT);
        return versions.toBuffer();
    }

    /** The parts are written one by one, because requests share them. */
    private static void metrics(MetricsPage page, Scrapes scrapes, RoutingContext context) {
        Future<Buffer> common = page.get();
        Future<Buffer> own = scrapes.ofCaller().apply(context);
        Future.all(common, own).onFailure(context::fail).onSuccess(both -> {
            HttpServerResponse response = context.response()
                    .putHeader("Content-Type", Metrics.CONTENT_TYPE)
                    .putHeader(
                            "Content-Length",
                            Integer.toString(
                                    common.result().length() + own.result().length()));
            if (context.request().method().equals(HttpMethod.HEAD)) {
                response.end();
            } else {
                response.write(common.result());
                response.end(own.result());
            }
        });
    }

    private static String readOpenApi() {
        try (InputStream file = OperatorRoutes.class.getResourceAsStream("openapi.json")) {
            return new String(file.readAllBytes(), StandardCharsets.UTF_8).replace("${version}", Version.ROLLCALL);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void json(RoutingContext context, Buffer body) {
        context.response().putHeader("Content-Type", "application/json").end(Bodies.of(context, body));
    }
}
