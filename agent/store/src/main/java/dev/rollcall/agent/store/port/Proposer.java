package dev.rollcall.agent.store.port;

import dev.rollcall.storage.api.AlarmRequest;
import dev.rollcall.storage.api.AlarmType;
import dev.rollcall.storage.apply.CommandKind;
import dev.rollcall.storage.apply.CommandResult;
import dev.rollcall.storage.auth.Principal;
import io.vertx.core.Future;

/**
 * Proposes commands to the replicated log, through the leader, each at most once.
 *
 * <p>The future completes on the caller's event loop when this member has applied the command. A rejection by the state
 * machine is part of the {@link CommandResult}. The future fails with an {@link dev.rollcall.storage.api.EtcdException}:
 * {@code TIMEOUT*} if the outcome is unknown; {@code TOO_MANY_REQUESTS}, {@code NO_LEADER} or {@code STOPPED} only if
 * the command was not and will not be applied.
 */
public interface Proposer {
    /**
     * Proposes a command of a client.
     *
     * @param kind type of the command
     * @param body encoded request, must not change afterwards
     * @param principal user whose permissions are checked when the command is applied
     * @param timeoutMs upper limit; 0 for the server's request timeout
     */
    Future<CommandResult> propose(CommandKind kind, byte[] body, Principal principal, long timeoutMs);

    /** Proposes a command of this member itself, of a kind that requires no permission. */
    default Future<CommandResult> propose(CommandKind kind, byte[] body, long timeoutMs) {
        return propose(kind, body, Principal.ANONYMOUS, timeoutMs);
    }

    /** Proposes to raise or to disarm the NOSPACE alarm of a member. */
    default Future<CommandResult> proposeNoSpace(AlarmRequest.AlarmAction action, long member) {
        AlarmRequest.Builder request =
                AlarmRequest.newBuilder().setAction(action).setMemberID(member).setAlarm(AlarmType.NOSPACE);
        return propose(CommandKind.ALARM, request.build().toByteArray(), 0);
    }
}
