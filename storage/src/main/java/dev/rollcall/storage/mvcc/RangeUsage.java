package dev.rollcall.storage.mvcc;

import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * Counts the space that chosen key ranges take, with all revisions that are not compacted. Overlapping ranges divide each
 * other into parts. The counts are not replicated, and no command depends on them. Only the apply thread writes.
 */
public final class RangeUsage {
    /** A row of the state file without its key and value, rounded up. */
    private static final int ROW_BYTES = 64;

    private final KeyIndex index;
    private final RevisionLog log;
    /** Each part by its first key. It ends where the next one begins. The gaps between ranges are empty. */
    private final ConcurrentSkipListMap<byte[], Optional<Size>> parts =
            new ConcurrentSkipListMap<>(Arrays::compareUnsigned);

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
        parts.subMap(range.from(), to).replaceAll((start, size) -> size.or(() -> Optional.of(measure(start))));
    }

    private void split(byte[] key) {
        if (!parts.containsKey(key)) {
            Optional<Size> tail = around(key).map(whole -> measure(key));
            tail.ifPresent(size -> add(key, size.times(-1)));
            parts.put(key, tail);
        }
    }

    private Size measure(byte[] start) {
        Size sum = Size.ZERO;
        for (IndexedKey key : index.between(start, parts.higherKey(start))) {
            for (Revision next = log.find(key.newestRow()); next != null; next = log.find(next.previous())) {
                sum = sum.plus(Size.ofRevision(key.length(), next.valueBytes(), !next.superseded()));
            }
        }
        return sum;
    }

    void add(byte[] key, Size change) {
        Map.Entry<byte[], Optional<Size>> part = parts.floorEntry(key);
        if (part != null && part.getValue().isPresent()) {
            parts.put(part.getKey(), part.getValue().map(change::plus));
        }
    }
}
