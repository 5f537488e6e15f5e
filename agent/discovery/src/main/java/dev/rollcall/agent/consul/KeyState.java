package dev.rollcall.agent.consul;

import com.google.protobuf.ByteString;
import dev.rollcall.storage.api.Compare;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.api.TxnResponse;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Everything that the store holds about a Consul key, at one revision. Absent parts are null.
 *
 * @param revision revision of the store
 * @param sameValue whether the value equals the one in {@link #requestForWrite}
 * @param value the value; without its bytes after {@link #requestForWrite}
 * @param info its {@link KeyInfo}
 * @param lock the id of the session that holds the lock
 * @param lockDelay the marker that prevents other sessions from locking the key
 */
public record KeyState(
        long revision,
        boolean sameValue,
        @Nullable KeyValue value,
        @Nullable KeyValue info,
        @Nullable KeyValue lock,
        @Nullable KeyValue lockDelay) {

    /** Returns the request that reads a key. */
    static TxnRequest request(ByteString key, boolean serializable) {
        return TxnRequest.newBuilder()
                .addAllSuccess(reads(key, false, serializable))
                .build();
    }

    /** Returns the request that reads a key before a write. It compares the value in the store, instead of reading it. */
    static TxnRequest requestForWrite(ByteString key, ByteString value) {
        List<RequestOp> reads = reads(key, true, false);
        return TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(StoreKeys.value(key))
                        .setTarget(Compare.CompareTarget.VALUE)
                        .setResult(Compare.CompareResult.EQUAL)
                        .setValue(value))
                .addAllSuccess(reads)
                .addAllFailure(reads)
                .build();
    }

    private static List<RequestOp> reads(ByteString key, boolean withoutValue, boolean serializable) {
        return List.of(
                read(StoreKeys.value(key), withoutValue, serializable),
                read(StoreKeys.info(key), false, serializable),
                read(StoreKeys.lock(key), false, serializable),
                read(StoreKeys.lockDelay(key), false, serializable));
    }

    private static RequestOp read(ByteString storeKey, boolean keysOnly, boolean serializable) {
        return RequestOp.newBuilder()
                .setRequestRange(RangeRequest.newBuilder()
                        .setKey(storeKey)
                        .setKeysOnly(keysOnly)
                        .setSerializable(serializable))
                .build();
    }

    static KeyState of(TxnResponse response) {
        return new KeyState(
                response.getHeader().getRevision(),
                response.getSucceeded(),
                found(response, 0),
                found(response, 1),
                found(response, 2),
                found(response, 3));
    }

    private static @Nullable KeyValue found(TxnResponse response, int index) {
        List<KeyValue> pairs = response.getResponses(index).getResponseRange().getKvsList();
        return pairs.isEmpty() ? null : pairs.get(0);
    }

    /** The id of the session that holds the lock; null if there is none. */
    @Nullable
    String holder() {
        return lock == null ? null : lock.getValue().toStringUtf8();
    }

    KeyInfo keyInfo() {
        return info == null || value == null ? KeyInfo.NONE : KeyInfo.decode(info.getValue());
    }

    /** Consul's ModifyIndex: the revision of the last write; 0 for an absent key. */
    long modifyIndex() {
        return revisionOf(value);
    }

    /** Whether this is the ModifyIndex, and no session can have ended since, which would not have changed it. */
    public boolean isUnchangedSince(long index) {
        return value != null
                && modifyIndex() == index
                && (lock != null || keyInfo().lockIndex() == 0);
    }

    /** The revision of the last write of a part; 0, as in etcd's comparisons, if it is absent. */
    static long revisionOf(@Nullable KeyValue part) {
        return part == null ? 0 : part.getModRevision();
    }
}
