package dev.rollcall.registry.core.table;

import dev.rollcall.registry.core.liveness.CorrectedList;
import dev.rollcall.registry.core.liveness.UnconfirmedRecords;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValueException;
import dev.rollcall.registry.core.store.mirror.MovedPrefix;
import dev.rollcall.registry.core.table.ranks.Failovers;
import dev.rollcall.registry.core.table.ranks.Ranks;
import dev.rollcall.registry.core.table.records.NotLoadedException;
import dev.rollcall.registry.core.table.records.StoredLists;
import dev.rollcall.registry.model.Evidence;
import dev.rollcall.registry.model.Failover;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.LinkState;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.SiteCopy;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.platform.heap.HeapShares;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The other sites of a table. The copies of each are a table of their own on the same loop, so no site takes the memory of
 * another, or of the local instances. All of them read the local store. The public methods are thread-safe.
 */
public final class Sites {
    private static final Logger LOG = LoggerFactory.getLogger(Sites.class);
    private static final long TICK_MS = 1_000;
    /** How long a list waits for the copies from the local store. */
    private static final long LOAD_MS = 3_000;
    /** Time for the election of another importer, during which its link counts as up. */
    private static final long ELECTION_MS = 10_000;

    final EndpointTable local;
    final EventLoop loop;
    /** They run on the loop when a link or the name of this site has changed. */
    final Set<Runnable> listeners = new LinkedHashSet<>();

    private final TableModel model;
    private final UpdateNotifier topics;
    private final Failovers failovers = new Failovers();
    private final Map<String, EndpointTable> tables = new ConcurrentHashMap<>();
    private final Map<String, Long> withoutImporterSinceMs = new ConcurrentHashMap<>();

    private final SiteLookup all;
    private OnDemand scope = new OnDemand(() -> true, true, Set.of(), null);
    private long maxBytes = HeapShares.ofThisProcess().siteBytes();
    private @Nullable Inputs applied;
    private volatile Set<String> linked = Set.of();
    private volatile long generation;
    private boolean ticking;
    private boolean denied;
    private boolean closed;

    /** What the lists of all services depend on, beside their own instances and rules. */
    private record Inputs(
            String ownName, ServiceRules defaults, Map<String, LinkState> links, boolean holdsAll, long generation) {}

    Sites(EndpointTable local, UpdateNotifier topics) {
        this.local = local;
        this.loop = local.loop;
        this.model = local.model;
        this.topics = topics;
        this.all = new SiteLookup(this, SiteDirectory.ALL);
        model.rankWith(this::withSites);
    }

    /**
     * Has to precede the start of the table. Without it, only the copies of the services in use are held.
     *
     * @param datacenter see {@link SiteDirectory#configured}
     * @param limit of the copies of all sites, of which each gets an equal part
     */
    public void configure(String datacenter, long limit, OnDemand held) {
        model.lists.setDatacenter(datacenter);
        maxBytes = limit;
        scope = new OnDemand(held.allowed(), held.always(), held.pinned(), null);
    }

    /** Returns the name of this site and its links. */
    public SiteDirectory directory() {
        return local.directory();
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
        return maxBytes / Math.max(1, local.directory().links().size());
    }

    public long heapBytes() {
        return tables.values().stream()
                .mapToLong(one -> one.status().heapBytes())
                .sum();
    }

