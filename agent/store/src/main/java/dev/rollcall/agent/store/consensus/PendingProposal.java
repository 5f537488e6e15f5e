package dev.rollcall.agent.store.consensus;

import dev.rollcall.storage.apply.CommandKind;
import dev.rollcall.storage.apply.CommandResult;
import dev.rollcall.storage.auth.Principal;
import io.vertx.core.Promise;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** A proposed command whose caller waits until this member has applied it. */
final class PendingProposal {
    final long requestId;
    final CommandKind kind;
    final byte[] body;
    final Principal principal;
    final long deadlineNanos;
    final @Nullable Executor loop;
    final Promise<CommandResult> promise = Promise.promise();
    /** Term of the leader that received the command, 0 if none has. Raft thread only. */
    long term;
    /** Whether the leader that received the command has lost its leadership. Raft thread only. */
    boolean leaderLost;
    /**
     * Whether a snapshot was installed since a leader received the command. The snapshot may contain the command, so
     * later entries cannot prove that it was lost. Raft thread only.
     */
    boolean maybeInSnapshot;

    PendingProposal(
            long requestId,
            CommandKind kind,
            byte[] body,
            Principal principal,
            long deadlineNanos,
            @Nullable Executor loop) {
        this.loop = loop;
        this.requestId = requestId;
        this.kind = kind;
        this.body = body;
        this.principal = principal;
        this.deadlineNanos = deadlineNanos;
    }
}
