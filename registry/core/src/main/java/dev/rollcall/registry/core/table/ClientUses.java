package dev.rollcall.registry.core.table;

import dev.rollcall.registry.core.table.records.ServiceUses;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * The services that the clients of this agent have looked up or followed in the last hour. Thread-safe.
 *
 * <p>Some clients, such as Traefik, watch the health of all services, and look theirs up only after a change. While such a health watch
 * lasts, a service that was looked up once stays in use, and the table holds all services if they fit.
 *
 * <p>These clients take a list of all services for complete. After a request for one, the saved lists have all services that fit.
 */
public final class ClientUses {
    private static final long KEPT_MS = 3_600_000;
    private static final int MAX_NAMES = 2_000;

    /** Longer than any blocking query. */
    private static final long HEALTH_WATCH_MS = 660_000;

    private final ServiceUses uses = new ServiceUses(MAX_NAMES);
    private final List<Runnable> onNew = new CopyOnWriteArrayList<>();

    private final LongSupplier clockMs;
    private volatile long watchedUntilMs = Long.MIN_VALUE;
    private volatile long catalogUntilMs = Long.MIN_VALUE;
    private volatile long listedUntilMs = Long.MIN_VALUE;

    /** How clients have used a service in the last minute. */
    enum Use {
        NONE,
        /** They read a list of all services, and never say which of them they call. */
        LISTED,
        NAMED;

        Use or(Use other) {
            return compareTo(other) >= 0 ? this : other;
        }
    }

    ClientUses(LongSupplier clockMs) {
        this.clockMs = clockMs;
        uses.advance(clockMs.getAsLong());
    }

    /** Notes a request of a health watch. */
    public void noteHealthWatch() {
        boolean first = !hasHealthWatch();
        watchedUntilMs = clockMs.getAsLong() + HEALTH_WATCH_MS;
        if (first) {
            onNew.forEach(Runnable::run);
        }
    }

    boolean hasHealthWatch() {
        return clockMs.getAsLong() < watchedUntilMs;
    }

    /** Notes a request for a list of all services. */
    public void noteCatalog() {
        boolean first = !hasCatalog();
        catalogUntilMs = clockMs.getAsLong() + KEPT_MS;
        if (first) {
            onNew.forEach(Runnable::run);
        }
    }

    boolean hasCatalog() {
        return clockMs.getAsLong() < catalogUntilMs;
    }

    /** Returns the services that a health watch keeps in use; none without one. */
    Set<String> watched() {
        return hasHealthWatch() ? uses.names() : Set.of();
    }

    /** Adds a listener of the first use of a service, of a health watch or of the catalog. It runs on the thread of the lookup. */
    public void onNew(Runnable listener) {
        onNew.add(listener);
    }

    /** Returns the services in the order of their names. */
    public List<String> names() {
        return uses.names().stream().sorted().toList();
    }

    void touch(String service) {
        if (uses.touch(service)) {
            onNew.forEach(Runnable::run);
        }
    }

    /** Begins the next step of the clock, with which later uses are noted. */
    void advance(long nowMs) {
        uses.advance(nowMs);
    }

    /** Notes that a client has read a list of all services, in any API. */
    void noteListOfAll() {
        listedUntilMs = clockMs.getAsLong() + TableModel.LOOKUP_MEMORY_MS;
    }

    Use of(String service) {
        long nowMs = clockMs.getAsLong();
        if (uses.isUsedSince(service, hasHealthWatch() ? Long.MIN_VALUE : nowMs - TableModel.LOOKUP_MEMORY_MS)) {
            return Use.NAMED;
        }
        return hasHealthWatch() || nowMs < listedUntilMs ? Use.LISTED : Use.NONE;
    }

    /** @param followed services with a subscriber; those that a client has subscribed to stay in use */
    void expire(long nowMs, Predicate<String> followed) {
        uses.advance(nowMs);
        names().stream().filter(followed).forEach(uses::touch);
        uses.forgetBefore(nowMs - KEPT_MS);
    }
}
