package dev.rollcall.registry.core.table.records;

import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.store.KeyValue.Scan;
import dev.rollcall.registry.core.store.mirror.HistoryLostException;
import dev.rollcall.registry.core.store.mirror.KeyMirror;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Feeds the endpoint table from a {@link KeyMirror} of all instances, or of one service. Without a quorum at startup, it loads the list of one
 * member, and newer ones, until the mirror's first list replaces it. Confined to its loop.
 */
final class TableFeed implements ListAge {
    private static final Logger LOG = LoggerFactory.getLogger(TableFeed.class);
    private static final long STALE_LIST_TIMEOUT_MS = 10_000;
    /** A healthy cluster returns a list within this time. */
    private static final long STALE_LIST_DELAY_MS = 1_000;

    private static final long STALE_LIST_INTERVAL_MS = 5_000;
    /** The pause after a long list, relative to its duration. The members need their processors to elect a leader. */
    private static final int PAUSE_FACTOR = 4;

    private final EventLoop loop;
    private final KeyValue store;
    private final StoredLists lists;
    private final Sink sink;
    private final KeyMirror mirror;
    private final String service;
    private final String prefix;
    /** Whether the model had confirmed content before this feed. */
    private final boolean continued;

    private long revision;
    private @Nullable ListLoad running;
    /** Services that a list has changed. Their subscribers are notified when its age reflects that list. */
    private @Nullable Set<String> listedChanges;

    /** Each list can take as much memory as the table, so only one is read at a time, preferably the mirror's. */
    private @Nullable ListLoad staleLoad;

    private long noStaleListUntilNanos;
    private boolean triedStaleList;
    private boolean closed;
    private volatile boolean confirmed;
    private volatile long staleAtNanos;

    /** Receives lists and changes, on the loop. */
    interface Sink {
        /** Called after a list has replaced the content of the model, when its age reflects it. */
        void replaced(Set<String> changed);

        void changed(long revision, List<Change> changes);

        /** Called after each page of a list that has left out records. */
        void overflowed(ListLoad load);

        /** A probe has succeeded. */
        void confirmed();

        /** A watch is open, so that an earlier {@link #failure} has ended. */
        void watching();

        void failed(Throwable cause);
    }

    /**
     * @param service a name, {@link StoredLists#ALL} or {@link StoredLists#DIRECTORY}
     * @param earlier how current the content is that the model has of it
     */
    TableFeed(Following table, String service, ListAge earlier, Sink sink) {
        this.loop = table.loop();
        this.store = table.store();
        this.lists = table.lists();
        this.service = service;
        this.sink = sink;
        this.prefix = switch (service) {
            case StoredLists.ALL -> InstanceRecord.INSTANCES;
            case StoredLists.DIRECTORY -> SiteDirectory.PREFIX;
            default -> InstanceRecord.INSTANCES + service + "/";
        };
        this.continued = earlier.isConfirmed();
        this.staleAtNanos = earlier.currentNanos();
        this.noStaleListUntilNanos = loop.nanoTime();
        this.mirror = service.equals(StoredLists.ALL)
                ? KeyMirror.ofRange(loop, store, prefix, new Changes(), Load::new)
                : KeyMirror.ofPart(loop, store, prefix, new Changes(), Load::new);
    }

    @Override
    public boolean isConfirmed() {
        return confirmed || continued;
    }

    @Override
    public long currentNanos() {
        return confirmed ? mirror.currentNanos() : staleAtNanos;
    }

    @Override
    public @Nullable Throwable failure() {
        return mirror.failure();
    }

    /** Returns the revision of the last list or change; 0 before the first list. */
    long revision() {
        return revision;
    }

    /** @param mayBeStale whether the list of one member will do while there is no quorum */
    void start(boolean mayBeStale) {
        mirror.start();
        if (mayBeStale && !continued) {
            loop.after(STALE_LIST_DELAY_MS, this::listStale);
        }
    }

    /** Whether a request for the list of one member has ended, with any result. */
    boolean hasTriedStaleList() {
        return triedStaleList;
    }

    /** Lists the instances again, unless a list is being read. */
    void relist() {
        mirror.relist();
    }

    /** See {@link KeyMirror#audit}. */
    boolean audit() {
        return mirror.audit();
    }

    /** See {@link KeyMirror#identifyLike}. */
    void identifyLike(TableFeed other) {
        mirror.identifyLike(other.mirror);
    }

    /** See {@link KeyMirror#extend}. */
    void extend(long askedNanos) {
        mirror.extend(askedNanos);
    }

    void close() {
        closed = true;
        mirror.close();
        cancelLoad();
        cancelStaleLoad();
    }

