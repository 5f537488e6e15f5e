package dev.rollcall.agent.adapters.consul;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.storeclient.TxnParts;
import dev.rollcall.storage.api.LeaseTimeToLiveResponse;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;

/** Ends a session before its lease expires, and begins the lock-delay of its locks. */
record SessionEnd(EtcdClient client, Session session) {
    /** Markers in one transaction; less than the default limit of operations. */
    private static final int MARKERS_PER_TXN = 100;

    /** Releases the locks of the session or deletes their keys. Succeeds if the session has ended already. */
    Future<Void> run() {
        long delayLease = session.lockDelayLease();
        Future<Void> marked = delayLocks(session.lease(), StoreKeys.LOCKS);
        if (delayLease == 0) {
            return marked.compose(done -> revoke(session.lease()));
        }
        // Markers that cannot be moved prevent new locks until their lease expires. The second pass moves those of
        // locks that the session has acquired during the first.
        return marked.otherwiseEmpty()
                .compose(done -> revoke(session.lease()))
                .compose(revoked -> delayLocks(delayLease, StoreKeys.LOCK_DELAYS)
                        .compose(done -> revokeMarkers(delayLease))
                        .otherwiseEmpty());
    }

    /** Any writer of sessions can name any lease in a record, for example one of instances that the user of this agent may delete. */
    private Future<Void> revokeMarkers(long lease) {
        return hasOnlyMarkers(lease).compose(own -> own ? revoke(lease) : Future.succeededFuture());
    }

    Future<Boolean> hasOnlyMarkers(long lease) {
        return keys(lease).map(keys -> keys.stream().allMatch(key -> key.startsWith(StoreKeys.LOCK_DELAYS)));
    }

    private Future<List<ByteString>> keys(long lease) {
        return client.timeToLive(lease, true).map(LeaseTimeToLiveResponse::getKeysList);
    }

    private Future<Void> revoke(long lease) {
        return client.revoke(lease).map(true).recover(KeyOperations::lostLease).mapEmpty();
    }

    /**
     * Writes markers under a lease that expires after the lock-delay.
     *
     * @param holder a lease of the session
     * @param prefix selects its keys that name the locks
     */
    private Future<Void> delayLocks(long holder, ByteString prefix) {
        if (session.lockDelayNanos() == 0) {
            return Future.succeededFuture();
        }
        return keys(holder).compose(keys -> {
            List<ByteString> locked = keys.stream()
                    .filter(key -> key.startsWith(prefix))
                    .map(key -> StoreKeys.strip(prefix, key))
                    .toList();
            return locked.isEmpty()
                    ? Future.succeededFuture()
                    : client.grant(Sessions.seconds(Duration.ofNanos(session.lockDelayNanos())))
                            .compose(granted -> mark(prefix, locked, granted.getID()));
        });
    }

    private Future<Void> mark(ByteString prefix, List<ByteString> locked, long lease) {
        if (locked.isEmpty()) {
            return Future.succeededFuture();
        }
        int count = Math.min(MARKERS_PER_TXN, locked.size());
        ByteString id = ByteString.copyFromUtf8(session.id());
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (ByteString key : locked.subList(0, count)) {
            // A transaction of its own, because the lock may have been released meanwhile.
            RequestOp put = TxnParts.put(StoreKeys.lockDelay(key), id, lease);
            txn.addSuccessBuilder().setRequestTxn(TxnParts.when(TxnParts.hasValue(prefix.concat(key), id), put));
        }
        return client.txn(txn.build()).compose(marked -> mark(prefix, locked.subList(count, locked.size()), lease));
    }
}
