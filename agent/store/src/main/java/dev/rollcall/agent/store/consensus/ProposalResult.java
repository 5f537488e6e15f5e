package dev.rollcall.agent.store.consensus;

import dev.rollcall.storage.api.EtcdException;
import org.jspecify.annotations.Nullable;

/**
 * Result of offering a command to the leader in this process.
 *
 * @param kind what the caller should do next
 * @param error response to the client, only for {@link Kind#REFUSED}
 */
record ProposalResult(Kind kind, @Nullable EtcdException error) {
    enum Kind {
        /** The leader appended the command to its log. */
        ACCEPTED,
        /** The command is in no log and may be offered again. */
        RETRY,
        /** The command is in no log, and the client gets an error. */
        REFUSED
    }

    static final ProposalResult ACCEPTED = new ProposalResult(Kind.ACCEPTED, null);
    static final ProposalResult RETRY = new ProposalResult(Kind.RETRY, null);

    static ProposalResult refused(EtcdException error) {
        return new ProposalResult(Kind.REFUSED, error);
    }
}
