package dev.rollcall.registry.core.table;

import dev.rollcall.registry.core.checks.Probes;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.model.SiteCopy;
import dev.rollcall.registry.platform.loop.EventLoop;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;

/** A table without local services, which its one reader starts and closes: the importer of another site, or a command. */
public final class StandaloneTable {
    private final EndpointTable table;

    public StandaloneTable(Protection mode, EventLoop loop, KeyValue store, Function<EventLoop, Probes> newProbes) {
        this.table = EndpointTable.of(mode, loop, store, newProbes);
    }

    /** Lets the table hold only these services and those that are looked up. Call it before {@link #start}. */
    public void holdOnly(Set<String> pinned) {
        table.onDemand(new OnDemand(() -> true, true, pinned, null));
    }

    /**
     * Makes this the table of another site, with its instances at their WAN addresses. Call it before {@link #start}.
     *
     * @param listener receives the changed services on the table's loop, in the same task that has changed them
     */
    public void ofSite(String site, long maxBytes, Consumer<Set<String>> listener) {
        table.withMaxBytes(maxBytes).ofSite(site, (value, instance) -> SiteCopy.atWanAddress(instance), listener);
    }

    /** Starts to list and watch, with retries until {@link #close}. */
    public void start() {
        table.start();
    }

    /** Changes the limit of the running table, on its loop. */
    public void resize(long maxBytes) {
        table.resize(maxBytes);
    }

    public void close() {
        table.close();
        table.loop.run(table.review().prober()::close);
    }

    public Lookup lookup() {
        return table;
    }

    public TableStatus status() {
        return table.status();
    }

    public AllServices all() {
        return table.all();
    }

    public Suspects suspects() {
        return table.suspects();
    }
}
