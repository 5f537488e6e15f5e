package dev.rollcall.agent.store.consensus;

import dev.rollcall.raft.core.Role;
import dev.rollcall.raft.core.SoftState;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/** Counts how often a leader sent no heartbeat for two intervals because the raft thread was blocked. */
public final class LateHeartbeats implements RaftComponent {
    /** Interval between two calls of {@link #onTimer}. Shorter delays are not detected. */
    private static final int TIMER_MS = 50;

    private final long lateNanos;
    private final LongAdder count = new LongAdder();
    private boolean leading;
    private long lastTimerNanos;

    public LateHeartbeats(int heartbeatMs) {
        lateNanos = 2 * TimeUnit.MILLISECONDS.toNanos(Math.max(heartbeatMs, TIMER_MS));
    }

    /** Any thread. */
    public long count() {
        return count.sum();
    }

    @Override
    public void leadership(SoftState now) {
        leading = now.role() == Role.LEADER;
    }

    @Override
    public void onTimer(long nowNanos) {
        if (leading && nowNanos - lastTimerNanos > lateNanos) {
            count.increment();
        }
        lastTimerNanos = nowNanos;
    }
}
