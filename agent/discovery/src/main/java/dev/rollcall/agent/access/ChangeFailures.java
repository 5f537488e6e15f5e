package dev.rollcall.agent.access;

import dev.rollcall.agent.http.RequestFailures;
import dev.rollcall.registry.local.NotSavedException;
import dev.rollcall.registry.local.RegistrationRefusedException;
import dev.rollcall.registry.local.RequestFailedException;
import dev.rollcall.registry.local.UnknownServiceException;
import dev.rollcall.registry.model.InvalidServiceException;
import io.vertx.ext.web.RoutingContext;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Translates the errors of a change of an instance into the statuses that all APIs share. */
public final class ChangeFailures {
    private ChangeFailures() {}

    /** Responds to a failed request. Returns false if its error is of another kind. */
    public static boolean respond(RoutingContext context, RequestFailures.ErrorResponse response) {
        Throwable cause = context.failure();
        if (cause instanceof TimeoutException) {
            response.send(
                    context, 503, "the store has not responded in time, so a change may still take effect: try again");
            return true;
        }
        int status = status(cause);
        if (status != 0) {
            response.send(context, status, String.valueOf(cause.getMessage()));
        }
        return status != 0;
    }

    private static int status(@Nullable Throwable cause) {
        if (cause instanceof RequestFailedException failed) {
            return switch (failed.kind()) {
                case UNKNOWN -> 404;
                case CONFLICT -> 409;
                case UNAVAILABLE -> 503;
            };
        }
        if (cause instanceof RegistrationRefusedException refused) {
            return refused.isDenied() ? 403 : 503;
        }
        if (cause instanceof NotSavedException) {
            return 500;
        }
        return cause instanceof InvalidServiceException ? 400 : cause instanceof UnknownServiceException ? 404 : 0;
    }
}
