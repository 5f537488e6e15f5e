package dev.rollcall.registry.core.history;

import dev.rollcall.registry.model.BudgetShares;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Decides which blocks to delete. A service keeps its last {@link #MIN_EVENTS} events, and all events of the last 7 days.
 *
 * <p>Above {@link #MAX_EVENTS} events of all services, the oldest block is deleted if it is older than 7 days, otherwise
 * the oldest block of the service or family with the most events, so that a service that changes all the time does not displace
 * the history of others. Services with up to {@link #MIN_EVENTS} events give way by age, or no new one could get a history.
 */
final class Retention {
    static final int MIN_EVENTS = 1_000;
    static final long MIN_AGE_MS = Duration.ofDays(7).toMillis();
    static final int MAX_EVENTS = 50_000;
    static final int MAX_TIMELINE_EVENTS = 5_000;

    private final Map<String, Blocks> services = new HashMap<>();
    private final BudgetShares shares = new BudgetShares();
    private int events;

    /** The blocks of a service, oldest first. */
    private static final class Blocks {
        private final String service;
        private final Deque<Block> blocks = new ArrayDeque<>();
        private int events;

        private Blocks(String service) {
            this.service = service;
        }

        private boolean isTimeline() {
            return service.equals(Block.TIMELINE);
        }

        private long oldestMs() {
            return blocks.getFirst().timeMs();
        }

        private boolean isExpired(long keptMs) {
            int others = events - blocks.getFirst().events();
            return isTimeline() ? others >= MAX_TIMELINE_EVENTS : others >= MIN_EVENTS && oldestMs() < keptMs;
        }
    }

    /** Adds the newest block of a service. */
    void add(Block block) {
        count(block).blocks.addLast(block);
    }

    /** Adds a block that is older than all known ones of its service. */
    void addOldest(Block block) {
        count(block).blocks.addFirst(block);
    }

    private Blocks count(Block block) {
        Blocks service = services.computeIfAbsent(block.service(), Blocks::new);
        count(service, block.events());
        return service;
    }

    private void count(Blocks service, int added) {
        service.events += added;
        if (!service.isTimeline()) {
            events += added;
            shares.add(service.service, added);
        }
    }

    /** Returns a sequence that is higher than that of all events. */
    long nextSequence() {
        long newestBlock = services.values().stream()
                .mapToLong(service -> service.blocks.getLast().sequence())
                .max()
                .orElse(0);
        // The events of a block are spread over those of its batch.
        return newestBlock + Batch.MAX_EVENTS + 1;
    }

    /** Removes blocks that are no longer kept, and returns them. */
    List<Block> removeExpired(long nowMs, int limit) {
        List<Block> expired = new ArrayList<>();
        long keptMs = nowMs - MIN_AGE_MS;
        for (Blocks service : List.copyOf(services.values())) {
            while (expired.size() < limit && service.isExpired(keptMs)) {
                expired.add(removeOldest(service));
            }
        }
        while (events > MAX_EVENTS && expired.size() < limit) {
            Blocks oldest = first(Comparator.comparingLong(Blocks::oldestMs));
            expired.add(removeOldest(oldest.oldestMs() < keptMs ? oldest : largest()));
        }
        return expired;
    }

    private Blocks largest() {
        BudgetShares.Largest largest = shares.largest();
        return first(Comparator.comparing((Blocks blocks) -> largest == null || !largest.includes(blocks.service))
                .thenComparingInt(blocks -> -Math.max(MIN_EVENTS, blocks.events))
                .thenComparingLong(Blocks::oldestMs));
    }

    private Blocks first(Comparator<Blocks> order) {
        return services.values().stream()
                .filter(service -> !service.isTimeline())
                .min(order)
                .orElseThrow();
    }

    private Block removeOldest(Blocks service) {
        Block oldest = service.blocks.removeFirst();
        count(service, -oldest.events());
        if (service.blocks.isEmpty()) {
            services.remove(service.service);
        }
        return oldest;
    }
}
