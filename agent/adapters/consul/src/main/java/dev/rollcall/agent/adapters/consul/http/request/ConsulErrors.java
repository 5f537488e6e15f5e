package dev.rollcall.agent.adapters.consul.http.request;

import dev.rollcall.agent.adapters.consul.RefusedOperation;
import dev.rollcall.agent.discovery.catalog.DiscoveryErrors;
import dev.rollcall.agent.transport.http.RequestFailures;
import dev.rollcall.agent.transport.http.StoreErrors;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import io.vertx.ext.web.RoutingContext;

/** Translates failures into Consul's error responses. */
public final class ConsulErrors {
    private ConsulErrors() {}

    /** Responds to a failed request, whose body was read with this limit. */
    public static void send(RoutingContext context, int maxBodyBytes) {
        Throwable cause = DiscoveryErrors.ofChange(context.failure());
        EtcdException error = StoreErrors.of(cause);
        if (cause instanceof RefusedOperation refusal) {
            int status = switch (refusal.kind()) {
                case INVALID -> 400;
                case DENIED -> 403;
                case FAILED_CHECK -> 500;
                case BUSY -> 503;
            };
            ConsulResponse.error(context, status, String.valueOf(refusal.getMessage()));
        } else if (error == null) {
            RequestFailures.respond(context, cause, maxBodyBytes, ConsulResponse::error);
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
