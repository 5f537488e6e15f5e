package dev.rollcall.agent.http.consul.common;

import dev.rollcall.agent.base.GoDuration;
import dev.rollcall.agent.http.body.RejectedException;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.web.RoutingContext;
import java.time.Duration;
import java.util.List;

/** Parameters that Consul takes on all routes: the scope of a request, and how current its data has to be. */
public final class CommonParameters {
    private CommonParameters() {}

    /** Refuses a request for data that this agent does not have, which would otherwise get or change other data. */
    public static void check(RoutingContext context) {
        HttpServerRequest request = context.request();
        for (String name : List.of("ns", "partition", "peer", "sameness-group")) {
            String value = request.getParam(name, "");
            boolean local =
                    (name.equals("ns") || name.equals("partition")) && (value.equals("default") || value.equals("*"));
            if (!value.isEmpty() && !local) {
                throw new RejectedException(
                        400,
                        "Invalid query parameter: \"" + name
                                + "\": namespaces, partitions and peers are not supported; leave it out");
            }
        }
        if (request.params().contains("stale") && request.params().contains("consistent")) {
            throw new RejectedException(400, "Cannot specify ?stale with ?consistent, conflicting semantics.");
        }
        String maxStale = request.getParam("max_stale", "");
        if (!maxStale.isEmpty() && GoDuration.parse(maxStale) == null) {
            throw new RejectedException(400, "Invalid max_stale: use a number with a unit, for example 10s");
        }
        context.next();
    }

    /** @throws RejectedException if the parameter {@code dc} names another datacenter */
    public static void requireDatacenter(RoutingContext context, String datacenter) {
        String requested = context.request().getParam("dc", "");
        if (!requested.isEmpty() && !requested.equalsIgnoreCase(datacenter)) {
            throw new RejectedException(
                    500, "No path to datacenter '" + requested + "': this agent serves '" + datacenter + "' only");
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
