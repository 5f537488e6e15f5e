package dev.rollcall.agent.adapters.http.discovery;

import dev.rollcall.agent.discovery.access.Gate;
import dev.rollcall.agent.discovery.catalog.DiscoveryErrors;
import dev.rollcall.agent.transport.http.AllowedMethods;
import dev.rollcall.agent.transport.http.CrossOriginFilter;
import dev.rollcall.agent.transport.http.Parameters;
import dev.rollcall.agent.transport.http.Problem;
import dev.rollcall.agent.transport.http.RequestFailures;
import dev.rollcall.agent.transport.http.body.BodyReader;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import io.vertx.core.Handler;
import io.vertx.core.http.HttpMethod;
import io.vertx.ext.web.Route;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.util.List;

/**
 * Mounts the routes of our own API. Each handler runs only when the caller is identified, and the request has nothing that the
 * route would drop.
 *
 * @param failure responds to a failed request
 */
public record ApiRoutes(Router router, Gate gate, Handler<RoutingContext> failure) {
    public static final int MAX_BODY_BYTES = 64 << 10;

    /** What selects instances or events on some route of this API or of Consul's. A read that drops one returns too much. */
    private static final List<String> SELECTORS =
            List.of(("tag tags zone meta port site filter search all standby rules service"
                            + " name instance address agent since until before limit status passing healthy node node-meta dc"
                            + " datacenter ns namespace partition peer")
                    .split(" ", -1));

    /** Creates routes with the error responses of queries. */
    public ApiRoutes(Router router, Gate gate) {
        this(router, gate, DiscoveryRoutes::fail);
    }

    /** Returns routes with the error responses of changes to instances. */
    public static ApiRoutes ofInstances(Router router, Gate gate) {
        return new ApiRoutes(
                router,
                gate,
                context -> RequestFailures.respond(
                        context, DiscoveryErrors.ofChange(context.failure()), MAX_BODY_BYTES, Problem::send));
    }

    /** Mounts a path that has only GET and HEAD. */
    public void readOnly(String path, Parameters parameters, Handler<RoutingContext> handler) {
        read(path, parameters, handler);
        refuseOthers(path, "GET, HEAD");
    }

    public void read(String path, Parameters parameters, Handler<RoutingContext> handler) {
        Parameters taken = ofRead(parameters);
        router.get(path)
                .method(HttpMethod.HEAD)
                .failureHandler(failure)
                .handler(ApiRequest.handler(gate::identifyLookup))
                .handler(context -> {
                    taken.checkRead(context);
                    handler.handle(context);
                });
    }

    /** Returns all parameters that a read with these of its own takes or refuses. */
    static Parameters ofRead(Parameters own) {
        return withToken(own).refusing(SELECTORS);
    }

    /** Mounts a change that takes no body. */
    public void change(HttpMethod method, String path, Parameters parameters, Handler<RoutingContext> handler) {
        guarded(method, path, parameters).handler(BodyReader::requireNone).handler(handler);
    }

    /** Mounts a change whose handler reads the body, and refuses the fields that it does not know. */
    public void changeWithBody(HttpMethod method, String path, Parameters parameters, Handler<RoutingContext> handler) {
        guarded(method, path, parameters).handler(handler);
    }

    private Route guarded(HttpMethod method, String path, Parameters parameters) {
        Parameters taken = withToken(parameters);
        return router.route(method, path)
                .failureHandler(failure)
                .handler(new CrossOriginFilter(Problem::send))
                .handler(ApiRequest.handler(gate::identifyWriter))
                .handler(context -> {
                    taken.checkChange(context);
                    context.next();
                });
    }

    private static Parameters withToken(Parameters parameters) {
        return parameters.and("token");
    }

    /** @param allowed the methods that have been mounted for the path */
    public void refuseOthers(String path, String allowed) {
        router.route(path).handler(AllowedMethods.refuse(allowed, Problem::send));
    }
}
