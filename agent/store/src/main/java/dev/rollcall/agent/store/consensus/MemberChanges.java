package dev.rollcall.agent.store.consensus;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.rollcall.agent.store.metrics.MemberEvents;
import dev.rollcall.raft.core.ChangeResult;
import dev.rollcall.raft.core.MembershipChange;
import dev.rollcall.raft.driver.RaftDriver;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.api.Member;
import dev.rollcall.storage.api.MemberPromoteRequest;
import dev.rollcall.storage.api.MemberRemoveRequest;
import dev.rollcall.storage.apply.Command;
import dev.rollcall.storage.apply.CommandKind;

/** Checks and proposes membership changes on the leader. Runs on the raft thread. */
public record MemberChanges(ChangeChecks checks, MemberEvents events) {
    ProposalResult propose(Command command, RaftDriver leader) {
        ProposalResult result = checkAndPropose(command, leader);
        EtcdException refusal = result.error();
        if (refusal != null && command.kind() == CommandKind.MEMBER_PROMOTE) {
            events.promotionRefused(String.valueOf(refusal.getMessage()));
        }
        return result;
    }

    private ProposalResult checkAndPropose(Command command, RaftDriver leader) {
        MembershipChange change;
        try {
            change = check(command);
        } catch (EtcdException refusal) {
            return ProposalResult.refused(refusal);
        } catch (InvalidProtocolBufferException e) {
            return ProposalResult.refused(
                    new EtcdException(GrpcStatus.INTERNAL, "rollcall: invalid body of " + command.kind()));
        }
        ChangeResult result = leader.proposeChange(change, command.encode());
        return switch (result.reason()) {
            case ACCEPTED -> ProposalResult.ACCEPTED;
            case NOT_LEADER, TRANSFERRING, NOT_READY, PENDING -> ProposalResult.RETRY;
            case NO_VOTER_LEFT -> ProposalResult.refused(EtcdError.NOT_ENOUGH_STARTED.exception());
            case ALREADY_MEMBER -> ProposalResult.refused(EtcdError.MEMBER_EXISTS.exception());
            case UNKNOWN_MEMBER -> ProposalResult.refused(EtcdError.MEMBER_NOT_FOUND.exception());
            case NOT_A_LEARNER -> ProposalResult.refused(EtcdError.NOT_LEARNER.exception());
            case LEARNER_BEHIND -> ProposalResult.refused(EtcdError.LEARNER_NOT_READY.exception());
        };
    }

    private MembershipChange check(Command command) throws InvalidProtocolBufferException {
        return switch (command.kind()) {
            case MEMBER_ADD -> {
                Member member = Member.parseFrom(command.body());
                checks.add(member.getID(), member.getPeerURLsList(), member.getIsLearner());
                long id = member.getID();
                yield member.getIsLearner() ? MembershipChange.addLearner(id) : MembershipChange.addVoter(id);
            }
            case MEMBER_PROMOTE -> {
                long id = MemberPromoteRequest.parseFrom(command.body()).getID();
                checks.promote(id);
                yield MembershipChange.promote(id);
            }
            case MEMBER_REMOVE -> {
                long id = MemberRemoveRequest.parseFrom(command.body()).getID();
                checks.remove(id);
                yield MembershipChange.remove(id);
            }
            default -> throw new IllegalArgumentException(command.kind() + " changes no configuration");
        };
    }
}
