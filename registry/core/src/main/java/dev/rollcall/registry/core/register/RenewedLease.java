package dev.rollcall.registry.core.register;

import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValueException;
import dev.rollcall.registry.core.store.mirror.LeaseKeeper;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A lease that is renewed every third of its TTL. Holds at most one lease at a
 * time. Confined to its loop.
 */
public final class RenewedLease {
    private static final Logger LOG = LoggerFactory.getLogger(RenewedLease.class);

    private final EventLoop loop;
    private final KeyValue store;
    private final Runnable onLost;
    private final LongConsumer onDenied;
    private long id;
    private @Nullable LeaseKeeper keeper;

    /** @param onLost runs on the loop when the store reports that the lease no longer exists */
    public RenewedLease(EventLoop loop, KeyValue store, Runnable onLost) {
        this(loop, store, onLost, denied -> {});
    }

    /** @param onDenied gets a lease whose renewal the store has denied; it is lost unless this detaches it */
    RenewedLease(EventLoop loop, KeyValue store, Runnable onLost, LongConsumer onDenied) {
        this.onDenied = onDenied;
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

    long remainingSeconds() {
        return keeper == null ? 0 : keeper.remainingSeconds();
    }

    /** Requests a lease. */
    public Future<Void> grant(int ttlSeconds) {
        return store.pacing().timed(loop, store.grant(ttlSeconds)).map(grant -> {
            long granted = grant.leaseId();
            detach();
            id = granted;
            keeper = new LeaseKeeper(loop, grant.ttlSeconds(), () -> renew(granted), this::lost);
            keeper.start();
            return null;
        });
    }

    /** A lease with one key whose permission was revoked is of no use to the other keys, so it counts as lost. */
    private Future<Long> renew(long lease) {
        return store.renew(lease).recover(cause -> {
            if (!lacksPermission(cause)) {
                return Future.failedFuture(cause);
            }
            onDenied.accept(lease);
            return Future.succeededFuture(0L);
        });
    }

    /** Whether the store knows the user and denies it a key. After a failed login, another lease would not help. */
    static boolean lacksPermission(Throwable cause) {
        return cause instanceof KeyValueException refused
                && refused.isDenied()
                && String.valueOf(cause.getMessage()).endsWith("permission denied");
    }

    /** Stops renewing the lease without revoking it, and returns its id. */
    public long detach() {
        long detached = id;
        id = 0;
        if (keeper != null) {
            keeper.close();
            keeper = null;
        }
        return detached;
    }

    /** Revokes the lease and deletes its keys. Errors are ignored, because the lease then expires by TTL. */
    public Future<Void> revoke() {
        long detached = detach();
        if (detached == 0) {
            return Future.succeededFuture();
        }
        return loop.timed(store.revoke(detached)).recover(cause -> {
            LOG.debug("cannot revoke lease {}, it expires by TTL: {}", Long.toHexString(detached), cause.toString());
            return Future.succeededFuture();
        });
    }

    private void lost() {
        detach();
        onLost.run();
    }
}
