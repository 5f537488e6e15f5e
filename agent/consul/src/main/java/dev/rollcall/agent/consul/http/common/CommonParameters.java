package dev.rollcall.agent.consul.http.common;

import dev.rollcall.agent.api.http.body.RejectedException;
import dev.rollcall.agent.api.http.request.ApiRequest;
import dev.rollcall.agent.base.GoDuration;
import dev.rollcall.agent.discovery.access.ToleratedRequests;
import dev.rollcall.registry.model.SiteDirectory;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.web.RoutingContext;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;

/** Parameters that Consul takes on all routes: the scope of a request, and how current its data has to be. */
public final class CommonParameters {
    private CommonParameters() {}

    /** Warns of parameters without an effect. Refuses a request for another cluster, which would get the data of this one. */
    public static void check(RoutingContext context, ToleratedRequests tolerated) {
        HttpServerRequest request = context.request();
        ApiRequest.of(context).attach(tolerated);
        if (request.query() == null) {
            context.next();
            return;
        }
        Consumer<String> warnings = ToleratedRequests.of(ApiRequest.of(context));
        if (!request.getParam("peer", "").isEmpty()) {
            throw new RejectedException(
                    400, "Invalid query parameter: \"peer\": peers are not supported; leave it out");
        }
        for (String name : List.of("ns", "partition", "sameness-group")) {
            if (!List.of("", "default", "*").contains(request.getParam(name, ""))) {
                warnings.accept("?" + name + " is not supported: all clients share the same services and keys");
            }
        }
        if (request.params().contains("stale") && request.params().contains("consistent")) {
            warnings.accept("?stale contradicts ?consistent, which counts");
        }
        String maxStale = request.getParam("max_stale", "");
        if (!maxStale.isEmpty() && GoDuration.parse(maxStale) == null) {
            warnings.accept("?max_stale is invalid: use a number with a unit, for example 10s");
        }
        context.next();
    }

    /** Returns the site that the parameter {@code dc} names; empty for none. */
    public static String site(RoutingContext context) {
        return context.request().getParam("dc", "").toLowerCase(Locale.ROOT);
    }

    /** @throws RejectedException if the parameter {@code dc} names another datacenter */
    public static void requireDatacenter(RoutingContext context, SiteDirectory sites) {
        if (!site(context).isEmpty() && !sites.isOwn(site(context))) {
            String linked = String.join(", ", sites.links().keySet());
            String served = "'" + sites.own() + "' only" + (linked.isEmpty() ? "" : ", and the catalog of " + linked);
            String given = context.request().getParam("dc");
            throw new RejectedException(500, "No path to datacenter '" + given + "': this agent serves " + served);
        }
    }

    /**
     * Whether {@code consistent} and {@code max_stale} allow data of this age.
     *
     * @param outdatedMs 0 for current data
     */
    public static boolean accepts(RoutingContext context, long outdatedMs) {
        if (context.request().params().contains("consistent")) {
            return outdatedMs == 0;
        }
        Duration limit = GoDuration.parse(context.request().getParam("max_stale", ""));
        return limit == null || limit.isZero() || outdatedMs <= limit.toMillis();
    }
}
