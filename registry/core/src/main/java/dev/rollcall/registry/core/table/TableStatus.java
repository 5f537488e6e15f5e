package dev.rollcall.registry.core.table;

import dev.rollcall.registry.core.table.records.Freshness;
import dev.rollcall.registry.core.table.records.TableScope;
import dev.rollcall.registry.model.BudgetShares;
import io.vertx.core.Future;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Tells how current a table is, how much it holds and how much memory that takes. Thread-safe. */
public final class TableStatus {
    private final TableModel model;
    private final Supplier<TableScope> scope;
    private final Future<Void> ready;

    TableStatus(TableModel model, Supplier<TableScope> scope, Future<Void> ready) {
        this.model = model;
        this.scope = scope;
        this.ready = ready;
    }

    public Freshness freshness() {
        return scope.get().freshness();
    }

    /** Completes when the first complete list is loaded, which may be a stale one. */
    public Future<Void> ready() {
        return ready;
    }

    /** Returns the error of the last query to the store, which runs every few seconds; null if it succeeded. */
    public @Nullable String storeFailure() {
        Throwable error = storeError();
        return error == null ? null : String.valueOf(error.getMessage());
    }

    /** Returns the exception of {@link #storeFailure}. */
    public @Nullable Throwable storeError() {
        return scope.get().age().failure();
    }

    /**
     * Whether the table was loaded from one member without a quorum and may lack recent changes. Once a quorum has
     * confirmed the table, it is never stale again; {@link Lookup#ageMs} then grows instead.
     */
    public boolean isStale() {
        return freshness().isAtBest(Freshness.STALE);
    }

    /** Whether the table may lack recent changes: it {@link #isStale}, or the store does not respond. */
    public boolean isOutdated() {
        return freshness() != Freshness.CURRENT;
    }

    /** Whether a service is in memory, so that a lookup does not ask the store. */
    public boolean holds(String service) {
        return ready.succeeded() && model.snapshot().holds(service);
    }

    /** See {@link TableSnapshot#holdsAll}. */
    public boolean holdsAll() {
        return model.snapshot().holdsAll();
    }

    /** See {@link TableSnapshot#heldServices}. */
    public int heldServices() {
        return model.snapshot().heldServices();
    }

    /** Returns the limit of {@link #heapBytes}. */
    public long maxBytes() {
        return model.lists.maxBytes();
    }

    /** Returns an estimate of the memory of all instances. */
    public long heapBytes() {
        return model.usage().bytes();
    }

    /** Returns the number of stored instances of up to 8 KiB. */
    public int ordinaryInstances() {
        return model.usage().ordinaryInstances();
    }

    /** Returns the memory of the {@link #ordinaryInstances}. */
    public long ordinaryBytes() {
        return model.usage().ordinaryBytes();
    }

    /** Whether the table is nearly full, and a larger service would give way to this one. */
    public boolean makesRoomFor(String service) {
        BudgetShares.Largest other = model.usage().givingWay();
        return other != null && !other.includes(service);
    }

    /** Returns how often a record was ignored, because it is invalid or exceeds the limits of a registration. */
    public long ignoredRecords() {
        return model.lists.reader().ignored();
    }
}
