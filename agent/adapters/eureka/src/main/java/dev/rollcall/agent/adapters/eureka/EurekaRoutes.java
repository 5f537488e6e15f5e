package dev.rollcall.agent.adapters.eureka;

import dev.rollcall.agent.discovery.access.Gate;
import dev.rollcall.agent.discovery.access.Permit;
import dev.rollcall.agent.discovery.catalog.Catalog;
import dev.rollcall.agent.discovery.catalog.DiscoveryErrors;
import dev.rollcall.agent.discovery.registration.Registrar;
import dev.rollcall.agent.transport.http.AllowedMethods;
import dev.rollcall.agent.transport.http.CrossOriginFilter;
import dev.rollcall.agent.transport.http.Parameters;
import dev.rollcall.agent.transport.http.Problem;
import dev.rollcall.agent.transport.http.RequestFailures;
import dev.rollcall.agent.transport.http.body.BodyMemory;
import dev.rollcall.agent.transport.http.body.BodyReader;
import dev.rollcall.agent.transport.http.message.DirectRoute;
import dev.rollcall.agent.transport.http.message.Reply;
import dev.rollcall.agent.transport.http.message.RequestHead;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.registry.core.store.HostLookup;
import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.JsonInput;
import dev.rollcall.registry.platform.heap.HeapShares;
import dev.rollcall.registry.platform.metrics.Metrics;
import dev.rollcall.registry.platform.settings.TextFile;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Eureka's routes below {@code /eureka}. One object can serve the routers of several event loops; its limits apply to all together. */
public final class EurekaRoutes {

    private static final String PREFIX = "/eureka";
    private static final int MAX_BODY_BYTES = 128 << 10;
    private static final int MAX_BATCH_BYTES = 1 << 20;

    /** What Eureka's clients and servers send with heartbeats and with changes of a status. */
    private static final Parameters OF_CHANGES =
            Parameters.of("status", "overriddenstatus", "lastdirtytimestamp", "value", "token");

    private final Gate gate;
    private final Reads reads;
    private final EurekaWrites writes;
    private final BodyMemory memory = new BodyMemory(HeapShares.ofThisProcess().consulRequestBytes());

    /** In the order in which they are tried. */
    private final List<Route> routes = List.of(
            new Route("GET", "apps", Call::all),
            new Route("GET", "apps/delta", Call::delta),
            new Route("GET", "apps/*", Call::application),
            new Route("POST", "apps/*", Call::register),
            new Route("GET", "apps/*/*", Call::instanceOfApplication),
            new Route("PUT", "apps/*/*", Call::heartbeat),
            new Route("DELETE", "apps/*/*", Call::cancel),
            new Route("PUT", "apps/*/*/status", Call::setStatus),
            new Route("DELETE", "apps/*/*/status", Call::endOverride),
            new Route("PUT", "apps/*/*/metadata", Call::addMetadata),
            new Route("GET", "instances/*", Call::instance),
            new Route("GET", "vips/*", Call::vip),
            new Route("GET", "svips/*", Call::vip),
            new Route("POST", "peerreplication/batch", Call::replicate));

    /** @param path its segments, of which {@code *} stands for any */
    private record Route(String method, List<String> path, Consumer<Call> handler) {

        Route(String method, String path, Consumer<Call> handler) {
            this(method, List.of(path.split("/", -1)), handler);
        }

        boolean matches(List<String> given) {
            return given.size() == path.size()
                    && IntStream.range(0, path.size())
                            .allMatch(at ->
                                    path.get(at).equals("*") || path.get(at).equals(given.get(at)));
        }
    }

    public EurekaRoutes(
            Vertx vertx,
            Registrar registrar,
            Lookup table,
            Catalog catalog,
            Gate gate,
            HostLookup hosts,
            Metrics metrics) {
        Reads.Counts counts = new Reads.Counts(new LongAdder(), new LongAdder());
        this.gate = gate;
        this.reads = new Reads(vertx, table, catalog, gate, counts);
        this.writes = new EurekaWrites(registrar, hosts);
        metrics.counter("rollcall_eureka_full_reads_total", counts.full()::sum)
                .help("Requests of Eureka's clients for all applications.");
        metrics.counter("rollcall_eureka_delta_reads_total", counts.deltas()::sum)
                .help("Requests of Eureka's clients for recent changes.");
    }

    /** The {@link DirectRoute} of one application. */
    public @Nullable Reply direct(RequestHead request) {
        String name = request.segmentAfter(PREFIX + "/apps/");
        return name == null || name.equals("delta") ? null : reads.directApplication(request, name);
    }

    public void mountOn(Router router) {
        router.route(PREFIX + "/*")
                .method(HttpMethod.GET)
                .method(HttpMethod.HEAD)
                .failureHandler(EurekaRoutes::fail)
                .handler(ApiRequest.handler(request -> request.proceed(gate.logIn(request, false))))
                .handler(ApiRequest.handler(gate::identifyLookup))
                .handler(this::dispatch);
        router.route(PREFIX + "/*")
                .failureHandler(EurekaRoutes::fail)
                .handler(new CrossOriginFilter(Problem::send))
                .handler(ApiRequest.handler(request -> request.proceed(gate.logIn(request, true))))
                .handler(ApiRequest.handler(gate::identifyWriter))
                .handler(this::dispatch);
    }

