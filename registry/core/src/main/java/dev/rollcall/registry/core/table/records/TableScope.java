package dev.rollcall.registry.core.table.records;

import dev.rollcall.client.balance.Backoff;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.model.DnsLabel;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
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
 * Decides what a table follows: all services with one {@link TableFeed}, or the {@link HeldServices} that are used. It changes
 * to the latter when a record does not fit, and back when the store has fewer. Confined to its loop.
 */
public final class TableScope {
    /** See {@link HeldServices#MAX_SERVICES}. */
    public static final int MAX_SERVICES = HeldServices.MAX_SERVICES;

    private static final Logger LOG = LoggerFactory.getLogger(TableScope.class);
    /** No valid instance takes less, so that a count can show that a list is useless. */
    private static final int MIN_INSTANCE_BYTES = 400;

    private static final long CALL_TIMEOUT_MS = 10_000;
    private static final long REVIEW_MS = 5_000;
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
    private final @Nullable HoldOptions options;
    private final ServiceUses uses = new ServiceUses(MAX_USED_SERVICES);
    private final SavedNames saved;
    /** Topics whose service is being loaded. */
    private final Set<String> loading = new HashSet<>();

    private final Backoff countRetries;
    private volatile ListAge age;
    private @Nullable TableFeed all;
    private @Nullable Part part;
    /** Completes when the list of all services has arrived or is given up. */
    private Promise<Void> listed = Promise.promise();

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

    private record Part(HeldServices held, FirstLookups lookups) {}

    /** The time of the saved lists that the table has loaded, and whether they were all services. */
    private record Restored(long currentNanos, boolean allServices) {}

    /**
     * Reads the saved names, which blocks.
     *
     * @param options null for a table that always follows all services
     */
    public TableScope(Following table, @Nullable HoldOptions options) {
        this.table = table;
        this.loop = table.loop();
        this.lists = table.lists();
        this.readers = table.readers();
        this.options = options;
        this.saved = new SavedNames(loop, options == null ? null : options.savedNames());
        this.countRetries = new Backoff(50, 3_000, loop.random());
        this.age = new ListAge.Fixed(false, loop.nanoTime(), null);
        this.nextCountMs = loop.monotonicMs();
        this.nextListMs = loop.monotonicMs() - 2 * MAX_LIST_INTERVAL_MS;
        uses.advance(loop.monotonicMs());
    }

    /** Thread-safe. */
    public ListAge age() {
        return age;
    }

    /** Whether the store had instances when they were last counted. Thread-safe. */
    public boolean hasCountedInstances() {
        return keys > 0;
    }

    /** Whether the table may hold single services. Thread-safe. */
    public boolean isOnDemand() {
        return options != null && options.allowed().getAsBoolean();
    }

    /** Notes a lookup of a service in memory. Thread-safe. */
    public void touch(String service) {
        if (options != null) {
            uses.touch(service);
        }
    }

