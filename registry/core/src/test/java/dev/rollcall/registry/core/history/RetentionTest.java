package dev.rollcall.registry.core.history;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class RetentionTest {
    private static final long NOW_MS = 100 * Retention.MIN_AGE_MS;
    private static final long OLD_MS = NOW_MS - Retention.MIN_AGE_MS - 1;

    private final Retention retention = new Retention();
    private long sequence;
    private int kept;

    @Test
    void keepsLastEventsOfAnyAge() {
        add("orders", 120, 10, OLD_MS);
        assertEquals(20, expire().size());
        assertEquals(Retention.MIN_EVENTS, kept);
    }

    /** Without the whole block, there would be fewer than the minimum. */
    @Test
    void keepsBlockThatIsPartlyNeeded() {
        add("orders", 1, 50, OLD_MS);
        add("orders", 1, Retention.MIN_EVENTS - 1, OLD_MS);
        assertEquals(List.of(), expire());
    }

    @Test
    void keepsAllRecentEvents() {
        add("orders", 500, 50, NOW_MS);
        assertEquals(List.of(), expire());
    }

    @Test
    void deletesOldEventsBeforeThoseOfTheLargestService() {
        add("quiet", 1, 5, OLD_MS);
        add("busy", 1_000, 50, NOW_MS);
        add("calm", 10, 1, NOW_MS);
        List<Block> expired = expire();
        assertEquals("quiet", expired.get(0).service());
        assertEquals(List.of("busy"), services(expired.subList(1, expired.size())));
        assertTrue(kept <= Retention.MAX_EVENTS);
        assertTrue(kept > Retention.MAX_EVENTS - 50);
    }

    @Test
    void manyServicesOfOneFamilyDoNotDisplaceTheEventsOfAnother() {
        add("orders", 10, 10, NOW_MS);
        for (int i = 0; i < 1_100; i++) {
            add("team-a-" + i, 1, 50, NOW_MS);
        }
        assertTrue(services(expire()).stream().allMatch(service -> service.startsWith("team-a-")));
        assertTrue(kept <= Retention.MAX_EVENTS);
    }

    @Test
    void smallServicesGiveWayInTheOrderOfTheirAge() {
        for (int i = 0; i < Retention.MAX_EVENTS / 10; i++) {
            add("job-" + i, 1, 10, NOW_MS - 10_000 + i);
        }
        add("job-new", 1, 11, NOW_MS);

        assertEquals(List.of("job-0", "job-1"), services(expire()));
    }

    @Test
    void limitsTimeline() {
        add(Block.TIMELINE, Retention.MAX_TIMELINE_EVENTS + 7, 1, NOW_MS);
        assertEquals(7, expire().size());
    }

    @Test
    void deletesOldestFirstAndUpToALimit() {
        add("orders", 120, 10, OLD_MS);
        List<Block> expired = retention.removeExpired(NOW_MS, 3);
        assertEquals(
                List.of(1L, 11L, 21L), expired.stream().map(Block::sequence).toList());
    }

    private void add(String service, int blocks, int events, long timeMs) {
        for (int i = 0; i < blocks; i++) {
            retention.add(new Block(service, sequence + 1, timeMs, events));
            sequence += events;
            kept += events;
        }
    }

    private List<Block> expire() {
        List<Block> expired = retention.removeExpired(NOW_MS, Integer.MAX_VALUE);
        kept -= expired.stream().mapToInt(Block::events).sum();
        return expired;
    }

    private static List<String> services(List<Block> blocks) {
        return blocks.stream().map(Block::service).distinct().collect(Collectors.toList());
    }
}
