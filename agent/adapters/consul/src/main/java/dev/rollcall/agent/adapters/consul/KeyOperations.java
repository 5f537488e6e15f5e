package dev.rollcall.agent.adapters.consul;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.adapters.consul.RefusedOperation.Kind;
import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.storeclient.KeyRange;
import dev.rollcall.agent.storeclient.TxnParts;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.registry.core.store.CompareAndRetry;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.api.TxnResponse;
import io.vertx.core.Future;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Reads and writes single Consul keys. Each write reads the state of its key and then changes it in one transaction, on
 * condition that this state is still current; otherwise it starts again.
 *
 * @param authentication whether the store checks permissions
 */
public record KeyOperations(EtcdClient client, BooleanSupplier authentication) {
    /** A write starts again only if another one has changed the lock or the flags of the key, or a compared value. */
    public static final CompareAndRetry RETRY = new CompareAndRetry(
            50, () -> new RefusedOperation(Kind.BUSY, "too many concurrent changes of this key: try again"));

    /** Locks whose markers one transaction deletes; less than the default limit of operations. */
    private static final int MAX_DELETED_LOCKS = 100;

    /** The parts of a key, without the marker of its lock-delay, which outlasts the key. */
    private static final List<ByteString> PARTS = List.of(StoreKeys.VALUES, StoreKeys.INFO, StoreKeys.LOCKS);

    /**
     * @param stale whether the data of any member will do
     * @param revision 0 for the current one
     */
    public Future<KeyState> read(ByteString key, boolean stale, long revision) {
        TxnRequest.Builder txn = TxnRequest.newBuilder().addAllSuccess(KeyState.reads(key, false, stale, revision));
        return client.txn(txn.build()).map(KeyState::of);
    }

    /** Reads a key without the bytes of its value, which the store compares with the given ones. */
    public Future<KeyState> compare(ByteString key, ByteString value, boolean stale, long revision) {
        List<RequestOp> reads = KeyState.reads(key, true, stale, revision);
        TxnRequest.Builder txn = TxnRequest.newBuilder().addAllSuccess(reads).addAllFailure(reads);
        txn.addCompare(TxnParts.hasValue(StoreKeys.value(key), value));
        if (revision != 0) {
            // Comparisons see the current value only.
            txn.addCompare(TxnParts.unchangedSince(KeyRange.key(StoreKeys.value(key)), revision));
        }
        return client.txn(txn.build()).map(KeyState::of);
    }

    /** Returns whether the condition of the write was met. */
    public Future<Boolean> write(KeyWrite write) {
        return RETRY.run(() -> compare(write.key(), write.value(), false, 0).compose(state -> {
            KeyWrite.Plan plan = write.plan(state);
            TxnRequest txn = plan.txn();
            if (txn == null) {
                return requirePermission(List.of(write.key())).map(plan.result());
            }
            return client.txn(txn)
                    .map(TxnResponse::getSucceeded)
                    .recover(KeyOperations::lostLease)
                    .compose(written -> CompareAndRetry.ifWritten(written, plan.result()));
        }));
    }

    /** A write that changes nothing needs the permission too. The store checks the branch that does not run. */
    public Future<?> requirePermission(List<ByteString> keys) {
        if (!authentication.getAsBoolean() || keys.isEmpty()) {
            return Future.succeededFuture();
        }
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        keys.forEach(key -> txn.addFailure(TxnParts.delete(StoreKeys.value(key))));
        return client.txn(txn.build());
    }

    /** The session ended after the state was read: its record and its locks are gone, so that the next attempt sees it. */
    static Future<Boolean> lostLease(Throwable cause) {
        return EtcdError.LEASE_NOT_FOUND.matches(cause) ? Future.succeededFuture(false) : Future.failedFuture(cause);
    }

    /** Deletes a key together with its lock. */
    public Future<Void> delete(ByteString key) {
        return client.txn(deletion(key).build()).mapEmpty();
    }

    /** The marker is deleted only with a lock. Without one, it stands for a lock-delay that is running. */
    private static TxnRequest.Builder deletion(ByteString key) {
        TxnRequest.Builder txn = TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder()
                        .setRequestTxn(TxnRequest.newBuilder()
                                .addCompare(KeyWrite.unchanged(StoreKeys.lock(key), null))
                                .addFailure(TxnParts.delete(StoreKeys.lockDelay(key)))));
        PARTS.forEach(prefix -> txn.addSuccess(TxnParts.delete(prefix.concat(key))));
        return txn;
    }

    /** Deletes a key if it was last written at this index. Returns whether it is absent now. */
    public Future<Boolean> deleteIfUnchanged(ByteString key, long modifyIndex) {
        ByteString value = StoreKeys.value(key);
        TxnRequest.Builder txn = deletion(key)
                .addCompare(TxnParts.modifiedAt(value, modifyIndex))
                .addFailure(TxnParts.get(RangeRequest.newBuilder().setKey(value).setCountOnly(true)));
        return client.txn(txn.build())
                .map(response -> response.getSucceeded()
                        || response.getResponses(0).getResponseRange().getCount() == 0);
    }

    /** Deletes all keys with a prefix together with their locks. */
    public Future<Void> deleteAll(ByteString prefix) {
        return RETRY.run(() -> deletionOfAll(prefix)
                        .compose(client::txn)
                        .compose(deleted -> CompareAndRetry.ifWritten(deleted.getSucceeded(), deleted)))
                .mapEmpty();
    }

    /** Reads the locks with a prefix, and returns the transaction that deletes all keys with it. */
    public Future<TxnRequest> deletionOfAll(ByteString prefix) {
        KeyRange range = KeyRange.prefix(StoreKeys.lock(prefix));
        RangeRequest.Builder request = range.request().setKeysOnly(true).setLimit(MAX_DELETED_LOCKS);
        return client.call(EtcdMethod.RANGE, request.build(), RangeResponse.parser())
                .map(locks -> deletionOfAll(prefix, locks).build());
    }

    /** Deletes the markers of these locks, unless there is a newer lock. With too many locks, deletes all markers. */
    private static TxnRequest.Builder deletionOfAll(ByteString prefix, RangeResponse locks) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        PARTS.forEach(part -> txn.addSuccess(TxnParts.delete(KeyRange.prefix(part.concat(prefix)))));
        if (locks.getMore()) {
            return txn.addSuccess(TxnParts.delete(KeyRange.prefix(StoreKeys.lockDelay(prefix))));
        }
        locks.getKvsList()
                .forEach(lock -> txn.addSuccess(
                        TxnParts.delete(StoreKeys.lockDelay(StoreKeys.strip(StoreKeys.LOCKS, lock.getKey())))));
        KeyRange range = KeyRange.prefix(StoreKeys.lock(prefix));
        return txn.addCompare(TxnParts.unchangedSince(range, locks.getHeader().getRevision()));
    }
}
