package dev.rollcall.registry.core.table.records;

import dev.rollcall.client.balance.Backoff;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.model.DnsLabel;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which {@link HeldServices} a table has: all while they fit, and otherwise those that are used. Confined to its loop.
 */
public final class TableScope {
    /** See {@link HeldServices#MAX_SERVICES}. */
    public static final int MAX_SERVICES = HeldServices.MAX_SERVICES;

    private static final Logger LOG = LoggerFactory.getLogger(TableScope.class);
    /** No valid instance takes less, so that a count can show that a list is useless. */
    private static final int MIN_INSTANCE_BYTES = 400;

    private static final long CALL_TIMEOUT_MS = 10_000;

    /** The store visits each key for a count, so that large registries are counted less often. */
    private static final long COUNT_MS_PER_KEY = 2;

    private static final long MIN_COUNT_INTERVAL_MS = 10_000;
    private static final long MAX_LIST_INTERVAL_MS = 3_600_000;
    /** Within the 5 s that resolvers wait. */
    public static final long FIRST_LOOKUP_MS = 4_000;

    private static final long FIRST_LOOKUP_IN_OUTAGE_MS = 1_000;
    /** Each change of the registry can make a subscriber read all of it. */
    private static final long ALL_CHANGED_MS = 1_000;

    private static final int MAX_USED_SERVICES = 10_000;
    private static final long NOT_COUNTED = -1;

    private final Following table;
    private final EventLoop loop;
    private final StoredLists lists;
    private final Following.Readers readers;
    private final HoldOptions options;
    private final ServiceUses uses = new ServiceUses(MAX_USED_SERVICES);
    private final SavedNames saved;
    /** Topics whose service is being loaded. */
    private final Set<String> loading = new HashSet<>();

    private final Backoff countRetries;
    private final HeldServices held;
    private final FirstLookups lookups;

    private volatile long keys = NOT_COUNTED;
    /** Number of keys that did not fit. */
    private long tooManyKeys = Long.MAX_VALUE;

    private long nextCountMs;
    private long nextListMs;
    private long listIntervalMs = MIN_COUNT_INTERVAL_MS;
    private boolean allChanged;
    private boolean hadHealthWatch;
    private boolean closed;

    private volatile Set<String> inSavedLists = Set.of();
    private volatile @Nullable Restored restored;
    private Runnable onPublished = () -> {};
    private Consumer<String> onSubscribed = topic -> {};

    /** The time of the saved lists that the table has loaded, and whether they were all services. */
    private record Restored(long currentNanos, boolean allServices) {}

    /** Reads the saved names, which blocks. */
    public TableScope(Following table, HoldOptions options) {
        this.table = table;
        this.loop = table.loop();
        this.lists = table.lists();
        this.readers = table.readers();
        this.options = options;
        this.saved = new SavedNames(loop, options.savedNames());
        this.countRetries = new Backoff(50, 3_000, loop.random());
        this.held = new HeldServices(table, uses, new Needs());
        this.lookups = new FirstLookups(table, held, this::registryChanged);
        this.nextCountMs = loop.monotonicMs();
        this.nextListMs = loop.monotonicMs() - 2 * MAX_LIST_INTERVAL_MS;
        uses.advance(loop.monotonicMs());
    }

    /** Thread-safe. */
    public ListAge age() {
        return held;
    }

    /** Whether the store had instances when they were last counted. Thread-safe. */
    public boolean hasCountedInstances() {
        return keys > 0;
    }

    /** Whether the table may hold single services. Thread-safe. */
    public boolean isOnDemand() {
        return options.allowed().getAsBoolean();
    }

    /** Notes a lookup of a service in memory. Thread-safe. */
    public void touch(String service) {
        uses.touch(service);
    }

    public void start() {
        if (!isOnDemand()) {
            holdAll();
        } else if (options.always()) {
            holdUsed();
        } else {
            countFirst();
        }
    }

    /** Names the services that {@link #restore} brings if the store is away. Thread-safe. */
    public void expectSaved(Set<String> services) {
        inSavedLists = Set.copyOf(services);
    }

    /** Thread-safe. */
    public boolean expectsSaved() {
        return !inSavedLists.isEmpty();
    }

    /** Replaces the content with saved lists, and starts the feeds again from it. Notifies no subscriber. */
    public void restore(
            Map<String, List<KeyValue.Pair>> byService, long revision, ListAge ofLists, boolean allServices) {
        boolean wasOpen = held.isOpen();
        boolean wasAll = held.follows(StoredLists.ALL);
        held.close();
        restored = new Restored(ofLists.currentNanos(), allServices);
        held.setAge(ofLists);
        lists.keepOnly(Set.of());
        byService.forEach((service, records) -> {
            ListLoad load = lists.load(service, true);
            records.forEach(load::add);
            lists.replace(load, revision, false);
        });
        if (wasAll) {
            holdAll();
        } else if (wasOpen) {
            holdUsed();
        }
    }

