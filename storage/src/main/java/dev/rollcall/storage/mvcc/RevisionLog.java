package dev.rollcall.storage.mvcc;

import dev.rollcall.storage.row.KvRow;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * All revisions in order, for watch history and compaction. Revisions are stored in chunks, so that a sweep runs in
 * steps and frees memory after each. Any thread reads; only the apply thread writes.
 */
final class RevisionLog {
    /** Revisions in each chunk. */
    static final int CHUNK = 1024;

    private static final class Chunk {
        final Revision[] items;
        /** Checksums of the rows, as in the state file. Apply thread only. */
        final int[] checksums;

        volatile int count;

        Chunk(Revision[] items, int[] checksums, int count) {
            this.items = items;
            this.checksums = checksums;
            this.count = count;
        }

        void append(Revision revision, int checksum) {
            int next = count;
            items[next] = revision;
            checksums[next] = checksum;
            count = next + 1;
        }

        Chunk followedBy(Chunk next) {
            int size = count + next.count;
            Chunk both = new Chunk(Arrays.copyOf(items, size), Arrays.copyOf(checksums, size), size);
            System.arraycopy(next.items, 0, both.items, count, next.count);
            System.arraycopy(next.checksums, 0, both.checksums, count, next.count);
            return both;
        }

        Chunk trimmed() {
            return new Chunk(Arrays.copyOf(items, count), Arrays.copyOf(checksums, count), count);
        }
    }

    private final ConcurrentSkipListMap<Long, Chunk> chunks = new ConcurrentSkipListMap<>();
    private @Nullable Chunk tail;

    void append(Revision revision, int checksum) {
        Chunk last = tail;
        if (last == null || last.count == CHUNK) {
            last = new Chunk(new Revision[CHUNK], new int[CHUNK], 0);
            last.append(revision, checksum);
            chunks.put(revision.rowId, last);
            tail = last;
        } else {
            last.append(revision, checksum);
        }
    }

    /** Sum of the checksums of all revisions with {@code rowId < toRow}. Apply thread. */
    int checksum(long toRow) {
        int sum = 0;
        for (Chunk chunk : chunks.headMap(toRow).values()) {
            int count = chunk.count;
            boolean whole = chunk.items[count - 1].rowId < toRow;
            for (int i = 0; i < count && (whole || chunk.items[i].rowId < toRow); i++) {
                sum += chunk.checksums[i];
            }
        }
        return sum;
    }

    /**
     * Revisions with {@code fromRow <= rowId < toRow}, in order. The caller must check afterwards that none of them was
     * compacted.
     */
    List<Revision> between(long fromRow, long toRow) {
        List<Revision> found = new ArrayList<>();
        Long first = chunks.floorKey(fromRow);
        for (Chunk chunk : chunks.tailMap(first == null ? fromRow : first, true).values()) {
            int count = chunk.count;
            for (int i = 0; i < count; i++) {
                Revision revision = chunk.items[i];
                if (revision.rowId >= toRow) {
                    return found;
                }
                if (revision.rowId >= fromRow) {
                    found.add(revision);
                }
            }
        }
        return found;
    }

    /**
     * Sweeps the first chunk that starts at or after {@code fromRow}, up to {@code toRow}.
     *
     * @param keep is called for each revision in order, and removes those that it drops from all other structures
     * @return where the next sweep continues, or {@code toRow} if nothing is left
     */
    long sweep(long fromRow, long toRow, Predicate<Revision> keep) {
        Map.Entry<Long, Chunk> entry = chunks.ceilingEntry(fromRow);
        if (entry == null || entry.getKey() >= toRow) {
            return toRow;
        }
        Chunk chunk = entry.getValue();
        int count = chunk.count;
        Chunk kept = new Chunk(new Revision[CHUNK], new int[CHUNK], 0);
        for (int i = 0; i < count; i++) {
            Revision revision = chunk.items[i];
            if (revision.rowId >= toRow || keep.test(revision)) {
                kept.append(revision, chunk.checksums[i]);
            }
        }
        // Watchers read from the compact revision on, so only older rows can move without being seen twice.
        boolean movable = chunk != tail && firstRow(chunk.items[count - 1].main() + 1) < toRow;
        Map.Entry<Long, Chunk> previous = chunks.lowerEntry(entry.getKey());
        if (movable && kept.count > 0 && previous != null && previous.getValue().count + kept.count <= CHUNK) {
            // A chunk with a few rows takes more memory than they do.
            chunks.put(previous.getKey(), previous.getValue().followedBy(kept));
            chunks.remove(entry.getKey());
        } else if (kept.count < count) {
            replace(entry.getKey(), chunk, kept);
        }
        return Math.min(toRow, entry.getKey() + 1);
    }

    private void replace(long at, Chunk chunk, Chunk kept) {
        boolean last = chunk == tail;
        if (kept.count == 0) {
            chunks.remove(at);
            tail = last ? null : tail;
            return;
        }
        Chunk replacement = last ? kept : kept.trimmed();
        chunks.put(at, replacement);
        tail = last ? replacement : tail;
    }

    static long firstRow(long revision) {
        return KvRow.rowId(revision, 0);
    }
}
