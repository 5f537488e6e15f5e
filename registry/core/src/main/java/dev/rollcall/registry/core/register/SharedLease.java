package dev.rollcall.registry.core.register;

import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.Pacing;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The lease of all instances of an agent that have the same TTL. It is granted again when it is lost, and revoked when its
 * last holder leaves. Confined to its loop.
 *
 * <p>A key that no holder wants would never expire: its deletion can fail, a write can arrive late, and a restore can bring
 * it back. So an audit compares the keys of the lease with those of the holders, each minute and after such events. It also
 * finds changes that a watch has missed.
 */
final class SharedLease {
    private static final Logger LOG = LoggerFactory.getLogger(SharedLease.class);
    private static final long CALL_TIMEOUT_MS = 5_000;
    private static final long AUDIT_INTERVAL_MS = 60_000;
    private static final long DOUBT_MS = 1_000;
    /** By then, a write of a holder that has left was applied or is lost. */
    private static final long LATE_WRITE_MS = 10_000;

    private final Pool pool;
    private final EventLoop loop;
    private final int ttlSeconds;
    private final RenewedLease lease;
    private final StrayKeys strays;
    private final Set<Holder> holders = new LinkedHashSet<>();
    private Future<Void> granted = Future.succeededFuture();
    private long auditTimer = -1;
    private long auditNanos;
    private long revocableNanos;

    /** The id of the last grant, which stays when the lease is lost. */
    private long grantedId;

    private boolean storeMayDiffer;

    /** An instance or the agent itself, with keys on the lease. */
    interface Holder {
        /** Returns the keys that may be attached to the lease. */
        List<String> keys();

        /** Reads the keys again, unless exactly those that it knows to be attached to this lease are among these. */
        void compare(long lease, Set<String> attached);

        /** Returns the part of {@link KeyValue.LeaseState#digest} of the keys that it knows to be attached to this lease. */
        long digest(long lease);

        void leaseLost();
    }

    /** The leases of one agent. */
    static final class Pool {
        final LeaseWatches watches;
        private final EventLoop loop;
        private final KeyValue store;
        private final Map<Integer, SharedLease> byTtl = new HashMap<>();
        private long handoverLease;
        private boolean handingOver;

        Pool(EventLoop loop, KeyValue store) {
            this.loop = loop;
            this.store = store;
            this.watches = new LeaseWatches(loop, store);
        }

        /** Returns the lease that all keys move to while the agent stops with a {@link Handover}; otherwise 0. */
        long handoverLease() {
            return handoverLease;
        }

        boolean isHandingOver() {
            return handingOver;
        }

        /**
         * From this call on, no lease deletes a key. One that cannot move stays for its TTL, as after a crash.
         *
         * @param lease 0 if the store has granted none
         */
        void handOver(long lease) {
            handoverLease = lease;
            handingOver = true;
        }

        /** Returns the lease with this TTL, which may have to be {@linkplain #grant granted}. */
        SharedLease join(int ttlSeconds, Holder holder) {
            SharedLease lease = byTtl.computeIfAbsent(ttlSeconds, ttl -> new SharedLease(this, ttl));
            lease.holders.add(holder);
            lease.strays.keep(holder.keys());
            return lease;
        }
    }

    private SharedLease(Pool pool, int ttlSeconds) {
        this.pool = pool;
        this.loop = pool.loop;
        this.ttlSeconds = ttlSeconds;
        this.revocableNanos = loop.nanoTime();
        this.lease = new RenewedLease(loop, pool.store, this::lost, this::denied);
        this.strays = new StrayKeys(loop, pool.store, () -> pool.handingOver ? 0 : lease.id());
    }

    /** Returns the lease id, 0 before it is granted. */
    long id() {
        return lease.id();
    }

    int ttlSeconds() {
        return ttlSeconds;
    }

    long remainingSeconds() {
        return lease.remainingSeconds();
    }

    /** See {@link Holder#digest}. */
    long digest() {
        return holders.stream().mapToLong(holder -> holder.digest(lease.id())).sum();
    }

