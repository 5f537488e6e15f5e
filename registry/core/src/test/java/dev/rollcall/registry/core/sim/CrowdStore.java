package dev.rollcall.registry.core.sim;

import dev.rollcall.registry.core.fixture.InMemoryKeyValue;
import dev.rollcall.registry.platform.pacing.Crowd;
import dev.rollcall.registry.platform.pacing.ReturningAgents;
import io.vertx.core.Vertx;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.stream.Stream;

/** Three busy voters with one content, and the leases of their leader. They have no elections, so they serve while two run. */
final class CrowdStore {
    private static final long LEASE_SCAN_MS = 100;

    final InMemoryKeyValue keys;
    final List<BusyVoter> voters;
    final Crowd crowd;

    private final Events events;
    private final LongConsumer onExpiry;
    private final Map<Long, Long> deadlinesMs = new HashMap<>();
    private final Set<Long> inherited = new HashSet<>();
    private ReturningAgents returning = new ReturningAgents(0, Crowd.NONE);

    /** @param onExpiry receives a lease before it expires */
    CrowdStore(Vertx vertx, Events events, Crowd crowd, LongConsumer onExpiry) {
        this.keys = new InMemoryKeyValue(vertx, () -> Runnable::run);
        this.events = events;
        this.crowd = crowd;
        this.onExpiry = onExpiry;
        this.voters = Stream.generate(() -> new BusyVoter(events, () -> returning.waiting(events.nowMs())))
                .limit(3)
                .toList();
        keys.identified();
        expireLeases();
    }

    boolean hasQuorum() {
        return voters.stream().filter(BusyVoter::isUp).count() > 1;
    }

    void renewed(long lease) {
        if (inherited.remove(lease)) {
            returning.returned(events.nowMs(), keys.ttl(lease) * 1_000);
        }
        startTimer(lease);
    }

    private void startTimer(long lease) {
        deadlinesMs.put(lease, events.nowMs() + keys.ttl(lease) * 1_000);
    }

    private void expireLeases() {
        events.after(LEASE_SCAN_MS, this::expireLeases);
        if (!hasQuorum()) {
            // The next leader gives each lease its full TTL.
            deadlinesMs.clear();
            inherited.addAll(keys.leases());
            returning = new ReturningAgents(events.nowMs(), crowd);
            return;
        }
        for (long lease : keys.leases()) {
            if (!deadlinesMs.containsKey(lease)) {
                startTimer(lease);
            }
            long nowMs = events.nowMs();
            if (nowMs >= deadlinesMs.getOrDefault(lease, Long.MAX_VALUE)
                    && nowMs >= returning.earliestExpiryMs(nowMs, keys.ttl(lease) * 1_000, crowd)) {
                onExpiry.accept(lease);
                keys.expire(lease);
            }
        }
    }
}
