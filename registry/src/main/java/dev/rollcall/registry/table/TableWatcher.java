package dev.rollcall.registry.table;

import dev.rollcall.net.Backoff;
import dev.rollcall.registry.loop.EventLoopExecutor;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.port.KeyValue;
import dev.rollcall.registry.port.KeyValue.Change;
import dev.rollcall.registry.port.KeyValue.Get;
import dev.rollcall.registry.port.KeyValue.Listing;
import dev.rollcall.registry.port.KeyValue.StaleListing;
import dev.rollcall.registry.port.KeyValue.Watch;
import dev.rollcall.registry.port.KeyValue.WatchHandler;
import io.vertx.core.Future;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the endpoint table in sync: lists all instances, then watches from the next revision. If the watch ends, it
 * resumes from the last revision, and lists again only if that revision is compacted. Confined to its loop.
 *
 * <p>Without a quorum at startup, it loads the list of one member, and newer ones, until the first linearizable list
 * replaces it.
 *
 * <p>Before it resumes a watch it reads the store's revision. A revision lower than the last one seen means that the
 * store was restored. A watch from a future revision would then deliver nothing, so it lists again. The same query runs
 * every few seconds to measure the age of the table.
 */
final class TableWatcher {
    private static final Logger LOG = LoggerFactory.getLogger(TableWatcher.class);
    private static final long CALL_TIMEOUT_MS = 10_000;
    private static final long QUERY_INTERVAL_MS = 5_000;
    /** A healthy cluster returns a list within this time. */
    private static final long STALE_LIST_DELAY_MS = 1_000;

    private static final long STALE_LIST_INTERVAL_MS = 5_000;
    private static final long STABLE_WATCH_MS = 10_000;
    private static final long INITIAL_BACKOFF_MS = 50;
    private static final long MAX_BACKOFF_MS = 5_000;

    private final EventLoopExecutor loop;
    private final KeyValue store;
    private final Sink sink;
    private final Backoff backoff;
    private @Nullable Watch watch;
    private long watchNumber;
    private long watchOpenedNanos;
    private long seenRevision;
    private boolean closed;
    private volatile boolean confirmed;
    private volatile long currentAtNanos;
    private volatile @Nullable String failure;

    /** Receives lists and changes, on the loop. */
    interface Sink {
        /**
         * Replaces the content with a complete list. Returns the services that changed.
         *
         * @param wasConfirmed whether a quorum had confirmed the previous content
         */
        Set<String> replace(Listing listing, boolean wasConfirmed);

        /**
         * Called after {@link #replace}, when {@link #ageMs} reflects the new list.
         *
         * @param notifyAll whether to notify the subscribers of unchanged services as well
         */
        void replaced(Set<String> changed, boolean notifyAll);

        void changed(long revision, List<Change> changes);
    }

    TableWatcher(EventLoopExecutor loop, KeyValue store, Sink sink) {
        this.loop = loop;
        this.currentAtNanos = loop.nanoTime();
        this.backoff = new Backoff(INITIAL_BACKOFF_MS, MAX_BACKOFF_MS, loop.random());
        this.store = store;
        this.sink = sink;
    }

    /** Whether a quorum has confirmed a list since the start. Thread-safe. */
    boolean isConfirmed() {
        return confirmed;
    }

    /** Returns the milliseconds since the table was last known to be current. Thread-safe. */
    long ageMs() {
        return TimeUnit.NANOSECONDS.toMillis(loop.nanoTime() - currentAtNanos);
    }

    /** Returns the error of the last query to the store; null if it succeeded. Thread-safe. */
    @Nullable
    String failure() {
        return failure;
    }

    void start() {
        list();
        loop.after(STALE_LIST_DELAY_MS, this::listStale);
        loop.after(QUERY_INTERVAL_MS, this::queryRevision);
    }

    void close() {
        closed = true;
        endWatch();
    }

    /** Lists all instances again, unless the watch is being reopened. */
    void relist() {
        if (watch != null) {
            endWatch();
            list();
        }
    }

    private void list() {
        loop.withTimeout(CALL_TIMEOUT_MS, store.list(InstanceRecord.INSTANCES)).onComplete(result -> {
            if (closed) {
                return;
            }
            if (result.failed()) {
                failure = String.valueOf(result.cause().getMessage());
                retry("list", result.cause(), this::list);
                return;
            }
            Listing listing = result.result();
            seenRevision = listing.revision();
            Set<String> changed = sink.replace(listing, confirmed);
            boolean first = !confirmed;
            markCurrent();
            confirmed = true;
            sink.replaced(changed, first);
            openWatch();
        });
    }

