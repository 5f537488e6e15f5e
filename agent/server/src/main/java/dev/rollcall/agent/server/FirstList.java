package dev.rollcall.agent.server;

import dev.rollcall.agent.transport.http.StoreErrors;
import dev.rollcall.registry.core.table.TableStatus;
import dev.rollcall.storage.api.EtcdError;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Delays the first readiness of an agent until its lookups work. The table retries with a backoff, so it can get its first list
 * seconds after the store has begun to respond. An agent that cannot get one still serves etcd's API, and becomes ready. Thread-safe.
 */
final class FirstList {
    private static final long MAX_DELAY_MS = 15_000;
    /** The list usually takes milliseconds, so a probe waits this long before it fails. */
    private static final long PROBE_WAIT_MS = 2_000;

    private static final long POLL_MS = 10;

    private final Vertx vertx;
    private final TableStatus table;
    private final AtomicBoolean begun = new AtomicBoolean();
    private volatile boolean over;

    FirstList(Vertx vertx, TableStatus table) {
        this.vertx = vertx;
        this.table = table;
    }

    /** Call it after a successful read of the store. Once it has succeeded, it always does. */
    Future<Void> await() {
        if (!begun.getAndSet(true)) {
            vertx.setTimer(MAX_DELAY_MS, id -> over = true);
        }
        return poll(PROBE_WAIT_MS);
    }

    private Future<Void> poll(long remainingMs) {
        if (over || (table.ready().succeeded() && !table.isStale()) || isRefusal(table.storeError())) {
            over = true;
            return Future.succeededFuture();
        }
        long pauseMs = Math.max(POLL_MS, (PROBE_WAIT_MS - remainingMs) / 4);
        return remainingMs <= 0
                ? Future.failedFuture("this agent has not loaded the services yet")
                : vertx.timer(pauseMs).compose(due -> poll(remainingMs - pauseMs));
    }

    /** Whether the store has refused the user of this agent, and a new login cannot help. */
    static boolean isRefusal(@Nullable Throwable failure) {
        return failure != null
                && Stream.of(EtcdError.USER_EMPTY, EtcdError.PERMISSION_DENIED, EtcdError.AUTH_FAILED)
                        .anyMatch(error -> error.matches(StoreErrors.of(failure)));
    }
}
