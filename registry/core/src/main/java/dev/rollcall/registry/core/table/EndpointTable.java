package dev.rollcall.registry.core.table;

import dev.rollcall.registry.core.checks.Probes;
import dev.rollcall.registry.core.liveness.MassLossProtection;
import dev.rollcall.registry.core.liveness.Prober;
import dev.rollcall.registry.core.liveness.SuspectKeeper;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.table.records.Following;
import dev.rollcall.registry.core.table.records.Freshness;
import dev.rollcall.registry.core.table.records.NotLoadedException;
import dev.rollcall.registry.core.table.records.OmissionWatch;
import dev.rollcall.registry.core.table.records.StoredLists;
import dev.rollcall.registry.core.table.records.TableScope;
import dev.rollcall.registry.model.EmptyReason;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.registry.platform.process.Version;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * In-memory table of the instances of a set of services: all, unless it is {@link #onDemand}. Lookups, event streams, DNS and gateways
 * read it; watches update it.
 *
 * <p>Invariant: a snapshot is the complete content of the store at its revision, with what this agent knows beyond it:
 * suspects (see {@link Protection}) and the results of its probes and checks. A lost watch never empties the table: it keeps the last known content, and {@link
 * #ageMs} returns its age. A table that has reached its limit in bytes says what it lacks: {@link
 * TableSnapshot#isIncomplete}.
 *
 * <p>Only the wiring of an agent names this class. Every other class gets the view that it uses: the table as a {@link Lookup}, or one
 * of {@link #all}, {@link #status}, {@link #barrier}, {@link #suspects}, {@link #review}, {@link #sites} and {@link #uses}.
 */
public final class EndpointTable implements Lookup {

    /** Limit of the lookups that wait for the first list of their service. */
    static final int MAX_FIRST_LOOKUPS = 1_000;

    final EventLoop loop;
    final KeyValue store;
    final TableModel model;
    final Following.Readers readers = new Readers();
    private final MassLossProtection protection;
    private final StoredLists lists;
    private final UpdateNotifier topics;
    private final ClientUses uses;
    private final EmptyLookups emptyLookups;
    private final OmissionWatch omissions;
    private final SuspectKeeper keeper;
    private final FailingServices failing = new FailingServices();
    private final AtomicInteger firstLookups = new AtomicInteger();
    /** How many more lookups may wait for {@link TableStatus#ready}. */
    private final AtomicInteger startLookups = new AtomicInteger(MAX_FIRST_LOOKUPS);

    private final Promise<Void> ready = Promise.promise();
    private final TableStatus status;
    private final AllServices all;
    private final ReadBarrier barrier;
    private final Suspects suspects;
    private final TableReview review;
    private final Sites sites;
    private @Nullable Consumer<Set<String>> onChange;
    private volatile TableScope scope;

    /** Creates a table, which does nothing before {@link #start}. */
    public static EndpointTable of(
            Protection mode, EventLoop loop, KeyValue store, Function<EventLoop, Probes> newProbes) {
        return new EndpointTable(mode, loop, store, new Prober(loop, newProbes), Prober.INTERVAL_MS);
    }

    /** @param probeIntervalMs time between two probes of an endpoint */
    EndpointTable(Protection mode, EventLoop loop, KeyValue store, Prober prober, long probeIntervalMs) {
        this.loop = loop;
        this.store = store;
        this.protection = new MassLossProtection(mode == Protection.OFF ? 0 : MassLossProtection.MAX_LOSSES);
        if (mode == Protection.ALWAYS) {
            protection.protectAlways();
        }
        this.model = new TableModel(protection, loop::monotonicMs);
        this.topics = new UpdateNotifier(loop, this::heldView);
        this.uses = new ClientUses(loop::monotonicMs);
        this.emptyLookups = new EmptyLookups(loop::monotonicMs);
        this.lists = model.lists;
        this.status = new TableStatus(model, this::scope, ready.future());
        this.all = new AllServices(this);
        this.barrier = new ReadBarrier(this);
        this.review = new TableReview(this, protection, prober, probeIntervalMs);
        this.scope = new TableScope(new Following(loop, store, lists, readers), OnDemand.NEVER);
        this.omissions = new OmissionWatch(loop, lists, () -> scope.relist());
        this.keeper = new SuspectKeeper(loop, store, model.corrections, this::suspectsChanged, review::runSoon);
        this.suspects = new Suspects(this, keeper);
        this.sites = new Sites(this, topics);
        model.onFirstList = suspects::firstListed;
    }

    private @Nullable ServiceView heldView(String topic) {
        TableSnapshot snapshot = model.snapshot();
        boolean held = topic.equals(UpdateNotifier.ALL) || snapshot.holds(topic);
        return held && !suspects.isRestoring(topic) && !sites.awaitsCopies(snapshot.view(topic))
                ? snapshot.service(topic)
                : null;
    }

    public TableStatus status() {
        return status;
    }

    public AllServices all() {
        return all;
    }

    public ReadBarrier barrier() {
        return barrier;
    }

    public Suspects suspects() {
        return suspects;
    }

    public TableReview review() {
        return review;
    }

    public Sites sites() {
        return sites;
    }

    @Override
    public Lookup site(String name) {
        return name.isEmpty() ? this : sites.lookup(name);
    }

    @Override
    public SiteDirectory directory() {
        return lists.directory();
    }

    /**
     * Makes this the table of another site, whose own links and rules of failover have no effect. Call it before {@link #start}.
     *
     * @param adapter gets the value of each record with its instance, and returns what the table holds
     * @param listener receives the changed services on the table's loop, in the same task that has changed them
     */
    void ofSite(
            String site, BiFunction<String, ServiceInstance, ServiceInstance> adapter, Consumer<Set<String>> listener) {
        sites.close();
        protection.ofSite(site);
        lists.reader().ofSite(site, adapter);
        onChange = listener;
    }

    /** Changes the limit of a running table, on its loop. */
    void resize(long maxBytes) {
        boolean shrinks = maxBytes < lists.maxBytes();
        lists.setMaxBytes(maxBytes);
        if (shrinks && status.heapBytes() > maxBytes) {
            scope.relist();
        }
    }

    /** Whether a service is not in memory, and the store can be expected to deliver it. */
    boolean isLoading(String service) {
        return !status.holds(service) && !scope.isAbsent(service) && status.storeError() == null;
    }

    /**
     * Lets the table hold only the services that are used, if all do not fit into {@link TableStatus#maxBytes}. Such a table has to be
     * read with {@link #find} and {@link #subscribe}, which load a service. Call it before {@link #start}. Blocks to read
     * the saved names.
     *
     * @return this table
     */
    public EndpointTable onDemand(OnDemand options) {
        scope = new TableScope(new Following(loop, store, lists, readers), options);
        uses.onNew(() -> loop.run(scope::reviewHealthWatch));
        return this;
    }

    /**
     * Limits the memory of the instances; the default is a quarter of the heap. A list that is being loaded and the suspects can
     * take three eighths of the limit in addition. Call it before {@link #start}.
     *
     * @return this table
     */
    public EndpointTable withMaxBytes(long maxBytes) {
        lists.setMaxBytes(maxBytes);
        return this;
    }

    /** Starts to list and watch, with retries until {@link #close}. */
    public void start() {
        loop.run(() -> {
            review.start();
            scope.start();
        });
    }

    /** Closes the watch; the last snapshot stays readable. */
    public void close() {
        loop.run(() -> {
            scope.close();
            sites.close();
            omissions.close();
            keeper.close();
            review.close();
        });
    }

    @Override
    public Future<Void> awaitStart() {
        if (!scope.expectsSaved() || startLookups.getAndUpdate(count -> Math.max(0, count - 1)) == 0) {
            return Lookup.super.awaitStart();
        }
        return loop.call(() -> loop.withTimeout(TableScope.FIRST_LOOKUP_MS, status.ready()))
                .recover(timeout -> Lookup.super.awaitStart());
    }

    TableScope scope() {
        return scope;
    }

    TableSnapshot snapshot() {
        return model.snapshot();
    }

    @Override
    public Future<Found> find(String service) {
        Future<Found> found = inspect(service);
        if (found.succeeded()) {
            noteUse(found.result().view());
        } else {
            found.onSuccess(loaded -> noteUse(loaded.view()));
        }
        return found;
    }

    @Override
    public boolean holds(String service) {
        return status.holds(service);
    }

    /** Names without instances do not count, because any number of them can be asked for. */
    void noteUse(ServiceView view) {
        if (view.exists()) {
            uses.touch(view.name());
        }
    }

    /** Returns the services that were passed to {@link #find} and {@link #subscribe}. */
    public ClientUses uses() {
        return uses;
    }

    @Override
    public void noteEmpty(String service, EmptyReason.Kind reason) {
        emptyLookups.add(service, reason);
    }

    public EmptyLookups emptyLookups() {
        return emptyLookups;
    }

    /** Removes the services from {@link #uses} that were not used for an hour. Has to run every few minutes. */
    public Future<Void> expireUses() {
        return loop.call(() -> {
            Predicate<String> watched = name -> uses.watched().contains(name)
                    && (!status.holds(name) || snapshot().view(name).exists());
            uses.expire(loop.monotonicMs(), watched.or(topics::hasSubscribers));
            sites.expireUses();
            return Future.succeededFuture();
        });
    }

    @Override
    public Future<Found> inspect(String service) {
        if (!status.ready().succeeded()) {
            return awaitStart().compose(started -> inspect(service));
        }
        TableSnapshot snapshot = snapshot();
        // A table of all services is incomplete for a moment before it holds single ones.
        if (snapshot.holdsAll()
                ? !snapshot.isIncomplete() || !scope.isOnDemand()
                : snapshot.holds(service) && !suspects.isRestoring(service)) {
            Found found = snapshot.find(service);
            if (!snapshot.holdsAll() || found.view().exists()) {
                scope.touch(service);
            }
            return sites.withCopies(found);
        }
        if (firstLookups.incrementAndGet() > MAX_FIRST_LOOKUPS) {
            firstLookups.decrementAndGet();
            return Future.failedFuture(
                    new NotLoadedException("further services", MAX_FIRST_LOOKUPS + " lookups wait for the store"));
        }
        return loop.call(() -> scope.load(service)
                        .compose(listed -> suspects.restored(service))
                        .map(loaded -> snapshot().find(service)))
                .andThen(ended -> firstLookups.decrementAndGet())
                .compose(sites::withCopies);
    }

    @Override
    public @Nullable Version version() {
        return status.ready().succeeded() ? snapshot().version() : null;
    }

    @Override
    public long ageMs() {
        return scope.age().ageMs(loop.nanoTime());
    }

    @Override
    public Freshness freshness() {
        return scope.freshness();
    }

    @Override
    public TableSubscription subscribe(String service, EndpointListener listener) {
        return observe(service, (view, reset) -> {
            noteUse(view);
            listener.changed(view, reset);
        });
    }

    @Override
    public TableSubscription observe(String service, EndpointListener listener) {
        Subscriber subscriber = new Subscriber(loop.callersLoop()::run, listener);
        loop.run(() -> {
            topics.add(service, subscriber);
            sites.loadCopies(Set.of(service));
            ServiceView view = scope.isAbsent(service) ? snapshot().view(service) : heldView(service);
            if (ready.future().succeeded() && view != null) {
                subscriber.offer(view, true);
            } else if (ready.future().succeeded()) {
                topics.postpone(service);
            }
            scope.subscribed(service);
        });
        return () -> {
            subscriber.close();
            loop.run(() -> topics.remove(service, subscriber));
        };
    }

    boolean hasProbes() {
        return protection.isEnabled();
    }

    boolean isOfAnotherSite() {
        return onChange != null;
    }

    ClientUses.Use useOf(String service) {
        return topics.hasSubscribers(service) && !service.equals(UpdateNotifier.ALL)
                ? ClientUses.Use.NAMED
                : uses.of(service);
    }

    /** Sends the lists that subscribers have waited for, if they are complete now. */
    void resumeSubscribers() {
        topics.resume();
    }

    void suspectsChanged() {
        publish(model.applyProtection(), false);
    }

    /** Ranks services again whose corrections have changed. */
    void refresh(Set<String> services) {
        Set<String> changed = model.refresh(services, new HashSet<>());
        if (!changed.isEmpty()) {
            publish(changed, false);
        }
    }

    void publish(Set<String> services, boolean reset) {
        scope.published();
        if (onChange != null) {
            onChange.accept(services);
        } else {
            services.forEach(service -> failing.changed(snapshot().view(service), loop.monotonicMs()));
        }
        if (!ready.future().succeeded()) {
            return;
        }
        if ((snapshot().holdsAll() || freshness().isAtBest(Freshness.OLD)) && (reset || !services.isEmpty())) {
            topics.changedAny();
        }
        sites.loadCopies(services);
        topics.changed(services, reset);
    }

    private final class Readers implements Following.Readers {
        /** Completes when the first lists have the copies and the suspects that they need. */
        private @Nullable Future<?> completed;

        @Override
        public Set<String> subscribed() {
            return topics.names();
        }

        @Override
        public Set<String> watched() {
            return uses.watched();
        }

        @Override
        public boolean hasHealthWatch() {
            return uses.hasHealthWatch();
        }

        @Override
        public boolean hasSubscribers(String service) {
            return topics.hasSubscribers(service);
        }

        @Override
        public boolean exists(String service) {
            return snapshot().view(service).exists();
        }

        @Override
        public void changedAny() {
            topics.changedAny();
        }

        @Override
        public void absent(String service) {
            topics.absent(snapshot().view(service));
        }

        @Override
        public void changed(Set<String> services, boolean reset) {
            sites.review();
            publish(services, reset);
            keeper.follow();
            if (model.corrections.takeReappeared()
                    || services.stream().anyMatch(model.corrections.unconfirmed()::hasOwnReasons)) {
                review.runSoon();
            }
            omissions.changed();
            barrier.changed();
        }

        @Override
        public void loaded() {
            sites.review();
            if (completed == null) {
                completed = Future.join(sites.loaded(), suspects.restoreAll());
            }
            completed.onSuccess(copies -> {
                ready.tryComplete();
                topics.changedAny();
                sites.loadCopies(topics.names());
                topics.changed(topics.names(), true);
                review.runSoon();
                if (onChange != null) {
                    onChange.accept(snapshot().names());
                }
            });
        }
    }

    @Override
    public Future<Void> confirm() {
        var oneKey = new KeyValue.Range(InstanceRecord.INSTANCES, InstanceRecord.INSTANCES + "\0", 1, true, 0, false);
        return loop.call(() -> loop.timed(store.range(oneKey))).mapEmpty();
    }
}
