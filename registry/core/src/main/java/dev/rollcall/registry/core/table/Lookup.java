package dev.rollcall.registry.core.table;

import dev.rollcall.registry.core.table.records.Freshness;
import dev.rollcall.registry.core.table.records.NotLoadedException;
import dev.rollcall.registry.model.EmptyReason;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.model.Target;
import io.vertx.core.Future;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/** Answers for one service, from memory. DNS, xDS, event streams and blocking queries of a service use nothing else. Thread-safe. */
public interface Lookup {
    /**
     * Returns a service. The result is complete at once if the service is in memory, but callers must be able to wait for its
     * first list. Fails with {@link NotLoadedException} if there is none.
     */
    Future<Found> find(String service);

    /** Whether {@link #find} would not have to load a service. It may be false although the service is in memory. */
    default boolean holds(String service) {
        return false;
    }

    /** Looks up the service of a target at its site, as do the other methods that take one. */
    default Future<Found> find(Target target) {
        return site(target.site()).find(target.service());
    }

    /**
     * Subscribes to a service. The listener receives the current state as soon as the table is ready, then each change.
     *
     * @param listener called on the caller's context
     */
    TableSubscription subscribe(String service, EndpointListener listener);

    default TableSubscription subscribe(Target target, EndpointListener listener) {
        return site(target.site()).subscribe(target.service(), listener);
    }

    /** Like {@link #find}, for an operator or the agent itself: it does not make this agent a consumer of the service. */
    Future<Found> inspect(String service);

    default Future<Found> inspect(Target target) {
        return site(target.site()).inspect(target.service());
    }

    /** Like {@link #subscribe}, with the difference of {@link #inspect}. */
    TableSubscription observe(String service, EndpointListener listener);

    default TableSubscription observe(Target target, EndpointListener listener) {
        return site(target.site()).observe(target.service(), listener);
    }

    /** Returns the lookup of a site, or of all; this one for the empty text. An unknown site has no instances. */
    Lookup site(String name);

    SiteDirectory directory();

    /** Counts that a client got a list without endpoints. */
    default void noteEmpty(String service, EmptyReason.Kind reason) {}

    /** Returns the lookup whose age a list of this one has: that of a lost site to which the service fails over, or this one. */
    default Lookup oldestOf(ServiceView view) {
        if (view.failover().isEmpty()) {
            return this;
        }
        return view.failsOverTo().stream()
                .map(this::site)
                .filter(other -> other.freshness() != Freshness.CURRENT && other.ageMs() > ageMs())
                .max(Comparator.comparingLong(Lookup::ageMs))
                .orElse(this);
    }

    /**
     * Completes when there is a {@link #version}. It waits only if saved lists will stand in for a store that is away, and
     * otherwise fails with {@link NotLoadedException}.
     */
    default Future<Void> awaitStart() {
        return version() == null ? Future.failedFuture(new NotLoadedException()) : Future.succeededFuture();
    }

    /** Returns the version of the content; null before the first list. */
    @Nullable
    Version version();

    /** Returns the milliseconds since the table was last known to be current. */
    long ageMs();

    /** Returns how current the lists are. */
    Freshness freshness();

    /** Completes when a quorum of the store has responded. {@link #freshness} notices its loss only after seconds. */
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

        /** Whether instances may be missing, because the table has reached its limit in bytes, or has only some services. */
        boolean incomplete();
    }

    /** The list of one service. */
    record Found(ServiceView view, Version version, boolean incomplete) implements Result {
        /** Whether the service has no endpoints here, but may have some in the store. */
        public boolean isLeftOut() {
            return incomplete && view.routed().endpoints().isEmpty();
        }
    }
}
