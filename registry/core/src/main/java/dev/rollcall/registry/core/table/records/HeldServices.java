package dev.rollcall.registry.core.table.records;

import dev.rollcall.registry.core.store.KeyValue.Change;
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
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The single services of a table, each with a {@link TableFeed}. It drops those that are not used, and probes the store once
 * for all. The feed of the directory shows the state of the store while no other is held. The table is as current as its oldest service. Confined to its loop, except as a {@link ListAge}.
 */
final class HeldServices implements ListAge {
    /** Limit of the services; pinned ones and those with subscribers are held beyond it. */
    static final int MAX_SERVICES = 1_000;

    static final long UNUSED_MS = 300_000;
    private static final long PROBE_INTERVAL_MS = 5_000;
    /** Content of this age needs no probe yet: the next one would come before it is outdated. */
    private static final long CONFIRMED_MS = 4_000;
    /** Memory of a feed with its watch; estimated from its objects. */
    private static final int FEED_BYTES = 2_500;

    private final Following table;
    private final EventLoop loop;
    private final StoredLists lists;
    private final ServiceUses uses;
    private final Predicate<String> isNeeded;
    private final Runnable namesChanged;
    /** The next one to be audited comes first. */
    private final Map<String, Held> services = new LinkedHashMap<>();

    private volatile ListAge age;
    private @Nullable Held audited;
    private long timer = -1;
    private long auditNanos;
    private boolean refreshing;
    private boolean wasOutdated;
    private boolean announced;
    private long generation;
    private boolean closed;

    /** @param isNeeded whether a service is held without lookups */
    HeldServices(
            Following table, ListAge earlier, ServiceUses uses, Predicate<String> isNeeded, Runnable namesChanged) {
        this.table = table;
        this.loop = table.loop();
        this.lists = table.lists();
        this.uses = uses;
        this.isNeeded = isNeeded;
        this.namesChanged = namesChanged;
        this.generation = lists.generation();
        this.age = new Fixed(earlier.isConfirmed(), earlier.currentNanos(), earlier.failure());
    }

    /** Follows these services until they are unused, also if the store has no quorum. */
    void start(Set<String> names) {
        follow(StoredLists.DIRECTORY, true);
        names.forEach(name -> follow(name, true));
        auditNanos = loop.nanoTime();
        table.store().onConfirmed(this::confirmed);
        // Agents that start together probe at different times.
        timer = loop.after(1 + loop.random().nextLong(PROBE_INTERVAL_MS), this::tick);
    }

    /**
     * Completes when a service is in memory.
     *
     * @param lasting whether to try until the store responds. Otherwise the first failure ends it
     */
    Future<Void> follow(String name, boolean lasting) {
        Held held = services.get(name);
        if (held == null) {
            uses.advance(loop.monotonicMs());
            uses.touch(name);
            held = new Held(name, lasting);
            services.put(name, held);
            held.feed.start(lasting);
        }
        Throwable failure = held.feed.failure();
        return failure == null || lists.holds(name)
                ? held.loaded.future()
                : Future.failedFuture(new NotLoadedException("the service " + name, failure));
    }

    boolean follows(String name) {
        return services.containsKey(name);
    }

    /** Whether a lookup of a service will show a change at this revision. */
    boolean hasReached(String name, long revision) {
        Held held = services.get(name);
        return held == null || held.feed.revision() >= revision;
    }

    /** Returns the services that are worth holding after a restart. */
    Set<String> names() {
        Set<String> names = new HashSet<>(services.keySet());
        names.removeIf(name -> name.equals(StoredLists.DIRECTORY) || (isEmpty(name) && !isNeeded.test(name)));
        return names;
    }

    private boolean isEmpty(String name) {
        return lists.holds(name) && !table.readers().exists(name);
    }

    /** Lists the services again of which records were left out. */
    void relistIncomplete() {
        services.values().stream()
                .filter(held -> lists.omissions().concern(held.name))
                .forEach(held -> held.feed.relist());
    }

    /** Stops following. The table keeps the services. */
    void close() {
        closed = true;
        loop.cancel(timer);
        List<Held> all = List.copyOf(services.values());
        services.clear();
        all.forEach(held -> held.close("the table is closed"));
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
        wasOutdated |= outdated;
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
                || sinceAuditMs >= table.store().pacing().crowd().routineMs()) {
            audit(outdated);
        }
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
        namesChanged.run();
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

    private void refreshSoon() {
        if (!refreshing) {
            refreshing = true;
            loop.run(this::refresh);
        }
    }

    private void refresh() {
        refreshing = false;
        if (closed) {
            return;
        }
        boolean confirmed = true;
        boolean loaded = lists.holds(StoredLists.DIRECTORY);
        boolean awaitsStaleList = false;
        long oldestNanos = loop.nanoTime();
        Throwable failure = null;
        for (Held held : services.values()) {
            if (!held.name.equals(StoredLists.DIRECTORY) && !lists.holds(held.name)) {
                loaded &= !held.lasting || held.feed.failure() != null;
                awaitsStaleList |= held.lasting && !held.feed.hasTriedStaleList();
            } else {
                confirmed &= held.feed.isConfirmed();
                oldestNanos += Math.min(0, held.feed.currentNanos() - oldestNanos);
                failure = failure == null ? held.feed.failure() : failure;
            }
        }
        age = new Fixed(confirmed, oldestNanos, failure);
        boolean outdated = freshness(loop.nanoTime()) != Freshness.CURRENT;
        boolean back = wasOutdated && !outdated;
        wasOutdated = outdated;
        // Without a quorum each feed fails first, and then gets the list of one member.
        if (loaded && (confirmed || !awaitsStaleList) && (back || !announced)) {
            announced = true;
            table.readers().loaded();
        }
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
            boolean known = name.equals(StoredLists.DIRECTORY) || lists.holds(name);
            ListAge earlier = known ? age : new Fixed(false, loop.nanoTime(), null);
            this.feed = new TableFeed(table, name, earlier, this);
        }

        boolean isDroppable() {
            return !name.equals(StoredLists.DIRECTORY) && !isNeeded.test(name);
        }

        @Override
        public void replaced(Set<String> changed, boolean notifyAll) {
            if (generation != lists.generation()) {
                generation = lists.generation();
                services.values().stream().filter(other -> other != this).forEach(other -> other.feed.start(false));
            }
            namesChanged.run();
            refreshSoon();
            updated(changed, true);
            loaded.tryComplete();
        }

        @Override
        public void changed(long revision, List<Change> changes) {
            updated(lists.apply(revision, changes), false);
        }

        private void updated(Set<String> changed, boolean reset) {
            if (empty == table.readers().exists(name)) {
                empty = !empty;
                namesChanged.run();
            }
            makeRoom(this);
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
