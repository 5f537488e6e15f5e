package dev.rollcall.agent.discovery.catalog;

import dev.rollcall.agent.discovery.catalog.filter.FilterException;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.registry.core.register.RegistrationRefusedException;
import dev.rollcall.registry.core.register.RequestFailedException;
import dev.rollcall.registry.core.register.UnknownServiceException;
import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.core.table.Targets;
import dev.rollcall.registry.core.table.records.NotLoadedException;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.SettingChange;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Gives the errors of discovery the statuses that all APIs share, as a {@link RejectedException}. Other errors pass unchanged. */
public final class DiscoveryErrors {
    private DiscoveryErrors() {}

    /** Translates the error of a lookup or a catalog query. */
    public static Throwable ofQuery(Throwable cause) {
        int status = status(cause);
        return status == 0 ? cause : new RejectedException(status, String.valueOf(cause.getMessage()));
    }

    /** Translates the error of a request that may have changed something. */
    public static Throwable ofChange(Throwable cause) {
        return cause instanceof TimeoutException
                ? new RejectedException(
                        503, "the store has not responded in time, so a change may still take effect: try again")
                : ofQuery(cause);
    }

    private static int status(@Nullable Throwable cause) {
        if (cause instanceof RequestFailedException failed) {
            return switch (failed.kind()) {
                case UNKNOWN -> 404;
                case CONFLICT -> 409;
                case UNAVAILABLE -> 503;
            };
        }
        if (cause instanceof SettingChange.ConflictException) {
            return 409;
        }
        if (cause instanceof RegistrationRefusedException refused) {
            return refused.isDenied() ? 403 : 503;
        }

        if (cause instanceof CatalogException
                || cause instanceof Targets.LimitException
                || cause instanceof NotLoadedException) {
            return 503;
        }
        if (cause instanceof InvalidServiceException || cause instanceof FilterException) {
            return 400;
        }
        return cause instanceof UnknownServiceException ? 404 : 0;
    }

    /** @throws RejectedException if the list is empty only because of the table's limit, or of incomplete copies */
    public static void requireListed(Lookup.Found found, String site) {
        if (found.isLeftOut() && !site.isEmpty()) {
            throw new RejectedException(
                    503, "the instances of the site " + site + " are not complete here: see 'rollcall doctor'");
        }
        if (found.isLeftOut()) {
            String reason = "this agent has no memory for the instances of "
                    + found.view().name();
            String advice = "ask another agent, give this one more memory, or remove instances";
            throw new RejectedException(503, reason + " (see rollcall_table_limit_bytes): " + advice);
        }
    }
}
