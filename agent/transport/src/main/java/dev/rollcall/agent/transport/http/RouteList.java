package dev.rollcall.agent.transport.http;

import io.vertx.core.http.HttpMethod;
import io.vertx.ext.web.Route;
import io.vertx.ext.web.Router;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Lists the routes of a router as text. */
public final class RouteList {
    private RouteList() {}

    /** Returns a line for each route, with its methods if it does not take all. */
    public static String of(Router router) {
        return router.getRoutes().stream()
                .flatMap(RouteList::lines)
                .distinct()
                .sorted()
                .collect(Collectors.joining("\n", "", "\n"));
    }

    private static Stream<String> lines(Route route) {
        if (route.getPath() == null && !route.isRegexPath()) {
            return Stream.empty();
        }
        String path = route.getPath() == null ? route.getName() : route.getPath() + (route.isExactPath() ? "" : "*");
        Set<HttpMethod> methods = route.methods();
        return methods == null || methods.isEmpty()
                ? Stream.of("* " + path)
                : methods.stream().map(method -> method + " " + path);
    }
}
