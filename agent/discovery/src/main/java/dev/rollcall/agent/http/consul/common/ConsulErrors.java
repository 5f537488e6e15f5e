package dev.rollcall.agent.http.consul.common;

import dev.rollcall.agent.base.GrpcStatus;
import dev.rollcall.agent.catalog.QueryFailures;
import dev.rollcall.agent.http.RequestFailures;
import dev.rollcall.agent.http.StoreErrors;
import dev.rollcall.agent.http.body.RejectedException;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import io.vertx.ext.web.RoutingContext;

/** Translates failures into Consul's error responses. */
public final class ConsulErrors {
    private ConsulErrors() {}

    /** Responds to a failed request, whose body was read with this limit. */
    public static void send(RoutingContext context, int maxBodyBytes) {
        if (QueryFailures.respond(context, ConsulResponse::error)) {
            return;
        }
        Throwable cause = context.failure();
        EtcdException error = StoreErrors.of(cause);
        if ((error != null || cause instanceof RejectedException)
                && context.response().headWritten()) {
            // The rest of a list is missing, which the client recognizes by the end of the connection.
            context.response().reset();
        } else if (error == null) {
            RequestFailures.respond(context, maxBodyBytes, ConsulResponse::error);
        } else if (StoreErrors.isDenied(error)) {
            ConsulResponse.error(context, 403, "Permission denied: " + error.text());
        } else if (error.code() == GrpcStatus.UNAVAILABLE || error.code() == GrpcStatus.DEADLINE_EXCEEDED) {
            // The locks of Consul's Go client and Patroni retry only after status 500.
            ConsulResponse.error(context, 500, EtcdError.NO_LEADER.matches(error) ? "No cluster leader" : error.text());
        } else {
            ConsulResponse.error(context, StoreErrors.status(error), error.text());
        }
    }
}
