package dev.rollcall.registry.table;

import io.vertx.core.Future;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Answers for one service, from memory. DNS, xDS, event streams and blocking queries of a service use nothing else. Thread-safe. */
@API(status = API.Status.INTERNAL)
public interface Lookup {
    /**
     * Returns a service. The result is complete at once if the service is in memory, but callers must be able to wait for its
     * first list. Fails with {@link NotLoadedException} if there is none.
     */
    Future<Found> find(String service);

    /** See {@link EndpointTable#subscribe}. */
    Subscription subscribe(String service, EndpointListener listener);

    /** Like {@link #find}, for an operator or the agent itself: it does not make this agent a consumer of the service. */
    default Future<Found> inspect(String service) {
        return find(service);
    }

    /** Like {@link #subscribe}, with the difference of {@link #inspect}. */
    default Subscription observe(String service, EndpointListener listener) {
        return subscribe(service, listener);
    }

    /** Returns the version of the content; null before the first list. */
    @Nullable
    Version version();

    /** See {@link EndpointTable#ageMs}. */
    long ageMs();

    /** See {@link EndpointTable#isOutdated}. */
    boolean isOutdated();

    /** See {@link EndpointTable#isStale}. */
    boolean isStale();

    /** Completes when a quorum of the store has responded. {@link #isOutdated} notices its loss only after seconds. */
    Future<Void> confirm();

    /**
     * The position of a list in the history of the store; see {@link TableSnapshot#revision} and {@link TableSnapshot#index}.
     *
     * @param generation how often the store has had another history, for example after a restore. Only indexes of one
     *     generation compare
     */
    record Version(long generation, long revision, long index) {}

    /** A list of instances. */
    interface Result {
        Version version();

        /** Whether instances may be missing, because the table has reached its limit in bytes. */
        boolean incomplete();
    }

    /** The list of one service. */
    record Found(ServiceView view, Version version, boolean incomplete) implements Result {
        /** Whether the service has no endpoints here, but may have some in the store. */
        public boolean isLeftOut() {
            return incomplete && view.endpoints().isEmpty();
        }
    }

    /** A list is not in memory, and the store has not delivered it. */
    final class NotLoadedException extends RuntimeException {
        public NotLoadedException() {
            super("this agent has not loaded the services yet: try again", null, false, false);
        }

        /** @param list what was to be read */
        NotLoadedException(String list, Throwable cause) {
            this(list, String.valueOf(cause.getMessage()));
        }

        NotLoadedException(String list, String reason) {
            super("this agent cannot load " + list + " (" + reason + "): try again", null, false, false);
        }
    }
}