    private void dispatch(RoutingContext context) {
        List<String> path = InstancePath.segments(
                context.request().path(), context.normalizedPath().substring(PREFIX.length()));
        String method = context.request().method().equals(HttpMethod.HEAD)
                ? "GET"
                : context.request().method().name();
        List<Route> matching =
                routes.stream().filter(route -> route.matches(path)).toList();
        Optional<Route> found =
                matching.stream().filter(route -> route.method().equals(method)).findFirst();
        if (found.isPresent()) {
            if (!method.equals("GET")) {
                parametersOf(context, found.get()).checkChange(context);
            }
            found.get().handler().accept(new Call(context, path));
        } else if (matching.isEmpty()) {
            Problem.send(context, 404, "Eureka's API has no such path here: begin with /eureka/apps");
        } else {
            String allowed = matching.stream().map(Route::method).distinct().collect(Collectors.joining(", "));
            AllowedMethods.refuse(allowed.replace("GET", "GET, HEAD"), Problem::send)
                    .handle(context);
        }
    }

    /** Each parameter of a change of metadata is a key. */
    private static Parameters parametersOf(RoutingContext context, Route change) {
        return change.path().contains("metadata")
                ? Parameters.NONE.andRepeatable(context.queryParams().names().stream()
                        .map(name -> name.toLowerCase(Locale.ROOT))
                        .toList())
                : OF_CHANGES;
    }

    private static String text(byte[] body) {
        try {
            return TextFile.decode("the body", body);
        } catch (IOException other) {
            throw new InvalidServiceException("the body has to be UTF-8, and plain or compressed with gzip");
        }
    }

    private static void fail(RoutingContext context) {
        RequestFailures.respond(
                context, DiscoveryErrors.ofChange(context.failure()), MAX_BODY_BYTES, EurekaRoutes::sendError);
    }

    private static void sendError(RoutingContext context, int status, String text) {
        HttpServerResponse response = context.response();
        if (response.headWritten() || response.closed()) {
            return;
        }
        response.headers().remove(HttpHeaders.CONTENT_ENCODING);
        if (status == 401) {
            response.putHeader("WWW-Authenticate", "Basic realm=\"Rollcall\", charset=\"UTF-8\"");
        }
        if (status == 404) {
            // Spring would read a body as an instance, fail, and never register again.
            response.setStatusCode(status).end();
        } else {
            Problem.send(
                    context,
                    status,
                    status == 401 ? text + ". Eureka's clients take user:password@ in their URL" : text);
        }
    }

    /** One request. */
    private final class Call {

        private final RoutingContext context;
        private final List<String> path;

        Call(RoutingContext context, List<String> path) {
            this.context = context;
            this.path = path;
        }

        void all() {
            reads.all(context);
        }

        void delta() {
            reads.delta(context);
        }

        void application() {
            reads.application(context, path.get(1));
        }

        void instanceOfApplication() {
            reads.instance(context, path.get(1), path.get(2));
        }

        void instance() {
            reads.instance(context, path.get(1));
        }

        void vip() {
            reads.vip(context, path.get(1), path.get(0).equals("svips"));
        }

        void register() {
            Future<Void> connection = ApiRequest.of(context).connectionClosed();
            end(
                    204,
                    read(
                            MAX_BODY_BYTES,
                            body -> writes.register(
                                    permit(),
                                    path.get(1),
                                    body.has("instance") ? body.child("instance") : body,
                                    false,
                                    connection)));
        }

        void heartbeat() {
            end(
                    200,
                    writes.heartbeat(
                            permit(),
                            path.get(1),
                            path.get(2),
                            version(),
                            ApiRequest.of(context).connectionClosed()));
        }

        void cancel() {
            end(200, writes.cancel(permit(), path.get(1), path.get(2), false));
        }

        void setStatus() {
            EurekaStatus status = EurekaStatus.parse("value", parameters().text("value"));
            end(200, writes.override(permit(), path.get(1), path.get(2), status, version()));
        }

        void endOverride() {
            EurekaStatus status = parameters().status("value", EurekaStatus.UNKNOWN);
            end(200, writes.endOverride(permit(), path.get(1), path.get(2), status, version()));
        }

        private long version() {
            return parameters().longNumber("lastDirtyTimestamp");
        }

        void addMetadata() {
            Map<String, String> added = new LinkedHashMap<>();
            QueryStringDecoder.builder()
                    .semicolonIsNormalChar(true)
                    .build(context.request().uri())
                    .parameters()
                    .forEach((key, values) -> added.put(key, values.get(0)));
            if (added.containsKey("token")) {
                throw new InvalidServiceException(
                        "the parameter token is a credential, and would be published: send it in a header");
            }
            end(200, writes.addMetadata(permit(), path.get(1), path.get(2), added));
        }

        void replicate() {
            read(MAX_BATCH_BYTES, new PeerBatch(writes, permit())::apply)
                    .onComplete(
                            statuses -> context.response()
                                    .putHeader(HttpHeaders.CONTENT_TYPE, "application/json")
                                    .end(statuses.toBuffer()),
                            context::fail);
        }

        private Fields parameters() {
            JsonObject all = new JsonObject();
            context.queryParams().forEach(all::put);
            return new Fields(all);
        }

        private <T> Future<T> read(int maxBytes, Function<Fields, Future<T>> handler) {
            return new BodyReader(memory, maxBytes).readInflated(context, bytes -> {
                String text = text(bytes).stripLeading();
                return handler.apply(
                        new Fields(text.startsWith("<") ? Xml.decode(text) : JsonInput.object("the body", text)));
            });
        }

        private Permit permit() {
            return Permit.of(ApiRequest.of(context));
        }

        private void end(int status, Future<Void> change) {
            change.onComplete(done -> context.response().setStatusCode(status).end(), context::fail);
        }
    }
}
