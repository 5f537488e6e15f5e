package dev.rollcall.agent.discovery.catalog;

import dev.rollcall.agent.discovery.access.ReadScope;
import dev.rollcall.agent.discovery.catalog.CatalogStatus.State;
import dev.rollcall.agent.discovery.catalog.filter.Expression;
import dev.rollcall.agent.discovery.catalog.filter.Filter;
import dev.rollcall.agent.discovery.catalog.names.NameCatalog;
import dev.rollcall.agent.transport.http.StoreErrors;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.agent.transport.http.request.Forwarding;
import dev.rollcall.agent.transport.http.request.VoterClient;
import dev.rollcall.registry.core.agents.NodeList;
import dev.rollcall.registry.core.table.AllServices;
import dev.rollcall.registry.core.table.InstancePages;
import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.core.table.SnapshotIndex;
import dev.rollcall.registry.core.table.TableSnapshot;
import dev.rollcall.registry.core.table.TableSubscription;
import dev.rollcall.registry.core.table.records.Freshness;
import dev.rollcall.registry.core.table.records.NotLoadedException;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.WorkerExecutor;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Answers for all services; nothing else in an agent knows them all. It reads the latest snapshot of the endpoint table, so that
 * it returns the same state as {@link Lookup}. If the table holds single services, a voter answers instead, or the store is read
 * page by page.
 *
 * <p>The first filtered query starts an index, and each query updates it to the snapshot. The index only preselects candidates
 * for the filter. All instances are tested if the index is starting, is behind, or if the filter selects more than a
 * few percent of them, because a full scan is then faster. A dedicated thread runs all queries.
 */
public final class Catalog {
    /** Maximum number of running and queued queries. */
    public static final int MAX_QUERIES = 100;
    /** Memory of an indexed instance with two tags and three metadata pairs; measured and rounded up. */
    public static final int INSTANCE_BYTES = 1_200;

    /** Memory of a tag or a metadata pair in the index, without its text. */
    private static final int VALUE_BYTES = 200;

    private static final long INDEX_BYTES = 8 << 20;
    /** Maximum number of index changes applied within a query; the remaining ones are applied between queries. */
    private static final int MAX_CHANGES_PER_QUERY = 1_000;
    /** Up to this size an index lookup and a full scan both take less than a millisecond. */
    private static final int SMALL_INDEX = 1_000;

    private static final int SAMPLE = 256;
    /** Maximum number of matches in a sample for which the index is used. */
    private static final int MAX_SAMPLE_MATCHES = SAMPLE / 50;

    /**
     * Limits of the index.
     *
     * @param maxInstances limit of the index, in units of {@link #INSTANCE_BYTES}; above it there is no index
     * @param startWaitMs how long a query waits for the index to start
     * @param retryMs delay between a failed start and the next one
     */
    record Limits(long maxInstances, long startWaitMs, long retryMs) {
        Limits(long maxInstances) {
            this(maxInstances, 2_000, 5_000);
        }
    }

    /** @param memoryCheck returns why there can be no index; null if there can */
    record Indexing(Limits limits, Supplier<@Nullable String> memoryCheck, Supplier<InstanceIndex> factory) {}

    private final Vertx vertx;
    private final AllServices table;
    private final SnapshotIndex<Selection> selections = new SnapshotIndex<>(Selection::of);
    private final SnapshotIndex<Selection> savedSelections =
            new SnapshotIndex<>(snapshot -> new Selection(snapshot.services(), snapshot.version(), true, false));
    private final boolean enabled;
    private final Limits limits;
    private final Supplier<@Nullable String> memoryCheck;
    private final IndexStarter starter;
    private final AtomicInteger queries;
    private final AtomicReference<Future<Void>> lastTurn;
    private final AtomicBoolean updating = new AtomicBoolean();
    private final LongAdder indexed = new LongAdder();
    private final LongAdder scanned = new LongAdder();
    private final Scans scans;
    private final VoterClient voter;
    private final Forwarding forwarding;
    private final RemoteSearches searches;
    private final SimilarNames similarNames;
    /** The catalog of this site, if this one is of another. */
    private final @Nullable Catalog parent;

