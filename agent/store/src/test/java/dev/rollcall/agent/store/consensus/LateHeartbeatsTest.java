package dev.rollcall.agent.store.consensus;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.raft.core.Role;
import dev.rollcall.raft.core.SoftState;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class LateHeartbeatsTest {
    private final LateHeartbeats heartbeats = new LateHeartbeats(100);
    private long nowNanos = System.nanoTime();

    private void timerAfter(long ms) {
        nowNanos += TimeUnit.MILLISECONDS.toNanos(ms);
        heartbeats.onTimer(nowNanos);
    }

    @Test
    void countsLeaderDelaysAboveTwoIntervals() {
        timerAfter(50);
        timerAfter(900);
        assertEquals(0, heartbeats.count());
        heartbeats.leadership(new SoftState(2, 1, Role.LEADER));
        timerAfter(50);
        timerAfter(190);
        assertEquals(0, heartbeats.count());
        timerAfter(210);
        assertEquals(1, heartbeats.count());
        heartbeats.leadership(new SoftState(3, 2, Role.FOLLOWER));
        timerAfter(900);
        assertEquals(1, heartbeats.count());
    }
}