    /** Thread-safe. */
    public Freshness freshness() {
        return isFromDisk() ? Freshness.SAVED : held.freshness(loop.nanoTime());
    }

    /** A feed inherits the time of the saved lists, and keeps it until its first list from the store. */
    private boolean isFromDisk() {
        Restored fromDisk = restored;
        return fromDisk != null && fromDisk.currentNanos() == held.currentNanos();
    }

    /** Whether the table serves saved lists, and no other service existed when they were saved. Thread-safe. */
    public boolean hasAllFromDisk() {
        Restored fromDisk = restored;
        return fromDisk != null && fromDisk.allServices() && isFromDisk();
    }

    /** Sets the listeners of any change of the table or its sites, and of each subscription. */
    public void listen(Runnable published, Consumer<String> subscribed) {
        onPublished = published;
        onSubscribed = subscribed;
    }

    public void published() {
        onPublished.run();
    }

    private void countFirst() {
        count().onComplete(counted -> {
            if (closed) {
                return;
            }
            if (counted.failed()) {
                held.setAge(new ListAge.Fixed(false, held.currentNanos(), counted.cause()));
                loop.after(countRetries.nextDelayMs(), this::countFirst);
            } else if (mayFit() || !isOnDemand()) {
                holdAll();
            } else {
                logPart();
                holdUsed();
            }
        });
    }

    /** Needs no quorum. */
    private Future<Long> count() {
        KeyValue.Range instances = new KeyValue.Range(InstanceRecord.INSTANCES, RecordReader.END, 1, true, 0, true);
        nextCountMs = loop.monotonicMs() + CALL_TIMEOUT_MS;
        Future<KeyValue.Sample> counted = table.store().sample(instances, 0);
        return loop.withTimeout(CALL_TIMEOUT_MS, counted).map(sample -> {
            keys = sample.keys();
            nextCountMs = loop.monotonicMs() + Math.max(MIN_COUNT_INTERVAL_MS, keys * COUNT_MS_PER_KEY);
            return keys;
        });
    }

    private boolean mayFit() {
        return keys * MIN_INSTANCE_BYTES <= lists.maxBytes() && keys < tooManyKeys;
    }

    private void review() {
        readers.watched().forEach(uses::touch);
        reviewHealthWatch();
        lookups.closeUnusedWatch();
        readers.subscribed().forEach(this::subscribed);
        if (readers.hasSubscribers(Following.Readers.ANY)) {
            subscribed(Following.Readers.ANY);
        }
        if (wantsAll() && (!isOnDemand() || loop.monotonicMs() >= nextCountMs)) {
            holdAllIfTheyFit();
        }
    }

    /** A health watch uses all services. A voter would send it all checks after each change, which costs more than the changes. */
    private boolean wantsAll() {
        return !isOnDemand() || !options.always() || readers.hasHealthWatch();
    }

    /** Follows the beginning or the end of a health watch, in a table that otherwise holds only the services that are used. */
    public void reviewHealthWatch() {
        if (!held.isOpen() || !options.always() || !isOnDemand()) {
            return;
        }
        boolean begins = readers.hasHealthWatch() && !hadHealthWatch;
        hadHealthWatch = readers.hasHealthWatch();
        if (begins) {
            holdAllIfTheyFit();
        } else if (!hadHealthWatch && held.follows(StoredLists.ALL) && freshness() == Freshness.CURRENT) {
            holdUsed();
        }
    }

    private void holdAllIfTheyFit() {
        if (held.follows(StoredLists.ALL)) {
            return;
        }
        if (!isOnDemand()) {
            holdAll();
            return;
        }
        count().onSuccess(counted -> {
            boolean due = loop.monotonicMs() >= nextListMs || counted < tooManyKeys - tooManyKeys / 8;
            // The held services are not followed while all are listed.
            boolean calm = lookups.isIdle() && held.freshness(loop.nanoTime()) == Freshness.CURRENT;
            if (held.isOpen() && !held.follows(StoredLists.ALL) && mayFit() && due && calm) {
                holdAll();
            }
        });
    }

    private void holdAll() {
        boolean again = held.isOpen();
        lookups.close();
        held.hold(Set.of(StoredLists.ALL));
        held.follow(StoredLists.ALL).onSuccess(listed -> {
            if (again && held.follows(StoredLists.ALL)) {
                LOG.info("{}: holding all services again", lists.title());
            }
        });
    }

