package dev.rollcall.agent.store.consensus;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.raft.core.Role;
import dev.rollcall.raft.core.SoftState;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class LeaderStabilityTest {
    private final AtomicLong stalls = new AtomicLong();
    private final LeaderStability stability = new LeaderStability(stalls::get);

    private void follow(long term, long leader) {
        stability.leaderChanged(new SoftState(term, 0, Role.FOLLOWER));
        stability.leaderChanged(new SoftState(term, leader, Role.FOLLOWER));
    }

    @Test
    void countsOnlyTheLeadersOfLaterTerms() {
        follow(7, 1);
        follow(7, 1);
        assertEquals(0, stability.recentElections());
        follow(8, 2);
        follow(11, 2);
        assertEquals(2, stability.recentElections());
    }

    @Test
    void forgetsAfterTenMinutes() {
        follow(1, 1);
        follow(2, 2);
        stalls.set(3);
        for (long ms = LeaderStability.SAMPLE_MS; ms < 600_000; ms += LeaderStability.SAMPLE_MS) {
            stability.sample();
        }
        assertEquals(1, stability.recentElections());
        assertEquals(3, stability.recentStalls());
        stability.sample();
        stalls.set(4);
        assertEquals(0, stability.recentElections());
        assertEquals(1, stability.recentStalls());
    }
}