    /** Requests the lease as soon as the agent is admitted, unless another holder has done so. */
    Future<Void> grant() {
        if (granted.isComplete()) {
            Promise<Void> admitted = Promise.promise();
            Pacing.Ticket ticket =
                    pool.store.pacing().begin(new Pacing.Work(() -> loop.run(admitted::complete), delay -> {}));
            granted = admitted.future()
                    .compose(now -> lease.grant(ttlSeconds))
                    .compose(ignored -> {
                        auditWithin(AUDIT_INTERVAL_MS);
                        grantedId = lease.id();
                        return holders.isEmpty() ? lease.revoke() : pool.watches.open(this);
                    })
                    .onComplete(done -> ticket.close());
        }
        return granted;
    }

    /** Deletes the keys of a holder that are attached to the lease. Never fails: a later audit or the TTL ends them then. */
    Future<Void> leave(Holder holder) {
        holders.remove(holder);
        if (holders.isEmpty()) {
            pool.byTtl.remove(ttlSeconds, this);
            pool.watches.close(grantedId);
            if (pool.handingOver || loop.nanoTime() - revocableNanos < 0) {
                lease.detach();
            }
            return lease.revoke();
        }
        auditWithin(LATE_WRITE_MS);
        return strays.delete(holder.keys());
    }

    /** Lets the lease expire if its last holder leaves soon: other agents tell a deleted record from a lost one by its lease. */
    void outliveDeletion() {
        revocableNanos = loop.nanoTime() + CALL_TIMEOUT_MS * 1_000_000;
    }

    /** The store has refused a write, because it does not know this lease. */
    void notFound(long id) {
        if (id == lease.id()) {
            lease.detach();
            lost();
        }
    }

    /** The user of this agent has lost the permission for a key of this lease. The other keys move to a new one. */
    void denied(long id) {
        if (id != 0 && id == lease.id()) {
            lease.detach();
            pool.watches.close(id);
            LOG.warn(
                    "this agent may no longer write one of its services, which expires; the others move to a new lease");
            List.copyOf(holders).forEach(Holder::leaseLost);
        }
    }

    private void lost() {
        pool.watches.close(grantedId);
        long instances =
                holders.stream().filter(InstanceReconciler.class::isInstance).count();
        if (instances > 0) {
            LOG.warn("the lease of this agent's instances expired or was revoked, registering {} again", instances);
        }
        List.copyOf(holders).forEach(Holder::leaseLost);
    }

    /** The store may have been restored, or replaced by one that can watch a lease. */
    void auditSoon() {
        storeMayDiffer = true;
        auditWithin(DOUBT_MS);
    }

    private void auditWithin(long delayMs) {
        long dueNanos = loop.nanoTime() + delayMs * 1_000_000;
        if (auditTimer == -1 || dueNanos - auditNanos < 0) {
            loop.cancel(auditTimer);
            auditNanos = dueNanos;
            auditTimer = loop.after(delayMs, this::audit);
        }
    }

    private void audit() {
        auditTimer = -1;
        long id = lease.id();
        if (id == 0) {
            return;
        }
        if (pool.store.pacing().isUnderway()) {
            auditWithin(LATE_WRITE_MS / 2);
            return;
        }
        auditWithin(AUDIT_INTERVAL_MS);
        if (storeMayDiffer) {
            storeMayDiffer = false;
            var unused = pool.watches.open(this);
        }
        loop.timed(pool.store.leaseKeys(id))
                .compose(keys -> id == lease.id() ? compare(id, keys) : Future.succeededFuture())
                .onFailure(cause -> auditWithin(LATE_WRITE_MS / 2));
    }

    private Future<Void> compare(long id, List<String> keys) {
        Set<String> attached = new HashSet<>(keys);
        Set<String> unwanted = new LinkedHashSet<>(keys);
        for (Holder holder : List.copyOf(holders)) {
            holder.compare(id, attached);
            holder.keys().forEach(unwanted::remove);
        }
        if (!unwanted.isEmpty()) {
            auditWithin(LATE_WRITE_MS / 2);
        }
        return strays.delete(unwanted);
    }
}