    private final Map<String, Catalog> ofSites = new ConcurrentHashMap<>();
    private @Nullable WorkerExecutor worker;
    private volatile @Nullable String limitReason;
    /** Memory that an index of the last queried snapshot takes, or would take. */
    private volatile long indexBytes;

    /**
     * Creates a catalog. The index starts with the first query.
     *
     * @param enabled false to reject queries; see {@link #isEnabled}
     * @param maxInstances limit of the index, in units of {@link #INSTANCE_BYTES}; above it there is no index
     * @param voter answers while the table holds single services
     */
    public Catalog(Vertx vertx, AllServices table, boolean enabled, long maxInstances, VoterClient voter) {
        this(vertx, table, enabled, indexing(maxInstances, MemoryCheck::obstacle), voter, null);
    }

    Catalog(
            Vertx vertx,
            AllServices table,
            boolean enabled,
            Indexing indexing,
            VoterClient voter,
            @Nullable Catalog parent) {
        this.parent = parent;
        this.limits = indexing.limits();
        this.queries = parent == null ? new AtomicInteger() : parent.queries;
        this.lastTurn = parent == null ? new AtomicReference<>(Future.succeededFuture()) : parent.lastTurn;
        this.scans =
                new Scans(vertx, table, limits.maxInstances() * INSTANCE_BYTES, parent == null ? null : parent.scans);
        this.voter = voter;
        this.forwarding = new Forwarding(voter);
        this.searches = new RemoteSearches(new VertxEventLoop(vertx), scans, voter);
        this.similarNames = new SimilarNames(vertx, this);
        this.vertx = vertx;
        this.table = table;
        this.enabled = enabled;
        this.memoryCheck = indexing.memoryCheck();
        this.starter = new IndexStarter(indexing.factory(), limits.retryMs());
        Set<String> cached = ofSites.keySet();
        table.sites()
                .onChange(
                        () -> cached.retainAll(table.sites().directory().links().keySet()));
    }

    private static Indexing indexing(long maxInstances, Supplier<@Nullable String> memoryCheck) {
        return new Indexing(new Limits(maxInstances), memoryCheck, IndexLoader::start);
    }

    /**
     * Returns all services, as the same object while nothing changes; or only their version, see {@link Selection#paged}. Fails
     * with {@link NotLoadedException}.
     */
    public Future<Selection> all() {
        if (!table.status().ready().succeeded()) {
            return Future.failedFuture(new NotLoadedException());
        }
        table.noteUse();
        TableSnapshot snapshot = table.snapshot();
        if (snapshot.holdsAll() || table.hasAllFromDisk()) {
            return Future.succeededFuture(selections.of(snapshot));
        }
        String outage = table.status().storeFailure();
        if (outage == null && table.status().freshness().isAtBest(Freshness.OLD)) {
            outage = "no quorum responds";
        }
        return outage != null
                ? Future.failedFuture(new CatalogException("this agent does not hold all services, and cannot read"
                        + " them (" + outage + "): try again, or ask for a service that its clients use"))
                : table.versionOfAll().map(version -> new Selection(List.of(), version, false, true));
    }

    /** Returns the services that the table has in memory, which need not be all. */
    public Selection held() {
        return selections.of(table.snapshot());
    }

    /** Whether the table serves saved lists, which have some services but may lack others. */
    public boolean hasOnlySaved() {
        return !isLocal()
                && table.status().freshness() == Freshness.SAVED
                && !held().services().isEmpty();
    }

