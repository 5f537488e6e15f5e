package dev.rollcall.agent.api.http;

import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.web.Router;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Gives the lookups of one route a router of their own. The router of all routes tries one after the other, some of them with a
 * regular expression. Confined to one event loop.
 */
public final class LookupShortcut implements Handler<HttpServerRequest> {
    private final String prefix;
    private final Router router;
    private final Handler<HttpServerRequest> others;

    /**
     * @param prefix the path up to the name of the service
     * @param mount mounts the route
     */
    public record Route(String prefix, Consumer<Router> mount) {}

    /** @param others has the route too, for names that need decoding */
    public LookupShortcut(Vertx vertx, List<String> hostNames, Route route, Handler<HttpServerRequest> others) {
        this.prefix = route.prefix();
        this.others = others;
        this.router = Router.router(vertx);
        OperatorRoutes.mountUrlCheck(router).handler(new HostHeaderFilter(hostNames));
        route.mount().accept(router);
    }

    @Override
    public void handle(HttpServerRequest request) {
        (request.method().equals(HttpMethod.GET) && isLookup(request.path()) ? router : others).handle(request);
    }

    private boolean isLookup(@Nullable String path) {
        int name = prefix.length();
        if (path == null || path.length() <= name || !path.startsWith(prefix)) {
            return false;
        }
        return path.charAt(name) != '.' && path.indexOf('/', name) < 0 && path.indexOf('%', name) < 0;
    }
}
