package dev.rollcall.agent.store.etcd.serving;

import dev.rollcall.storage.api.EtcdError;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Ends streams that require a leader when there has been none for some time, so that their clients try another member.
 * Used on one event loop.
 */
public final class LeaderMonitor {
    /** Number of checks within {@link #leaderlessMs}. */
    private static final int CHECKS = 10;

    private final SharedComponents shared;
    private final long leaderlessMs;
    private @Nullable Long lostAtNanos;
    /** The timer runs while this set is not empty. */
    private final Set<ServedStream> streams = new LinkedHashSet<>();

    public LeaderMonitor(SharedComponents shared) {
        this.shared = shared;
        this.leaderlessMs = shared.limits().leaderlessMs();
    }

    /** Ends this stream when there has been no leader for too long. */
    public void add(ServedStream stream) {
        if (streams.isEmpty()) {
            shared.runtime().setPeriodic(Math.max(1, leaderlessMs / CHECKS), this::check);
        }
        streams.add(stream);
    }

    private void check(long timer) {
        streams.removeIf(ServedStream::ended);
        if (shared.member().info().soft().leader() != 0) {
            lostAtNanos = null;
        } else if (lostAtNanos == null) {
            lostAtNanos = shared.runtime().nanoTime();
        } else if (shared.runtime().nanoTime() - lostAtNanos >= TimeUnit.MILLISECONDS.toNanos(leaderlessMs)) {
            List.copyOf(streams).forEach(stream -> stream.end(EtcdError.NO_LEADER.exception()));
            streams.clear();
        }
        if (streams.isEmpty()) {
            shared.runtime().cancelTimer(timer);
            lostAtNanos = null;
        }
    }
}
