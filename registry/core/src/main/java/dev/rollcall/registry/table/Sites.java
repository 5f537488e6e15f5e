package dev.rollcall.registry.table;

import dev.rollcall.net.heap.HeapShares;
import dev.rollcall.registry.loop.EventLoopExecutor;
import dev.rollcall.registry.mirror.MovedPrefix;
import dev.rollcall.registry.model.Failover;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.LinkState;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.SiteCopy;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.port.KeyValue;
import dev.rollcall.registry.port.KeyValueException;
import io.vertx.core.Future;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The other sites of a table. The copies of each are a table of their own on the same loop, so no site takes the memory of
 * another, or of the local instances. All of them read the local store. The public methods are thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class Sites {
    private static final Logger LOG = LoggerFactory.getLogger(Sites.class);
    private static final long TICK_MS = 1_000;
    /** How long a list waits for the copies from the local store. */
    private static final long LOAD_MS = 3_000;
    /** Time for the election of another importer, during which its link counts as up. */
    private static final long ELECTION_MS = 10_000;

    final EndpointTable local;
    final EventLoopExecutor loop;
    /** They run on the loop when a link or the name of this site has changed. */
    final Set<Runnable> listeners = new LinkedHashSet<>();

    private final TableModel model;
    private final UpdateNotifier topics;
    private final Failovers failovers = new Failovers(this::copiesOf, site -> lagMs(site) > 0);
    private final Map<String, EndpointTable> tables = new ConcurrentHashMap<>();
    private final Map<String, Long> withoutImporterSinceMs = new ConcurrentHashMap<>();
    /** The services whose subscribers wait for copies. */
    private final Set<String> withheld = new HashSet<>();

    private final SiteLookup all;
    private OnDemand scope = new OnDemand(() -> true, true, Set.of(), null);
    private long maxBytes = HeapShares.ofThisProcess().siteBytes();
    private List<?> applied = List.of();
    private volatile Set<String> linked = Set.of();
    private volatile long generation;
    private boolean ticking;
    private boolean denied;
    private boolean closed;

    Sites(EndpointTable local, UpdateNotifier topics) {
        this.local = local;
        this.loop = local.parts.loop();
        this.model = local.parts.model();
        this.topics = topics;
        this.all = new SiteLookup(this, SiteDirectory.ALL);
        model.failOverWith(view -> closed ? view : failovers.apply(view, ruleOf(view), loop.monotonicMs()));
    }

    /**
     * Has to precede the start of the table. Without it, only the copies of the services in use are held.
     *
     * @param datacenter see {@link SiteDirectory#configured}
     * @param limit of the copies of all sites, of which each gets an equal part
     */
    public void configure(String datacenter, long limit, OnDemand held) {
        model.setDatacenter(datacenter);
        maxBytes = limit;
        scope = new OnDemand(held.allowed(), held.always(), held.pinned(), null);
    }

    /** Adds a listener of the links and of the name of this site, which runs on the table's loop. */
    public void onChange(Runnable listener) {
        loop.run(() -> listeners.add(listener));
    }

    /** See {@link TableSnapshot#withFailover}. */
    public List<ServiceView> ruled() {
        return model.snapshot().withFailover();
    }

    /** Returns the limit of the copies of one site. */
    public long bytesPerSite() {
        return maxBytes / Math.max(1, model.directory().links().size());
    }

    public long heapBytes() {
        return tables.values().stream().mapToLong(EndpointTable::heapBytes).sum();
    }

    public long heapBytes(String site) {
        EndpointTable table = tables.get(site);
        return table == null ? 0 : table.heapBytes();
    }

    /** Whether the importer or this agent leaves out instances of a site at its limit. */
    public boolean isIncomplete(String site) {
        LinkState link = link(site);
        EndpointTable table = tables.get(site);
        return (link != null && !link.incomplete().isEmpty())
                || (table != null && table.snapshot().isIncomplete());
    }

    /** Returns the state of a link; null for an unknown site. A link without an importer is lost, whatever the last one wrote. */
    public @Nullable LinkState link(String site) {
        LinkState stored = model.directory().links().get(site);
        long sinceMs = withoutImporterSinceMs.getOrDefault(site, Long.MAX_VALUE);
        boolean inTime = loop.currentTimeMillis() - sinceMs < ELECTION_MS;
        if (stored == null || inTime || !stored.problem().isEmpty()) {
            return stored;
        }
        return stored.phase() == LinkState.Phase.UP
                ? new LinkState(LinkState.Phase.LOST, sinceMs, LinkState.NO_IMPORTER, stored.incomplete())
                : new LinkState(stored.phase(), stored.sinceMs(), LinkState.NO_IMPORTER, stored.incomplete());
    }

    /** Returns how long ago the stored copies of a site were last current; 0 while its link is up. */
    public long lagMs(String site) {
        LinkState link = link(site);
        return link == null || link.phase() == LinkState.Phase.UP
                ? 0
                : Math.max(1, loop.currentTimeMillis() - link.sinceMs());
    }

    /** Returns the table of a linked site when it has its first list. Fails with {@link Lookup.NotLoadedException}. */
    public Future<EndpointTable> table(String site) {
        EndpointTable known = tables.get(site);
        if (known != null && known.ready().succeeded()) {
            return Future.succeededFuture(known);
        }
        return loop.call(() -> {
            EndpointTable table = open(site);
            String failure = table == null ? "it has no link" : table.storeFailure();
            Future<Void> ready = table == null || failure != null ? Future.failedFuture(failure) : table.ready();
            return loop.withTimeout(LOAD_MS, ready)
                    .map(table)
                    .recover(cause -> Future.failedFuture(new Lookup.NotLoadedException("the site " + site, cause)));
        });
    }

    /** Like {@link #lagMs}, for the copies that this agent holds. */
    long ageMs(String site) {
        EndpointTable table = tables.get(site);
        return Math.max(lagMs(site), table != null && table.storeError() != null ? table.ageMs() : 0);
    }

    Lookup lookup(String site) {
        return site.equals(SiteDirectory.ALL) ? all : new SiteLookup(this, site);
    }

    /** Increases when sites are added or removed, because a new table has other indexes. */
    long generation() {
        return generation;
    }

    /** Returns the table of a site, which is started at its first use; null without a link. */
    @Nullable
    EndpointTable open(String site) {
        if (!closed && !tables.containsKey(site) && model.directory().links().containsKey(site)) {
            KeyValue copies = new MovedPrefix(local.parts.store(), InstanceRecord.INSTANCES, SiteCopy.prefix(site));
            EndpointTable table = new EndpointTable(loop, copies, null, 0);
            table.withMaxBytes(bytesPerSite()).onDemand(scope);
            table.ofSite(site, (value, decoded) -> SiteCopy.decode(site, value, decoded), this::refresh);
            tables.put(site, table);
            table.start();
        }
        return tables.get(site);
    }

    private ServiceView copiesOf(String site, String service) {
        EndpointTable table = open(site);
        return table == null
                ? ServiceView.of(service, 0, List.of())
                : table.snapshot().view(service);
    }

    private Failover ruleOf(ServiceView view) {
        return view.name().equals(HeldServices.NONE)
                ? Failover.OFF
                : model.directory().failoverOf(view.rules());
    }

    /** Keeps the copies that a service may need in memory, and waits for them if it needs them now. Thread-safe. */
    Future<Lookup.Found> withCopies(Lookup.Found found) {
        ServiceView view = found.view();
        Failover rule = ruleOf(view);
        Future<Lookup.Found> result = Future.succeededFuture(found);
        for (String site : rule.to()) {
            Future<?> loaded =
                    linked.contains(site) ? table(site).compose(table -> table.inspect(view.name())) : result;
            if (!loaded.isComplete() && Failovers.isShort(view, rule)) {
                result = Future.join(result, loaded)
                        .transform(
                                done -> Future.succeededFuture(model.snapshot().find(view.name())));
            }
        }
        return result;
    }

    /** Whether a list is empty only until copies are loaded. A gateway would drop its endpoints for that moment. */
    boolean withholds(ServiceView view) {
        Failover rule = ruleOf(view);
        if (rule.to().isEmpty()) {
            return false;
        }
        withCopies(model.snapshot().find(view.name()));
        boolean waits = Failovers.isShort(view, rule)
                && view.failover().isEmpty()
                && rule.to().stream().map(this::open).anyMatch(table -> table != null && table.isLoading(view.name()));
        if (waits) {
            withheld.add(view.name());
        }
        return waits;
    }

    /** Completes when the first list of all services has those that fail over. Never fails. */
    Future<?> loaded() {
        Set<String> needed =
                new HashSet<>(model.directory().failoverOf(ServiceRules.NONE).to());
        model.snapshot().views().forEach(view -> needed.addAll(ruleOf(view).to()));
        return Future.join(needed.stream().map(this::table).toList()).otherwiseEmpty();
    }

    /** Applies the directory, if it has changed. */
    void review() {
        SiteDirectory directory = model.directory();
        if (closed || (!directory.inUse() && applied.isEmpty())) {
            return;
        }
        Set<String> names = directory.links().keySet();
        names.forEach(site -> withoutImporterSinceMs.putIfAbsent(site, loop.currentTimeMillis()));
        withoutImporterSinceMs.keySet().retainAll(names);
        withoutImporterSinceMs.keySet().removeAll(directory.importers().keySet());
        List<?> now = List.of(
                directory.own(),
                directory.defaults(),
                names,
                names.stream().map(this::link).toList(),
                model.snapshot().holdsAll(),
                model.snapshot().version().generation());
        if (now.equals(applied)) {
            return;
        }
        applied = now;
        if (!names.equals(linked)) {
            relink(names);
        }
        directory.failoverOf(ServiceRules.NONE).to().forEach(this::open);
        Set<String> services = new HashSet<>(model.snapshot().names());
        tables.values().forEach(table -> services.addAll(table.snapshot().names()));
        refresh(services);
        List.copyOf(listeners).forEach(Runnable::run);
        if (!ticking) {
            tick();
        }
    }

    private void relink(Set<String> names) {
        linked = names;
        generation = Math.incrementExact(generation);
        tables.forEach((site, table) -> {
            if (names.contains(site)) {
                table.resize(bytesPerSite());
            } else {
                tables.remove(site);
                table.close();
            }
        });
        // Thousands of agents follow only the sites that their clients use.
        if (local.parts.store().spreadMs() == 0 && !scope.always()) {
            names.forEach(this::open);
        }
    }

    private void refresh(Collection<String> services) {
        local.publish(model.applyFailover(services), false);
        Set<String> waiting = Set.copyOf(withheld);
        withheld.clear();
        topics.changed(waiting, true);
    }

    private void tick() {
        ticking = !closed && !linked.isEmpty();
        if (ticking) {
            loop.after(TICK_MS, this::tick);
            review();
            warnIfDenied();
            refresh(failovers.due(model.snapshot()::holds, loop.monotonicMs()));
            topics.names().forEach(service -> withCopies(model.snapshot().find(service)));
        }
    }

    private void warnIfDenied() {
        boolean before = denied;
        denied = tables.values().stream()
                .anyMatch(table -> table.storeError() instanceof KeyValueException e && e.isDenied());
        if (denied && !before) {
            LOG.warn("this agent sees no other site and cannot fail over: let its user read rollcall/sites/");
        }
    }

    void close() {
        closed = true;
        tables.values().forEach(EndpointTable::close);
    }
}