    private void tooLarge(boolean full) {
        if (!isOnDemand()) {
            return;
        }
        if (lists.holdsAll()) {
            logPart();
        }
        listIntervalMs = loop.monotonicMs() - nextListMs > MAX_LIST_INTERVAL_MS
                ? MIN_COUNT_INTERVAL_MS
                : Math.min(2 * listIntervalMs, MAX_LIST_INTERVAL_MS);
        nextListMs = loop.monotonicMs() + listIntervalMs;
        boolean once = !full && listIntervalMs == MIN_COUNT_INTERVAL_MS;
        holdUsed();
        count().onSuccess(counted -> tooManyKeys = once ? counted + 1 : counted);
    }

    private void logPart() {
        LOG.info(
                "{}: the registry does not fit into {} bytes, holding only the services that are used",
                lists.title(),
                lists.maxBytes());
    }

    private void holdUsed() {
        Set<String> names = new HashSet<>(uses.mostRecent(HeldServices.MAX_SERVICES));
        names.addAll(neededNames());
        if (lists.revision() == 0 || isFromDisk()) {
            names.addAll(saved.names());
            inSavedLists.stream().limit(HeldServices.MAX_SERVICES).forEach(names::add);
        }
        names.addAll(isFromDisk() ? lists.services() : Set.of());
        names.removeIf(name -> !DnsLabel.isLegal(name));
        held.hold(names);
        if (held.isConfirmed()) {
            readers.changedAny();
        }
    }

    /** Returns the services that are pinned or have subscribers. */
    public Set<String> neededNames() {
        Set<String> names = readers.subscribed();
        names.addAll(options.pinned());
        return names;
    }

    private void registryChanged(String service) {
        if (readers.hasSubscribers(service)) {
            subscribed(service);
        }
        if (!allChanged && readers.hasSubscribers(Following.Readers.ANY)) {
            allChanged = true;
            loop.after(ALL_CHANGED_MS, () -> {
                allChanged = false;
                readers.changedAny();
            });
        }
    }

    /** Completes when the table tells the instances of a service. Fails with {@link NotLoadedException}. */
    public Future<Void> load(String service) {
        long timeoutMs =
                held.freshness(loop.nanoTime()) != Freshness.CURRENT ? FIRST_LOOKUP_IN_OUTAGE_MS : FIRST_LOOKUP_MS;
        if (lists.holds(service)) {
            return Future.succeededFuture();
        }
        return held.isOpen() ? lookups.load(service, timeoutMs) : Future.failedFuture(new NotLoadedException());
    }

    /** Whether a service is not held, and known not to exist. */
    public boolean isAbsent(String service) {
        return !held.follows(service) && lookups.isAbsent(service);
    }

    /** Follows what a topic needs. Its subscribers are notified if that is news to them. */
    public void subscribed(String topic) {
        onSubscribed.accept(topic);
        boolean any = topic.equals(Following.Readers.ANY);
        if (!held.isOpen() || held.follows(any ? StoredLists.ALL : topic)) {
            return;
        }
        if (any) {
            boolean missed = !lookups.isWatching();
            Future<Long> opened = lookups.watch().index();
            if (missed) {
                opened.onSuccess(index -> readers.changedAny());
            }
        } else if (!isAbsent(topic) && loading.add(topic)) {
            load(topic).onComplete(loaded -> {
                loading.remove(topic);
                if (loaded.succeeded() && !lists.holds(topic)) {
                    readers.absent(topic);
                }
            });
        }
    }

    /**
     * Returns the index of the last change of any service, or a later one.
     *
     * @param ofLists returns it while the table holds all services
     */
    public Future<Long> indexOfAll(LongSupplier ofLists) {
        if (lists.holdsAll()) {
            return Future.succeededFuture(ofLists.getAsLong());
        }
        if (!held.isOpen()) {
            return Future.failedFuture(new NotLoadedException());
        }
        Future<Long> index = held.follows(StoredLists.ALL)
                ? held.follow(StoredLists.ALL).compose(listed -> indexOfAll(ofLists))
                : lookups.watch().index();
        return loop.withTimeout(FIRST_LOOKUP_MS, index)
                .recover(cause -> Future.failedFuture(new NotLoadedException("the services", cause)));
    }

    /** Whether lookups of a service show its change at this revision. */
    public boolean hasReached(String service, long revision) {
        if (revision > 0) {
            lookups.exists(service);
        }
        return held.hasReached(service, revision);
    }

    /** Lists again what is incomplete. */
    public void relist() {
        held.relistIncomplete();
    }

    public boolean isClosed() {
        return closed;
    }

    public void close() {
        closed = true;
        lookups.close();
        held.close();
    }

    private final class Needs implements HeldServices.Owner {
        @Override
        public boolean isNeeded(String service) {
            return readers.hasSubscribers(service) || options.pinned().contains(service);
        }

        @Override
        public void namesChanged() {
            saved.save(() -> held.isOpen() ? held.names() : saved.names());
        }

        @Override
        public void review() {
            TableScope.this.review();
        }

        @Override
        public void tooLarge(boolean full) {
            TableScope.this.tooLarge(full);
        }
    }
}
