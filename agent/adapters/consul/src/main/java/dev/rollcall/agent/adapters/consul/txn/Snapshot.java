package dev.rollcall.agent.adapters.consul.txn;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.adapters.consul.KeyState;
import dev.rollcall.agent.adapters.consul.Session;
import dev.rollcall.storage.api.TxnRequest;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/** What a transaction has read from the store, before it evaluates its operations. Holds no stored values. */
final class Snapshot {
    final long revision;
    final Map<ByteString, KeyState> keys = new ConcurrentHashMap<>();
    /** For each key, the value that {@link KeyState#sameValue} refers to. */
    final Map<ByteString, ByteString> comparedValues;
    /** Those sessions of lock operations that exist. */
    final Map<String, Session> sessions = new ConcurrentHashMap<>();
    /** For each prefix that is deleted, the transaction that would do so. */
    final Map<ByteString, TxnRequest> treeDeletions = new ConcurrentHashMap<>();

    Snapshot(long revision, Map<ByteString, ByteString> comparedValues) {
        this.revision = revision;
        this.comparedValues = comparedValues;
    }

    KeyState key(ByteString key) {
        return Objects.requireNonNull(keys.get(key));
    }

    /** Whether a key is known to have this value. */
    boolean hasValue(ByteString key, ByteString value) {
        return key(key).sameValue() && value.equals(comparedValues.get(key));
    }
}
