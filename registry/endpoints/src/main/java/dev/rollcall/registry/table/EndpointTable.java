package dev.rollcall.registry.table;

import dev.rollcall.common.store.EventLoop;
import dev.rollcall.common.store.VertxEventLoop;
import dev.rollcall.registry.check.Probes;
import dev.rollcall.registry.model.BudgetShares;
import dev.rollcall.registry.model.Instance;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.port.HostLookup;
import dev.rollcall.registry.port.KeyValue;
import dev.rollcall.registry.table.corrections.LossConfirmation;
import dev.rollcall.registry.table.corrections.MassLossProtection;
import dev.rollcall.registry.table.corrections.Prober;
import dev.rollcall.registry.table.corrections.SuspectKeeper;
import dev.rollcall.registry.table.records.Following;
import dev.rollcall.registry.table.records.Freshness;
import dev.rollcall.registry.table.records.NotLoadedException;
import dev.rollcall.registry.table.records.OmissionWatch;
import dev.rollcall.registry.table.records.StoredLists;
import dev.rollcall.registry.table.records.TableScope;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * In-memory table of the instances of all services. Lookups, event streams, DNS and gateways read it; one watch updates
 * it. A table {@link #onDemand} can hold the services in use instead.
 *
 * <p>Invariant: a snapshot is the complete content of the store at its revision, with what this agent knows beyond it:
 * suspects (see {@link #withProtection}) and the results of its probes and checks. A lost watch never empties the table: it keeps the last known content, and {@link
 * #ageMs} returns its age. A table that has reached its limit in bytes says what it lacks: {@link
 * TableSnapshot#isIncomplete}.
 *
 * <p>Callers that need one service use it as a {@link Lookup}, which does not tell whether the table holds the others.
 */
public final class EndpointTable implements Lookup {
    /** Maximum time for which a lost instance is listed as a suspect. */
    public static final long MAX_SUSPECT_MS = MassLossProtection.SUSPECT_MS;

    /** Limit of the lookups that wait for the first list of their service. */
    static final int MAX_FIRST_LOOKUPS = 1_000;

    private static final long CONFIRM_TIMEOUT_MS = 5_000;

    final EventLoop loop;
    final KeyValue store;
    final TableModel model;
    final Following.Readers readers = new Readers();
    private final MassLossProtection protection;
    private final StoredLists lists;
    private final UpdateNotifier topics;
    private final ClientUses uses;
    private final OmissionWatch omissions;
    private final SuspectKeeper suspects;
    private final FailingServices failing = new FailingServices();
    private final AtomicInteger firstLookups = new AtomicInteger();
    /** How many more lookups may wait for {@link #ready}. */
    private final AtomicInteger startLookups = new AtomicInteger(MAX_FIRST_LOOKUPS);

    private final Promise<Void> ready = Promise.promise();
    private final List<Waiter> waiters = new ArrayList<>();
    final TableReview review;
    private final Sites sites;
    private @Nullable Consumer<Set<String>> onChange;
    private volatile TableScope scope;
    private volatile long assumedFleetSize;

    private record Waiter(BooleanSupplier condition, Promise<Void> reached) {}

    /** Creates a table that removes an instance as soon as its record is gone. */
    public EndpointTable(Vertx vertx, KeyValue store) {
        this(new VertxEventLoop(vertx), store, null, Prober.INTERVAL_MS);
    }

    /**
     * Creates a table that keeps the instances of a service as {@link Status#SUSPECT} if most of them are lost at once, and that
     * probes unconfirmed endpoints.
     *
     * @param hosts resolves the host names of suspects
     */
    public static EndpointTable withProtection(Vertx vertx, KeyValue store, HostLookup hosts) {
        return withProtection(new VertxEventLoop(vertx), store, loop -> new Probes(loop, hosts));
    }

    /** Creates a protected table with the given loop and probes, for example those of a simulation. */
    public static EndpointTable withProtection(EventLoop loop, KeyValue store, Function<EventLoop, Probes> newProbes) {
        return new EndpointTable(loop, store, newProbes, Prober.INTERVAL_MS);
    }

    /** Creates a table with the protection of an agent's configuration. */
    public static EndpointTable of(
            Protection mode, EventLoop loop, KeyValue store, Function<EventLoop, Probes> newProbes) {
        EndpointTable table =
                new EndpointTable(loop, store, mode == Protection.OFF ? null : newProbes, Prober.INTERVAL_MS);
        if (mode == Protection.ALWAYS) {
            table.protection.protectAlways();
        }
        return table;
    }

    /**
     * @param newProbes null for a table without protection
     * @param probeIntervalMs time between two probes of an endpoint
     */
    EndpointTable(
            EventLoop loop, KeyValue store, @Nullable Function<EventLoop, Probes> newProbes, long probeIntervalMs) {
        this.loop = loop;
        this.store = store;
        this.protection = new MassLossProtection(newProbes == null ? 0 : MassLossProtection.MAX_LOSSES);
        this.model = new TableModel(protection, loop::monotonicMs);
        this.topics = new UpdateNotifier(loop, this::heldView);
        this.uses = new ClientUses(loop::monotonicMs);
        this.lists = model.lists;
        this.review = new TableReview(this, protection, newProbes, probeIntervalMs);
        this.scope = new TableScope(new Following(loop, store, lists, readers), null);
        this.omissions = new OmissionWatch(loop, lists, () -> scope.relist());
        this.suspects = new SuspectKeeper(loop, store, model.corrections, this::suspectsChanged, review::runSoon);
        this.sites = new Sites(this, topics);
    }

    private @Nullable ServiceView heldView(String topic) {
        TableSnapshot snapshot = model.snapshot();
        boolean held = topic.equals(UpdateNotifier.ALL) || snapshot.holds(topic);
        return held && !sites.awaitsCopies(snapshot.view(topic)) ? snapshot.service(topic) : null;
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
    public void ofSite(String site, BiFunction<String, Instance, Instance> adapter, Consumer<Set<String>> listener) {
        sites.close();
        protection.ofSite(site);
        lists.reader().ofSite(site, adapter);
        onChange = listener;
    }

    /** Changes the limit of a running table, on its loop. */
    public void resize(long maxBytes) {
        boolean shrinks = maxBytes < lists.maxBytes();
        lists.setMaxBytes(maxBytes);
        if (shrinks && heapBytes() > maxBytes) {
            scope.relist();
        }
    }

    /** Whether a service is not in memory, and the store can be expected to deliver it. */
    boolean isLoading(String service) {
        return !holds(service) && !scope.isAbsent(service) && storeError() == null;
    }

    /**
     * Lets the table hold only the services that are used, if all do not fit into {@link #maxBytes}. Such a table has to be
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
     * Limits the memory of the instances; the default is a quarter of the heap. Suspects and a list that is being loaded can
     * take a quarter of the limit in addition. Call it before {@link #start}.
     *
     * @return this table
     */
    public EndpointTable withMaxBytes(long maxBytes) {
        lists.setMaxBytes(maxBytes);
        return this;
    }

    /** Returns the limit of {@link #withMaxBytes}. */
    public long maxBytes() {
        return lists.maxBytes();
    }

    /** Returns an estimate of the memory of all instances. */
    public long heapBytes() {
        return model.usage().bytes();
    }

    /** Returns how often a record was ignored, because it is invalid or exceeds the limits of a registration. */
    public long ignoredRecords() {
        return lists.reader().ignored();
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
            suspects.close();
            review.close();
        });
    }

    /** Completes when the first complete list is loaded, which may be a stale one. */
    public Future<Void> ready() {
        return ready.future();
    }

    @Override
    public Future<Void> awaitStart() {
        if (!scope.expectsSaved() || startLookups.getAndUpdate(count -> Math.max(0, count - 1)) == 0) {
            return Lookup.super.awaitStart();
        }
        return loop.call(() -> loop.withTimeout(TableScope.FIRST_LOOKUP_MS, ready()))
                .recover(timeout -> Lookup.super.awaitStart());
    }

    /** Whether it serves {@link SavedLists}, and has all services that existed when the lists were saved. Thread-safe. */
    public boolean hasAllFromDisk() {
        return scope.hasAllFromDisk();
    }

    TableScope scope() {
        return scope;
    }

    /** Returns the current snapshot; empty before {@link #ready} completes. Thread-safe, never blocks. */
    public TableSnapshot snapshot() {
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

    /** Removes the services from {@link #uses} that were not used for an hour. Has to run every few minutes. */
    public Future<Void> expireUses() {
        return loop.call(() -> {
            Predicate<String> watched = name -> uses.watched().contains(name)
                    && (!holds(name) || snapshot().view(name).exists());
            uses.expire(loop.monotonicMs(), watched.or(topics::hasSubscribers));
            sites.expireUses();
            return Future.succeededFuture();
        });
    }

    @Override
    public Future<Found> inspect(String service) {
        if (!ready().succeeded()) {
            return awaitStart().compose(started -> inspect(service));
        }
        TableSnapshot snapshot = snapshot();
        // A table of all services is incomplete for a moment before it holds single ones.
        if (snapshot.holdsAll() ? !snapshot.isIncomplete() || !scope.isOnDemand() : snapshot.holds(service)) {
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
        return loop.call(() -> scope.load(service).map(loaded -> snapshot().find(service)))
                .andThen(ended -> firstLookups.decrementAndGet())
                .compose(sites::withCopies);
    }

    /**
     * Returns the version of all services, also if the table does not hold them: it then watches the store for some minutes.
     * Fails with {@link NotLoadedException}.
     */
    public Future<Version> versionOfAll() {
        return loop.call(() -> scope.indexOfAll(() -> snapshot().index())
                .map(index -> new Version(snapshot().version().generation(), index, index)));
    }

    /**
     * Begins to read all instances from the store, whatever the table holds.
     *
     * @param candidates selects the records that are worth decoding by their text
     */
    public InstancePages pages(Predicate<String> candidates) {
        return new InstancePages(loop.callersLoop(), store, candidates, lists.reader());
    }

    /** See {@link TableSnapshot#holdsAll}. Thread-safe. */
    public boolean holdsAll() {
        return snapshot().holdsAll();
    }

    /** See {@link TableSnapshot#heldServices}. Thread-safe. */
    public int heldServices() {
        return snapshot().heldServices();
    }

    /** Whether the store is known to have instances. Thread-safe. */
    public boolean knowsInstances() {
        TableSnapshot snapshot = snapshot();
        return snapshot.views().stream().anyMatch(view -> !view.instances().isEmpty())
                || (!snapshot.holdsAll() && scope.hasCountedInstances());
    }

    /** Returns the number of stored instances of up to 8 KiB. Thread-safe. */
    public int ordinaryInstances() {
        return model.usage().ordinaryInstances();
    }

    /** Whether the table is nearly full, and a larger service would give way to this one. Thread-safe. */
    public boolean makesRoomFor(String service) {
        BudgetShares.Largest other = model.usage().givingWay();
        return other != null && !other.includes(service);
    }

    /** Returns the memory of the {@link #ordinaryInstances}. Thread-safe. */
    public long ordinaryBytes() {
        return model.usage().ordinaryBytes();
    }

    @Override
    public @Nullable Version version() {
        return ready().succeeded() ? snapshot().version() : null;
    }

    /** Returns a service, as soon as the table is ready. */
    public Future<ServiceView> service(String name) {
        return ready.future().compose(ignored -> find(name)).map(Found::view);
    }

    /** Returns the milliseconds since the table was last known to be current. */
    @Override
    public long ageMs() {
        return scope.age().ageMs(loop.nanoTime());
    }

    /** Returns the error of the last query to the store, which runs every few seconds; null if it succeeded. */
    public @Nullable String storeFailure() {
        Throwable error = storeError();
        return error == null ? null : String.valueOf(error.getMessage());
    }

    /** Returns the exception of {@link #storeFailure}. */
    public @Nullable Throwable storeError() {
        return scope.age().failure();
    }

    @Override
    public Freshness freshness() {
        return scope.freshness();
    }

    /**
     * Whether the table was loaded from one member without a quorum and may lack recent changes. Once a quorum has
     * confirmed the table, it is never stale again; {@link #ageMs} then grows instead.
     */
    public boolean isStale() {
        return freshness().isAtBest(Freshness.STALE);
    }

    /** Whether the table may lack recent changes: it {@link #isStale}, or the store does not respond. */
    public boolean isOutdated() {
        return freshness() != Freshness.CURRENT;
    }

    /**
     * Subscribes to a service. The listener receives the current state as soon as the table is ready, then each change.
     *
     * @param listener called on the caller's context
     */
    @Override
    public Subscription subscribe(String service, EndpointListener listener) {
        return observe(service, (view, reset) -> {
            noteUse(view);
            listener.changed(view, reset);
        });
    }

    @Override
    public Subscription observe(String service, EndpointListener listener) {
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

    /**
     * Subscribes to changes of any service. The listener is called as soon as the table is ready, then after each
     * change; changes in quick succession are reported once.
     *
     * @param listener called on the caller's context
     */
    public Subscription subscribeAll(Runnable listener) {
        return observe(UpdateNotifier.ALL, (none, reset) -> listener.run());
    }

    /**
     * Completes when the snapshot has reached {@code revision}, which must be that of an instance change. Fails after
     * the timeout.
     */
    public Future<Void> awaitRevision(long revision, long timeoutMs) {
        return await(() -> snapshot().revision() >= revision, timeoutMs);
    }

    private Future<Void> await(BooleanSupplier condition, long timeoutMs) {
        return loop.call(() -> {
            if (condition.getAsBoolean()) {
                return Future.succeededFuture();
            }
            Waiter waiter = new Waiter(condition, Promise.promise());
            waiters.add(waiter);
            return loop.withTimeout(timeoutMs, waiter.reached().future()).onFailure(timeout -> waiters.remove(waiter));
        });
    }

    /** Completes when lookups of a service show its change at {@code revision}. Fails after the timeout. */
    public Future<Void> awaitRevision(String service, long revision, long timeoutMs) {
        return await(() -> scope.hasReached(service, revision), timeoutMs);
    }

    /** Whether a service is in memory, so that a lookup does not ask the store. Thread-safe. */
    public boolean holds(String service) {
        return ready().succeeded() && snapshot().holds(service);
    }

    /**
     * Removes the suspects of a service from the tables of all agents. Returns their number in this table, once the
     * store has recorded it. Writes nothing for a name without instances and history. Fails if the store is unavailable.
     */
    public Future<Integer> confirmLosses(String service) {
        return confirmLosses(service, "", store);
    }

    /**
     * Like {@link #confirmLosses(String)}, with other credentials than those of the table.
     *
     * @param user for the history; empty for none
     */
    public Future<Integer> confirmLosses(String service, String user, KeyValue writer) {
        return loop.call(() -> {
            ServiceView view = snapshot().service(service);
            Future<Boolean> known = view.instances().isEmpty()
                    ? LossConfirmation.isKnown(loop, store, service)
                    : Future.succeededFuture(true);
            return known.compose(exists ->
                            exists ? LossConfirmation.write(loop, writer, service, user) : Future.succeededFuture(0L))
                    .compose(revision -> {
                        if (holdsAll()) {
                            return awaitRevision(revision, CONFIRM_TIMEOUT_MS);
                        }
                        suspects.confirmed(service);
                        return Future.succeededFuture();
                    })
                    .map(view.suspects());
        });
    }

    /**
     * Decides about instances that were lost before this table was loaded, as if it had listed them. Does nothing if the
     * service has endpoints, and leaves out those that are back with a status, which the history may not have yet.
     *
     * @param lost the instances, with the time since their loss in milliseconds
     */
    public void restoreLosses(String service, Map<Instance, Long> lost) {
        loop.run(() -> {
            if (snapshot().service(service).endpoints().isEmpty()) {
                addLosses(service, lost);
            }
        });
    }

    /** Like {@link #restoreLosses}, on the table's loop, and also for a service with endpoints. */
    public void addLosses(String service, Map<Instance, Long> lost) {
        suspects.add(service, lost);
    }

    /**
     * Lets the status and the tags of an instance of this agent outrank its stored record, until that agrees. Thread-safe.
     *
     * @param written whether the store has them, so that they only replace those of an earlier call
     */
    public void overrule(Instance latest, boolean written) {
        loop.run(() -> {
            if (model.corrections.unconfirmed().overrule(latest, written)) {
                // A table has its lists before it is ready, while it waits for those of other sites.
                refresh(Set.of(latest.service()));
                if (ready().succeeded()) {
                    review.runSoon();
                }
            }
        });
    }

    /** Sets the instances whose guessed address leads to another container on this host. The table's loop runs the test. */
    public void setHidden(Predicate<Instance> instances) {
        loop.run(() -> review.setHidden(instances));
    }

    public DoubtReport doubts() {
        return review.report;
    }

    /** Returns how many failing instances get traffic under a rule. Thread-safe. */
    public long keptInstances() {
        return snapshot().views().stream().mapToLong(ServiceView::kept).sum();
    }

    /** Returns how many probes of unconfirmed endpoints this table has begun. Thread-safe. */
    public long probes() {
        return review.probes();
    }

    /** Returns an estimate of the number of agents, which paces the probes. Thread-safe. */
    public long fleetSize() {
        return Math.max(assumedFleetSize, store.pacing().crowd().agents());
    }

    /** Sets the {@link #fleetSize} for as long as the store does not tell it. Thread-safe. */
    public void assumeFleetSize(long agents) {
        assumedFleetSize = agents;
    }

    /** Ends the probes of unconfirmed endpoints for good, in a benchmark that runs thousands of agents on one host. */
    public void stopProbing() {
        loop.run(review::close);
    }

    boolean hasProbes() {
        return protection.isEnabled();
    }

    boolean isOfAnotherSite() {
        return onChange != null;
    }

    /** Returns the services that have subscribers or a health watch, or that clients have looked up in the last minute. */
    Stream<String> used() {
        return Stream.concat(topics.names().stream(), uses.since(loop.monotonicMs() - TableModel.LOOKUP_MEMORY_MS));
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
            suspects.follow();
            if (model.corrections.takeReappeared()
                    || services.stream().anyMatch(model.corrections.unconfirmed()::hasGuessedAddresses)) {
                review.runSoon();
            }
            omissions.changed();
            waiters.removeIf(waiter ->
                    waiter.condition().getAsBoolean() && waiter.reached().tryComplete());
        }

        @Override
        public void loaded() {
            sites.review();
            (ready().succeeded() ? ready() : sites.loaded()).onSuccess(copies -> {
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
