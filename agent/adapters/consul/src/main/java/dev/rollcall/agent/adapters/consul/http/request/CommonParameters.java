package dev.rollcall.agent.adapters.consul.http.request;

import dev.rollcall.agent.adapters.consul.Scopes;
import dev.rollcall.agent.transport.http.Parameters;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.agent.transport.http.message.RequestHead;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.platform.settings.GoDuration;
import io.vertx.core.MultiMap;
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
        checkRead(RequestHead.of(context));
    }

    public static void checkRead(RequestHead request) {
        OF_READS.checkRead(request.params());
        checkValues(request);
    }

    /**
     * Refuses a change of which a part would have no effect.
     *
     * @param ofRoute the parameters that only this route takes
     */
    public static void checkChange(RoutingContext context, String... ofRoute) {
        OF_ALL.and(ofRoute).checkChange(context);
        checkValues(RequestHead.of(context));
    }

    private static void checkValues(RequestHead request) {
        for (String header : SCOPE_HEADERS) {
            if (request.hasHeader(header)) {
                requireDefault("header", header, request.headers(header));
            }
        }
        MultiMap given = request.params();
        if (given.isEmpty()) {
            return;
        }
        for (String name : SCOPES) {
            if (given.contains(name)) {
                requireDefault("query parameter", name, given.getAll(name));
            }
        }
        for (String name : PEERS) {
            if (given.contains(name) && !given.getAll(name).stream().allMatch(String::isEmpty)) {
                throw invalid(name, "there are no peers and sameness groups: leave it out");
            }
        }
        if (!List.of("", "_all").contains(request.param("segment", ""))) {
            throw invalid("segment", "there are no network segments: leave it out");
        }
        if (given.contains("stale") && given.contains("consistent")) {
            throw new RejectedException(400, "Cannot specify ?stale with ?consistent: remove one of them");
        }
        String maxStale = request.param("max_stale", "");
        if (!maxStale.isEmpty() && GoDuration.parse(maxStale) == null) {
            throw invalid("max_stale", "use a number with a unit, for example 10s");
        }
    }

    private static void requireDefault(String kind, String name, List<String> values) {
        if (!values.stream().allMatch(Scopes::isDefault)) {
            throw new RejectedException(400, "Invalid " + kind + ": \"" + name + "\": " + Scopes.ADVICE);
        }
    }

    private static RejectedException invalid(String name, String advice) {
        return new RejectedException(400, "Invalid query parameter: \"" + name + "\": " + advice);
    }

    /** Returns the site that the parameter {@code dc} names; empty for none. */
    public static String site(RoutingContext context) {
        return site(RequestHead.of(context));
    }

    public static String site(RequestHead request) {
        return request.param("dc", "").toLowerCase(Locale.ROOT);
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
    public static boolean accepts(RequestHead request, long outdatedMs) {
        if (outdatedMs == 0 || request.params().contains("consistent")) {
            return outdatedMs == 0;
        }
        Duration limit = GoDuration.parse(request.param("max_stale", ""));
        return limit == null || limit.isZero() || outdatedMs <= limit.toMillis();
    }
}
