package dev.rollcall.agent.transport.server;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The encoded HTTP/1.1 responses of one event loop, by the head of their request. The least recently used ones are evicted. Belongs to
 * that loop; its sums may be read by any thread.
 *
 * @see ResponseCacheHandler
 */
final class ResponseCache {
    /** An estimate for the objects of an entry, with those of its condition. */
    private static final int ENTRY_BYTES = 1 << 10;

    private final long maxBytes;
    private final Map<String, Entry> entries = new LinkedHashMap<>(16, 0.75f, true);

    /** Hash codes of recent requests that were not admitted. */
    private final int[] refused = new int[1 << 10];

    private final AtomicLong bytes = new AtomicLong();
    private final AtomicLong hits = new AtomicLong();

    private static final class Entry {
        final GrpcServer server;
        final byte[] response;
        final BooleanSupplier valid;
        final long bytes;

        Entry(GrpcServer server, String request, byte[] response, BooleanSupplier valid) {
            this.server = server;
            this.response = response;
            this.valid = valid;
            this.bytes = ENTRY_BYTES + 2L * request.length() + response.length;
        }
    }

    ResponseCache(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Returns the response that this server has given to the request, if it is still valid; otherwise null. */
    byte @Nullable [] get(GrpcServer server, String request) {
        Entry entry = entries.get(request);
        // Servers have different routes.
        if (entry == null || !entry.server.equals(server)) {
            return null;
        }
        if (!entry.valid.getAsBoolean()) {
            entries.remove(request);
            bytes.addAndGet(-entry.bytes);
            return null;
        }
        hits.lazySet(hits.get() + 1);
        return entry.response;
    }

    /**
     * Whether the response to a request is worth keeping. A cache that is half full admits a request only the second time, because
     * requests that all differ would each pay for an entry, and evict those that repeat.
     */
    boolean admits(String request) {
        int hash = request.hashCode();
        int slot = Math.floorMod(hash, refused.length);
        if (bytes.get() < maxBytes / 2 || refused[slot] == hash) {
            return true;
        }
        refused[slot] = hash;
        return false;
    }

    void put(GrpcServer server, String request, byte[] response, BooleanSupplier valid) {
        Entry entry = new Entry(server, request, response, valid);
        Entry replaced = entries.put(request, entry);
        long total = bytes.get() + entry.bytes - (replaced == null ? 0 : replaced.bytes);
        for (Iterator<Entry> eldest = entries.values().iterator(); total > maxBytes; eldest.remove()) {
            total -= eldest.next().bytes;
        }
        bytes.set(total);
    }

    long bytes() {
        return bytes.get();
    }

    long hits() {
        return hits.get();
    }
}
