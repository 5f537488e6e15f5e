package dev.rollcall.registry.core.table.records;

import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.table.records.RecordReader.InstanceName;
import dev.rollcall.registry.model.BudgetShares;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.platform.heap.HeapShares;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The instances and rules of a table as the store has them, built from lists and changes of {@code rollcall/instances/}. Confined to one
 * thread, unless a method says otherwise.
 *
 * <p>Stored instances take at most {@link #maxBytes}. Together with the changed instances of the lists that are being read, they
 * take at most a quarter more.
 *
 * <p>It holds the services that its lists cover, and the list of {@link #ALL} covers every service. The changes of different lists
 * arrive in any order, so {@link #revision} is the highest of them.
 */
public final class StoredLists {
    /** No service has this name. Among single services, its list brings the {@link SiteDirectory}. */
    public static final String DIRECTORY = "";

    /** In a set of names, it stands for every service and for the {@link #DIRECTORY}. */
    public static final String ALL = "*";

    /** An instance of this size is large: it gives way to ordinary ones. */
    public static final int LARGE_BYTES = TableSpace.LARGE_BYTES;

    private static final Logger LOG = LoggerFactory.getLogger(StoredLists.class);

    /** The instances of each service, sorted by id. It has empty lists only while it holds single services. */
    private final Map<String, List<ServiceInstance>> byService = new HashMap<>();

    private final RecordReader reader = new RecordReader();
    private volatile long maxBytes = HeapShares.ofThisProcess().defaultTableBytes();
    private volatile SiteDirectory directory = SiteDirectory.of(SiteDirectory.DEFAULT_NAME);
    private TableSpace space = new TableSpace();
    private TableRules rules = new TableRules(maxBytes, reader);
    private boolean holdsAll = true;
    private long revision;
    private long generation;

    /** Changed instances in the lists that are being read. */
    private long loadingBytes;

    @SuppressWarnings("NullAway.Init") // see connect
    private RecordListener records;

    @SuppressWarnings("NullAway.Init") // see connect
    private ListListener lists;

    /**
     * The memory of a table at one time.
     *
     * @param bytes that of the stored instances
     * @param ordinaryBytes that of the stored instances without the large ones, which they can displace
     * @param givingWay the service that gives way to others; null unless the table is nearly full
     */
    public record Usage(
            long bytes, long ordinaryBytes, int ordinaryInstances, BudgetShares.@Nullable Largest givingWay) {
        public Usage plus(long otherBytes) {
            return new Usage(bytes + otherBytes, ordinaryBytes, ordinaryInstances, givingWay);
        }
    }

    /** Sets the listeners, which read this object themselves. It precedes all other calls. */
    public void connect(RecordListener ofRecords, ListListener ofLists) {
        records = ofRecords;
        lists = ofLists;
    }

    /** Returns the instances of a service, sorted by id. */
    public List<ServiceInstance> instances(String service) {
        return byService.getOrDefault(service, List.of());
    }

    public ServiceRules rules(String service) {
        return rules.of(service);
    }

    /** Returns the services that have instances or rules, or that are held singly. */
    public Set<String> services() {
        Set<String> names = new HashSet<>(byService.keySet());
        names.addAll(rules.services());
        return names;
    }

    public boolean holdsAll() {
        return holdsAll;
    }

    /** Whether it tells the instances of a service, or that there are none. */
    public boolean holds(String service) {
        return (holdsAll && revision > 0) || byService.containsKey(service);
    }

    boolean knows(String service) {
        return byService.containsKey(service);
    }

    public long revision() {
        return revision;
    }

    /** Returns how often the store has had another history. */
    public long generation() {
        return generation;
    }

    public Omissions omissions() {
        return space.omissions();
    }

    /** Thread-safe. */
    public SiteDirectory directory() {
        return directory;
    }

    public void setDatacenter(String name) {
        directory = SiteDirectory.of(name);
    }

    /** Thread-safe. */
    public RecordReader reader() {
        return reader;
    }

    /** Returns the name of the table in the log. */
    public String title() {
        return reader.title();
    }

    /** Returns the limit of the stored instances. Thread-safe. */
    public long maxBytes() {
        return maxBytes;
    }

    public void setMaxBytes(long limit) {
        maxBytes = limit;
        rules = revision == 0 ? new TableRules(limit, reader) : rules;
    }

    public Usage usage() {
        BudgetShares.Largest largest =
                isNearLimit(space.bytes()) ? space.shares().largest() : null;
        return new Usage(space.bytes(), space.ordinaryBytes(), space.ordinaryInstances(), largest);
    }

    /** Returns the memory that the stored instances and the lists that are being read leave free. */
    public long spareBytes() {
        return maxBytes + maxBytes / 4 - space.bytes() - loadingBytes;
    }

    /** Whether records were left out that a new list would add, or that no longer exist. */
    public boolean isListUseful() {
        return space.isListUseful(maxBytes);
    }

    /** Returns the memory that the stored instances of a service would take if they shared no texts. */
    long bytesOf(String service) {
        return space.shares().of(service);
    }

    /** Whether this much memory leaves less than an eighth of the table free. */
    boolean isNearLimit(long used) {
        return used > maxBytes - maxBytes / 8;
    }

    /** Counts the memory that a list needs while it is read, or releases it. */
    void loading(long bytes) {
        loadingBytes += bytes;
        if (bytes > 0) {
            records.loading();
        }
    }

    /** A list has the confirmation of a loss, for a service from which it cannot remove an instance. */
    void lossConfirmed(String service) {
        records.lossConfirmed(service);
    }

    /** Returns an equal instance that shares its texts with the stored ones. */
    ServiceInstance share(ServiceInstance instance) {
        return space.bytes() == 0 ? instance : space.share(instance);
    }

    /** Returns null if the table has no such instance. */
    public @Nullable ServiceInstance instance(String service, String id) {
        return SortedInstances.find(instances(service), id);
    }

    /** Returns the stored instance that equals this one; null if there is none. */
    @Nullable
    ServiceInstance equalTo(ServiceInstance instance) {
        ServiceInstance stored = instance(instance.service(), instance.id());
        return instance.equals(stored) ? stored : null;
    }

    /** Whether the table has the complete list of a service, and this instance is not in it. */
    boolean lacks(ServiceInstance instance) {
        String service = instance.service();
        return holds(service) && !space.omissions().concern(service) && instance(service, instance.id()) == null;
    }

    /**
     * Begins a list of one service, or of {@link #ALL}. It has to be cancelled, or to replace the content.
     *
     * @param stale whether it is read from one member, without a quorum
     */
    public ListLoad load(String service, boolean stale) {
        return new ListLoad(this, service, stale);
    }

    /**
     * Replaces the content with a complete list, and returns the changed services.
     *
     * @param wasConfirmed whether a quorum had confirmed the previous content, so that missing instances were deleted
     */
    public Set<String> replace(ListLoad load, long listRevision, boolean wasConfirmed) {
        if (load.service.equals(ALL) || load.service.equals(DIRECTORY)) {
            directory = load.directory;
        }
        load.release();
        Set<String> changed = load.service.equals(ALL)
                ? replaceAll(load, listRevision, wasConfirmed)
                : replaceOne(load.service, load, listRevision, wasConfirmed);
        load.cancel();
        return changed;
    }

    private Set<String> replaceAll(ListLoad load, long listRevision, boolean wasConfirmed) {
        Set<String> changed = new HashSet<>(space.omissions().services());
        changed.addAll(load.space.omissions().services());
        holdsAll = true;
        space = load.space;
        rules = load.rules;
        records.allReplaced();
        byService.forEach((service, instances) -> instances.stream()
                .filter(last -> !load.of(service).containsKey(last.id()))
                .forEach(last ->
                        records.removed(last, wasConfirmed && !space.omissions().concern(service))));
        load.confirmed.forEach(records::lossConfirmed);
        reportReappeared(load, wasConfirmed);
        byService.clear();
        load.listed.forEach((service, instances) -> {
            instances.values().forEach(instance -> records.written(instance, !load.lasting.contains(instance)));
            put(service, List.copyOf(instances.values()));
        });
        records.updated(List.of());
        if (listRevision < revision) {
            beginGeneration(listRevision);
        }
        revision = listRevision;
        changed.addAll(lists.listedAll(load.lastWrites));
        return changed;
    }

    /** After a restore, the other services keep their instances until their own lists arrive. */
    private Set<String> replaceOne(String service, ListLoad load, long listRevision, boolean wasConfirmed) {
        if (!load.stale && listRevision < load.knownRevision && generation == load.knownGeneration) {
            beginGeneration(listRevision);
        }
        boolean wasIncomplete = space.omissions().concern(service);
        Update update = new Update();
        update.touched.put(service, new SortedInstances(List.of()));
        for (ServiceInstance last : instances(service)) {
            unregister(last);
            if (!load.of(service).containsKey(last.id())) {
                records.removed(last, wasConfirmed && !load.isIncomplete());
            }
        }
        reportReappeared(load, wasConfirmed);
        space.listed(service, load.space, maxBytes);
        setRules(service, load.rules.of(service), update);
        load.of(service).values().forEach(one -> register(space.share(one), !load.lasting.contains(one), update));
        long lastWrite = load.lastWrites.getOrDefault(service, 0L);
        Set<String> touched = update.finish(listRevision, List.of());
        touched.remove(service);
        Set<String> changed = new HashSet<>(lists.listed(service, lastWrite, listRevision, touched));
        if (wasIncomplete != space.omissions().concern(service)) {
            changed.add(service);
        }
        return changed;
    }

    private void reportReappeared(ListLoad load, boolean wasConfirmed) {
        if (wasConfirmed) {
            load.reappeared.forEach(records::reappeared);
        }
    }

    private void beginGeneration(long listRevision) {
        LOG.warn(
                "{}: store revision decreased from {} to {} (restored from a backup?), resetting all indexes",
                title(),
                revision,
                listRevision);
        generation++;
        revision = listRevision;
        lists.restored(listRevision);
    }

    /** Begins to hold single services: these, unless they are incomplete. */
    void keepOnly(Set<String> kept) {
        Omissions omissions = space.omissions();
        space.listByService();
        if (holds(ALL)) {
            kept.forEach(service -> byService.putIfAbsent(service, List.of()));
        }
        holdsAll = false;
        services().stream()
                .filter(service -> !kept.contains(service) || omissions.concern(service))
                .forEach(this::forget);
        lists.holdsSingly();
    }

    /** Stops holding a single service. */
    void drop(String service) {
        forget(service);
        space.listed(service, new TableSpace(), maxBytes);
        lists.dropped(service);
    }

    private void forget(String service) {
        for (ServiceInstance last : instances(service)) {
            unregister(last);
            records.removed(last, false);
        }
        byService.remove(service);
        rules.put(service, ServiceRules.NONE);
    }

    /** Applies the events of a watch, and returns the affected services. */
    public Set<String> apply(long through, List<Change> changes) {
        Update update = new Update();
        Map<String, Long> lastWrites = new HashMap<>();
        for (Change change : changes) {
            Pair pair = change.pair();
            InstanceName name = InstanceName.of(pair.key());
            if (name == null) {
                directory = directory.with(pair.key(), change.deleted() ? null : pair.value());
                if (!change.deleted()) {
                    records.lossConfirmed(pair.key().substring(InstanceRecord.INSTANCES.length()));
                }
            } else if (ServiceRules.serviceOf(pair.key()) != null) {
                lastWrites.merge(name.service(), pair.modRevision(), Math::max);
                ServiceRules next = change.deleted() ? ServiceRules.NONE : reader.decodeRules(name.service(), pair);
                setRules(name.service(), next, update);
            } else {
                ServiceInstance instance = change.deleted() ? null : reader.decode(pair);
                if (name.isLegal()) {
                    lastWrites.merge(name.service(), pair.modRevision(), Math::max);
                    apply(change, name, instance == null ? null : space.share(instance), update);
                }
            }
        }
        return lists.changed(update.finish(through, changes), lastWrites);
    }

    /** The services that one update changes, with a copy of their instances. */
    private final class Update {
        private final Map<String, SortedInstances> touched = new HashMap<>();

        SortedInstances instancesOf(String service) {
            return touched.computeIfAbsent(service, first -> new SortedInstances(instances(service)));
        }

        /** Stores the copies, and returns their services. */
        Set<String> finish(long through, List<Change> events) {
            touched.forEach((service, instances) -> put(service, instances.toList()));
            revision = holdsAll ? through : Math.max(through, revision);
            records.updated(events);
            return new HashSet<>(touched.keySet());
        }
    }

    private void put(String service, List<ServiceInstance> instances) {
        if (holdsAll && instances.isEmpty()) {
            byService.remove(service);
        } else {
            // The key shares the text that the instances hold.
            byService.put(instances.isEmpty() ? service : instances.get(0).service(), instances);
        }
    }

    private void setRules(String service, ServiceRules changed, Update update) {
        update.instancesOf(service);
        rules.put(service, changed).forEach(update::instancesOf);
    }

    /** @param instance null for a deletion or an invalid record */
    private void apply(Change change, InstanceName name, @Nullable ServiceInstance instance, Update update) {
        Pair pair = change.pair();
        ServiceInstance last = update.instancesOf(name.service()).remove(name.id());
        if (last != null) {
            unregister(last);
        } else if (change.deleted() || pair.createRevision() != pair.modRevision()) {
            space.missingRecordEnded(name.service());
        }
        if (instance != null) {
            register(instance, RecordReader.canExpire(pair), update);
        } else if (last != null) {
            records.removed(last, change.deleted());
        }
    }

    private void unregister(ServiceInstance last) {
        records.replaced(last);
        space.remove(last);
    }

    private void register(ServiceInstance instance, boolean canExpire, Update update) {
        records.written(instance, canExpire);
        boolean added =
                space.add(instance, maxBytes, name -> update.instancesOf(name).last(), displaced -> {
                    update.instancesOf(displaced.service()).remove(displaced.id());
                    records.replaced(displaced);
                    records.removed(displaced, false);
                });
        if (added) {
            update.instancesOf(instance.service()).put(instance);
        } else {
            records.replaced(instance);
            records.removed(instance, false);
        }
    }
}
