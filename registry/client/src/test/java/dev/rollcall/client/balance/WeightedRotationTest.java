package dev.rollcall.client.balance;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class WeightedRotationTest {

    @Test
    void picksEachServerAsOftenAsItsWeightInEveryCycle() {
        long[] weights = {5, 1, 0, 3, 1};
        WeightedRotation rotation = new WeightedRotation(weights);
        for (long start : new long[] {0, 10, 7, 1_000_003, Long.MAX_VALUE / 2}) {
            assertArrayEquals(weights, counts(rotation, start, 10, 5), "from " + start);
        }
    }

    @Test
    void equalWeightsAreRoundRobin() {
        for (int servers = 1; servers < 50; servers++) {
            long[] weights = new long[servers];
            Arrays.fill(weights, 100);
            long[] once = new long[servers];
            Arrays.fill(once, 1);
            assertArrayEquals(once, counts(new WeightedRotation(weights), 3, servers, servers));
        }
    }

    /** Compares any sequence of picks with exact shares. A rotation that picks a server in bursts deviates by its weight. */
    @Test
    void spreadsPicksEvenly() {
        Random random = new Random(1);
        double worst = 0;
        for (int run = 0; run < 200; run++) {
            long[] weights = random.longs(1 + random.nextInt(20), 1, run % 2 == 0 ? 10 : 1_000)
                    .toArray();
            long sum = LongStream.of(weights).sum();
            WeightedRotation rotation = new WeightedRotation(weights);
            long[] picked = new long[weights.length];
            for (int pick = 0; pick < Math.min(sum, 3_000); pick++) {
                picked[rotation.server(pick)]++;
                for (int i = 0; i < weights.length; i++) {
                    worst = Math.max(worst, Math.abs(picked[i] - (pick + 1.0) * weights[i] / sum));
                }
            }
        }
        assertTrue(worst < 4, "deviation of " + worst + " requests");
    }

    @Test
    void supportsTheLargestWeights() {
        long[] weights = new long[50_000];
        Arrays.fill(weights, 65_535L * 1_000_000);
        weights[0] = 1;
        WeightedRotation rotation = new WeightedRotation(weights);
        long[] picked = counts(rotation, Long.MAX_VALUE / 2, 500_000, weights.length);
        assertTrue(LongStream.of(picked).max().orElse(0) < 20, "one server gets up to twice its share");
    }

    @Test
    void requiresOnePositiveWeight() {
        assertThrows(IllegalArgumentException.class, () -> new WeightedRotation(new long[] {0, 0}));
        assertEquals(1, new WeightedRotation(new long[] {0, 7}).server(42));
    }

    private static long[] counts(WeightedRotation rotation, long start, int picks, int servers) {
        long[] counts = new long[servers];
        for (int i = 0; i < picks; i++) {
            counts[rotation.server(start + i)]++;
        }
        return counts;
    }

    /** The cycle of such weights is longer than the time between two lists, so its parts have to be exact too. */
    @Test
    void canaryGetsItsShareOfFewPicks() {
        for (int others = 1; others <= 100; others++) {
            long[] weights = new long[1 + others];
            Arrays.fill(weights, Math.round(9_000.0 / others));
            weights[0] = 1_000;
            assertEquals(
                    20.0, (double) counts(new WeightedRotation(weights), 977L * others, 200, weights.length)[0], 3.0);
        }
    }

    @Test
    void canaryInOneZoneGetsOnlyRequestsOfThatZone() {
        List<String> zones = List.of("a", "a", "b");
        long[] weights = {1_000, 4_500, 4_500};
        assertArrayEquals(
                new long[] {200, 900, 0},
                counts(new WeightedRotation(TrafficShares.of("a", zones, weights)), 0, 1_100, 3));
        assertArrayEquals(
                new long[] {0, 0, 1_100},
                counts(new WeightedRotation(TrafficShares.of("b", zones, weights)), 0, 1_100, 3));
    }
}
