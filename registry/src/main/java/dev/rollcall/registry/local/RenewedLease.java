package dev.rollcall.registry.local;

import dev.rollcall.registry.loop.EventLoopExecutor;
import dev.rollcall.registry.port.KeyValue;
import io.vertx.core.Future;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A lease, for example of the keys of one instance, renewed every third of its TTL. Holds at most one lease at a
 * time. Confined to its loop.
 */
public final class RenewedLease {
    private static final Logger LOG = LoggerFactory.getLogger(RenewedLease.class);
    private static final long CALL_TIMEOUT_MS = 5_000;

    private final EventLoopExecutor loop;
    private final KeyValue store;
    private final Runnable onLost;
    private long id;
    private boolean inUse;
    private int requestedSeconds;
    private long grantedSeconds;
    private long deadlineNanos;
    private long timer = -1;

    /** @param onLost runs on the loop when the store reports that the lease no longer exists */
    public RenewedLease(EventLoopExecutor loop, KeyValue store, Runnable onLost) {
        this.loop = loop;
        this.store = store;
        this.onLost = onLost;
    }

    /** Returns the lease id, 0 for none. */
    public long id() {
        return id;
    }

    public boolean isHeld() {
        return id != 0;
    }

    /** Whether keys are attached to the lease. */
    boolean inUse() {
        return inUse;
    }

    void markInUse() {
        inUse = true;
    }

    long remainingSeconds() {
        return isHeld() ? Math.max(0, TimeUnit.NANOSECONDS.toSeconds(deadlineNanos - loop.nanoTime())) : 0;
    }

    /** Returns the TTL in the last request; the store may have granted a longer one. */
    int requestedSeconds() {
        return requestedSeconds;
    }

    /** Requests a lease. */
    public Future<Void> grant(int ttlSeconds) {
        requestedSeconds = ttlSeconds;
        long requestedNanos = loop.nanoTime();
        return loop.withTimeout(CALL_TIMEOUT_MS, store.grant(ttlSeconds)).map(grant -> {
            id = grant.leaseId();
            grantedSeconds = grant.ttlSeconds();
            extend(requestedNanos, grantedSeconds);
            scheduleRenewal(grantedSeconds * 1_000 / 3);
            return null;
        });
    }

    /**
     * Stops renewing the lease without revoking it, because its keys are about to move to another lease. Returns its
     * id.
     */
    long detach() {
        long detached = id;
        id = 0;
        inUse = false;
        loop.cancel(timer);
        return detached;
    }

    /** Revokes the lease and deletes its keys. Errors are ignored, because the lease then expires by TTL. */
    public Future<Void> revoke() {
        return revoke(detach());
    }

    /** Revokes a detached lease. */
    Future<Void> revoke(long detached) {
        if (detached == 0) {
            return Future.succeededFuture();
        }
        return loop.withTimeout(CALL_TIMEOUT_MS, store.revoke(detached)).recover(cause -> {
            LOG.debug("cannot revoke lease {}, it expires by TTL: {}", Long.toHexString(detached), cause.toString());
            return Future.succeededFuture();
        });
    }

    private void scheduleRenewal(long delayMs) {
        // Jitter, so that agents that started together do not renew at the same time.
        long jitterMs = loop.random().nextLong(delayMs / 8 + 1);
        timer = loop.after(delayMs - jitterMs, this::renew);
    }

    private void renew() {
        long renewed = id;
        if (renewed == 0) {
            return;
        }
        long requestedNanos = loop.nanoTime();
        long renewalIntervalMs = grantedSeconds * 1_000 / 3;
        loop.withTimeout(Math.min(CALL_TIMEOUT_MS, renewalIntervalMs), store.renew(renewed))
                .onComplete(result -> {
                    if (renewed != id) {
                        return;
                    }
                    if (result.failed()) {
                        LOG.debug(
                                "cannot renew lease {}: {}",
                                Long.toHexString(renewed),
                                result.cause().toString());
                        scheduleRenewal(renewalIntervalMs / 4);
                    } else if (result.result() <= 0) {
                        detach();
                        onLost.run();
                    } else {
                        extend(requestedNanos, result.result());
                        scheduleRenewal(renewalIntervalMs);
                    }
                });
    }

    private void extend(long fromNanos, long seconds) {
        deadlineNanos = fromNanos + TimeUnit.SECONDS.toNanos(seconds);
    }
}
