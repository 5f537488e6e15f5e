package dev.rollcall.agent.member.consensus;

import dev.rollcall.storage.api.EtcdException;
import org.jspecify.annotations.Nullable;

/**
 * Result of offering a command to the leader in this process.
 *
 * @param accepted whether the leader appended the command to its log; otherwise it is in no log
 * @param error response to the client; null if the command was accepted or may be offered again
 */
record ProposalResult(boolean accepted, @Nullable EtcdException error) {
    static final ProposalResult ACCEPTED = new ProposalResult(true, null);
    static final ProposalResult RETRY = new ProposalResult(false, null);

    static ProposalResult refused(EtcdException error) {
        return new ProposalResult(false, error);
    }
}
