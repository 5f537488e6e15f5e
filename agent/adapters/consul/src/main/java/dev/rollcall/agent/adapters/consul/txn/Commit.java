package dev.rollcall.agent.adapters.consul.txn;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.storeclient.KeyRange;
import dev.rollcall.agent.storeclient.TxnParts;
import dev.rollcall.storage.api.Compare;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Builds the transaction that writes on condition that what was read is still current.
 *
 * <p>A store takes 128 comparisons and 128 operations by default, and a Consul key has four parts. Operations fit if they
 * are nested, for which the comparisons have to leave room. One comparison can show that no key of a range was written. A
 * deletion leaves no trace, so each key that has to remain needs its own.
 */
final class Commit {
    private static final int STORE_OPS = 128;
    private static final Comparator<KeyRange> ORDER =
            Comparator.comparing(KeyRange::start, Changes.ORDER).thenComparing(KeyRange::end, Changes.ORDER);
    /** With fewer nested transactions, each could be larger, but together they would hold less. */
    private static final int MIN_WIDTH = 32;

    private final long revision;
    private final Map<ByteString, Compare> present = new LinkedHashMap<>();
    /** By the prefix of their part, because users may lack the permission for the keys between two parts. */
    private final Map<ByteString, Set<KeyRange>> unwritten = new HashMap<>();

    /** @param revision revision at which the keys were read */
    Commit(long revision) {
        this.revision = revision;
    }

    /** Requires that a key is neither written nor deleted. */
    void unchanged(KeyValue stored) {
        present.put(stored.getKey(), TxnParts.modifiedAt(stored.getKey(), stored.getModRevision()));
    }

    /** Requires that a key exists under a lease. */
    void hasLease(ByteString storeKey, long lease) {
        present.put(storeKey, TxnParts.hasLease(storeKey, lease));
    }

    /** Requires that a key exists. */
    void exists(ByteString storeKey) {
        Compare.Builder created = TxnParts.createdAt(storeKey, 0).toBuilder().setResult(Compare.CompareResult.GREATER);
        present.putIfAbsent(storeKey, created.build());
    }

    /** Requires that no key of a range is written. It may be deleted. */
    void unwritten(KeyRange range) {
        Set<KeyRange> ranges = unwritten.computeIfAbsent(partOf(range.start()), part -> new TreeSet<>(ORDER));
        ranges.add(range);
    }

    /** Returns the prefix of a part, which ends with the second slash. */
    private static ByteString partOf(ByteString storeKey) {
        int length = 0;
        for (int slashes = 0; slashes < 2; length++) {
            slashes += storeKey.byteAt(length) == '/' ? 1 : 0;
        }
        return storeKey.substring(0, length);
    }

    /**
     * Returns the transaction. If it cannot be made to fit, it is left to the store, whose limit may be higher.
     *
     * @param reads run before the writes, if there is room for them
     */
    TxnRequest build(List<RequestOp> reads, List<RequestOp> writes) {
        List<RequestOp> all = Stream.concat(reads.stream(), writes.stream()).toList();
        for (int ranges = STORE_OPS - present.size(); ranges >= 0; ranges -= 1 + ranges / 4) {
            List<Compare> compares = compares(ranges);
            TxnRequest.Builder txn = TxnRequest.newBuilder().addAllCompare(compares);
            if (all.size() <= STORE_OPS) {
                return txn.addAllSuccess(all).build();
            }
            int width = Math.max(MIN_WIDTH, compares.size());
            if (all.size() <= width * (STORE_OPS - width)) {
                for (List<RequestOp> group : groups(all, STORE_OPS - width)) {
                    txn.addSuccessBuilder().getRequestTxnBuilder().addAllSuccess(group);
                }
                return txn.build();
            }
        }
        if (!reads.isEmpty()) {
            return build(List.of(), writes);
        }
        return TxnRequest.newBuilder()
                .addAllCompare(compares(STORE_OPS - present.size()))
                .addAllSuccess(writes)
                .build();
    }

    /** Joins as few neighbouring ranges as possible, because a write between them makes the transaction start again. */
    private List<Compare> compares(int maxRanges) {
        int size = 1;
        while (rangeCount(size) > Math.max(maxRanges, unwritten.size())) {
            size++;
        }
        List<Compare> compares = new ArrayList<>(present.values());
        for (Set<KeyRange> part : unwritten.values()) {
            for (List<KeyRange> group : groups(List.copyOf(part), size)) {
                KeyRange first = group.get(0);
                ByteString end =
                        Collections.max(group.stream().map(Changes::end).toList(), Changes.ORDER);
                KeyRange joined = group.size() == 1 ? first : new KeyRange(first.start(), end);
                compares.add(TxnParts.unchangedSince(joined, revision));
            }
        }
        return compares;
    }

    private int rangeCount(int groupSize) {
        return unwritten.values().stream()
                .mapToInt(part -> (part.size() + groupSize - 1) / groupSize)
                .sum();
    }

    static <T> List<List<T>> groups(List<T> all, int size) {
        List<List<T>> groups = new ArrayList<>();
        for (int from = 0; from < all.size(); from += size) {
            groups.add(all.subList(from, Math.min(all.size(), from + size)));
        }
        return groups;
    }
}