    private void cancelLoad() {
        if (running != null) {
            running.cancel();
            running = null;
        }
    }

    private void cancelStaleLoad() {
        if (staleLoad != null) {
            staleLoad.cancel();
            staleLoad = null;
        }
    }

    private void add(ListLoad load, Stream<Pair> page) {
        page.forEach(load::add);
        if (load.isIncomplete()) {
            sink.overflowed(load);
        }
    }

    private void listStale() {
        if (closed || confirmed) {
            return;
        }
        long askedNanos = loop.nanoTime();
        if (askedNanos - noStaleListUntilNanos < 0 || store.pacing().isUnderway()) {
            loop.after(STALE_LIST_DELAY_MS, this::listStale);
            return;
        }
        ListLoad load = lists.load(service, true);
        staleLoad = load;
        AtomicInteger pages = new AtomicInteger();
        Future<Scan> scan = store.scan(prefix, true, page -> {
            if (load.isCancelled()) {
                throw new CancellationException("the list is no longer needed");
            }
            pages.incrementAndGet();
            loop.run(() -> add(load, page.stream()));
        });
        whilePagesArrive(scan, pages).onComplete(result -> {
            if (closed || confirmed) {
                load.cancel();
                return;
            }
            staleLoad = null;
            triedStaleList = true;
            if (result.succeeded() && !load.isCancelled()) {
                applyStale(load, result.result(), askedNanos);
            } else {
                String reason = String.valueOf(result.cause());
                LOG.debug("{}: cannot list instances without a quorum: {}", lists.title(), reason);
            }
            load.cancel();
            long tookMs = TimeUnit.NANOSECONDS.toMillis(loop.nanoTime() - askedNanos);
            long intervalMs = Math.max(STALE_LIST_INTERVAL_MS, PAUSE_FACTOR * tookMs);
            loop.after(result.succeeded() ? intervalMs : STALE_LIST_DELAY_MS, this::listStale);
        });
    }

    /** Fails a list that makes no progress. That of a large registry can take longer than any fixed time. */
    private Future<Scan> whilePagesArrive(Future<Scan> scan, AtomicInteger pages) {
        int before = pages.get();
        return loop.withTimeout(STALE_LIST_TIMEOUT_MS, scan)
                .recover(cause -> pages.get() > before ? whilePagesArrive(scan, pages) : Future.failedFuture(cause));
    }

    /** Applies a list of one member, unless it is older than the list of the previous member. */
    private void applyStale(ListLoad load, Scan scan, long askedNanos) {
        if (scan.revision() < revision) {
            return;
        }
        boolean first = revision == 0;
        Set<String> changed = scan.revision() > revision ? lists.replace(load, scan.revision(), false) : Set.of();
        revision = scan.revision();
        long asOfNanos = askedNanos - TimeUnit.MILLISECONDS.toNanos(scan.ageMs());
        if (first || asOfNanos - staleAtNanos > 0) {
            staleAtNanos = asOfNanos;
        }
        sink.replaced(changed);
    }

    private final class Load implements KeyMirror.Load {
        private final ListLoad load = lists.load(service, false);

        Load() {
            cancelLoad();
            running = load;
        }

        @Override
        public void add(List<Change> page) {
            cancelStaleLoad();
            noStaleListUntilNanos = loop.nanoTime() + TimeUnit.MILLISECONDS.toNanos(STALE_LIST_TIMEOUT_MS);
            TableFeed.this.add(load, page.stream().map(Change::pair));
        }

        @Override
        public void complete(long listed) {
            revision = listed;
            running = null;
            listedChanges = lists.replace(load, listed, isConfirmed());
        }
    }

    private final class Changes implements KeyMirror.Listener {
        @Override
        public void changed(long through, List<Change> changes) {
            if (through > revision) {
                revision = through;

                sink.changed(through, changes);
            }
        }

        @Override
        public void confirmed() {
            Set<String> changed = listedChanges;
            listedChanges = null;
            confirmed = true;
            if (changed != null) {
                sink.replaced(changed);
            }
            sink.confirmed();
        }

        @Override
        public void watching(boolean identified) {
            sink.watching();
        }

        @Override
        public void lost(String reason) {
            if (service.equals(StoredLists.ALL)) {
                LOG.info("{}: listing all instances again after revision {}: {}", lists.title(), revision, reason);
            }
            sink.failed(new HistoryLostException(reason));
        }

        @Override
        public void failed(Throwable cause) {
            LOG.debug("{}: cannot follow the instances, trying again: {}", lists.title(), cause.toString());
            cancelLoad();
            sink.failed(cause);
        }
    }
}
