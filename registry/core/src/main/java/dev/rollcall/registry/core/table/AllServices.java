package dev.rollcall.registry.core.table;

import dev.rollcall.registry.core.table.Lookup.Version;
import dev.rollcall.registry.core.table.records.NotLoadedException;
import io.vertx.core.Future;
import java.util.function.Predicate;

/** Reads and watches all services of a table at once. A reader of one service uses {@link Lookup}. Thread-safe. */
public final class AllServices {
    private final EndpointTable table;

    AllServices(EndpointTable table) {
        this.table = table;
    }

    /** Returns the current snapshot, which is empty until the table is {@link TableStatus#ready}. Never blocks. */
    public TableSnapshot snapshot() {
        return table.snapshot();
    }

    /** Notes that a client reads all services, so that their unconfirmed endpoints are probed. */
    public void noteUse() {
        table.uses().noteListOfAll();
    }

    /** Returns how current and how complete the snapshots are. */
    public TableStatus status() {
        return table.status();
    }

    /** Returns the other sites, whose services are not in the snapshots. */
    public Sites sites() {
        return table.sites();
    }

    /**
     * Subscribes to changes of any service. The listener is called as soon as the table is ready, then after each
     * change; changes in quick succession are reported once.
     *
     * @param listener called on the caller's context
     */
    public TableSubscription subscribeAll(Runnable listener) {
        return table.observe(UpdateNotifier.ALL, (none, reset) -> listener.run());
    }

    /**
     * Returns the version of all services, also if the table does not hold them: it then watches the store for some minutes.
     * Fails with {@link NotLoadedException}.
     */
    public Future<Version> versionOfAll() {
        return table.loop.call(() -> table.scope()
                .indexOfAll(() -> snapshot().index())
                .map(index -> new Version(snapshot().version().generation(), index, index)));
    }

    /**
     * Begins to read all instances from the store, whatever the table holds.
     *
     * @param candidates selects the records that are worth decoding by their text
     */
    public InstancePages pages(Predicate<String> candidates) {
        return new InstancePages(table.loop.callersLoop(), table.store, candidates, table.model.lists.reader());
    }

    /** Whether the table serves {@link SavedLists}, and has all services that existed when the lists were saved. */
    public boolean hasAllFromDisk() {
        return table.scope().hasAllFromDisk();
    }

    /** Whether the store is known to have instances. */
    public boolean knowsInstances() {
        TableSnapshot snapshot = snapshot();
        return snapshot.views().stream().anyMatch(view -> !view.instances().isEmpty())
                || (!snapshot.holdsAll() && table.scope().hasCountedInstances());
    }
}
