package dev.rollcall.storage.mvcc;

import com.google.protobuf.ByteString;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeRequest.SortOrder;
import dev.rollcall.storage.api.RangeRequest.SortTarget;
import dev.rollcall.storage.api.RangeResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * Reads a range at a pinned revision. Revisions are filtered, sorted and then limited; the count ignores filter and
 * limit. Source: etcd v3.6, {@code server/etcdserver/txn/range.go}.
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
    private boolean page;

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
        long pinned = request.getRevision() > 0 ? request.getRevision() : newest;
        List<Revision> found = new ArrayList<>();
        long wanted = collectLimit();
        long count = 0;
        long matched = 0;
        long pageBytes = 0;
        for (KeyHistory history : store.index.in(KeyInterval.of(request.getKey(), request.getRangeEnd()))) {
            if (light != null && !light.tryAddKey()) {
                return null;
            }
            Revision revision = history.at(pinned);
            if (revision == null || revision.tombstone()) {
                continue;
            }
            count++;
            if (!request.getCountOnly() && matches(revision)) {
                matched++;
                if (matched <= wanted && pageBytes < PAGE_BYTES) {
                    found.add(revision);
                    pageBytes += page ? KeyValues.fieldBytes(revision, request.getKeysOnly()) : 0;
                } else if (page) {
                    break;
                }
            }
        }
        RangeResponse.Builder response = RangeResponse.newBuilder().setCount(count);
        if (request.getCountOnly()) {
            return response;
        }
        List<KeyValue> kvs = byValue ? readAndSort(found) : sortAndRead(found);
        if (kvs == null) {
            return null;
        }
        long limit = request.getLimit();
        response.setMore(page ? matched > found.size() : limit > 0 && matched > limit);
        return response.addAllKvs(kvs);
    }

    /**
     * The keys of a response, without their values.
     *
     * @param revisions in the order of the response; valid while their revision is pinned
     * @param bytes their encoded size
     * @param listed number of revisions that are kept in a list, because the index has another order
     */
    record Selection(
            Iterable<Revision> revisions, boolean keysOnly, long bytes, int listed, long count, boolean more) {}

    /** Selects the keys as they were below a row, whose revision must be pinned. Only a sort by value reads the disk. */
    Selection select(long endRow) {
        Iterable<KeyHistory> histories = store.index.in(KeyInterval.of(request.getKey(), request.getRangeEnd()));
        boolean keysOnly = request.getKeysOnly();
        long limit = collectLimit();
        List<Revision> found = new ArrayList<>();
        long count = 0;
        long matched = 0;
        long bytes = 0;
        for (KeyHistory history : histories) {
            Revision revision = history.before(endRow);
            if (revision == null || revision.tombstone()) {
                continue;
            }
            count++;
            if (!request.getCountOnly() && matches(revision) && ++matched <= limit) {
                bytes += KeyValues.fieldBytes(revision, keysOnly);
                if (sorted) {
                    found.add(revision);
                }
            }
        }
        boolean more = request.getLimit() > 0 && matched > request.getLimit();
        if (sorted) {
            List<Revision> first = sortAndLimit(found);
            bytes = first.stream()
                    .mapToLong(revision -> KeyValues.fieldBytes(revision, keysOnly))
                    .sum();
            return new Selection(first, keysOnly, bytes, first.size(), count, more);
        }
        long selected = Math.min(matched, limit);
        Iterable<Revision> revisions = () -> StreamSupport.stream(histories.spliterator(), false)
                .map(history -> history.before(endRow))
                .filter(Objects::nonNull)
                .filter(revision -> !revision.tombstone() && matches(revision))
                .limit(selected)
                .iterator();
        return new Selection(revisions, keysOnly, bytes, 0, count, more);
    }

    private List<Revision> sortAndLimit(List<Revision> found) {
        sizeCheck.add((long) found.size() * (byValue ? ValueOrder.KEY_BYTES : Integer.BYTES));
        if (byValue) {
            ValueOrder.sort(found, store.values, descending());
        } else {
            found.sort(order());
        }
        return List.copyOf(applyLimit(found));
    }

    /** Number of matching revisions to collect, in key order. */
    private long collectLimit() {
        long limit = request.getLimit();
        if (limit <= 0) {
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
                && (request.getMaxCreateRevision() == 0 || revision.createRevision <= request.getMaxCreateRevision())
                && (request.getMinCreateRevision() == 0 || revision.createRevision >= request.getMinCreateRevision());
    }

    /** Sorts and limits the revisions before it reads any value. */
    private @Nullable List<KeyValue> sortAndRead(List<Revision> found) {
        if (sorted) {
            found.sort(order());
        }
        return read(applyLimit(found), request.getKeysOnly());
    }

    private Comparator<Revision> order() {
        Comparator<Revision> order = switch (request.getSortTarget()) {
            case VERSION -> Comparator.comparingLong(revision -> revision.version);
            case CREATE -> Comparator.comparingLong(revision -> revision.createRevision);
            case MOD -> Comparator.comparingLong(Revision::main);
            default -> (a, b) -> java.util.Arrays.compareUnsigned(a.owner.key, b.owner.key);
        };
        return descending() ? order.reversed() : order;
    }

    private @Nullable List<KeyValue> readAndSort(List<Revision> found) {
        List<KeyValue> kvs = read(found, false);
        if (kvs == null) {
            return null;
        }
        kvs.sort(descending() ? BY_VALUE.reversed() : BY_VALUE);
        List<KeyValue> left = applyLimit(kvs);
        if (request.getKeysOnly()) {
            left.replaceAll(kv -> kv.toBuilder().clearValue().build());
        }
        return left;
    }

    private @Nullable List<KeyValue> read(List<Revision> revisions, boolean keysOnly) {
        List<KeyValue> kvs = new ArrayList<>(revisions.size());
        for (Revision revision : revisions) {
            byte[] value =
                    keysOnly ? null : light != null ? store.values.getIfPresent(revision) : store.values.get(revision);
            if (value == null && !keysOnly) {
                return null;
            }
            long size = revision.owner.key.length + (value == null ? 0L : value.length);
            if (light != null && !light.tryAddBytes(size)) {
                return null;
            }
            sizeCheck.add(size);
            kvs.add(KeyValues.of(revision, value));
        }
        return kvs;
    }

    private boolean descending() {
        return request.getSortOrder() == SortOrder.DESCEND;
    }

    private <T> List<T> applyLimit(List<T> all) {
        long limit = request.getLimit();
        return limit > 0 && all.size() > limit ? all.subList(0, (int) limit) : all;
    }
}
