package dev.rollcall.agent.etcd.common;

import dev.rollcall.agent.member.api.MemberInfo;
import dev.rollcall.storage.api.EtcdError;
import io.vertx.core.Vertx;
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

    private final Vertx vertx;
    private final MemberInfo info;
    private final long leaderlessMs;
    private final Set<ServedStream> streams = new LinkedHashSet<>();
    private @Nullable Long timer;
    private @Nullable Long lostAtNanos;

    public LeaderMonitor(Vertx vertx, MemberInfo info, long leaderlessMs) {
        this.vertx = vertx;
        this.info = info;
        this.leaderlessMs = leaderlessMs;
    }

    /** Ends this stream when there has been no leader for too long. */
    public void add(ServedStream stream) {
        streams.add(stream);
        if (timer == null) {
            timer = vertx.setPeriodic(Math.max(1, leaderlessMs / CHECKS), tick -> check());
        }
    }

    private void check() {
        streams.removeIf(ServedStream::ended);
        if (info.soft().leader() != 0) {
            lostAtNanos = null;
        } else if (lostAtNanos == null) {
            lostAtNanos = System.nanoTime();
        } else if (System.nanoTime() - lostAtNanos >= TimeUnit.MILLISECONDS.toNanos(leaderlessMs)) {
            List.copyOf(streams).forEach(stream -> stream.end(EtcdError.NO_LEADER.exception()));
            streams.clear();
        }
        if (streams.isEmpty() && timer != null) {
            vertx.cancelTimer(timer);
            timer = null;
            lostAtNanos = null;
        }
    }
}
