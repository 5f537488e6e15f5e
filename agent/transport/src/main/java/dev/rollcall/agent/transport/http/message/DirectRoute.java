package dev.rollcall.agent.transport.http.message;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Replies to GET requests from memory, before Vert.x creates its request, response and routing context, which cost more than a lookup.
 * It calls the same function as its route in the router, after the same checks. The router gets every request that has to wait or to
 * be refused, so a route that declines must leave no trace: it asks the store nothing, and counts no refusal.
 *
 * <p>Runs on the event loop of the connection, outside a context of Vert.x.
 */
@FunctionalInterface
public interface DirectRoute {
    DirectRoute NONE = request -> null;

    /**
     * Returns null, or throws any exception, to leave the request to the router.
     *
     * @param request its path needs no decoding
     */
    @Nullable
    Reply reply(RequestHead request);

    /** Returns the route that tries these in their order. */
    static DirectRoute firstOf(List<DirectRoute> routes) {
        return request -> {
            Reply reply = null;
            for (int at = 0; reply == null && at < routes.size(); at++) {
                reply = routes.get(at).reply(request);
            }
            return reply;
        };
    }
}
