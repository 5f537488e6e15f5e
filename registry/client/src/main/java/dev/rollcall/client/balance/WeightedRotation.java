package dev.rollcall.client.balance;

import java.util.Arrays;
import java.util.stream.IntStream;

/**
 * Weighted round robin. In a cycle of as many picks as the sum of the weights, each server is picked exactly as often as
 * its weight, at nearly even intervals. Immutable: the caller counts the picks.
 *
 * <p>Each server owns as many consecutive slots as its weight. Successive picks advance by a step that is coprime to the
 * number of slots, so that a cycle visits each slot once, and close to the golden ratio of it, so that the visits to any
 * range of slots are spread evenly (Fibonacci hashing). A pick costs one binary search.
 */
final class WeightedRotation {

    private static final double GOLDEN_RATIO = (Math.sqrt(5) - 1) / 2;

    /** Number of steps on each side of the golden ratio that are considered. */
    private static final int CANDIDATES = 32;

    /** The product of a slot and the step must fit into a long. */
    private static final long MAX_SLOTS = 1L << 31;

    /** Servers with slots. */
    private final int[] servers;
    /** First slot after those of each server. */
    private final long[] ends;

    private final long slots;
    private final long step;

    /** @param weights weight of each server, 0 or more; at least one is positive */
    WeightedRotation(long[] weights) {
        servers = IntStream.range(0, weights.length).filter(i -> weights[i] > 0).toArray();
        if (servers.length == 0) {
            throw new IllegalArgumentException("no server has a positive weight");
        }
        ends = new long[servers.length];
        long divisor = 0;
        long sum = 0;
        for (int server : servers) {
            divisor = greatestCommonDivisor(weights[server], divisor);
            sum += weights[server];
        }
        // Only sums that no real service reaches are rounded.
        divisor *= 1 + sum / divisor / MAX_SLOTS;
        long end = 0;
        for (int i = 0; i < servers.length; i++) {
            end += Math.max(1, weights[servers[i]] / divisor);
            ends[i] = end;
        }
        slots = end;
        step = step(slots);
    }

    /**
     * Returns the index of the server for a pick.
     *
     * @param pick number of earlier picks
     */
    int server(long pick) {
        long slot = Math.floorMod(pick, slots) * step % slots;
        if (slots == servers.length) {
            return servers[(int) slot];
        }
        int found = Arrays.binarySearch(ends, slot);
        return servers[found >= 0 ? found + 1 : -found - 1];
    }

    private static long step(long slots) {
        long golden = Math.round(slots * GOLDEN_RATIO);
        long best = 1;
        long bestUnevenness = Long.MAX_VALUE;
        for (long step = Math.max(1, golden - CANDIDATES); step < Math.min(slots, golden + CANDIDATES); step++) {
            long unevenness = unevenness(step, slots);
            if (unevenness < bestUnevenness) {
                best = step;
                bestUnevenness = unevenness;
            }
        }
        return best;
    }

    /**
     * Returns the sum of the terms of the continued fraction of {@code step / slots}, which limits how unevenly the visits
     * are spread. The golden ratio has the smallest terms of all numbers.
     */
    private static long unevenness(long step, long slots) {
        long sum = 0;
        long x = slots;
        long y = step;
        while (y != 0) {
            sum += x / y;
            long rest = x % y;
            x = y;
            y = rest;
        }
        return x == 1 ? sum : Long.MAX_VALUE;
    }

    private static long greatestCommonDivisor(long a, long b) {
        return b == 0 ? a : greatestCommonDivisor(b, a % b);
    }
}
