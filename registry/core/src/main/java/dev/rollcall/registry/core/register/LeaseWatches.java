package dev.rollcall.registry.core.register;

import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.core.store.KeyValue.LeaseState;
import dev.rollcall.registry.core.store.KeyValueException;
import dev.rollcall.registry.core.store.mirror.KeyMirror;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Follows the keys of an agent's instances with one watch for each lease, so that a reconnect costs the store the same for any number
 * of instances. Confined to its loop.
 *
 * <p>Before each watch, the digest of the lease is compared with the keys as their holders know them. Only a difference makes the
 * instances read their keys. An instance has watches of its own while it is on no watched lease: before its first write, in a
 * conflict, or if the store is etcd.
 */
final class LeaseWatches {
    private final EventLoop loop;
    private final KeyValue store;
    private final Map<Long, Watched> byLease = new HashMap<>();
    private final Map<String, InstanceKeys> byKey = new LinkedHashMap<>();

    LeaseWatches(EventLoop loop, KeyValue store) {
        this.loop = loop;
        this.store = store;
    }

    /** Watches a lease, unless that is done. Completes after the first response or error of the store, and never fails. */
    Future<Void> open(SharedLease lease) {
        Watched watched = byLease.get(lease.id());
        if (watched == null) {
            watched = new Watched(lease);
            byLease.put(watched.id, watched);
            watched.mirror.start();
        }
        return watched.decided.future();
    }

    /** Ends the watch of a lease. Its instances watch their own keys again. */
    void close(long leaseId) {
        Watched watched = byLease.remove(leaseId);
        if (watched != null) {
            watched.mirror.close();
            watched.refreshInstances();
            watched.decided.tryComplete();
        }
    }

    /** Passes the changes of an instance's keys to it from now on, unless another one with the same id still gets them. */
    void subscribe(InstanceKeys keys) {
        byKey.putIfAbsent(keys.instance().key(), keys);
        byKey.putIfAbsent(keys.endpoint().key(), keys);
    }

    void unsubscribe(InstanceKeys keys) {
        byKey.remove(keys.instance().key(), keys);
        byKey.remove(keys.endpoint().key(), keys);
    }

    /** Whether an instance that knows its keys on this lease as of this revision will learn of all later changes. */
    boolean covers(InstanceKeys keys, long leaseId, long revision) {
        Watched watched = byLease.get(leaseId);
        return watched != null
                && revision >= watched.verifiedRevision
                && byKey.get(keys.instance().key()) == keys;
    }

    private final class Watched implements KeyMirror.Listener {
        private final SharedLease lease;
        private final long id;
        private final KeyMirror mirror;
        private final Promise<Void> decided = Promise.promise();
        private volatile LeaseState latest = new LeaseState(0, 0, 0);

        /** The revision after which the last watch began. */
        private long verifiedRevision = Long.MAX_VALUE;

        private long storeId;

        Watched(SharedLease lease) {
            this.lease = lease;
            this.id = lease.id();
            this.mirror = KeyMirror.ofLease(loop, store, id, this, state -> latest = state, this::verify);
        }

        private void verify(long revision) {
            LeaseState state = latest;
            boolean sameStore = storeId == 0 || storeId == state.storeId();
            storeId = state.storeId();
            verifiedRevision = revision;
            if (!sameStore || state.revision() != revision || state.digest() != lease.digest()) {
                refreshInstances();
                lease.auditSoon();
            }
            decided.tryComplete();
        }

        private void refreshInstances() {
            List.copyOf(byKey.values()).forEach(keys -> keys.refreshIfWatchedBy(id));
        }

        @Override
        public void changed(long revision, List<Change> changes) {
            Map<InstanceKeys, List<Change>> byInstance = new LinkedHashMap<>();
            for (Change change : changes) {
                InstanceKeys keys = byKey.get(change.pair().key());
                if (keys != null) {
                    byInstance.computeIfAbsent(keys, first -> new ArrayList<>()).add(change);
                }
            }
            byInstance.forEach((keys, own) -> keys.changedOnLease(revision, own));
        }

        @Override
        public void failed(Throwable cause) {
            if (cause instanceof KeyValueException refused && refused.isUnimplemented()) {
                close(id);
            }
            decided.tryComplete();
        }
    }
}
