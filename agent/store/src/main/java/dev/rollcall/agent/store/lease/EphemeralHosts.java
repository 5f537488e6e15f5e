package dev.rollcall.agent.store.lease;

import dev.rollcall.agent.store.port.MemberInfo;
import dev.rollcall.agent.store.port.MemberRuntime;
import dev.rollcall.agent.store.port.Proposer;
import dev.rollcall.raft.core.SoftState;
import dev.rollcall.storage.apply.CommandKind;
import dev.rollcall.storage.auth.AuthTable;
import dev.rollcall.storage.auth.TrustState;
import java.util.concurrent.TimeUnit;

/**
 * Lets the leader end the enrollments of ephemeral hosts whose certificates have expired. No host can renew without a quorum, so a
 * new leader first waits as long as a host may take for its next attempt.
 */
public final class EphemeralHosts {
    private static final long CHECK_MS = 5_000;

    /** Longer than the interval at which thousands of agents renew. */
    private static final long GRACE_MS = TimeUnit.MINUTES.toMillis(3);

    private final MemberRuntime runtime;
    private final MemberInfo info;
    private final AuthTable auth;
    private final Proposer proposer;
    private volatile long timer = -1;
    private long term;
    private long leaderForMs;

    public EphemeralHosts(MemberRuntime runtime, MemberInfo info, AuthTable auth, Proposer proposer) {
        this.runtime = runtime;
        this.info = info;
        this.auth = auth;
        this.proposer = proposer;
    }

    public void start() {
        timer = runtime.setPeriodic(CHECK_MS, id -> check());
    }

    public void stop() {
        runtime.cancelTimer(timer);
    }

    private void check() {
        SoftState now = info.soft();
        leaderForMs = now.leader() == info.memberId() && now.term() == term ? leaderForMs + CHECK_MS : 0;
        term = now.term();
        TrustState trust = auth.state().trust();
        if (trust.hasAuthority()
                && leaderForMs
                        >= Math.min(
                                GRACE_MS,
                                TimeUnit.SECONDS.toMillis(trust.current().getCertificateSeconds()))
                && !trust.lapsed(runtime.currentTimeMillis()).isEmpty()) {
            // If this fails, the next check tries again.
            var unused = proposer.propose(CommandKind.FORGET, new byte[0], 0);
        }
    }
}
