package dev.rollcall.agent.adapters.http.discovery;

import dev.rollcall.agent.transport.http.Parameters;
import dev.rollcall.agent.transport.http.message.RequestHead;
import dev.rollcall.registry.model.Target;
import io.vertx.core.MultiMap;
import java.util.List;

/**
 * The parsed URI of a lookup of one service.
 *
 * @param all whether it asks for all instances, instead of the endpoints
 * @param standby whether it also asks for the standby
 * @param site the value of that parameter, in the query or in the target; empty for none
 * @param filter empty for none
 */
record LookupRequest(List<Target> candidates, boolean all, boolean standby, String site, String filter) {
    /** @param name the text of the target in the path */
    static LookupRequest of(RequestHead request, String name) {
        List<Target> candidates = Target.candidates(name);
        // A text such as web@west can also be the name of a service that has yet to register.
        boolean namesSite = name.contains("site=");
        MultiMap given = request.params();
        if (given.isEmpty()) {
            return new LookupRequest(candidates, false, false, namesSite ? siteOf(candidates) : "", "");
        }
        candidates =
                candidates.stream().map(target -> target.with(given::getAll)).toList();
        return new LookupRequest(
                candidates,
                Parameters.exactFlag(request, "all"),
                Parameters.flag(request, "standby"),
                namesSite || given.contains("site") ? siteOf(candidates) : "",
                request.param("filter", ""));
    }

    private static String siteOf(List<Target> candidates) {
        return candidates.get(candidates.size() - 1).site();
    }
}
