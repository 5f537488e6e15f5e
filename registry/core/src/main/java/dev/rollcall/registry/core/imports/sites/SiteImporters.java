package dev.rollcall.registry.core.imports.sites;

import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.mirror.TimedStore;
import dev.rollcall.registry.core.table.Sites;
import dev.rollcall.registry.core.table.StandaloneTable;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.SiteLink;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;

/** Takes part in the election for each link of the cluster, if this agent may import. The public methods are thread-safe. */
public final class SiteImporters {
    private static final long TICK_MS = 1_000;

    final EventLoop loop;
    final TimedStore store;
    final Sites sites;
    final Options options;

    private final Map<String, SiteImporter> importers = new TreeMap<>();
    private volatile long heapBytes;
    private boolean ticking;
    private boolean closed;

    /**
     * @param mayImport whether this agent is a voter, or no voter is an agent
     * @param connector opens a connection, which need not be established yet
     * @param newTable creates a table on the loop of the importers
     * @param bytesPerHour limit of the writes for all sites, which the store keeps until it compacts them
     */
    public record Options(
            String agent,
            BooleanSupplier mayImport,
            Function<SiteLink, Future<Connection>> connector,
            Function<KeyValue, StandaloneTable> newTable,
            long bytesPerHour) {}

    /**
     * The store of another site.
     *
     * @param isReachable whether the address of an instance means the same host at this site
     */
    public record Connection(KeyValue store, Predicate<ServiceInstance> isReachable, Runnable close) {}

    /** Has to precede the start of the table. */
    public SiteImporters(EventLoop loop, KeyValue store, Sites sites, Options options) {
        this.loop = loop;
        this.store = new TimedStore(loop, store);
        this.sites = sites;
        this.options = options;
        sites.onChange(() -> loop.run(this::review));
    }

    /** Returns the memory of the instances that this agent reads from other sites. */
    public long heapBytes() {
        return heapBytes;
    }

    /** Leaves the copies in the store, and lets other agents take over at once. Never fails. */
    public Future<?> stop() {
        return loop.call(() -> {
            closed = true;
            return closeAll();
        });
    }

    private Future<?> closeAll() {
        List<Future<Void>> closing =
                importers.values().stream().map(SiteImporter::close).toList();
        importers.clear();
        return Future.join(closing).otherwiseEmpty();
    }

    long bytesPerHour() {
        return options.bytesPerHour() / Math.max(1, importers.size());
    }

    /** The tables of the voters also need room for the suspects, and for the site of each copy. */
    long bytesPerSite() {
        return Math.min(sites.bytesPerSite() / 4 * 3, bytesPerHour() / 4);
    }

    private void review() {
        Set<String> linked = sites.directory().links().keySet();
        if (closed || !options.mayImport().getAsBoolean()) {
            closeAll();
        } else {
            linked.forEach(site -> importers.computeIfAbsent(site, name -> new SiteImporter(this, name)));
        }
        // An importer ends with the definition of its link. It restores a state that was deleted with the instances.
        importers.values().removeIf(one -> !linked.contains(one.site) && one.closeIfUndefined());
        importers.values().forEach(SiteImporter::tick);
        heapBytes =
                importers.values().stream().mapToLong(SiteImporter::heapBytes).sum();
        if (!ticking && !closed && !(linked.isEmpty() && importers.isEmpty())) {
            ticking = true;
            loop.after(TICK_MS, () -> {
                ticking = false;
                review();
            });
        }
    }
}