    /** Like {@link #all}, but returns an incomplete list if the table {@link #hasOnlySaved}. The caller has to pass that mark on. */
    public Future<Selection> allOrSaved() {
        return hasOnlySaved() ? Future.succeededFuture(savedSelections.of(table.snapshot())) : all();
    }

    /** Like {@link #allOrSaved}, but selects the services that have rules, with or without instances. */
    public Future<Selection> withRules() {
        return allOrSaved()
                .map(all -> all.paged() ? all : all.with(table.snapshot().withRules()));
    }

    /** Returns the catalog of a linked site, which has no index and asks no voter; this one for any other name. */
    public Future<Catalog> site(String name) {
        if (name.equals(SiteDirectory.ALL) && !table.sites().directory().links().isEmpty()) {
            return Future.failedFuture(
                    new InvalidServiceException("a list of all services is of one site: name the site, or a service"));
        }
        if (!table.sites().directory().links().containsKey(name)) {
            return Future.succeededFuture(this);
        }
        return table.sites()
                .copies(name)
                .map(copies -> ofSites.compute(name, (same, known) -> ofCopies(copies, known)));
    }

    private Catalog ofCopies(AllServices copies, @Nullable Catalog known) {
        Indexing none = indexing(limits.maxInstances(), () -> "no index");
        return known != null && known.table == copies ? known : new Catalog(vertx, copies, enabled, none, voter, this);
    }

    /** Returns the services that a request may read. The pages of a {@link Selection#paged} result are filtered when they are read. */
    public Future<Selection> all(ApiRequest request) {
        return all().compose(all -> all.readable(request));
    }

    /** Whether the table has all services, or is not loaded yet. */
    public boolean isLocal() {
        return !table.status().ready().succeeded() || table.snapshot().holdsAll() || table.hasAllFromDisk();
    }

    /** Runs a query over all services, or lets a voter answer it if this agent does not hold them. */
    public void orVoter(ApiRequest request, Runnable query) {
        orVoter(request, reset -> {}, query);
    }

    /** @param onForwarded receives a task that withdraws the request from the voter, and runs the query instead */
    public void orVoter(ApiRequest request, Consumer<Runnable> onForwarded, Runnable query) {
        Throwable error = table.status().storeError();
        if (isLocal() || parent != null || (error != null && StoreErrors.isDenied(error))) {
            query.run();
            return;
        }
        // A voter would filter by the permissions of this agent.
        ReadScope scope = ReadScope.of(request);
        Consumer<Runnable> onRevoked =
                reset -> scope.recheck(() -> scope.coversAll().expecting(all -> all), reset);
        scope.coversAll()
                .map(all -> {
                    if (all) {
                        forwarding.handle(request, table.status().isOutdated(), onRevoked.andThen(onForwarded), query);
                    } else {
                        query.run();
                    }
                    return all;
                })
                .onFailure(request::fail);
    }

    /** Returns the readers of the store, for a {@link Selection#paged} result. */
    public Scans scans() {
        return scans;
    }

    /**
     * Passes all services to a receiver, in one or more pages and on any thread. A service can continue on the next page.
     * While the store is away, these are the services that the table holds, so that a gateway can start.
     */
    public Future<Void> forEach(Consumer<List<ServiceView>> receiver) {
        boolean onlyHeld = parent == null
                && !isLocal()
                && table.status().isOutdated()
                && table.status().heldServices() > 0;
        Future<Selection> known = onlyHeld ? Future.succeededFuture(held()) : all();
        return known.compose(all -> all.paged()
                ? scanWithFailovers(receiver)
                : run(deadline -> {
                            receiver.accept(all.services());
                            return true;
                        })
                        .mapEmpty());
    }

