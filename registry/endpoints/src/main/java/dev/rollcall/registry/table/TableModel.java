package dev.rollcall.registry.table;

import dev.rollcall.common.heap.HeapShares;
import dev.rollcall.registry.model.BudgetShares;
import dev.rollcall.registry.model.Instance;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.port.KeyValue.Change;
import dev.rollcall.registry.port.KeyValue.Pair;
import dev.rollcall.registry.table.RecordReader.InstanceName;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds snapshots from lists and changes of {@code rollcall/instances/}. Confined to one thread, except for {@link
 * #snapshot()}.
 *
 * <p>Stored instances take at most {@link #maxBytes}. Together with lost instances, and with the changed instances of a list that
 * is being loaded, they take at most a quarter more.
 *
 * <p>After {@link #keepOnly} it holds single services, each with its own list and watch. Their changes arrive in any order, so
 * the revision of a snapshot is the highest of them.
 */
final class TableModel {
    private static final Logger LOG = LoggerFactory.getLogger(TableModel.class);

    private final MassLossProtection protection;
    private final LossTracker losses;
    final RecordReader records = new RecordReader();
    final Doubts doubts = new Doubts();
    private final ServiceViews views = new ServiceViews();
    private TableSpace space = new TableSpace();
    private volatile long maxBytes = HeapShares.ofThisProcess().libraryTableBytes();
    private volatile Usage usage = new Usage(0, 0, 0);
    private TableRules rules = new TableRules(maxBytes, records);
    private Consumer<List<Change>> onApplied = changes -> {};
    private UnaryOperator<ServiceView> failover = UnaryOperator.identity();
    private volatile SiteDirectory directory = SiteDirectory.of(SiteDirectory.DEFAULT_NAME);
    /** Null unless the table is nearly full. */
    private volatile BudgetShares.@Nullable Largest largest;
    /** Changed instances in the lists of single services that are being read. */
    private long loadingBytes;

    private volatile TableSnapshot snapshot = new TableSnapshot(views, 0, Omissions.NONE, name -> {});

    /**
     * @param bytes the memory of stored and lost instances
     * @param ordinaryBytes that of the stored instances without the large ones, which they can displace
     */
    record Usage(long bytes, long ordinaryBytes, int ordinaryInstances) {}

    /** @param clockMs monotonic clock */
    TableModel(MassLossProtection protection, LongSupplier clockMs) {
        this.protection = protection;
        this.losses = new LossTracker(protection, doubts, clockMs);
    }

    /** Sets the listener of {@link #apply}, which runs when the protection has counted the losses. */
    void onApplied(Consumer<List<Change>> listener) {
        onApplied = listener;
    }

    /** Sets the function that adds {@link ServiceView#failover} to each new view, so that no list is empty in between. */
    void failOverWith(UnaryOperator<ServiceView> completion) {
        failover = completion;
    }

    /** Thread-safe. */
    SiteDirectory directory() {
        return directory;
    }

    void setDatacenter(String name) {
        directory = SiteDirectory.of(name);
    }

    String title() {
        return records.title;
    }

    TableSnapshot snapshot() {
        return snapshot;
    }

    /** Returns the limit of the stored instances. Thread-safe. */
    long maxBytes() {
        return maxBytes;
    }

    void setMaxBytes(long limit) {
        maxBytes = limit;
        rules = snapshot.revision() == 0 ? new TableRules(limit, records) : rules;
    }

    /** Thread-safe. */
    Usage usage() {
        return usage;
    }

    /** Returns the memory that the stored instances of a service would take if they shared no texts. */
    long bytesOf(String service) {
        return space.shares().of(service);
    }

    /** Whether records were left out that a new list would add, or that no longer exist. */
    boolean isListUseful() {
        return space.isListUseful(storedLimit());
    }

    /** Returns the limit of the stored instances, as far as lost ones leave room for it. */
    private long storedLimit() {
        return Math.min(maxBytes, space.bytes() + spareBytes());
    }

    private long spareBytes() {
        return maxBytes + maxBytes / 4 - space.bytes() - protection.bytes();
    }

    /** Whether the table is nearly full, and another service would give way to this one. Thread-safe. */
    boolean makesRoomFor(String service) {
        BudgetShares.Largest other = largest;
        return other != null && !other.includes(service);
    }

    /** Takes back the memory that the lost instances of a larger service have borrowed from the stored ones. */
    private void reclaim(String service, long neededBytes) {
        long share = bytesOf(service) + neededBytes;
        protection.giveWay(service, share, () -> neededBytes <= spareBytes() || protection.bytes() <= maxBytes / 4);
    }

    /** Finds memory to keep an instance that has lost its record, or returns false. Large ones get a quarter of it. */
    boolean makeRoomForLoss(Instance instance) {
        long size = instance.heapBytes();
        long limit = size > TableSpace.LARGE_BYTES ? maxBytes / 4 : maxBytes;
        boolean fits = protection.giveWay(
                instance.service(), size, () -> size <= spareBytes() && protection.bytes() + size <= limit);
        if (!fits && protection.bytes() > 0) {
            LOG.warn(
                    "{}/{} is removed without protection: lost instances take {} bytes, and have no more room",
                    instance.service(),
                    instance.id(),
                    protection.bytes());
        }
        return fits;
    }

    /**
     * Begins a list of one service, or of all if it is null. It has to be cancelled, or to replace the content.
     * The content stays as it is until {@link #replace}.
     *
     * @param stale whether it is read from one member, without a quorum
     */
    Load load(@Nullable String service, boolean stale) {
        return new Load(service, stale);
    }

    /** A list that is being read. Keeps no values, and shares unchanged instances with the current content. */
    final class Load {
        private final Map<String, SortedMap<String, Instance>> listed = new TreeMap<>();
        private final Map<String, Long> indexes = new HashMap<>();
        /** The listed instances whose deletion would be no loss. */
        private final Set<Instance> neverLost = Collections.newSetFromMap(new IdentityHashMap<>());
        /** Services whose {@link LossConfirmation} was written after the current content. */
        private final List<String> confirmed = new ArrayList<>();

        private final @Nullable String service;
        private final boolean stale;
        /** A list has a lower revision only if the store was restored. */
        private final long knownRevision = snapshot.revision();

        private final long knownGeneration = views.generation();
        private final TableRules listedRules = new TableRules(maxBytes, records);
        private TableSpace listedSpace = new TableSpace();
        private SiteDirectory listedDirectory = SiteDirectory.of(directory.configured());
        private long changedBytes;
        private volatile boolean cancelled;

        private Load(@Nullable String service, boolean stale) {
            this.stale = stale;
            this.service = service;
        }

        /** Whether a record was left out. */
        boolean isIncomplete() {
            return !listedSpace.omissions().isEmpty();
        }

        /** Whether the list nearly fills the table. */
        boolean isFull() {
            return isNearLimit(listedSpace.bytes());
        }

        private void changed(long bytes) {
            changedBytes += bytes;
            loadingBytes += service == null ? 0 : bytes;
        }

        /** Releases the memory of a list that will not replace the content. Its further records are ignored. */
        void cancel() {
            cancelled = true;
            changed(-changedBytes);
            listedSpace = new TableSpace();
            listed.clear();
            indexes.clear();
            neverLost.clear();
            confirmed.clear();
        }

        /** Thread-safe. */
        boolean isCancelled() {
            return cancelled;
        }

        void add(Pair pair) {
            InstanceName name = InstanceName.of(pair.key());
            if (name == null) {
                listedDirectory = listedDirectory.with(pair.key(), pair.value());
            }
            if (cancelled
                    || (service != null && (name == null || !name.service().equals(service)))) {
                return;
            }
            if (name == null) {
                String other = pair.key().substring(InstanceRecord.INSTANCES.length());
                if (views.has(other) && pair.modRevision() > snapshot.revision()) {
                    confirmed.add(other);
                }
            } else if (ServiceRules.serviceOf(pair.key()) != null) {
                listedRules.put(name.service(), records.decodeRules(name.service(), pair));
            } else if (add(records.decode(pair), LossTracker.canBeLost(pair)) || views.has(name.service())) {
                indexes.merge(name.service(), pair.modRevision(), Math::max);
            }
        }

        private boolean add(@Nullable Instance decoded, boolean canBeLost) {
            if (decoded == null) {
                return false;
            }
            Instance known = equalStored(decoded);
            long size = known == null ? listedSpace.sizeOf(decoded) : 0;
            if (size > 0 && !fitsBesideContent(decoded.service(), size) && listedSpace.bytes() + size <= maxBytes) {
                // It fits into the next list, when the current content is gone.
                listedSpace.omit(decoded, 0);
                return false;
            }
            Instance instance =
                    known != null ? known : listedSpace.share(space.bytes() == 0 ? decoded : space.share(decoded));
            if (!listedSpace.add(instance, maxBytes, this::instancesOf, this::remove)) {
                return false;
            }
            changed(size);
            instancesOf(instance.service()).put(instance.id(), instance);
            if (!canBeLost) {
                neverLost.add(instance);
            }
            return true;
        }

        /** In a long list, large services leave the last eighth of the spare memory to the others. */
        private boolean fitsBesideContent(String name, long size) {
            long needed = size + (service == null ? changedBytes : loadingBytes);
            reclaim(name, needed);
            long reserve = spareBytes() / 8;
            boolean takesReserve = needed > spareBytes() - reserve && changedBytes > reserve;
            return needed <= spareBytes()
                    && (!takesReserve
                            || (listedSpace.shares().of(name) <= maxBytes / 8 && !listedSpace.isLargest(name)));
        }

        private void remove(Instance displaced) {
            instancesOf(displaced.service()).remove(displaced.id());
            neverLost.remove(displaced);
            changed(equalStored(displaced) == null ? -listedSpace.sizeOf(displaced) : 0);
        }

        private SortedMap<String, Instance> instancesOf(String service) {
            return listed.computeIfAbsent(service, ignored -> new TreeMap<>());
        }
    }

    /** Whether this much memory leaves less than an eighth of the table free. */
    boolean isNearLimit(long used) {
        return used > maxBytes - maxBytes / 8;
    }

    private @Nullable Instance equalStored(Instance instance) {
        List<Instance> stored = stored(instance.service());
        int at = Collections.binarySearch(stored, instance, Comparator.comparing(Instance::id));
        return at >= 0 && stored.get(at).equals(instance) ? stored.get(at) : null;
    }

    /**
     * Replaces the content with a complete list.
     *
     * @param wasConfirmed whether a quorum had confirmed the previous content, so that missing instances are lost
     * @return names of the changed services
     */
    Set<String> replace(Load load, long revision, boolean wasConfirmed) {
        if (load.service == null || load.service.equals(HeldServices.NONE)) {
            directory = load.listedDirectory;
        }
        if (load.service != null) {
            return replace(load.service, load, revision, wasConfirmed);
        }

        views.holdAll(revision);
        Set<String> changed = new HashSet<>(space.omissions().services());
        changed.addAll(load.listedSpace.omissions().services());
        space = load.listedSpace;
        Set<String> names = new HashSet<>(views.byName().keySet());
        names.addAll(load.listed.keySet());
        rules = load.listedRules;
        names.addAll(rules.services());
        trackLosses(load, wasConfirmed);
        long minIndex = nextIndex();
        if (revision < snapshot.revision()) {
            reset(revision);
            minIndex = 1;
        }
        for (String name : names) {
            List<Instance> instances =
                    losses.withSuspects(name, load.listed.getOrDefault(name, Collections.emptySortedMap()));
            long lastWrite = load.indexes.getOrDefault(name, 0L);
            if (replaceService(name, instances, lastWrite, revision, minIndex)) {
                changed.add(name);
            }
        }
        publish(revision);
        return changed;
    }

    /** Replaces one service. After a restore, the others keep their instances until their own lists arrive. */
    private Set<String> replace(String name, Load load, long revision, boolean wasConfirmed) {
        if (!load.stale && revision < load.knownRevision && views.generation() == load.knownGeneration) {
            Collection<ServiceView> others = views.byName().values();
            reset(revision);
            others.forEach(view -> views.put(viewOf(view.name(), revision, view.instances())));
            publish(revision);
        }
        boolean known = views.has(name);
        boolean wasIncomplete = space.omissions().concern(name);
        SortedMap<String, Instance> listed = load.listed.getOrDefault(name, Collections.emptySortedMap());
        Touched touched = new Touched();
        SortedMap<String, Instance> instances = touched.instancesOf(name);
        for (Instance last : List.copyOf(instances.values())) {
            unregister(instances, last.id());
            if (!listed.containsKey(last.id())) {
                removed(last, wasConfirmed && !load.isIncomplete());
            }
        }
        space.listed(name, load.listedSpace, storedLimit());
        setRules(name, load.listedRules.of(name), touched);
        listed.values().forEach(one -> register(space.share(one), !load.neverLost.contains(one), touched));
        losses.decide(service -> instances);
        protection.takeChanged().forEach(touched::instancesOf);
        touched.services.remove(name);
        // The revisions of earlier deletions are unknown, so a first list has its own revision as its index.
        long lastWrite = known ? load.indexes.getOrDefault(name, 0L) : Math.max(revision, views.evictedIndex() + 1);
        boolean changed = replaceService(
                name, losses.withSuspects(name, instances), lastWrite, revision, known ? nextIndex() : 0);
        load.cancel();
        Set<String> names = new HashSet<>(update(revision, touched, Map.of()));
        if (changed || !known || wasIncomplete != space.omissions().concern(name)) {
            names.add(name);
        }
        return names;
    }

    /** Begins to hold single services: these, unless they are incomplete. */
    void keepOnly(Set<String> kept) {
        Omissions omissions = space.omissions();
        views.holdSingly();
        space.listByService();
        kept.stream()
                .filter(name -> !views.has(name) && snapshot.holds(name) && snapshot.revision() > 0)
                .forEach(name -> views.put(snapshot.service(name)));
        views.byName().keySet().stream()
                .filter(name -> !kept.contains(name) || omissions.concern(name))
                .forEach(this::forget);
        publish(snapshot.revision());
    }

    /** Stops holding a single service. */
    void drop(String name) {
        forget(name);
        space.listed(name, new TableSpace(), storedLimit());
        publish(snapshot.revision());
    }

    private void forget(String name) {
        SortedMap<String, Instance> instances = storedInstances(name);
        for (Instance last : List.copyOf(instances.values())) {
            unregister(instances, last.id());
            removed(last, false);
        }
        protection.forget(name);
        rules.put(name, ServiceRules.NONE);
        losses.withSuspects(name, instances);
        views.evict(name);
    }

    /** Compares a list with the current content. */
    private void trackLosses(Load load, boolean wasConfirmed) {
        Map<String, SortedMap<String, Instance>> listed = load.listed;
        protection.allUnregistered();
        for (ServiceView view : views.byName().values()) {
            SortedMap<String, Instance> now = listed.getOrDefault(view.name(), Collections.emptySortedMap());
            boolean gone = wasConfirmed && !space.omissions().concern(view.name());
            for (Instance last : losses.stored(view)) {
                if (!now.containsKey(last.id())) {
                    removed(last, gone);
                }
            }
        }
        load.confirmed.forEach(protection::confirmed);
        for (SortedMap<String, Instance> instances : listed.values()) {
            instances.values().forEach(instance -> losses.written(instance, !load.neverLost.contains(instance)));
        }
        losses.decide(name -> listed.getOrDefault(name, Collections.emptySortedMap()));
        // The views of all services are replaced.
        protection.takeChanged();
    }

    /** @param deleted whether the record is gone from the store, and not only from this table */
    private void removed(Instance last, boolean deleted) {
        losses.deleted(last, deleted && last.isEndpoint() && makeRoomForLoss(last));
    }

    /**
     * Applies changes.
     *
     * @return names of the affected services
     */
    Set<String> apply(long revision, List<Change> changes) {
        Touched touched = new Touched();
        Map<String, Long> indexes = new HashMap<>();
        for (Change change : changes) {
            Pair pair = change.pair();
            InstanceName name = InstanceName.of(pair.key());
            if (name == null) {
                directory = directory.with(pair.key(), change.deleted() ? null : pair.value());
                if (!change.deleted()) {
                    protection.confirmed(pair.key().substring(InstanceRecord.INSTANCES.length()));
                }
            } else if (ServiceRules.serviceOf(pair.key()) != null) {
                indexes.merge(name.service(), pair.modRevision(), Math::max);
                ServiceRules next = change.deleted() ? ServiceRules.NONE : records.decodeRules(name.service(), pair);
                setRules(name.service(), next, touched);
            } else {
                Instance instance = change.deleted() ? null : records.decode(pair);
                if (name.isLegal()) {
                    indexes.merge(name.service(), pair.modRevision(), Math::max);
                    apply(change, name, instance == null ? null : space.share(instance), touched);
                }
            }
        }
        losses.decide(name -> touched.services.getOrDefault(name, Collections.emptySortedMap()));
        protection.takeChanged().forEach(touched::instancesOf);
        onApplied.accept(changes);
        return update(revision, touched, indexes);
    }

    /** The services that one update changes, with a copy of their stored instances. */
    private final class Touched {
        final Map<String, SortedMap<String, Instance>> services = new HashMap<>();

        SortedMap<String, Instance> instancesOf(String name) {
            return services.computeIfAbsent(name, TableModel.this::storedInstances);
        }
    }

    private void setRules(String service, ServiceRules changed, Touched touched) {
        touched.instancesOf(service);
        rules.put(service, changed).forEach(touched::instancesOf);
    }

    /** @param instance null for a deletion or an invalid record */
    private void apply(Change change, InstanceName name, @Nullable Instance instance, Touched touched) {
        Pair pair = change.pair();
        Instance last = unregister(touched.instancesOf(name.service()), name.id());
        if (last == null && (change.deleted() || pair.createRevision() != pair.modRevision())) {
            space.missingRecordEnded(name.service());
        }
        if (instance != null) {
            register(instance, LossTracker.canBeLost(pair), touched);
        } else if (last != null) {
            removed(last, change.deleted());
        }
    }

    private @Nullable Instance unregister(SortedMap<String, Instance> instances, String id) {
        Instance last = instances.remove(id);
        if (last != null) {
            protection.unregistered(last);
            space.remove(last);
        }
        return last;
    }

    private void register(Instance instance, boolean canBeLost, Touched touched) {
        losses.written(instance, canBeLost);
        if (protection.bytes() > 0) {
            reclaim(instance.service(), space.sizeOf(instance));
        }
        boolean added = space.add(instance, storedLimit(), touched::instancesOf, displaced -> {
            touched.instancesOf(displaced.service()).remove(displaced.id());
            protection.unregistered(displaced);
            removed(displaced, false);
        });
        if (added) {
            touched.instancesOf(instance.service()).put(instance.id(), instance);
        } else {
            protection.unregistered(instance);
            removed(instance, false);
        }
    }

    /** Applies changes of the protection that were not caused by the store. Returns the names of the affected services. */
    Set<String> applyProtection() {
        Touched touched = new Touched();
        protection.takeChanged().forEach(touched::instancesOf);
        return touched.services.isEmpty() ? Set.of() : update(snapshot.revision(), touched, Map.of());
    }

    /**
     * Applies the {@link #doubts} to these services, and returns the names of the changed ones. A doubt without an effect on the
     * traffic keeps the index, so that it ends no blocking query.
     */
    Set<String> applyDoubts(Set<String> names) {
        Touched touched = new Touched();
        Set<String> changed = new HashSet<>();
        for (String name : names) {
            ServiceView before = snapshot.view(name);
            SortedMap<String, Instance> stored = storedInstances(name);
            List<Instance> marked = losses.preview(name, stored);
            if (before.instances().isEmpty() || marked.equals(before.instances())) {
                continue;
            }
            changed.add(name);
            if (Doubts.haveSameEffect(before.instances(), marked)
                    && before.failover().isEmpty()) {
                views.put(before.with(losses.withSuspects(name, stored)).withSites(Map.of(), before.reserve()));
            } else {
                touched.instancesOf(name);
            }
        }
        if (!changed.isEmpty()) {
            update(snapshot.revision(), touched, Map.of());
        }
        return changed;
    }

    /**
     * Gives these services a new index if their failover has changed, and returns their names.
     *
     * @param standbyChanged receives the services of which only the standby may have changed
     */
    Set<String> applyFailover(Collection<String> names, Set<String> standbyChanged) {
        Touched touched = new Touched();
        for (String name : names) {
            // A service without instances can have lost its view, and not its rules.
            ServiceView view =
                    views.has(name) ? snapshot.view(name) : ServiceView.of(name, 0, List.of(), rules.of(name));
            ServiceView next = snapshot.holds(name) ? failover.apply(view) : view;
            if (!next.failsOverLike(view)) {
                touched.instancesOf(name);
            } else if (!next.reserve().equals(view.reserve())) {
                views.put(next);
                standbyChanged.add(name);
            }
        }
        boolean same = touched.services.isEmpty() && standbyChanged.isEmpty();
        return same ? Set.of() : update(snapshot.revision(), touched, Map.of());
    }

    private ServiceView viewOf(String name, long index, List<Instance> instances) {
        return failover.apply(ServiceView.of(name, index, instances, rules.of(name)));
    }

    private Set<String> update(long revision, Touched touched, Map<String, Long> indexes) {
        long minIndex = nextIndex();
        touched.services.forEach((name, instances) -> {
            long index = Math.max(indexes.getOrDefault(name, 0L), minIndex);
            views.put(viewOf(name, index, losses.withSuspects(name, instances)));
        });
        publish(Math.max(revision, views.holdsAll() ? 0 : snapshot.revision()));
        return touched.services.keySet();
    }

    /**
     * Returns the lowest index of the next change. Clients may hold any revision up to the current one as their index, and the
     * removal of a suspect does not increase the revision.
     */
    private long nextIndex() {
        return Math.max(views.index(), snapshot.revision()) + 1;
    }

    /** Whether a protected service was looked up recently. */
    boolean isLookedUp(String service) {
        return losses.isLookedUp(service);
    }

    private boolean replaceService(
            String name, List<Instance> instances, long lastWrite, long revision, long minIndex) {
        ServiceView before = snapshot.view(name);
        boolean known = views.has(name);
        long newIndex = Math.max(lastWrite, known ? before.index() : 0);
        boolean sameContent = before.instances().equals(instances)
                && before.rules().equals(rules.of(name))
                && failover.apply(before).failsOverLike(before);
        if (known && !sameContent && newIndex == before.index()) {
            // An instance was deleted while the watch was down. The revision of the deletion is unknown, but it is not
            // higher than that of this list.
            newIndex = revision;
        }
        if (known ? !sameContent : !instances.isEmpty()) {
            newIndex = Math.max(newIndex, minIndex);
        }
        views.put(viewOf(name, newIndex, instances));
        return !sameContent || newIndex != before.index();
    }

    private void reset(long revision) {
        LOG.warn(
                "{}: store revision decreased from {} to {} (restored from a backup?), resetting all indexes",
                title(),
                snapshot.revision(),
                revision);
        views.reset();
    }

    private void publish(long revision) {
        usage = new Usage(space.bytes() + protection.bytes(), space.ordinaryBytes(), space.ordinaryInstances());
        largest = isNearLimit(space.bytes()) ? space.shares().largest() : null;
        snapshot = new TableSnapshot(views, revision, space.omissions(), losses::lookedUp);
    }

    private SortedMap<String, Instance> storedInstances(String name) {
        SortedMap<String, Instance> instances = new TreeMap<>();
        stored(name).forEach(instance -> instances.put(instance.id(), instance));
        return instances;
    }

    /** Returns the instances of a service as the store has them, without suspects and doubts. */
    List<Instance> stored(String name) {
        ServiceView view = views.byName().get(name);
        return view == null ? List.of() : losses.stored(view);
    }
}
