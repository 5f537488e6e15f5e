package dev.rollcall.registry.table;

import dev.rollcall.net.store.KeyMirror;
import dev.rollcall.registry.loop.EventLoopExecutor;
import dev.rollcall.registry.mirror.StoreSource;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.port.KeyValue;
import dev.rollcall.registry.port.KeyValue.Change;
import dev.rollcall.registry.port.KeyValue.Scan;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Feeds the endpoint table from a {@link KeyMirror} of all instances. Without a quorum at startup, it loads the list of one
 * member, and newer ones, until the mirror's first list replaces it. Confined to its loop.
 */
final class TableFeed {
    private static final Logger LOG = LoggerFactory.getLogger(TableFeed.class);
    private static final long STALE_LIST_TIMEOUT_MS = 10_000;
    /** A healthy cluster returns a list within this time. */
    private static final long STALE_LIST_DELAY_MS = 1_000;

    private static final long STALE_LIST_INTERVAL_MS = 5_000;
    /** The mirror probes the store every 5 s, so at this age at least one probe has failed. */
    private static final long OUTDATED_AFTER_MS = 10_000;

    private final EventLoopExecutor loop;
    private final KeyValue store;
    private final TableModel model;
    private final Sink sink;
    private final KeyMirror<Change> mirror;
    private long revision;
    /** Whether subscribers have received a list that was marked as outdated. */
    private boolean sentOutdated;

    /** Services that a list has changed. Their subscribers are notified when {@link #ageMs} reflects that list. */
    private @Nullable Set<String> listedChanges;

    /** Each list can take as much memory as the table, so only one is read at a time, preferably the mirror's. */
    private TableModel.@Nullable Load staleLoad;

    private long noStaleListUntilNanos;
    private boolean closed;
    private volatile boolean confirmed;
    private volatile long staleAtNanos;

    /** Receives lists and changes, on the loop. */
    interface Sink {
        /**
         * Called after a list has replaced the content of the model, when {@link #ageMs} reflects it.
         *
         * @param notifyAll whether to notify the subscribers of unchanged services as well
         */
        void replaced(Set<String> changed, boolean notifyAll);

        void changed(long revision, List<Change> changes);
    }

    TableFeed(EventLoopExecutor loop, KeyValue store, TableModel model, Sink sink) {
        this.loop = loop;
        this.store = store;
        this.model = model;
        this.sink = sink;
        this.staleAtNanos = loop.nanoTime();
        this.noStaleListUntilNanos = staleAtNanos;
        this.mirror = KeyMirror.ofRange(
                loop, StoreSource.ofPrefix(store, InstanceRecord.INSTANCES), new Changes(), Load::new);
    }

    /** Whether a quorum has confirmed a list since the start. Thread-safe. */
    boolean isConfirmed() {
        return confirmed;
    }

    /** Whether the table may lack recent changes. Thread-safe. */
    boolean isOutdated() {
        return !confirmed || failure() != null || ageMs() > OUTDATED_AFTER_MS;
    }

    /** Returns the milliseconds since the table was last known to be current. Thread-safe. */
    long ageMs() {
        return confirmed ? mirror.ageMs() : TimeUnit.NANOSECONDS.toMillis(loop.nanoTime() - staleAtNanos);
    }

    /** Returns the error of the last query to the store; null if it succeeded. Thread-safe. */
    @Nullable
    Throwable failure() {
        return mirror.failure();
    }

    void start() {
        mirror.start();
        loop.after(STALE_LIST_DELAY_MS, this::listStale);
    }

    /** Lists all instances again, unless a list is being read. */
    void relist() {
        mirror.relist();
    }

    void close() {
        closed = true;
        mirror.close();
    }

    private void listStale() {
        if (closed || confirmed) {
            return;
        }
        long askedNanos = loop.nanoTime();
        if (askedNanos - noStaleListUntilNanos < 0) {
            loop.after(STALE_LIST_DELAY_MS, this::listStale);
            return;
        }
        TableModel.Load load = model.load();
        staleLoad = load;
        loop.withTimeout(
                        STALE_LIST_TIMEOUT_MS,
                        store.scan(InstanceRecord.INSTANCES, true, page -> loop.run(() -> page.forEach(load::add))))
                .onComplete(result -> {
                    if (closed || confirmed) {
                        return;
                    }
                    staleLoad = null;
                    if (result.succeeded() && !load.isCancelled()) {
                        applyStale(load, result.result(), askedNanos);
                    } else {
                        load.cancel();
                        LOG.debug(
                                "endpoint table: cannot list instances without a quorum: {}",
                                String.valueOf(result.cause()));
                    }
                    loop.after(result.succeeded() ? STALE_LIST_INTERVAL_MS : STALE_LIST_DELAY_MS, this::listStale);
                });
    }

    /** Applies a list of one member, unless it is older than the list of the previous member. */
    private void applyStale(TableModel.Load load, Scan scan, long askedNanos) {
        if (scan.revision() < revision) {
            return;
        }
        boolean first = revision == 0;
        Set<String> changed = scan.revision() > revision ? model.replace(load, scan.revision(), false) : Set.of();
        revision = scan.revision();
        long asOfNanos = askedNanos - TimeUnit.MILLISECONDS.toNanos(scan.ageMs());
        if (first || asOfNanos - staleAtNanos > 0) {
            staleAtNanos = asOfNanos;
        }
        sink.replaced(changed, first);
    }

    private final class Load implements KeyMirror.Load<Change> {
        private final TableModel.Load load = model.load();

        @Override
        public void add(List<Change> page) {
            if (staleLoad != null) {
                staleLoad.cancel();
                staleLoad = null;
            }
            noStaleListUntilNanos = loop.nanoTime() + TimeUnit.MILLISECONDS.toNanos(STALE_LIST_TIMEOUT_MS);
            page.forEach(change -> load.add(change.pair()));
        }

        @Override
        public void complete(long listed) {
            revision = listed;
            listedChanges = model.replace(load, listed, confirmed);
        }
    }

    private final class Changes implements KeyMirror.Listener<Change> {
        @Override
        public void changed(long through, List<Change> changes) {
            if (through > revision) {
                revision = through;
                sentOutdated |= isOutdated();
                sink.changed(through, changes);
            }
        }

        @Override
        public void confirmed() {
            Set<String> changed = listedChanges;
            listedChanges = null;
            boolean first = !confirmed;
            confirmed = true;
            boolean outdated = isOutdated();
            boolean notifyAll = first || (sentOutdated && !outdated);
            sentOutdated = outdated;
            if (changed != null || notifyAll) {
                sink.replaced(changed == null ? Set.of() : changed, notifyAll);
            }
        }

        @Override
        public void lost(String reason) {
            LOG.info("endpoint table: listing all instances again after revision {}: {}", revision, reason);
        }

        @Override
        public void failed(Throwable cause) {
            LOG.debug("endpoint table: cannot follow the instances, trying again: {}", cause.toString());
        }
    }
}
