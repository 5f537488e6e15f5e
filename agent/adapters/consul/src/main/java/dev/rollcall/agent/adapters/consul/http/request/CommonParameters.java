package dev.rollcall.agent.adapters.consul.http.request;

import dev.rollcall.agent.adapters.consul.Scopes;
import dev.rollcall.agent.transport.http.Parameters;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.platform.settings.GoDuration;
import io.vertx.core.MultiMap;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.web.RoutingContext;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/** Parameters that Consul takes on all routes: the scope of a request, and how current its data has to be. */
public final class CommonParameters {
    /** Parameters that select a namespace or a partition. Only the default one exists. */
    private static final List<String> SCOPES = List.of("ns", "namespace", "partition", "ap");

    private static final List<String> SCOPE_HEADERS = List.of("X-Consul-Namespace", "X-Consul-Partition");

    /** Parameters that select another cluster. */
    private static final List<String> PEERS = List.of("peer", "sameness-group", "sg");

    /** Clients add their default options to every request, also to one for which they mean nothing. */
    private static final Parameters OF_ALL = Parameters.of(
                    "dc", "token", "stale", "consistent", "leader", "max_stale", "cached", "index", "wait", "pretty")
            .and("near", "wan", "relay-factor")
            .andRepeatable(SCOPES)
            .andRepeatable(PEERS);

    private static final Parameters OF_READS = OF_ALL.and(
                    "filter", "passing", "hash", "format", "segment", "merge-central-config")
            .and("recurse", "keys", "raw", "separator", "seperator")
            .andRepeatable(List.of("tag", "node-meta"))
            .refusing(List.of("datacenter", "peer-name"));

    private CommonParameters() {}

    /** Refuses a read that would get other data than it has asked for. */
    public static void checkRead(RoutingContext context) {
        OF_READS.checkRead(context);
        checkValues(context);
    }

    /**
     * Refuses a change of which a part would have no effect.
     *
     * @param ofRoute the parameters that only this route takes
     */
    public static void checkChange(RoutingContext context, String... ofRoute) {
        OF_ALL.and(ofRoute).checkChange(context);
        checkValues(context);
    }

    private static void checkValues(RoutingContext context) {
        HttpServerRequest request = context.request();
        for (String header : SCOPE_HEADERS) {
            requireDefault("header", header, request.headers());
        }
        if (request.query() == null) {
            return;
        }
        MultiMap given = context.queryParams();
        for (String name : SCOPES) {
            requireDefault("query parameter", name, given);
        }
        for (String name : PEERS) {
            if (!given.getAll(name).stream().allMatch(String::isEmpty)) {
                throw invalid(name, "there are no peers and sameness groups: leave it out");
            }
        }
        if (!List.of("", "_all").contains(request.getParam("segment", ""))) {
            throw invalid("segment", "there are no network segments: leave it out");
        }
        if (given.contains("stale") && given.contains("consistent")) {
            throw new RejectedException(400, "Cannot specify ?stale with ?consistent: remove one of them");
        }
        String maxStale = request.getParam("max_stale", "");
        if (!maxStale.isEmpty() && GoDuration.parse(maxStale) == null) {
            throw invalid("max_stale", "use a number with a unit, for example 10s");
        }
    }

    private static void requireDefault(String kind, String name, MultiMap given) {
        if (given.contains(name) && !given.getAll(name).stream().allMatch(Scopes::isDefault)) {
            throw new RejectedException(400, "Invalid " + kind + ": \"" + name + "\": " + Scopes.ADVICE);
        }
    }

    private static RejectedException invalid(String name, String advice) {
        return new RejectedException(400, "Invalid query parameter: \"" + name + "\": " + advice);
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
