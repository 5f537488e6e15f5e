package dev.rollcall.storage.sqlite;

import java.util.List;

/**
 * Format of an SQLite file and its connection settings.
 *
 * @param applicationId SQLite's {@code application_id}, which identifies files of this program
 * @param version SQLite's {@code user_version}; files with a higher one are rejected
 * @param pageSizeBytes SQLite's page size
 * @param cacheKib page cache of the writing connection in a process with a large heap. It is small, because a
 *     writer appends rows and seldom reads a page again
 * @param schema statements that create the schema in an empty file
 */
record FileFormat(int applicationId, int version, int pageSizeBytes, int cacheKib, List<String> schema) {
    /** Heap size from which the page cache has its full size. With a smaller heap it is proportionally smaller. */
    private static final long LARGE_HEAP_BYTES = 256L << 20;

    /** Page cache for a process with this heap size. SQLite allocates it outside of the heap. */
    int cacheKib(long heapBytes) {
        return (int) (cacheKib * Math.min(heapBytes, LARGE_HEAP_BYTES) / LARGE_HEAP_BYTES);
    }
}
