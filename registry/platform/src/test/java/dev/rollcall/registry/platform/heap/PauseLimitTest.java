package dev.rollcall.registry.platform.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PauseLimitTest {
    private final HeapPool pool = new HeapPool(HeapShares.of(2L << 30));
    private final PauseLimit limit = new PauseLimit(pool);

    @ParameterizedTest
    @CsvSource({
        "a small voter after a load, 1000, 5, 0, 200, true",
        "a voter whose keys were deleted, 1000, 0, 0, 500, true",
        "a million keys, 1000, 170, 0, 200, false",
        "a million keys and a long timeout, 50000, 170, 0, 200, false",
        "many sidecars, 1000, 5, 5000, 200, false",
        "a small voter with half the timeout, 500, 1, 0, 100, true",
        "more keys with half the timeout, 500, 20, 0, 100, false",
        "a very short timeout, 100, 0, 0, 20, false"
    })
    void allowsOnlyShortCollections(
            String name, long electionMs, long indexMiB, long connections, long usedMiB, boolean allowed) {
        limit.setElectionTimeout(electionMs);
        limit.countConnections(() -> connections);
        pool.add(HeapPool.Part.INDEX, () -> indexMiB << 20);
        assertEquals(allowed, limit.allowsCollection(usedMiB << 20), name);
    }

    @Test
    void electionTimeoutBindsOnlyAMember() {
        assertTrue(limit.allowsCollection(50 << 20));
        limit.setElectionTimeout(100);
        assertFalse(limit.allowsCollection(50 << 20));
        limit.clearElectionTimeout();
        assertTrue(limit.allowsCollection(50 << 20));
    }
}
