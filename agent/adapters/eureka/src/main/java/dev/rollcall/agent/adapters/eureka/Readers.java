package dev.rollcall.agent.adapters.eureka;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import java.util.random.RandomGenerator;

/**
 * Decides by the address of a client whether a delta is enough for it, see {@link DeltaLog}. Thread-safe.
 *
 * <p>Clients can share an address. So each address also has to read everything now and then, at a random time, which reaches each of its
 * clients in the end.
 */
final class Readers {

    static final long FULL_READ_MS = 30 * 60_000;

    private final RandomGenerator random;
    private final Cache<String, Reader> readers;

    private record Reader(long currentMs, long fullReadDueMs) {}

    /** @param max further addresses displace others, which then read everything */
    Readers(RandomGenerator random, int max) {
        this.random = random;
        this.readers =
                Caffeine.newBuilder().maximumSize(max).executor(Runnable::run).build();
    }

    synchronized void readAll(String address, long nowMs) {
        readers.put(address, new Reader(nowMs, nowMs + FULL_READ_MS - random.nextLong(FULL_READ_MS / 4)));
    }

    /** Returns whether a delta brings the address up to date, and if so, notes that it has. */
    synchronized boolean takesDelta(String address, long completeFromMs, long nowMs) {
        Reader reader = readers.getIfPresent(address);
        if (reader == null || reader.currentMs() < completeFromMs || nowMs >= reader.fullReadDueMs()) {
            return false;
        }
        readers.put(address, new Reader(nowMs, reader.fullReadDueMs()));
        return true;
    }
}
