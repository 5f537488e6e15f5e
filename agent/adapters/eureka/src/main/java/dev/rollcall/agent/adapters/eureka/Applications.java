package dev.rollcall.agent.adapters.eureka;

import dev.rollcall.agent.discovery.catalog.Catalog;
import dev.rollcall.agent.discovery.catalog.Selection;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.registry.platform.heap.HeapShares;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Keeps a {@link DeltaLog} of the catalog while Eureka's clients poll this agent. Thread-safe. */
final class Applications {

    /** Changes between two requests count too: a client may have seen one at another agent, and then have missed its reversal. */
    private static final long FOLLOW_MS = 1_000;

    private static final long IDLE_MS = 10 * 60_000;

    private final Vertx vertx;
    private final Catalog catalog;
    private final BooleanSupplier ownNamesOnly;

    private final long maxBytes = HeapShares.ofThisProcess().eurekaCacheBytes();

    /** Confined to the thread of the catalog. */
    private DeltaLog log = new DeltaLog(maxBytes, false);

    private InstanceTexts texts = new InstanceTexts(maxBytes);

    private volatile @Nullable Current current;
    private volatile long usedMs;
    private final AtomicBoolean following = new AtomicBoolean();

    record Current(Selection source, SharedListing all, SharedListing delta, long completeFromMs) {}

    /** @param ownNamesOnly see {@link Encoding} */
    Applications(Vertx vertx, Catalog catalog, BooleanSupplier ownNamesOnly) {
        this.ownNamesOnly = ownNamesOnly;
        this.vertx = vertx;
        this.catalog = catalog;
    }

    static long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }

    /** Returns the lists for a selection that is not paged. While one is being encoded, further requests share it. */
    @SuppressWarnings("ReferenceEquality") // an unchanged selection is the same object
    Future<Current> of(Selection all) {
        usedMs = nowMs();
        if (following.compareAndSet(false, true)) {
            followLater();
        }
        Current known = current;
        boolean usable = known != null
                && (known.source() == all
                        || known.all().isEncoding()
                        || known.delta().isEncoding());
        return usable ? Future.succeededFuture(known) : catalog.run(deadline -> update());
    }

    /** Reads the catalog itself, so that no earlier selection follows a later one. */
    @SuppressWarnings("ReferenceEquality")
    private Current update() {
        Selection all = catalog.held();
        if (!catalog.isLocal()) {
            throw new RejectedException(503, "this agent no longer holds all services: try again");
        }
        if (log.ownNamesOnly != ownNamesOnly.getAsBoolean()) {
            log = new DeltaLog(maxBytes, !log.ownNamesOnly);
        }
        DeltaLog.State state = log.update(all.services(), nowMs(), System.currentTimeMillis());
        Current before = current;
        Current next = new Current(
                all,
                before != null && before.all().listing == state.all() ? before.all() : share(state.all(), texts),
                before != null && before.delta().listing == state.delta()
                        ? before.delta()
                        : share(state.delta(), new InstanceTexts(0)),
                state.completeFromMs());
        current = next;
        return next;
    }

    private SharedListing share(ApplicationListing listing, InstanceTexts earlier) {
        return new SharedListing(listing, earlier, catalog, maxBytes);
    }

    private void followLater() {
        vertx.setTimer(
                FOLLOW_MS,
                id -> catalog.run(deadline -> follow()).otherwise(true).onSuccess(again -> {
                    if (again) {
                        followLater();
                    }
                }));
    }

    /** Returns false after it has released the lists. */
    private boolean follow() {
        if (nowMs() - usedMs < IDLE_MS && catalog.isLocal()) {
            update();
            return true;
        }
        current = null;
        log = new DeltaLog(maxBytes, false);
        texts = new InstanceTexts(maxBytes);
        following.set(false);
        return false;
    }
}
