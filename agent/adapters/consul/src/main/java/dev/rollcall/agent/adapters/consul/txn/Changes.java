package dev.rollcall.agent.adapters.consul.txn;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.adapters.consul.KeyState;
import dev.rollcall.agent.adapters.consul.StoreKeys;
import dev.rollcall.agent.storeclient.KeyRange;
import dev.rollcall.agent.storeclient.TxnParts;
import dev.rollcall.storage.api.DeleteRangeRequest;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.RequestOp;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The net effect of a sequence of puts and deletions in the store, which refuses a transaction that changes a key twice. */
final class Changes {
    static final Comparator<ByteString> ORDER = ByteString.unsignedLexicographicalComparator();

    /** Stands for the revision of the transaction until that is known. */
    static final long PENDING = Long.MIN_VALUE;

    /** These override the deletions. */
    private final NavigableMap<ByteString, KeyValue> puts = new TreeMap<>(ORDER);

    private final Set<KeyRange> deletions = new LinkedHashSet<>();

    void apply(RequestOp op) {
        if (op.hasRequestPut()) {
            PutRequest put = op.getRequestPut();
            KeyValue.Builder pair = KeyValue.newBuilder()
                    .setKey(put.getKey())
                    .setValue(put.getValue())
                    .setLease(put.getLease())
                    .setModRevision(PENDING);
            puts.put(put.getKey(), pair.build());
        } else {
            DeleteRangeRequest deletion = op.getRequestDeleteRange();
            KeyRange range = new KeyRange(deletion.getKey(), deletion.getRangeEnd());
            within(range).clear();
            deletions.add(range);
        }
    }

    /** Returns the first key after a range. */
    static ByteString end(KeyRange range) {
        return range.end().isEmpty() ? KeyRange.after(range.start()) : range.end();
    }

    /** Returns a view of the puts in a range. */
    NavigableMap<ByteString, KeyValue> within(KeyRange range) {
        return puts.subMap(range.start(), true, end(range), false);
    }

    boolean isEmpty() {
        return puts.isEmpty() && deletions.isEmpty();
    }

    boolean puts(ByteString storeKey) {
        return puts.containsKey(storeKey);
    }

    boolean touches(ByteString storeKey) {
        return puts(storeKey) || deletions.stream().anyMatch(range -> contains(range, storeKey));
    }

    private static boolean contains(KeyRange range, ByteString storeKey) {
        return range.end().isEmpty()
                ? range.start().equals(storeKey)
                : ORDER.compare(range.start(), storeKey) <= 0 && ORDER.compare(storeKey, range.end()) < 0;
    }

    /** Returns the state of a key after the changes. */
    KeyState state(ByteString key, KeyState stored, boolean sameValue) {
        KeyValue value = part(StoreKeys.value(key), stored.value());
        KeyValue info = part(StoreKeys.info(key), stored.info());
        KeyValue lock = part(StoreKeys.lock(key), stored.lock());
        KeyValue lockDelay = part(StoreKeys.lockDelay(key), stored.lockDelay());
        return new KeyState(stored.revision(), sameValue, value, info, lock, lockDelay);
    }

    @Nullable
    KeyValue part(ByteString storeKey, @Nullable KeyValue stored) {
        return touches(storeKey) ? puts.get(storeKey) : stored;
    }

    Changes copy() {
        Changes copy = new Changes();
        copy.puts.putAll(puts);
        copy.deletions.addAll(deletions);
        return copy;
    }

    /** Returns operations with the same effect, in which a deletion leaves out the keys that are put. */
    List<RequestOp> operations() {
        List<RequestOp> ops = new ArrayList<>();
        for (KeyRange range : deletions) {
            ByteString from = range.start();
            for (ByteString kept : within(range).keySet()) {
                if (!from.equals(kept)) {
                    ops.add(TxnParts.delete(new KeyRange(from, kept)));
                }
                from = KeyRange.after(kept);
            }
            if (ORDER.compare(from, end(range)) < 0) {
                ops.add(TxnParts.delete(new KeyRange(from, range.end())));
            }
        }
        puts.forEach((key, put) -> ops.add(TxnParts.put(key, put.getValue(), put.getLease())));
        return ops;
    }
}
