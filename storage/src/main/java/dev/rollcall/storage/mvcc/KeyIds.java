package dev.rollcall.storage.mvcc;

import java.util.Arrays;
import java.util.BitSet;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Numbers the keys, so that a row can name its key while that moves between pages. One thread writes; any thread reads.
 *
 * <p>An id is used again after a compaction has dropped the last row of its key. A reader that still holds such a row may find
 * another key or none, and discards it when it checks the compact revision.
 */
final class KeyIds {
    private static final int CHUNK = 1_024;

    private static final class Chunk {
        final AtomicReferenceArray<@Nullable KeyPage> pages = new AtomicReferenceArray<>(CHUNK);
        final BitSet used = new BitSet(CHUNK);
    }

    private final BitSet fullChunks = new BitSet();
    private volatile @Nullable Chunk[] chunks = {};
    private int unused;

    /** Takes the lowest free id, so that the last chunks empty when the store shrinks. */
    int allocate() {
        int number = fullChunks.nextClearBit(0);
        Chunk chunk = chunk(number);
        if (chunk == null) {
            chunk = new Chunk();
            setChunk(number, chunk);
            unused += CHUNK;
        }
        int offset = chunk.used.nextClearBit(0);
        chunk.used.set(offset);
        fullChunks.set(number, chunk.used.nextClearBit(offset) == CHUNK);
        unused--;
        return number * CHUNK + offset;
    }

    void release(int id) {
        Chunk chunk = Objects.requireNonNull(chunk(id / CHUNK));
        chunk.pages.set(id % CHUNK, null);
        chunk.used.clear(id % CHUNK);
        fullChunks.clear(id / CHUNK);
        unused++;
        if (chunk.used.isEmpty()) {
            setChunk(id / CHUNK, null);
            unused -= CHUNK;
        }
    }

    /** Notes the page of a new or moved key. */
    void place(IndexedKey key) {
        int id = key.id();
        Objects.requireNonNull(chunk(id / CHUNK)).pages.setRelease(id % CHUNK, key.page());
    }

    @Nullable
    IndexedKey find(int id) {
        Chunk chunk = chunk(id / CHUNK);
        KeyPage page = chunk == null ? null : chunk.pages.get(id % CHUNK);
        return page == null ? null : page.withId(id);
    }

    /** The memory of free ids between used ones, rounded down to whole chunks. Writer thread. */
    long unusedBytes() {
        return (long) (unused - unused % CHUNK) * Integer.BYTES;
    }

    private @Nullable Chunk chunk(int number) {
        @Nullable Chunk[] all = chunks;
        return number < all.length ? all[number] : null;
    }

    private void setChunk(int number, @Nullable Chunk chunk) {
        @Nullable Chunk[] next = Arrays.copyOf(chunks, Math.max(chunks.length, number + 1));
        next[number] = chunk;
        chunks = next;
    }
}
