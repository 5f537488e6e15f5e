package dev.rollcall.registry.core.register;

import dev.rollcall.client.balance.Backoff;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Compare;
import dev.rollcall.registry.core.store.KeyValue.Get;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.store.KeyValue.Put;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Measures for how long an instance has not been healthy, to deregister it after a limit. The start time is stored under
 * {@code rollcall/critical/<service>/<id>}, so that a restart of the agent does not reset it. Confined to its loop.
 *
 * <p>The key has a lease of its own, much longer than the limit: it disappears if the agent never returns. After a
 * restart the instance gets at least {@link #MIN_MS} to become healthy, because its host may have restarted too.
 */
final class CriticalTimer {
    private static final String PREFIX = "rollcall/critical/";

    /** Minimum time that an instance gets in each run of the agent, in milliseconds, unless its limit is shorter. */
    static final long MIN_MS = 60_000;

    private static final long MIN_LEASE_SECONDS = 86_400;

    private final EventLoop loop;
    private final KeyValue store;
    private final long minMs;
    private final Runnable onExpired;
    private final Backoff backoff;
    private String key = "";
    private @Nullable Duration limit;
    /** Start times in ms since the epoch: as stored, and as seen by this run. */
    private long sinceMs;

    private long seenSinceMs;
    private long timer = -1;
    private long retryTimer = -1;
    private Future<Void> lastSync = Future.succeededFuture();
    private boolean closed;
    /** Whether the store has the key; null until the first answer. */
    private @Nullable Boolean stored;

    /**
     * @param minMs normally {@link #MIN_MS}
     * @param onExpired runs on the loop when the instance has not been healthy for the limit
     */
    CriticalTimer(EventLoop loop, KeyValue store, long minMs, Runnable onExpired) {
        this.loop = loop;
        this.backoff = new Backoff(1_000, 30_000, loop.random());
        this.store = store;
        this.minMs = minMs;
        this.onExpired = onExpired;
    }

    /**
     * Starts, changes or stops the time.
     *
     * @param instance service and id
     * @param newLimit null if the instance is healthy
     */
    void update(String instance, @Nullable Duration newLimit) {
        if (closed || (key.equals(PREFIX + instance) && Objects.equals(limit, newLimit))) {
            return;
        }
        if (!key.equals(PREFIX + instance)) {
            key = PREFIX + instance;
            stored = null;
        }
        if (newLimit != null && limit == null) {
            seenSinceMs = loop.currentTimeMillis();
            sinceMs = seenSinceMs;
        }
        limit = newLimit;
        schedule();
        sync();
    }

    boolean isRunning() {
        return limit != null;
    }

    /** Stops the time without a result. */
    void close() {
        closed = true;
        loop.cancel(timer);
        loop.cancel(retryTimer);
    }

    /** Stops the time for good and deletes it from the store, so that a new registration starts at zero. */
    Future<Void> remove() {
        close();
        return key.isEmpty()
                ? Future.succeededFuture()
                : lastSync.transform(ignored -> loop.timed(delete())).otherwiseEmpty();
    }

    private void schedule() {
        loop.cancel(timer);
        if (limit != null) {
            long dueMs = Math.max(sinceMs + limit.toMillis(), seenSinceMs + Math.min(minMs, limit.toMillis()));
            timer = loop.after(dueMs - loop.currentTimeMillis(), () -> {
                if (!closed && limit != null) {
                    onExpired.run();
                }
            });
        }
    }

    /** Writes or deletes the key, until the store agrees with {@link #limit}. */
    private void sync() {
        Duration running = limit;
        if (closed || !lastSync.isComplete() || Boolean.valueOf(running != null).equals(stored)) {
            return;
        }
        String written = key;
        lastSync = loop.timed(running == null ? delete() : create(running));
        lastSync.onComplete(result -> {
            if (result.succeeded()) {
                backoff.reset();
                stored = written.equals(key) ? running != null : null;
                sync();
            } else {
                loop.cancel(retryTimer);
                retryTimer = loop.after(backoff.nextDelayMs(), this::sync);
            }
        });
    }

    private Future<Void> create(Duration running) {
        return read().compose(found -> {
            if (found != null) {
                adopt(found);
                return Future.succeededFuture();
            }
            long ttlSeconds = Math.max(MIN_LEASE_SECONDS, 2 * running.toSeconds());
            return store.grant(ttlSeconds).compose(grant -> putStart(grant.leaseId()));
        });
    }

    private Future<Void> putStart(long lease) {
        return store.txn(List.of(new Compare(key, 0)), List.of(new Put(key, Long.toString(sinceMs), lease)), List.of())
                .compose(result -> result.succeeded()
                        ? Future.succeededFuture()
                        : store.revoke(lease).compose(ignored -> Future.failedFuture("the key was written meanwhile")));
    }

    /** Continues the time of an earlier run. */
    private void adopt(Pair found) {
        try {
            sinceMs = Math.min(sinceMs, Long.parseLong(found.value()));
            schedule();
        } catch (NumberFormatException damaged) {
            // The time of this run counts.
        }
    }

    private Future<Void> delete() {
        return read().compose(found -> {
            if (found == null) {
                return Future.succeededFuture();
            }
            return found.lease() != 0
                    ? store.revoke(found.lease())
                    : store.txn(List.of(), List.of(new KeyValue.Delete(key)), List.of())
                            .mapEmpty();
        });
    }

    private Future<@Nullable Pair> read() {
        return store.txn(List.of(), List.of(new Get(key)), List.of())
                .map(read -> read.found().isEmpty() ? null : read.found().get(0));
    }
}