    /** A service without local instances is on no page, so the pages of the sites to which it can fail over follow. */
    private Future<Void> scanWithFailovers(Consumer<List<ServiceView>> receiver) {
        SiteDirectory sites = table.sites().directory();
        InstancePages pages = table.pages(stored -> true);
        Future<Void> read = scans.forEach(pages, receiver);
        for (String site : sites.links().keySet()) {
            Predicate<ServiceRules> namesSite =
                    rules -> sites.failoverOf(rules).to().contains(site);
            Predicate<ServiceView> isUsed =
                    view -> namesSite.test(pages.failovers().getOrDefault(view.name(), ServiceRules.NONE));
            read = read.compose(previous -> namesSite.test(ServiceRules.NONE)
                            || pages.failovers().values().stream().anyMatch(namesSite)
                    ? site(site)
                            .compose(other -> other.forEach(page ->
                                    receiver.accept(page.stream().filter(isUsed).toList())))
                    : Future.succeededFuture());
        }
        return read;
    }

    /** Finds the first matches among all instances. */
    public Future<List<ServiceInstance>> search(InstanceSearch search) {
        if (!table.status().ready().succeeded()) {
            return Future.failedFuture(new NotLoadedException());
        }
        TableSnapshot snapshot = table.snapshot();
        return snapshot.holdsAll()
                ? run(deadline -> search.new Matches().add(snapshot.services()).found)
                : searches.find(search);
    }

    /** Returns the advice for unknown names. */
    public SimilarNames similarNames() {
        return similarNames;
    }

    /** Returns services among whose instances are all those of an agent. */
    public Future<List<ServiceView>> withInstancesOf(String agent) {
        Function<ServiceInstance, ServiceView> alone = one -> ServiceView.of(one.service(), 0, List.of(one));
        return isLocal()
                ? all().map(Selection::services)
                : search(new InstanceSearch(InstanceSearch.By.AGENT, agent))
                        .map(found -> found.stream().map(alone).toList());
    }

    /** See {@link AllServices#subscribeAll}. */
    public TableSubscription subscribe(Runnable listener) {
        return table.subscribeAll(listener);
    }

    /** Returns the indexes for DNS, with the names of nodes. */
    public NameCatalog names(NodeList nodes) {
        return new NodeSearch(table, this, nodes, voter, new VertxEventLoop(vertx));
    }

    /** Whether filtered queries are enabled. */
    public boolean isEnabled() {
        return enabled;
    }

    /**
     * Finds the instances that match a filter.
     *
     * @param filter see {@link Filter}
     * @return fails with a {@link dev.rollcall.agent.discovery.catalog.filter.FilterException} or a {@link CatalogException}
     */
    public Future<Selection> query(String filter) {
        TableSnapshot snapshot = table.snapshot();
        if (snapshot.holdsAll()) {
            return run(deadline -> new Search(filter, deadline).all(snapshot));
        }
        return allOrSaved()
                .compose(all -> all.paged()
                        ? Future.failedFuture(
                                new CatalogException("this agent no longer holds all services: try again"))
                        : query(all.services(), filter).map(all::with));
    }

    /** Finds the instances of one service that match a filter. */
    public Future<ServiceView> query(ServiceView service, String filter) {
        return run(deadline -> service.with(new Search(filter, deadline).matching(service.instances())));
    }

    /** Finds the instances of a page that match a filter. */
    public Future<List<ServiceView>> query(List<ServiceView> page, String filter) {
        return run(deadline -> select(page, new Search(filter, deadline)::matches));
    }

    /** Returns the services that have wanted instances, with only those. */
    static List<ServiceView> select(List<ServiceView> services, Predicate<ServiceInstance> wanted) {
        return services.stream()
                .map(view -> view.with(view.instances().stream().filter(wanted).toList()))
                .filter(view -> !view.instances().isEmpty())
                .toList();
    }

