package dev.rollcall.agent.testing.bench.load;

import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The size of a load.
 *
 * @param clients concurrent clients; each has one operation in flight
 * @param total operations of all clients; puts in the case of watches
 * @param keySizeBytes size of each key
 * @param valueSizeBytes size of each value
 * @param keySpace number of different keys
 * @param ratePerSecond operations started per second by all clients; 0: as many as the server completes
 * @param seed of the random choice of keys
 */
public record LoadOptions(
        int clients, long total, int keySizeBytes, int valueSizeBytes, long keySpace, double ratePerSecond, long seed) {
    private static final int MAX_CLIENTS = 100_000;
    private static final int MAX_CONNECTIONS = 20_000;
    private static final int MAX_THREADS = 256;
    private static final int MAX_KEY_BYTES = 1_024;
    private static final int MAX_VALUE_BYTES = 1 << 20;
    private static final long MAX_TOTAL = 10_000_000_000L;
    private static final double MAX_RATE = 1e7;

    public LoadOptions withTotal(long other) {
        return new LoadOptions(clients, other, keySizeBytes, valueSizeBytes, keySpace, ratePerSecond, seed);
    }

    public LoadOptions withClients(int other) {
        return new LoadOptions(other, total, keySizeBytes, valueSizeBytes, keySpace, ratePerSecond, seed);
    }

    public LoadOptions withRate(double other) {
        return new LoadOptions(clients, total, keySizeBytes, valueSizeBytes, keySpace, other, seed);
    }

    /** The first option that is out of range, with the range; null if all are valid. */
    public @Nullable String error(int connections, int threads) {
        boolean validRate = ratePerSecond >= 0 && ratePerSecond <= MAX_RATE;
        return Stream.of(
                        rangeError("clients", clients, 1, MAX_CLIENTS),
                        rangeError("conns", connections, 1, Math.min(MAX_CONNECTIONS, clients)),
                        rangeError("total", total, 1, MAX_TOTAL),
                        rangeError("key-size", keySizeBytes, 2, MAX_KEY_BYTES),
                        rangeError("val-size", valueSizeBytes, 0, MAX_VALUE_BYTES),
                        rangeError("key-space", keySpace, 1, KeyedRequests.maxKeys(keySizeBytes)),
                        rangeError("threads", threads, 1, MAX_THREADS),
                        validRate ? "" : "rate: 0 to 10000000 expected, not " + ratePerSecond)
                .filter(error -> !error.isEmpty())
                .findFirst()
                .orElse(null);
    }

    private static String rangeError(String option, long value, long min, long max) {
        return value >= min && value <= max ? "" : option + ": " + min + " to " + max + " expected, not " + value;
    }
}
