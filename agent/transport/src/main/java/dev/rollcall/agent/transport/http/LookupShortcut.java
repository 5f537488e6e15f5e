package dev.rollcall.agent.transport.http;

import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.web.Router;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Gives the requests of one frequent route a router of their own. The router of all routes tries one after the other, some of them with a
 * regular expression. Confined to one event loop.
 */
public final class LookupShortcut implements Handler<HttpServerRequest> {
    private final Route route;
    private final Router router;
    private final Handler<HttpServerRequest> others;

    /**
     * @param prefix the path up to the name of the service
     * @param infix the path between that name and an id; empty if the path ends with the name
     * @param mount mounts the route
     */
    public record Route(HttpMethod method, String prefix, String infix, Consumer<Router> mount) {
        /** The route of a lookup. */
        public Route(String prefix, Consumer<Router> mount) {
            this(HttpMethod.GET, prefix, "", mount);
        }
    }

    /**
     * @param guard mounts the check of callers
     * @param others has the route too, for names that need decoding
     */
    public LookupShortcut(
            Vertx vertx,
            List<String> hostNames,
            Consumer<Router> guard,
            Route route,
            Handler<HttpServerRequest> others) {
        this.route = route;
        this.others = others;
        this.router = Router.router(vertx);
        Parameters.mountUrlCheck(router).handler(new HostHeaderFilter(hostNames));
        guard.accept(router);
        route.mount().accept(router);
    }

    @Override
    public void handle(HttpServerRequest request) {
        (request.method().equals(route.method()) && matches(request.path()) ? router : others).handle(request);
    }

    private boolean matches(@Nullable String path) {
        if (path == null || !path.startsWith(route.prefix()) || path.indexOf('%') >= 0) {
            return false;
        }
        int name = route.prefix().length();
        if (route.infix().isEmpty()) {
            return isLastSegment(path, name);
        }
        int end = path.indexOf('/', name);
        return end > name
                && path.charAt(name) != '.'
                && path.startsWith(route.infix(), end)
                && isLastSegment(path, end + route.infix().length());
    }

    private static boolean isLastSegment(String path, int from) {
        return from < path.length() && path.charAt(from) != '.' && path.indexOf('/', from) < 0;
    }
}
