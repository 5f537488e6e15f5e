package dev.rollcall.agent.adapters.http.discovery;

import dev.rollcall.agent.transport.http.Parameters;
import dev.rollcall.registry.model.Target;
import io.vertx.ext.web.RoutingContext;
import java.util.List;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * The parsed URI of a lookup of one service. Recent ones are kept, because parsing a target costs more than finding its list.
 *
 * @param all whether it asks for all instances, instead of the endpoints
 * @param standby whether it also asks for the standby
 * @param site the value of that parameter, in the query or in the target; empty for none
 * @param listKey is equal for requests that get the same list from a service, unless they have a filter
 * @param cacheable whether the URI has neither a token nor a cache buster
 */
record LookupRequest(
        String uri,
        List<Target> candidates,
        boolean all,
        boolean standby,
        String site,
        String listKey,
        boolean cacheable) {
    private static final int MAX_KEPT_LENGTH = 128;

    /** A request replaces the one with the same slot. */
    private static final AtomicReferenceArray<@Nullable LookupRequest> RECENT = new AtomicReferenceArray<>(64);

    static LookupRequest of(RoutingContext context, Parameters known) {
        String uri = context.request().uri();
        int slot = Math.floorMod(uri.hashCode(), RECENT.length());
        LookupRequest recent = RECENT.get(slot);
        if (recent != null && recent.uri.equals(uri)) {
            return recent;
        }
        List<Target> candidates = Target.candidates(DiscoveryRoutes.nameOf(context));
        boolean plain = context.request().query() == null;
        if (!plain) {
            candidates = candidates.stream()
                    .map(target -> target.with(context::queryParam))
                    .toList();
        }
        boolean all = Parameters.exactFlag(context, "all");
        boolean standby = Parameters.flag(context, "standby");
        // A text such as web@west can also be the name of a service that has yet to register.
        boolean named = context.queryParams().contains("site")
                || DiscoveryRoutes.nameOf(context).contains("site=");
        String site = named ? candidates.get(candidates.size() - 1).site() : "";
        boolean cacheable = known.takesAll(context);
        LookupRequest parsed =
                new LookupRequest(uri, candidates, all, standby, site, candidates + " " + all + standby, cacheable);
        if (cacheable && uri.length() <= MAX_KEPT_LENGTH) {
            RECENT.set(slot, parsed);
        }
        return parsed;
    }
}
