package dev.rollcall.agent.catalog;

import dev.rollcall.agent.catalog.filter.FilterException;
import dev.rollcall.agent.http.RequestFailures;
import dev.rollcall.registry.table.Lookup;
import io.vertx.ext.web.RoutingContext;

/** Maps the failures of lookups and catalog queries to HTTP statuses. */
public final class QueryFailures {
    private QueryFailures() {}

    /** Sends the error response and returns true, if the request has failed in a query. */
    public static boolean respond(RoutingContext context, RequestFailures.ErrorResponse response) {
        Throwable cause = context.failure();
        boolean unavailable = cause instanceof CatalogException || cause instanceof Lookup.NotLoadedException;
        if (unavailable || cause instanceof FilterException) {
            response.send(context, unavailable ? 503 : 400, String.valueOf(cause.getMessage()));
            return true;
        }
        return false;
    }
}
