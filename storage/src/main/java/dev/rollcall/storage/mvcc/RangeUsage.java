package dev.rollcall.storage.mvcc;

import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * Counts the space that chosen key ranges take, with all revisions that are not compacted. Overlapping ranges divide each
 * other into parts. The counts are not replicated, and no command depends on them. Only the apply thread writes.
 *
 * <p>A range can cover most of the store, so a new part is counted {@linkplain #count in steps}. Until then its size is too low.
 */
public final class RangeUsage {
    /** A row of the state file without its key and value, rounded up. */
    private static final int ROW_BYTES = 64;

    private final KeyIndex index;
    private final RevisionLog log;
    /** Each part by its first key. It ends where the next one begins. The gaps between ranges are empty. */
    private final ConcurrentSkipListMap<byte[], Optional<Size>> parts =
            new ConcurrentSkipListMap<>(Arrays::compareUnsigned);

    /** The parts that are still being counted, each with its first key that is not counted. */
    private final NavigableMap<byte[], byte[]> cursors = new TreeMap<>(Arrays::compareUnsigned);

    /** Space in the index and in the state file. */
    public record Size(long indexBytes, long fileBytes) {
        public static final Size ZERO = new Size(0, 0);

        /** @param withKey whether the key is in the index for this revision alone */
        public static Size ofRevision(int keyBytes, int valueBytes, boolean withKey) {
            int indexBytes = KvContent.REVISION_BYTES + (withKey ? KvContent.KEY_BYTES + keyBytes : 0);
            return new Size(indexBytes, (long) ROW_BYTES + keyBytes + valueBytes);
        }

        public Size plus(Size other) {
            return new Size(indexBytes + other.indexBytes, fileBytes + other.fileBytes);
        }

        public Size times(long factor) {
            return new Size(indexBytes * factor, fileBytes * factor);
        }
    }

    RangeUsage(KeyIndex index, RevisionLog log) {
        this.log = log;
        this.index = index;
    }

    /** The size of the part with this key; empty if the key is not counted. */
    public Optional<Size> around(byte[] key) {
        Map.Entry<byte[], Optional<Size>> part = parts.floorEntry(key);
        return part == null ? Optional.empty() : part.getValue();
    }

    /** The size of the parts that begin in a range; empty if there are none. */
    public Optional<Size> between(byte[] from, byte[] to) {
        return parts.subMap(from, to).values().stream()
                .flatMap(Optional::stream)
                .reduce(Size::plus);
    }

    /** Starts to count a range that has an end, unless it is counted already. Apply thread. */
    public void track(KeyInterval range) {
        byte[] to = Objects.requireNonNull(range.to());
        split(to);
        split(range.from());
        parts.subMap(range.from(), to).replaceAll((start, size) -> size.or(() -> countAnew(start)));
    }

    /** Ends the counting of a range, unless it touches or overlaps another one. */
    public void untrack(KeyInterval range) {
        byte[] to = Objects.requireNonNull(range.to());
        Map.Entry<byte[], Optional<Size>> before = parts.lowerEntry(range.from());
        if ((before == null || before.getValue().isEmpty())
                && Arrays.equals(parts.higherKey(range.from()), to)
                && around(to).isEmpty()) {
            parts.remove(range.from());
            parts.remove(to);
            cursors.remove(range.from());
        }
    }

    private void split(byte[] key) {
        if (parts.containsKey(key)) {
            return;
        }
        if (around(key).isEmpty()) {
            parts.put(key, Optional.empty());
            return;
        }
        byte[] start = parts.floorKey(key);
        parts.put(start, countAnew(start));
        parts.put(key, countAnew(key));
    }

    private Optional<Size> countAnew(byte[] start) {
        cursors.put(start, start);
        return Optional.of(Size.ZERO);
    }

    /** Counts about this many revisions of new parts, if there are any. Apply thread. */
    public void count(long revisions) {
        long left = revisions;
        while (left > 0 && !cursors.isEmpty()) {
            Map.Entry<byte[], byte[]> cursor = cursors.pollFirstEntry();
            Size sum = Size.ZERO;
            for (IndexedKey key : index.between(cursor.getValue(), parts.higherKey(cursor.getKey()))) {
                if (left <= 0) {
                    cursors.put(cursor.getKey(), key.bytes());
                    break;
                }
                for (Revision next = log.find(key.newestRow()); next != null; next = log.find(next.previous())) {
                    sum = sum.plus(Size.ofRevision(key.length(), next.valueBytes(), !next.superseded()));
                    left--;
                }
            }
            parts.put(cursor.getKey(), around(cursor.getKey()).map(sum::plus));
        }
    }

    private boolean isCounted(byte[] start, byte[] key) {
        byte[] cursor = cursors.get(start);
        return cursor == null || Arrays.compareUnsigned(key, cursor) < 0;
    }

    void add(byte[] key, Size change) {
        Map.Entry<byte[], Optional<Size>> part = parts.floorEntry(key);
        if (part != null && part.getValue().isPresent() && isCounted(part.getKey(), key)) {
            parts.put(part.getKey(), part.getValue().map(change::plus));
        }
    }
}
