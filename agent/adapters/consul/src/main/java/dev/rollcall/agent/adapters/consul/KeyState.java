package dev.rollcall.agent.adapters.consul;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.storeclient.TxnParts;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnResponse;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Everything that the store holds about a Consul key, at one revision. Absent parts are null.
 *
 * @param revision revision of the store
 * @param sameValue whether the value equals the one in {@link KeyOperations#compare}
 * @param value the value; without its bytes after {@link KeyOperations#compare}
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

    /** Returns the operations that read a key for {@link #of}, at a revision unless that is 0. */
    static List<RequestOp> reads(ByteString key, boolean withoutValue, boolean serializable, long revision) {
        return Stream.of(StoreKeys.VALUES, StoreKeys.INFO, StoreKeys.LOCKS, StoreKeys.LOCK_DELAYS)
                .map(part -> TxnParts.get(RangeRequest.newBuilder()
                        .setKey(part.concat(key))
                        .setKeysOnly(withoutValue && part.equals(StoreKeys.VALUES))
                        .setSerializable(serializable)
                        .setRevision(revision)))
                .toList();
    }

    static KeyState of(TxnResponse txn) {
        long revision = txn.getHeader().getRevision();
        return new KeyState(revision, txn.getSucceeded(), found(txn, 0), found(txn, 1), found(txn, 2), found(txn, 3));
    }

    private static @Nullable KeyValue found(TxnResponse response, int index) {
        List<KeyValue> pairs = response.getResponses(index).getResponseRange().getKvsList();
        return pairs.isEmpty() ? null : pairs.get(0);
    }

    /** The id of the session that holds the lock; null if there is none. */
    public @Nullable String holder() {
        return lock == null ? null : lock.getValue().toStringUtf8();
    }

    KeyInfo keyInfo() {
        return info == null || value == null ? KeyInfo.NONE : KeyInfo.decode(info.getValue());
    }

    /** How often the key was locked. */
    public long lockIndex() {
        return keyInfo().lockIndex();
    }

    /** Consul's ModifyIndex: the revision of the last write; 0 for an absent key. */
    public long modifyIndex() {
        return revisionOf(value);
    }

    /** Whether this is the ModifyIndex, and no session can have ended since, which would not have changed it. */
    public boolean isUnchangedSince(long index) {
        return value != null && modifyIndex() == index && (lock != null || lockIndex() == 0);
    }

    /** The revision of the last write of a part; 0, as in etcd's comparisons, if it is absent. */
    static long revisionOf(@Nullable KeyValue part) {
        return part == null ? 0 : part.getModRevision();
    }
}
