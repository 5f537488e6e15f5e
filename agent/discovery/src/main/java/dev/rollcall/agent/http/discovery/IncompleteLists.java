package dev.rollcall.agent.http.discovery;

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

    /** Returns the error for a service whose list would be empty only because of the limit. */
    public static String leftOut(String service) {
        return "this agent has no memory for the instances of " + service
                + " (see rollcall_table_limit_bytes): ask another agent, give this one more memory, or remove instances";
    }
}
