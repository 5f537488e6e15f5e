package dev.rollcall.registry.core.table.records;

import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.core.store.mirror.KeyMirror;
import dev.rollcall.registry.model.DnsLabel;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The set of services that a table holds, each with a {@link TableFeed}. The set may be {@link StoredLists#ALL}, which needs one feed.
 * Any other set includes the directory, whose feed shows the state of the store while no service is held. It drops the services that
 * are not used, and probes the store once for all. The table is as current as its oldest feed. Confined to its loop, except as a
 * {@link ListAge}.
 */
final class HeldServices implements ListAge {
    /** Limit of the services; pinned ones and those with subscribers are held beyond it. */
    static final int MAX_SERVICES = 1_000;

    static final long UNUSED_MS = 300_000;
    private static final long PROBE_INTERVAL_MS = 5_000;
    /** Content of this age needs no probe yet: the next one would come before it is outdated. */
    private static final long CONFIRMED_MS = 3_700;
    /** Memory of a feed with its watch; estimated from its objects. */
    private static final int FEED_BYTES = 2_500;

    private final Following table;
    private final EventLoop loop;
    private final StoredLists lists;
    private final ServiceUses uses;
    private final Owner owner;
    /** The next one to be audited comes first. */
    private final Map<String, Held> services = new LinkedHashMap<>();

    private volatile ListAge age;
    private @Nullable Held audited;
    private long timer = -1;
    private long auditNanos;
    private boolean refreshing;
    /** Whether readers may have a list that is marked as outdated. */
    private boolean sentOutdated;

    private boolean announced;
    private long generation;

    /** Decides which services are held. */
    interface Owner {
        /** Whether a service is held without lookups. */
        boolean isNeeded(String service);

        void namesChanged();

        /** Called every few seconds. */
        void review();

        /**
         * The set of all services has left out a record.
         *
         * @param full false if there was no room only beside the earlier content, or for a large record
         */
        void tooLarge(boolean full);
    }

    HeldServices(Following table, ServiceUses uses, Owner owner) {
        this.table = table;
        this.loop = table.loop();
        this.lists = table.lists();
        this.uses = uses;
        this.owner = owner;
        this.age = new Fixed(false, loop.nanoTime(), null);
    }

    /** Replaces the set, and follows the new one also if the store has no quorum. */
    void hold(Set<String> names) {
        List<Held> before = stop();
        generation = lists.generation();
        announced = false;
        if (!names.contains(StoredLists.ALL)) {
            lists.keepOnly(names);
            add(StoredLists.DIRECTORY, true);
        }
        names.forEach(name -> add(name, true));
        auditNanos = loop.nanoTime();
        table.store().onConfirmed(this::confirmed);
        // Agents that start together probe at different times.
        timer = loop.after(1 + loop.random().nextLong(PROBE_INTERVAL_MS), this::tick);
        before.forEach(held -> held.loaded.tryComplete());
    }

    /** Sets the age of a content that no feed has delivered. The next feeds inherit it. */
    void setAge(ListAge ofContent) {
        age = ofContent;
    }

    /** Whether it has a set: from the first {@link #hold} until {@link #close}. */
    boolean isOpen() {
        return !services.isEmpty();
    }

    /** Adds a service until it is unused or its first list fails. Completes when it is in memory, or the set is replaced. */
    Future<Void> follow(String name) {
        Held covering = covering(name);
        Held held = covering == null ? add(name, false) : covering;
        Throwable failure = held.feed.failure();
        return failure == null || lists.holds(name)
                ? held.loaded.future()
                : Future.failedFuture(new NotLoadedException("the service " + name, failure));
    }

    /** @param lasting whether to try until the store responds. Otherwise the first failure ends it */
    private Held add(String name, boolean lasting) {
        uses.advance(loop.monotonicMs());
        uses.touch(name);
        Held held = new Held(name, lasting);
        services.put(name, held);
        held.feed.start(lasting);
        return held;
    }

    private @Nullable Held covering(String name) {
        return services.getOrDefault(name, services.get(StoredLists.ALL));
    }

    boolean follows(String name) {
        return covering(name) != null;
    }

    /** Whether a lookup of a service will show a change at this revision. */
    boolean hasReached(String name, long revision) {
        Held held = covering(name);
        return held == null ? isOpen() || revision == 0 : held.feed.revision() >= revision;
    }

    /** Returns the services that are worth holding after a restart. */
    Set<String> names() {
        Set<String> names = new HashSet<>(services.keySet());
        names.removeIf(name -> !DnsLabel.isLegal(name) || (isEmpty(name) && !owner.isNeeded(name)));
        return names;
    }

    private boolean isEmpty(String name) {
        return lists.holds(name) && !table.readers().exists(name);
    }

    /** Lists the services again of which records may have been left out. */
    void relistIncomplete() {
        services.values().stream()
                .filter(held ->
                        held.name.equals(StoredLists.ALL) || lists.omissions().concern(held.name))
                .forEach(held -> held.feed.relist());
    }

    /** Stops following. The table keeps the services. */
    void close() {
        stop().forEach(held -> held.close("the table is closed"));
    }

    private List<Held> stop() {
        loop.cancel(timer);
        List<Held> stopped = List.copyOf(services.values());
        services.clear();
        stopped.forEach(held -> held.feed.close());
        return stopped;
    }

    @Override
    public boolean isConfirmed() {
        return age.isConfirmed();
    }

    @Override
    public long currentNanos() {
        return age.currentNanos();
    }

    @Override
    public @Nullable Throwable failure() {
        return age.failure();
    }

    private void tick() {
        timer = loop.after(PROBE_INTERVAL_MS, this::tick);
        long nowMs = loop.monotonicMs();
        uses.advance(nowMs);
        // A service that is dropped during an outage could not be loaded again.
        boolean outdated = freshness(loop.nanoTime()) != Freshness.CURRENT;
        sentOutdated |= freshness(loop.nanoTime()).isAtBest(Freshness.OLD);
        for (Held held : List.copyOf(services.values())) {
            if (outdated || !held.isDroppable()) {
                uses.touch(held.name);
            } else if (uses.lastMs(held.name) < nowMs - UNUSED_MS) {
                drop(held, "it is not used");
            }
        }
        long sinceAuditMs = (loop.nanoTime() - auditNanos) / 1_000_000;
        if (outdated
                || ageMs(loop.nanoTime()) > CONFIRMED_MS
                || sinceAuditMs
                        >= Math.max(
                                KeyMirror.MAX_UNPROBED_MS,
                                table.store().pacing().crowd().routineMs())) {
            audit(outdated);
        }
        uses.forgetBefore(nowMs - UNUSED_MS);
        owner.review();
    }

    /** The renewals of leases show that the voter is current, and so replace most probes of many agents. */
    private void confirmed(long ageMs) {
        long askedNanos = loop.nanoTime() - ageMs * 1_000_000;
        loop.run(() -> extend(askedNanos));
    }

    private void extend(long askedNanos) {
        List.copyOf(services.values()).forEach(held -> held.feed.extend(askedNanos));
        refreshSoon();
    }

    private void audit(boolean outdated) {
        for (Held held : services.values()) {
            if ((!held.name.equals(StoredLists.DIRECTORY) || services.size() == 1 || outdated) && held.feed.audit()) {
                auditNanos = loop.nanoTime();
                audited = held;
                services.remove(held.name);
                services.put(held.name, held);
                return;
            }
        }
    }

    private void drop(Held held, String reason) {
        services.remove(held.name);
        uses.forget(held.name);
        lists.drop(held.name);
        held.close(reason);
        owner.namesChanged();
        refreshSoon();
    }

    /**
     * Drops services without instances first, then one that fills most of the table, then the least recently used ones. Those that can be
     * dropped keep an eighth of the table, because a larger service gives way to them.
     */
    private void makeRoom(Held except) {
        while (services.size() > MAX_SERVICES + 1
                || lists.isNearLimit(lists.usage().bytes() + (long) services.size() * FEED_BYTES)) {
            List<Held> unused = services.values().stream()
                    .filter(held -> held != except
                            && held.isDroppable()
                            && held.loaded.future().succeeded())
                    .toList();
            long bytes = unused.stream()
                    .mapToLong(held -> FEED_BYTES + lists.bytesOf(held.name))
                    .sum();
            if (unused.isEmpty() || (services.size() <= MAX_SERVICES + 1 && bytes <= lists.maxBytes() / 8)) {
                return;
            }
            Comparator<Held> order = Comparator.comparing((Held held) -> !held.empty)
                    .thenComparing(held -> lists.bytesOf(held.name) <= lists.maxBytes() / 2)
                    .thenComparing(held -> uses.lastMs(held.name));
            drop(Collections.min(unused, order), "there is no room");
        }
    }

    /** Many feeds often report together, so one pass serves them all. Returns whether it has notified all readers already. */
    private boolean refreshSoon() {
        if (services.size() == 1) {
            return refresh();
        }
        if (!refreshing) {
            refreshing = true;
            loop.run(() -> {
                refreshing = false;
                refresh();
            });
        }
        return false;
    }

    private boolean refresh() {
        if (!isOpen()) {
            return false;
        }
        boolean confirmed = true;
        boolean loaded = true;
        boolean awaitsStaleList = false;
        long oldestNanos = loop.nanoTime();
        Throwable failure = null;
        for (Held held : services.values()) {
            if (held.hasDirectory() || lists.holds(held.name)) {
                loaded &= lists.holds(held.name);
                confirmed &= held.feed.isConfirmed();
                oldestNanos += Math.min(0, held.feed.currentNanos() - oldestNanos);
                failure = failure == null ? held.feed.failure() : failure;
            } else {
                loaded &= !held.lasting || held.feed.failure() != null;
                awaitsStaleList |= held.lasting && !held.feed.hasTriedStaleList();
            }
        }
        age = new Fixed(confirmed, oldestNanos, failure);
        boolean outdated = freshness(loop.nanoTime()) != Freshness.CURRENT;
        // Without a quorum each feed fails first, and then gets the list of one member.
        boolean notifies = loaded && (confirmed || !awaitsStaleList) && (!announced || (sentOutdated && !outdated));
        if (notifies) {
            announced = true;
            sentOutdated = outdated;
            table.readers().loaded();
        }
        return notifies;
    }

    private final class Held implements TableFeed.Sink {
        private final String name;
        private final boolean lasting;
        private final TableFeed feed;
        private final Promise<Void> loaded = Promise.promise();
        private boolean empty;

        Held(String name, boolean lasting) {
            this.name = name;
            this.lasting = lasting;
            boolean known = hasDirectory() || lists.holds(name);
            ListAge earlier = known ? age : new Fixed(false, loop.nanoTime(), null);
            this.feed = new TableFeed(table, name, earlier, this);
        }

        /** Each set has one such feed. */
        boolean hasDirectory() {
            return name.equals(StoredLists.DIRECTORY) || name.equals(StoredLists.ALL);
        }

        boolean isDroppable() {
            return !hasDirectory() && !owner.isNeeded(name);
        }

        @Override
        public void replaced(Set<String> changed) {
            if (generation != lists.generation()) {
                generation = lists.generation();
                services.values().stream().filter(other -> other != this).forEach(other -> other.feed.start(false));
            }
            owner.namesChanged();
            boolean notified = refreshSoon();
            updated(notified ? Set.of() : changed, !notified);
            loaded.tryComplete();
        }

        @Override
        public void changed(long revision, List<Change> changes) {
            Set<String> changed = lists.apply(revision, changes);
            if (name.equals(StoredLists.ALL) && !lists.omissions().isEmpty()) {
                owner.tooLarge(true);
            }
            updated(changed, false);
        }

        @Override
        public void overflowed(ListLoad load) {
            if (name.equals(StoredLists.ALL)) {
                owner.tooLarge(load.isFull());
            }
        }

        @Override
        public void watching() {
            refreshSoon();
        }

        private void updated(Set<String> changed, boolean reset) {
            if (empty == table.readers().exists(name)) {
                empty = !empty;
                owner.namesChanged();
            }
            makeRoom(this);
            sentOutdated |= freshness(loop.nanoTime()) != Freshness.CURRENT;
            table.readers().changed(changed, reset);
        }

        @Override
        public void confirmed() {
            if (audited == this) {
                audited = null;
                services.values().forEach(held -> held.feed.identifyLike(feed));
                extend(feed.currentNanos());
            }
            refreshSoon();
        }

        @Override
        public void failed(Throwable cause) {
            if (lasting || loaded.future().isComplete()) {
                refreshSoon();
            } else {
                drop(this, String.valueOf(cause.getMessage()));
            }
        }

        void close(String reason) {
            feed.close();
            loaded.tryFail(new NotLoadedException("the service " + name, reason));
        }
    }
}