    /**
     * Runs another kind of query on the catalog's thread, within the same limits.
     *
     * @param query has to call its argument repeatedly, which throws to abort a query that takes too long
     * @return fails with what the query throws, or with a {@link CatalogException}
     */
    public <T> Future<T> run(Function<Runnable, T> query) {
        if (queries.incrementAndGet() > MAX_QUERIES) {
            queries.decrementAndGet();
            return Future.failedFuture(
                    new CatalogException("too many filtered queries (limit " + MAX_QUERIES + "): try again later"));
        }
        Deadline deadline = new Deadline();
        Callable<T> task = () -> {
            deadline.run();
            return query.apply(deadline);
        };
        return worker().executeBlocking(task, false).onComplete(done -> queries.decrementAndGet());
    }

    /**
     * Lets requests start their queries one after the other, so that any number of them can wake up together. Unlike a query, a waiting
     * request holds no data, and it can use the result of the one before it.
     *
     * @param start runs on the caller's event loop, at the latest after the time limit of a query
     */
    public Future<Void> inTurn(Runnable start) {
        Promise<Void> ended = Promise.promise();
        Future<Void> previous = lastTurn.getAndSet(ended.future());
        Future<Void> turn = previous.isComplete()
                ? previous
                : VertxEventLoop.completeOn(
                        vertx.getOrCreateContext(),
                        new VertxEventLoop(vertx).withTimeout(Deadline.TIMEOUT_MS, previous));
        return turn.otherwiseEmpty()
                .<Void>map(none -> {
                    start.run();
                    return null;
                })
                .onComplete(started -> afterQueued().onComplete(drained -> ended.complete()));
    }

    private Future<Boolean> afterQueued() {
        return queries.get() == 0 ? Future.succeededFuture(true) : worker().executeBlocking(() -> true, false);
    }

    /** The first task starts the thread. */
    private synchronized WorkerExecutor worker() {
        if (worker == null) {
            worker = vertx.createSharedWorkerExecutor("catalog", 1);
        }
        return worker;
    }

    private @Nullable InstanceIndex index() {
        if (starter.state() == State.IDLE) {
            limitReason = memoryCheck.get();
        }
        return limitReason == null ? starter.get(limits.startWaitMs()) : null;
    }

    /** Applies pending changes in steps, so that queued queries can run in between. */
    private void updateLater() {
        InstanceIndex index = starter.running();
        if (index != null && isLocal() && updating.compareAndSet(false, true)) {
            worker().executeBlocking(() -> updateIndex(index, table.snapshot()), false)
                    .onComplete(step -> {
                        updating.set(false);
                        if (step.succeeded() && !step.result() && isWithinLimit(table.snapshot())) {
                            updateLater();
                        }
                    });
        }
    }

    /** Applies changes of a snapshot to the index, up to a limit. Returns whether the index is up to date. */
    private boolean updateIndex(InstanceIndex index, TableSnapshot snapshot) {
        try {
            if (index.isUpToDate(snapshot) || isWithinLimit(snapshot)) {
                return index.update(snapshot, MAX_CHANGES_PER_QUERY);
            }
            if (index.size() > 0) {
                index.clear();
            }
            return false;
        } catch (RuntimeException broken) {
            starter.discard(index);
            throw new CatalogException("the index failed: " + broken + "; the next query restarts it");
        }
    }

    private boolean isWithinLimit(TableSnapshot snapshot) {
        long size = snapshot.services().stream()
                .flatMap(view -> view.instances().stream())
                .mapToLong(Catalog::indexBytes)
                .sum();
        indexBytes = size;
        return size / INSTANCE_BYTES <= limits.maxInstances();
    }

    /** Returns the memory of an indexed instance. The index copies its metadata, and keeps it after its deletion. */
    private static long indexBytes(ServiceInstance instance) {
        long values = (long) instance.tags().size() + instance.meta().size();
        long checks = instance.details().checks().size();
        long bytes = VALUE_BYTES * values + VALUE_BYTES * checks / 2;
        for (String tag : instance.tags()) {
            bytes += tag.length();
        }
        for (Map.Entry<String, String> pair : instance.meta().entrySet()) {
            bytes += 2L * (pair.getKey().length() + pair.getValue().length());
        }
        return Math.max(INSTANCE_BYTES, bytes);
    }

