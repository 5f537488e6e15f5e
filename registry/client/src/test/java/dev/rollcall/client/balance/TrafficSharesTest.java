package dev.rollcall.client.balance;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class TrafficSharesTest {
    @Test
    void theLastLocalServerSharesItsRequestsWithTheOtherSite() {
        assertArrayEquals(new long[] {25, 25, 25, 25}, percents(1, "a", "b", "b", "c"));
    }

    @Test
    void theZoneDividesOnlyTheLocalShare() {
        assertArrayEquals(new long[] {50, 0, 25, 25}, percents(2, "a", "b", "a", "b"));
        assertArrayEquals(new long[] {100, 0}, percents(2, "a", "b"));
    }

    @Test
    void aRemoteZoneOfTheSameNameIsNotNear() {
        assertArrayEquals(new long[] {50, 50}, percents(1, "b", "a"));
        assertArrayEquals(new long[] {50, 50}, percents(0, "b", "a"));
    }

    /** Returns the shares for a caller in zone a. The servers have equal weights, and the local ones come first. */
    private static long[] percents(int local, String... zones) {
        long[] weights = new long[zones.length];
        Arrays.fill(weights, 1);
        long[] shares = TrafficShares.of("a", List.of(zones), weights, i -> i >= local);
        long sum = Arrays.stream(shares).sum();
        return Arrays.stream(shares).map(share -> 100 * share / sum).toArray();
    }
}
