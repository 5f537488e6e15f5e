package dev.rollcall.agent.store.etcd.auth;

import dev.rollcall.storage.api.EtcdException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/** Throttles the addresses that present wrong invitations. Thread-safe. */
final class Guesses {
    static final int PER_MINUTE = 10;

    /** While so many addresses are counted, all others share one count. */
    private static final int ADDRESSES_MAX = 10_000;

    private static final long WINDOW_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final LongSupplier nanos;
    private final Map<String, Integer> wrong = new HashMap<>();
    private long windowStartNanos;

    Guesses(LongSupplier nanos) {
        this.nanos = nanos;
        this.windowStartNanos = nanos.getAsLong();
    }

    /** Runs the comparison of a secret, unless the address has been wrong too often. */
    synchronized boolean attempt(String address, BooleanSupplier isRight) {
        long now = nanos.getAsLong();
        if (now - windowStartNanos >= WINDOW_NANOS) {
            wrong.clear();
            windowStartNanos = now;
        }
        String counted = wrong.size() < ADDRESSES_MAX || wrong.containsKey(address) ? address : "";
        if (wrong.getOrDefault(counted, 0) >= PER_MINUTE) {
            throw EtcdException.exhausted(
                    "rollcall: too many wrong invitations from this address: try again in a minute");
        }
        boolean right = isRight.getAsBoolean();
        if (!right) {
            wrong.merge(counted, 1, Integer::sum);
        }
        return right;
    }
}
