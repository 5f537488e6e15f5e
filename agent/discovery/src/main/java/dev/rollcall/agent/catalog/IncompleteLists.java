package dev.rollcall.agent.catalog;

import dev.rollcall.agent.http.body.RejectedException;
import dev.rollcall.registry.table.Lookup;
import io.vertx.ext.web.RoutingContext;

/** Tells clients that a list may lack instances, because the endpoint table has reached its limit in bytes. */
public final class IncompleteLists {
    private IncompleteLists() {}

    /** Marks a response if its list is incomplete. */
    public static void mark(RoutingContext context, boolean incomplete) {
        if (incomplete) {
            context.response().putHeader("X-Rollcall-Incomplete", "true");
        }
    }

    /**
     * Returns its argument.
     *
     * @throws RejectedException if the list is empty only because of the limit
     */
    public static Lookup.Found require(Lookup.Found found) {
        if (found.isLeftOut()) {
            throw new RejectedException(
                    503,
                    "this agent has no memory for the instances of "
                            + found.view().name()
                            + " (see rollcall_table_limit_bytes): ask another agent, give this one more memory, or remove instances");
        }
        return found;
    }
}
