package dev.rollcall.storage.mvcc;

import com.google.protobuf.ByteString;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeRequest.SortOrder;
import dev.rollcall.storage.api.RangeRequest.SortTarget;
import dev.rollcall.storage.api.RangeResponse;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads a range at a pinned revision. Revisions are filtered, sorted and then limited; the count ignores filter and
 * limit. Source: etcd v3.6, {@code server/etcdserver/txn/range.go}. Each instance runs once.
 */
final class RangeQuery {
    private static final Comparator<KeyValue> BY_VALUE =
            Comparator.comparing(KeyValue::getValue, ByteString.unsignedLexicographicalComparator());

    /** A page has no further key after this size: small values can be followed by large ones. */
    private static final int PAGE_BYTES = 512 << 10;

    private final KvContent store;
    private final RangeRequest request;
    private final @Nullable LightReadLimit light;
    private final ResponseSizeCheck sizeCheck;
    private final boolean sorted;
    private final boolean byValue;
    private final long collectLimit;
    private boolean page;

    /** Keys in the range so far. */
    private long count;

    /** Keys that have passed the filter so far. Counting ends one above {@link #collectLimit}. */
    private long matched;

    /** A key as of the revision that is read. */
    record Match(IndexedKey key, Revision revision) {
        int fieldBytes(boolean keysOnly) {
            return KeyValues.fieldBytes(key, revision, keysOnly);
        }

        KeyValue message(byte[] value) {
            return KeyValues.of(revision.row(key.bytes(), value));
        }
    }

    /** @param light limits of a response that must not block; null if it may */
    RangeQuery(KvContent store, RangeRequest request, @Nullable LightReadLimit light, ResponseSizeCheck sizeCheck) {
        this.store = store;
        this.request = request;
        this.light = light;
        this.sizeCheck = sizeCheck;
        // Keys are already in ascending order. Any other sort target without an order sorts ascending.
        boolean byKey = request.getSortTarget() == SortTarget.KEY;
        sorted = !byKey || request.getSortOrder() == SortOrder.DESCEND;
        byValue = request.getSortTarget() == SortTarget.VALUE;
        collectLimit = collectLimit();
    }

    /** Stops at the limit, or after {@link #PAGE_BYTES}. The count then does not cover the whole range. */
    RangeQuery page() {
        page = true;
        return this;
    }

    /**
     * Builds the response. Returns null if it exceeds the limits of a light read, or if a needed value was compacted
     * meanwhile. Blocks on disk reads unless the read is light.
     *
     * @param newest revision to read if the request names none; it need not be published yet
     */
    RangeResponse.@Nullable Builder build(long newest) {
        long endRow = RevisionLog.firstRow((request.getRevision() > 0 ? request.getRevision() : newest) + 1);
        Iterable<IndexedKey> keys = keys();
        if (light != null && !page && !light.tryAddKeys(keys)) {
            return null;
        }
        List<KeyValue> kvs = sorted && !byValue ? sortAndRead(keys, endRow) : readInKeyOrder(keys, endRow);
        if (kvs == null) {
            return null;
        }
        return RangeResponse.newBuilder()
                .setCount(count)
                .setMore(page ? matched > kvs.size() : exceedsLimit())
                .addAllKvs(byValue ? sortByValue(kvs) : kvs);
    }

    private Iterable<IndexedKey> keys() {
        return store.index.in(KeyInterval.of(request.getKey(), request.getRangeEnd()));
    }

    /** Counts the next key of the range, and returns its revision if it is one of those to collect. */
    private @Nullable Revision visit(IndexedKey key, long endRow) {
        boolean onlyCounted = request.getCountOnly() || matched > collectLimit;
        if (onlyCounted && key.endsWithPutBelow(endRow)) {
            count++;
            return null;
        }
        Revision revision = store.log.liveBefore(key, endRow);
        if (revision == null) {
            return null;
        }
        count++;
        return !onlyCounted && matches(revision) && ++matched <= collectLimit ? revision : null;
    }

    private boolean exceedsLimit() {
        return request.getLimit() > 0 && matched > request.getLimit();
    }

    /**
     * The keys of a response, without their values.
     *
     * @param matches in the order of the response; valid while their revision is pinned
     * @param bytes their encoded size
     * @param listed number of revisions that are kept in a list, because the index has another order
     */
    record Selection(Iterable<Match> matches, boolean keysOnly, long bytes, int listed, long count, boolean more) {}

    /** Selects the keys as they were below a row, whose revision must be pinned. Only a sort by value reads the disk. */
    Selection select(long endRow) {
        Iterable<IndexedKey> keys = keys();
        boolean keysOnly = request.getKeysOnly();
        if (sorted) {
            long[] rows = collectRows(keys, endRow);
            sizeCheck.add((long) rows.length * (byValue ? RowOrder.VALUE_KEY_BYTES : Integer.BYTES));
            long[] first = sortAndLimit(rows);
            Supplier<Stream<Match>> listed =
                    () -> Arrays.stream(first).mapToObj(row -> Objects.requireNonNull(find(row)));
            long bytes =
                    listed.get().mapToLong(match -> match.fieldBytes(keysOnly)).sum();
            return new Selection(() -> listed.get().iterator(), keysOnly, bytes, first.length, count, exceedsLimit());
        }
        long bytes = 0;
        for (IndexedKey key : keys) {
            Revision revision = visit(key, endRow);
            bytes += revision == null ? 0 : KeyValues.fieldBytes(key, revision, keysOnly);
        }
        return new Selection(() -> new Matches(keys.iterator(), endRow), keysOnly, bytes, 0, count, exceedsLimit());
    }

    /** Finds the keys that {@link #select} has counted once more. */
    private final class Matches implements Iterator<Match> {
        private final Iterator<IndexedKey> keys;
        private final long endRow;
        private long remaining = Math.min(matched, collectLimit);