    /** Returns the current state. Thread-safe. */
    public CatalogStatus status() {
        if (!enabled) {
            return new CatalogStatus(State.OFF, 0, 0, null);
        }
        String reason = limitReason;
        if (reason != null) {
            return new CatalogStatus(State.LIMITED, 0, 0, reason);
        }
        InstanceIndex index = starter.running();
        long bytes = indexBytes;
        if (index == null) {
            return new CatalogStatus(starter.state(), 0, 0, starter.failure());
        }
        if (bytes / INSTANCE_BYTES > limits.maxInstances()) {
            reason = "an index requires " + bytes + " bytes, its limit is " + limits.maxInstances() * INSTANCE_BYTES;
            return new CatalogStatus(State.LIMITED, index.size(), INDEX_BYTES, reason);
        }
        return new CatalogStatus(starter.state(), index.size(), INDEX_BYTES + bytes, starter.failure());
    }

    /** Returns the number of running and queued queries. */
    public int queries() {
        return queries.get();
    }

    /** Returns the number of queries that used the index. */
    public long indexedQueries() {
        return indexed.sum();
    }

    /** Returns the number of queries that tested all instances. */
    public long scannedQueries() {
        return scanned.sum();
    }

    /** Stops the index asynchronously. */
    public void close() {
        starter.close();
    }

    /** A query, run on the catalog's thread. */
    private final class Search {
        private final Expression<ServiceInstance> filter;
        private final @Nullable InstanceIndex index;
        private final Runnable deadline;

        Search(String filter, Runnable deadline) {
            this.filter = Filter.parse(filter);
            this.index = isLocal() ? index() : null;
            this.deadline = deadline;
        }

        Selection all(TableSnapshot snapshot) {
            List<ServiceView> all = snapshot.services();
            List<ServiceInstance> candidates = candidates(snapshot, all);
            List<ServiceView> services = new ArrayList<>();
            if (candidates == null) {
                scanned.increment();
                services.addAll(select(all, this::matches));
            } else {
                indexed.increment();
                matching(candidates).stream()
                        .sorted(Comparator.comparing(ServiceInstance::id))
                        .collect(Collectors.groupingBy(ServiceInstance::service, TreeMap::new, Collectors.toList()))
                        .forEach((name, own) ->
                                services.add(snapshot.service(name).with(own)));
            }
            return new Selection(services, snapshot.version(), snapshot.isIncomplete(), false);
        }

        private List<ServiceInstance> matching(List<ServiceInstance> instances) {
            return instances.stream().filter(this::matches).toList();
        }

        boolean matches(ServiceInstance instance) {
            return filter.test(instance, deadline);
        }

        /** Returns the candidates selected by the index; null if all instances have to be tested. */
        private @Nullable List<ServiceInstance> candidates(TableSnapshot snapshot, List<ServiceView> all) {
            if (index == null) {
                return null;
            }
            if (!updateIndex(index, snapshot)) {
                updateLater();
                return null;
            }
            Expression<ServiceInstance> expression = index.indexed(filter);
            return expression != null && (index.size() <= SMALL_INDEX || isSelective(expression, all, index.size()))
                    ? index.find(expression)
                    : null;
        }

        /** Whether the expression matches only few instances of an evenly spaced sample. */
        private boolean isSelective(Expression<ServiceInstance> expression, List<ServiceView> all, int size) {
            int step = size / SAMPLE;
            int skipped = 0;
            int matches = 0;
            for (ServiceView view : all) {
                for (int at = step - 1 - skipped; at < view.instances().size(); at += step) {
                    matches += expression.test(view.instances().get(at), deadline) ? 1 : 0;
                }
                skipped = (skipped + view.instances().size()) % step;
            }
            return matches <= MAX_SAMPLE_MATCHES;
        }
    }
}
