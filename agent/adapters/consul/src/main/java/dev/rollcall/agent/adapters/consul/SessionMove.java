package dev.rollcall.agent.adapters.consul;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.storeclient.TxnParts;
import dev.rollcall.storage.api.LeaseGrantResponse;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;

/**
 * Moves a session with its locks to new leases, because the TTL of a lease cannot change. The old leases expire by themselves.
 *
 * <p>The record moves first. No lock is acquired under an old lease after that, so the keys that are listed then are complete.
 */
record SessionMove(EtcdClient client, Session session) {
    /** Less than the default limit of operations. */
    private static final int KEYS_PER_TXN = 100;

    private static final ByteString OWN_KEYS = ByteString.copyFromUtf8("consul/kv");

    /** Returns the session with its new leases. Fails if it has ended or moved. */
    Future<Session> to(long ttlSeconds) {
        long delaySeconds = Sessions.seconds(Duration.ofNanos(session.lockDelayNanos()));
        return grant(ttlSeconds)
                .compose(lease -> (session.lockDelayLease() == 0
                                ? Future.succeededFuture(0L)
                                : grant(ttlSeconds + delaySeconds))
                        .map(delayLease -> new Session(
                                session.id(), lease, session.createIndex(), session.definition(), delayLease)))
                .compose(moved -> moveRecord(moved)
                        .compose(done -> moveKeys(session.lockDelayLease(), moved.lockDelayLease()))
                        .compose(done -> moveKeys(session.lease(), moved.lease()))
                        .map(moved));
    }

    private Future<Long> grant(long ttlSeconds) {
        return client.grant(ttlSeconds).map(LeaseGrantResponse::getID);
    }

    private Future<Void> moveRecord(Session moved) {
        ByteString key = StoreKeys.session(session.id());
        RequestOp put = TxnParts.put(key, moved.encode(), moved.lease());
        return client.txn(TxnParts.when(TxnParts.hasLease(key, session.lease()), put)
                        .build())
                .compose(result -> result.getSucceeded()
                        ? Future.succeededFuture()
                        : Future.failedFuture("the session has ended or moved"));
    }

    /** A record can name any lease, so only keys of Consul's API are moved. */
    private Future<Void> moveKeys(long from, long to) {
        return from == 0
                ? Future.succeededFuture()
                : client.timeToLive(from, true)
                        .compose(lease -> move(
                                lease.getKeysList().stream()
                                        .filter(key -> key.startsWith(OWN_KEYS))
                                        .toList(),
                                from,
                                to));
    }

    private Future<Void> move(List<ByteString> keys, long from, long to) {
        if (keys.isEmpty()) {
            return Future.succeededFuture();
        }
        int count = Math.min(KEYS_PER_TXN, keys.size());
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (ByteString key : keys.subList(0, count)) {
            RequestOp.Builder put = RequestOp.newBuilder();
            put.getRequestPutBuilder().setKey(key).setIgnoreValue(true).setLease(to);
            txn.addSuccessBuilder().setRequestTxn(TxnParts.when(TxnParts.hasLease(key, from), put.build()));
        }
        return client.txn(txn.build()).compose(moved -> move(keys.subList(count, keys.size()), from, to));
    }
}