    public long heapBytes(String site) {
        EndpointTable table = tables.get(site);
        return table == null ? 0 : table.status().heapBytes();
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
        LinkState stored = local.directory().links().get(site);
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

    /** Returns the copies of a linked site when they have their first list. Fails with {@link NotLoadedException}. */
    public Future<AllServices> copies(String site) {
        return table(site).map(EndpointTable::all);
    }

    /** Returns the table of a linked site when it has its first list. Fails with {@link NotLoadedException}. */
    Future<EndpointTable> table(String site) {
        EndpointTable known = tables.get(site);
        if (known != null && known.status().ready().succeeded()) {
            return Future.succeededFuture(known);
        }
        return loop.call(() -> {
            EndpointTable table = open(site);
            String failure = table == null ? "it has no link" : table.status().storeFailure();
            Future<Void> ready = table == null || failure != null
                    ? Future.failedFuture(failure)
                    : table.status().ready();
            return loop.withTimeout(LOAD_MS, ready)
                    .map(table)
                    .recover(cause -> Future.failedFuture(new NotLoadedException("the site " + site, cause)));
        });
    }

    /** Like {@link #lagMs}, for the copies that this agent holds. */
    long ageMs(String site) {
        EndpointTable table = tables.get(site);
        return Math.max(lagMs(site), table != null && table.status().storeError() != null ? table.ageMs() : 0);
    }

    /** Returns the tables that are started, by site. */
    Map<String, EndpointTable> opened() {
        return Map.copyOf(tables);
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
        if (!closed && !tables.containsKey(site) && local.directory().links().containsKey(site)) {
            KeyValue copies = new MovedPrefix(local.store, InstanceRecord.INSTANCES, SiteCopy.prefix(site));
            EndpointTable table = new EndpointTable(
                    Protection.OFF, loop, copies, local.review().prober(), 0);
            table.withMaxBytes(bytesPerSite()).onDemand(scope);
            table.ofSite(
                    site,
                    (value, decoded) -> SiteCopy.decode(site, value, decoded),
                    changed -> copiesChanged(table, changed));
            table.review().close(); // that of the local table includes the copies
            tables.put(site, table);
            table.start();
        }
        return tables.get(site);
    }

    private void copiesChanged(EndpointTable table, Set<String> services) {
        refresh(services);
        if (services.stream().anyMatch(table.model.corrections.unconfirmed()::concerns)) {
            local.review().runSoon();
        }
    }

    private ServiceView withSites(String service, long index, CorrectedList list) {
        Failover rule = closed ? Failover.OFF : ruleOf(service, list.rules());
        Map<String, ServiceView> copies = new HashMap<>();
        for (String site : rule.to()) {
            // A standby alone does not make this agent follow a site. The first use of the service does.
            EndpointTable table = tables.containsKey(site) || Ranks.isShort(list, rule) ? open(site) : null;
            if (table != null) {
                ServiceView listed = table.snapshot().view(service);
                UnconfirmedRecords unconfirmed = table.model.corrections.unconfirmed();
                copies.put(
                        site, isLost(site) ? listed.with(unconfirmed.ofLostLink(service, listed.instances())) : listed);
            }
        }
        Ranks.Result ranked = failovers.apply(
                service, list, rule, ServiceView.listsOf(copies), isLoading(service, rule), loop.monotonicMs());
        return ServiceView.of(service, index, ranked, rule, copies);
    }

    private boolean isLost(String site) {
        return lagMs(site) > 0;
    }

    /** Returns the tables of the copies, given the reason for which the local one is unconfirmed. */
    List<TableReview.Reviewed> reviewed(Evidence.Reason ofLocal) {
        List<TableReview.Reviewed> sources = new ArrayList<>();
        tables.forEach((site, table) -> {
            Predicate<String> mayFailOver =
                    name -> ruleOf(model.snapshot().view(name)).to().contains(site);
            Evidence.Reason reason = isLost(site) ? Evidence.Reason.LINK_LOST : ofLocal;
            sources.add(TableReview.Reviewed.of(
                    site, table, reason, name -> mayFailOver.test(name) ? local.useOf(name) : ClientUses.Use.NONE));
        });
        return sources;
    }

    void expireUses() {
        tables.values().forEach(EndpointTable::expireUses);
    }

    /** Notes that a client has looked up a service by the name of its site. Thread-safe. */
    void noteUse(String site, ServiceView view) {
        EndpointTable table = tables.get(site);
        if (table != null) {
            table.noteUse(view);
        }
    }

    private Failover ruleOf(ServiceView view) {
        return ruleOf(view.name(), view.rules());
    }

    private Failover ruleOf(String service, ServiceRules rules) {
        return service.equals(StoredLists.DIRECTORY)
                ? Failover.OFF
                : local.directory().failoverOf(rules);
    }

    /** Keeps the copies that a service may need in memory, and waits for them if it needs them now. Thread-safe. */
    Future<Lookup.Found> withCopies(Lookup.Found found) {
        ServiceView view = found.view();
        Failover rule = ruleOf(view);
        Future<Lookup.Found> result = Future.succeededFuture(found);
        for (String site : rule.to()) {
            Future<?> loaded =
                    linked.contains(site) ? table(site).compose(table -> table.inspect(view.name())) : result;
            if (!loaded.isComplete() && Ranks.isShort(view.list(), rule)) {
                result = Future.join(result, loaded)
                        .transform(
                                done -> Future.succeededFuture(model.snapshot().find(view.name())));
            }
        }
        return result;
    }

    /** Whether a list is empty only until copies are loaded. A gateway would drop its endpoints for that moment. */
    boolean awaitsCopies(ServiceView view) {
        Failover rule = ruleOf(view);
        return view.failover().isEmpty() && isLoading(view.name(), rule) && Ranks.isShort(view.list(), rule);
    }

    private boolean isLoading(String service, Failover rule) {
        return rule.to().stream().map(tables::get).anyMatch(table -> table != null && table.isLoading(service));
    }

    /** Begins to load the copies that the subscribers of these services may need. */
    void loadCopies(Set<String> services) {
        if (!linked.isEmpty()) {
            services.stream()
                    .filter(topics::hasSubscribers)
                    .forEach(service -> withCopies(model.snapshot().find(service)));
        }
    }

    /** Completes when the first list of all services has those that fail over. Never fails. */
    Future<?> loaded() {
        Set<String> needed =
                new HashSet<>(local.directory().failoverOf(ServiceRules.NONE).to());
        model.snapshot().views().forEach(view -> needed.addAll(ruleOf(view).to()));
        return Future.join(needed.stream().map(this::table).toList()).otherwiseEmpty();
    }

    /** Applies the directory, if it has changed. */
    void review() {
        SiteDirectory directory = local.directory();
        if (closed || (!directory.inUse() && applied == null)) {
            return;
        }
        Set<String> names = directory.links().keySet();
        names.forEach(site -> withoutImporterSinceMs.putIfAbsent(site, loop.currentTimeMillis()));
        withoutImporterSinceMs.keySet().retainAll(names);
        withoutImporterSinceMs.keySet().removeAll(directory.importers().keySet());
        Inputs now = new Inputs(
                directory.own(),
                directory.defaults(),
                names.stream().collect(Collectors.toMap(site -> site, site -> Objects.requireNonNull(link(site)))),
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
        local.review().runSoon();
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
        if (!scope.always()) {
            // A site that a client uses is opened at once.
            long delayMs = loop.within(local.store.pacing().crowd().registryListMs());
            if (delayMs == 0) {
                names.forEach(this::open);
            } else {
                loop.after(delayMs, () -> names.forEach(this::open));
            }
        }
    }

    private void refresh(Collection<String> services) {
        Set<String> standbyChanged = new HashSet<>();
        local.publish(model.refresh(services, standbyChanged), false);
        if (local.status().ready().succeeded()) {
            topics.changed(standbyChanged, false);
            topics.resume();
        }
    }

    private void tick() {
        ticking = !closed && !linked.isEmpty();
        if (ticking) {
            loop.after(TICK_MS, this::tick);
            review();
            warnIfDenied();
            refresh(failovers.due(model.snapshot()::holds, loop.monotonicMs()));
            loadCopies(topics.names());
            local.uses()
                    .watched()
                    .forEach(service -> withCopies(model.snapshot().find(service)));
        }
    }

    private void warnIfDenied() {
        boolean before = denied;
        denied = tables.values().stream()
                .anyMatch(table -> table.status().storeError() instanceof KeyValueException e && e.isDenied());
        if (denied && !before) {
            LOG.warn("this agent sees no other site and cannot fail over: let its user read rollcall/sites/");
        }
    }

    void close() {
        closed = true;
        tables.values().forEach(EndpointTable::close);
    }
}