    public void start() {
        if (options == null || !isOnDemand()) {
            followAll();
        } else if (options.always()) {
            followUsed();
        } else {
            countFirst();
        }
        if (options != null) {
            review();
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
        boolean followedAll = all != null;
        boolean followedUsed = part != null;
        closeFeeds();
        restored = new Restored(ofLists.currentNanos(), allServices);
        age = ofLists;
        lists.keepOnly(Set.of());
        byService.forEach((service, records) -> {
            ListLoad load = lists.load(service, true);
            records.forEach(load::add);
            lists.replace(load, revision, false);
        });
        if (followedAll) {
            followAll();
        } else if (followedUsed) {
            followUsed();
        }
    }

    /** Thread-safe. */
    public Freshness freshness() {
        return isFromDisk() ? Freshness.SAVED : age.freshness(loop.nanoTime());
    }

    /** A feed inherits the time of the saved lists, and keeps it until its first list from the store. */
    private boolean isFromDisk() {
        Restored fromDisk = restored;
        return fromDisk != null && fromDisk.currentNanos() == age.currentNanos();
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
                age = new ListAge.Fixed(false, age.currentNanos(), counted.cause());
                loop.after(countRetries.nextDelayMs(), this::countFirst);
            } else if (mayFit() || !isOnDemand()) {
                followAll();
            } else {
                logPart();
                followUsed();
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
        if (closed) {
            return;
        }
        loop.after(REVIEW_MS, this::review);
        readers.watched().forEach(uses::touch);
        reviewHealthWatch();
        Part current = part;
        if (current == null) {
            uses.advance(loop.monotonicMs());
            uses.forgetBefore(loop.monotonicMs() - HeldServices.UNUSED_MS);
            return;
        }
        if (!isOnDemand()) {
            followAll();
            return;
        }
        current.lookups().closeUnusedWatch();
        readers.subscribed().forEach(this::subscribed);
        if (readers.hasSubscribers(Following.Readers.ANY)) {
            subscribed(Following.Readers.ANY);
        }
        if (wantsAll() && loop.monotonicMs() >= nextCountMs) {
            followAllIfItFits(current);
        }
    }

    /** A health watch uses all services. A voter would send it all checks after each change, which costs more than the changes. */
    private boolean wantsAll() {
        return options == null || !options.always() || readers.hasHealthWatch();
    }

    /** Follows the beginning or the end of a health watch, in a table that otherwise holds only the services that are used. */
    public void reviewHealthWatch() {
        if (closed || options == null || !options.always() || !isOnDemand()) {
            return;
        }
        boolean begins = readers.hasHealthWatch() && !hadHealthWatch;
        hadHealthWatch = readers.hasHealthWatch();
        if (begins && part != null) {
            followAllIfItFits(part);
        } else if (!hadHealthWatch && all != null && freshness() == Freshness.CURRENT) {
            followUsed();
        }
    }

    private void followAllIfItFits(Part current) {
        count().onSuccess(counted -> {
            boolean due = loop.monotonicMs() >= nextListMs || counted < tooManyKeys - tooManyKeys / 8;
            // The held services are not followed while all are listed.
            boolean calm = current.lookups().isIdle() && age.freshness(loop.nanoTime()) == Freshness.CURRENT;
            if (current.equals(part) && mayFit() && due && calm) {
                followAll();
            }
        });
    }

    private void followAll() {
        boolean again = part != null;
        closeFeeds();
        listed = Promise.promise();
        TableFeed feed = new TableFeed(table, null, age, new TableFeed.Sink() {
            @Override
            public void replaced(Set<String> changed, boolean notifyAll) {
                if (listed.tryComplete()) {
                    saved.save(Set::of);
                    if (again) {
                        LOG.info("{}: holding all services again", lists.title());
                    }
                }
                if (notifyAll) {
                    readers.loaded();
                }
                readers.changed(notifyAll ? Set.of() : changed, !notifyAll);
            }

            @Override
            public void changed(long revision, List<Change> changes) {
                Set<String> changed = lists.apply(revision, changes);
                if (!lists.omissions().isEmpty() && isOnDemand()) {
                    tooLarge(true);
                }
                readers.changed(changed, false);
            }

            @Override
            public void overflowed(ListLoad load) {
                if (isOnDemand()) {
                    tooLarge(load.isFull());
                }
            }
        });
        all = feed;
        age = feed;
        feed.start(true);
    }

    /** @param full false if there was no room only beside the earlier content, or for a large record */
    private void tooLarge(boolean full) {
        if (lists.holdsAll()) {
            logPart();
        }
        listIntervalMs = loop.monotonicMs() - nextListMs > MAX_LIST_INTERVAL_MS
                ? MIN_COUNT_INTERVAL_MS
                : Math.min(2 * listIntervalMs, MAX_LIST_INTERVAL_MS);
        nextListMs = loop.monotonicMs() + listIntervalMs;
        boolean once = !full && listIntervalMs == MIN_COUNT_INTERVAL_MS;
        followUsed();
        count().onSuccess(counted -> tooManyKeys = once ? counted + 1 : counted);
    }

    private void logPart() {
        LOG.info(
                "{}: the registry does not fit into {} bytes, holding only the services that are used",
                lists.title(),
                lists.maxBytes());
    }

    private void followUsed() {
        Set<String> names = new HashSet<>(uses.mostRecent(HeldServices.MAX_SERVICES));
        names.addAll(neededNames());
        if (lists.revision() == 0 || isFromDisk()) {
            names.addAll(saved.names());
            inSavedLists.stream().limit(HeldServices.MAX_SERVICES).forEach(names::add);
        }
        names.addAll(isFromDisk() ? lists.services() : Set.of());
        names.removeIf(name -> !DnsLabel.isLegal(name));
        closeFeeds();
        lists.keepOnly(names);
        HeldServices held = new HeldServices(table, age, uses, this::isNeeded, this::saveNames);
        part = new Part(held, new FirstLookups(table, held, this::registryChanged));
        age = held;
        held.start(names);
        listed.tryComplete();
        if (age.isConfirmed()) {
            readers.changedAny();
        }
    }

    /** Returns the services that are pinned or have subscribers. */
    public Set<String> neededNames() {
        Set<String> names = readers.subscribed();
        names.addAll(options == null ? Set.of() : options.pinned());
        return names;
    }

    private boolean isNeeded(String service) {
        return readers.hasSubscribers(service)
                || (options != null && options.pinned().contains(service));
    }

    private void saveNames() {
        Part current = part;
        if (current != null) {
            saved.save(() -> current.equals(part) ? current.held().names() : saved.names());
        }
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
                age.freshness(loop.nanoTime()) != Freshness.CURRENT ? FIRST_LOOKUP_IN_OUTAGE_MS : FIRST_LOOKUP_MS;
        if (lists.holds(service)) {
            return Future.succeededFuture();
        }
        return part != null
                ? part.lookups().load(service, timeoutMs)
                : afterList().compose(none -> load(service));
    }

    private Future<Void> afterList() {
        return closed || isFromDisk()
                ? Future.failedFuture(new NotLoadedException())
                : loop.withTimeout(FIRST_LOOKUP_MS, listed.future())
                        .recover(cause -> Future.failedFuture(new NotLoadedException("the services", cause)));
    }

    /** Whether a service is not held, and known not to exist. */
    public boolean isAbsent(String service) {
        return part != null && !part.held().follows(service) && part.lookups().isAbsent(service);
    }

    /** Follows what a topic needs. Its subscribers are notified if that is news to them. */
    public void subscribed(String topic) {
        onSubscribed.accept(topic);
        Part current = part;
        if (current == null) {
            return;
        }
        if (topic.equals(Following.Readers.ANY)) {
            boolean missed = !current.lookups().isWatching();
            Future<Long> opened = current.lookups().watch().index();
            if (missed) {
                opened.onSuccess(index -> readers.changedAny());
            }
        } else if (!current.held().follows(topic) && !isAbsent(topic) && loading.add(topic)) {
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
        return part == null
                ? afterList().compose(none -> indexOfAll(ofLists))
                : loop.withTimeout(FIRST_LOOKUP_MS, part.lookups().watch().index())
                        .recover(cause -> Future.failedFuture(new NotLoadedException("the services", cause)));
    }

    /** Whether lookups of a service show its change at this revision. */
    public boolean hasReached(String service, long revision) {
        if (part == null) {
            return lists.revision() >= revision
                    && (revision == 0 || listed.future().isComplete());
        }
        if (revision > 0) {
            part.lookups().exists(service);
        }
        return part.held().hasReached(service, revision);
    }

    /** Lists again what is incomplete. */
    public void relist() {
        if (all != null) {
            all.relist();
        } else if (part != null) {
            part.held().relistIncomplete();
        }
    }

    public boolean isClosed() {
        return closed;
    }

    public void close() {
        closed = true;
        closeFeeds();
    }

    private void closeFeeds() {
        if (all != null) {
            all.close();
            all = null;
        }
        Part current = part;
        part = null;
        if (current != null) {
            current.lookups().close();
            current.held().close();
        }
    }
}