    private void listStale() {
        if (closed || confirmed) {
            return;
        }
        loop.withTimeout(CALL_TIMEOUT_MS, store.listStale(InstanceRecord.INSTANCES))
                .onComplete(result -> {
                    if (closed || confirmed) {
                        return;
                    }
                    if (result.succeeded()) {
                        applyStale(result.result());
                    } else {
                        LOG.debug(
                                "endpoint table: cannot list instances without a quorum: {}",
                                String.valueOf(result.cause()));
                    }
                    loop.after(result.succeeded() ? STALE_LIST_INTERVAL_MS : STALE_LIST_DELAY_MS, this::listStale);
                });
    }

    /** Applies a list of one member, unless it is older than the list of the previous member. */
    private void applyStale(StaleListing stale) {
        long revision = stale.listing().revision();
        if (revision < seenRevision) {
            return;
        }
        boolean first = seenRevision == 0;
        Set<String> changed = revision > seenRevision ? sink.replace(stale.listing(), false) : Set.of();
        seenRevision = revision;
        long asOfNanos = loop.nanoTime() - TimeUnit.MILLISECONDS.toNanos(stale.ageMs());
        if (first || asOfNanos - currentAtNanos > 0) {
            currentAtNanos = asOfNanos;
        }
        sink.replaced(changed, first);
    }

    private void openWatch() {
        endWatch();
        long number = ++watchNumber;
        watchOpenedNanos = loop.nanoTime();
        watch = store.watch(InstanceRecord.INSTANCES, seenRevision + 1, new WatchHandler() {
            @Override
            public void changes(long revision, List<Change> changes) {
                loop.run(() -> ifCurrent(number, () -> applyChanges(revision, changes)));
            }

            @Override
            public void compacted(long compactRevision) {
                loop.run(() -> ifCurrent(number, () -> {
                    LOG.info(
                            "endpoint table: revision {} is compacted (up to {}), listing all instances again",
                            seenRevision + 1,
                            compactRevision);
                    endWatch();
                    list();
                }));
            }

            @Override
            public void closed(Throwable cause) {
                loop.run(() -> ifCurrent(number, () -> watchLost(cause)));
            }
        });
    }

    private void applyChanges(long revision, List<Change> changes) {
        markCurrent();
        if (revision > seenRevision) {
            seenRevision = revision;
            sink.changed(revision, changes);
        }
    }

    private void watchLost(Throwable cause) {
        endWatch();
        // A store that accepts a watch and closes it soon after has not recovered, even if other calls succeed.
        if (loop.nanoTime() - watchOpenedNanos > TimeUnit.MILLISECONDS.toNanos(STABLE_WATCH_MS)) {
            backoff.reset();
        }
        retry("watch", cause, this::resumeWatch);
    }

    private void resumeWatch() {
        revision().onComplete(result -> {
            if (closed || watch != null) {
                return;
            }
            if (result.failed()) {
                failure = String.valueOf(result.cause().getMessage());
                retry("watch", result.cause(), this::resumeWatch);
                return;
            }
            markCurrent();
            if (result.result() < seenRevision) {
                list();
            } else {
                openWatch();
            }
        });
    }

    private void queryRevision() {
        if (closed) {
            return;
        }
        if (watch == null) {
            // The watch is being reopened, which queries the store as well.
            loop.after(QUERY_INTERVAL_MS, this::queryRevision);
            return;
        }
        long seenBefore = seenRevision;
        revision().onComplete(result -> {
            if (closed) {
                return;
            }
            if (result.succeeded()) {
                markCurrent();
                if (watch != null && result.result() < seenBefore) {
                    endWatch();
                    list();
                }
            } else {
                failure = String.valueOf(result.cause().getMessage());
            }
            loop.after(QUERY_INTERVAL_MS, this::queryRevision);
        });
    }

    private Future<Long> revision() {
        return loop.withTimeout(
                        CALL_TIMEOUT_MS, store.txn(List.of(), List.of(new Get(InstanceRecord.INSTANCES)), List.of()))
                .map(KeyValue.TxnResult::revision);
    }

    private void retry(String what, Throwable cause, Runnable attempt) {
        long delayMs = backoff.nextDelayMs();
        LOG.debug("endpoint table: cannot {} instances, next attempt in {} ms: {}", what, delayMs, cause.toString());
        loop.after(delayMs, () -> {
            if (!closed) {
                attempt.run();
            }
        });
    }

    private void ifCurrent(long number, Runnable task) {
        if (!closed && number == watchNumber && watch != null) {
            task.run();
        }
    }

    private void endWatch() {
        Watch open = watch;
        watch = null;
        if (open != null) {
            open.close();
        }
    }

    private void markCurrent() {
        currentAtNanos = loop.nanoTime();
        failure = null;
    }
}