        Matches(Iterator<IndexedKey> keys, long endRow) {
            this.keys = keys;
            this.endRow = endRow;
        }

        @Override
        public boolean hasNext() {
            return remaining > 0;
        }

        @Override
        public Match next() {
            remaining--;
            while (true) {
                IndexedKey key = keys.next();
                Revision revision = store.log.liveBefore(key, endRow);
                if (revision != null && matches(revision)) {
                    return new Match(key, revision);
                }
            }
        }
    }

    private long[] collectRows(Iterable<IndexedKey> keys, long endRow) {
        LongStream.Builder rows = LongStream.builder();
        for (IndexedKey key : keys) {
            Revision revision = visit(key, endRow);
            if (revision != null) {
                rows.add(revision.rowId());
            }
        }
        return rows.build().toArray();
    }

    /** Returns null if the row was compacted. */
    private @Nullable Match find(long rowId) {
        Revision revision = store.log.find(rowId);
        IndexedKey key = revision == null ? null : store.keyOf(revision);
        return revision == null || key == null ? null : new Match(key, revision);
    }

    /** @param rows in the order of their keys. For a sort by value, their revision must be pinned */
    private long[] sortAndLimit(long[] rows) {
        if (byValue) {
            RowOrder.sortByValue(
                    rows,
                    row -> store.values.getPinned(Objects.requireNonNull(store.log.find(row)), false),
                    descending());
        } else {
            long[] ranks = new long[rows.length];
            Arrays.setAll(ranks, i -> descending() ? -rank(rows[i], i) : rank(rows[i], i));
            RowOrder.sort(rows, 0, ranks);
        }
        return exceedsLimit() ? Arrays.copyOf(rows, (int) request.getLimit()) : rows;
    }

    private long rank(long rowId, int position) {
        SortTarget target = request.getSortTarget();
        if (target != SortTarget.VERSION && target != SortTarget.CREATE) {
            return target == SortTarget.MOD ? RevisionLog.revisionOf(rowId) : position;
        }
        Revision revision = store.log.find(rowId);
        if (revision == null) {
            return 0; // the caller discards a result whose revision is compacted
        }
        return target == SortTarget.VERSION ? revision.version() : revision.createRevision();
    }

    /** Number of matching revisions to collect, in key order. */
    private long collectLimit() {
        long limit = request.getLimit();
        if (limit <= 0 || limit == Long.MAX_VALUE) {
            return Long.MAX_VALUE;
        }
        if (!sorted) {
            return limit;
        }
        // As in etcd: a sort target without an order sorts only the first keys, one more than the limit.
        return request.getSortOrder() == SortOrder.NONE && !filtered() ? limit + 1 : Long.MAX_VALUE;
    }

    private boolean filtered() {
        return request.getMaxModRevision() != 0
                || request.getMinModRevision() != 0
                || request.getMaxCreateRevision() != 0
                || request.getMinCreateRevision() != 0;
    }

    private boolean matches(Revision revision) {
        return (request.getMaxModRevision() == 0 || revision.main() <= request.getMaxModRevision())
                && (request.getMinModRevision() == 0 || revision.main() >= request.getMinModRevision())
                && (request.getMaxCreateRevision() == 0 || revision.createRevision() <= request.getMaxCreateRevision())
                && (request.getMinCreateRevision() == 0 || revision.createRevision() >= request.getMinCreateRevision());
    }

    /** Sorts and limits the revisions before it reads any value. */
    private @Nullable List<KeyValue> sortAndRead(Iterable<IndexedKey> keys, long endRow) {
        List<KeyValue> kvs = new ArrayList<>();
        for (long row : sortAndLimit(collectRows(keys, endRow))) {
            Match match = find(row);
            if (match == null || !read(match, kvs)) {
                return null;
            }
        }
        return kvs;
    }

    private @Nullable List<KeyValue> readInKeyOrder(Iterable<IndexedKey> keys, long endRow) {
        List<KeyValue> kvs = new ArrayList<>();
        long pageBytes = 0;
        for (IndexedKey key : keys) {
            if (page && light != null && !light.tryAddKey()) {
                return null;
            }
            Revision revision = visit(key, endRow);
            if (revision != null && pageBytes < PAGE_BYTES) {
                if (!read(new Match(key, revision), kvs)) {
                    return null;
                }
                pageBytes += page ? KeyValues.fieldBytes(key, revision, request.getKeysOnly()) : 0;
            } else if (page && matched > kvs.size()) {
                break;
            }
        }
        return kvs;
    }

    private List<KeyValue> sortByValue(List<KeyValue> kvs) {
        kvs.sort(descending() ? BY_VALUE.reversed() : BY_VALUE);
        List<KeyValue> left = exceedsLimit() ? kvs.subList(0, (int) request.getLimit()) : kvs;
        if (request.getKeysOnly()) {
            left.replaceAll(kv -> kv.toBuilder().clearValue().build());
        }
        return left;
    }

    /** Adds a key to the response. Returns false if its value is not available, or exceeds the limit of a light read. */
    private boolean read(Match match, List<KeyValue> kvs) {
        byte[] value = ValueCache.EMPTY;
        if (byValue || !request.getKeysOnly()) {
            value = light != null ? store.values.getIfPresent(match.revision) : store.values.get(match.revision);
        }
        if (value == null) {
            return false;
        }
        long size = (long) match.key.length() + value.length;
        if (light != null && !light.tryAddBytes(size)) {
            return false;
        }
        sizeCheck.add(size);
        kvs.add(match.message(value));
        return true;
    }

    private boolean descending() {
        return request.getSortOrder() == SortOrder.DESCEND;
    }
}
