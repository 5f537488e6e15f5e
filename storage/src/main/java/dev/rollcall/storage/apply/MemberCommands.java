package dev.rollcall.storage.apply;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import dev.rollcall.raft.core.Membership;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.Member;
import dev.rollcall.storage.api.MemberAddResponse;
import dev.rollcall.storage.api.MemberPromoteRequest;
import dev.rollcall.storage.api.MemberPromoteResponse;
import dev.rollcall.storage.api.MemberRemoveRequest;
import dev.rollcall.storage.api.MemberRemoveResponse;
import dev.rollcall.storage.api.MemberUpdateRequest;
import dev.rollcall.storage.api.MemberUpdateResponse;
import dev.rollcall.storage.member.MemberRole;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.member.MemberTable;
import dev.rollcall.storage.mvcc.Reject;
import java.util.List;

/** Applies changes to the member table. They create no revision. Owned by the apply thread. */
record MemberCommands(MemberTable table, PendingBatch pending) {
    void put(MemberRow row) {
        table.put(row);
        pending.member(row);
    }

    /** Sets all roles from a configuration. */
    void assign(Membership membership) {
        table.assign(membership).forEach(pending::member);
    }

    /** Sets a member's name and client URLs. A member cannot publish other attributes. */
    Member publish(Member published) {
        MemberRow known = existing(published.getID());
        List<String> clientUrls = List.copyOf(published.getClientURLsList());
        put(new MemberRow(known.id(), published.getName(), known.role(), known.peerUrls(), clientUrls));
        return published;
    }

    MemberUpdateResponse update(MemberUpdateRequest request) {
        MemberRow known = existing(request.getID());
        checkUrlsUnused(request.getPeerURLsList(), known.id());
        put(known.withPeerUrls(request.getPeerURLsList()));
        return MemberUpdateResponse.newBuilder().addAllMembers(table.messages()).build();
    }

    /**
     * Applies a command that changes the Raft configuration. The new configuration takes effect unless the command is
     * rejected.
     *
     * @throws dev.rollcall.storage.api.EtcdException if the command is rejected; then nothing has changed and the
     *     configuration must not be used
     */
    MessageLite change(CommandKind kind, ByteString body, Membership next) throws InvalidProtocolBufferException {
        return switch (kind) {
            case MEMBER_ADD -> add(Member.parseFrom(body), next);
            case MEMBER_PROMOTE -> promote(MemberPromoteRequest.parseFrom(body), next);
            case MEMBER_REMOVE -> remove(MemberRemoveRequest.parseFrom(body), next);
            default -> throw new IllegalStateException("a configuration entry has a command of kind " + kind);
        };
    }

    private MemberAddResponse add(Member added, Membership next) {
        Reject.when(table.get(added.getID()) != null || table.wasRemoved(added.getID()), EtcdError.MEMBER_EXISTS);
        checkUrlsUnused(added.getPeerURLsList(), added.getID());
        MemberRole role = added.getIsLearner() ? MemberRole.LEARNER : MemberRole.VOTER;
        MemberRow row = new MemberRow(added.getID(), "", role, List.copyOf(added.getPeerURLsList()), List.of());
        put(row);
        assign(next);
        return MemberAddResponse.newBuilder()
                .setMember(row.message())
                .addAllMembers(table.messages())
                .build();
    }

    private MemberPromoteResponse promote(MemberPromoteRequest request, Membership next) {
        Reject.when(existing(request.getID()).role() != MemberRole.LEARNER, EtcdError.NOT_LEARNER);
        assign(next);
        return MemberPromoteResponse.newBuilder()
                .addAllMembers(table.messages())
                .build();
    }

    private MemberRemoveResponse remove(MemberRemoveRequest request, Membership next) {
        existing(request.getID());
        assign(next);
        return MemberRemoveResponse.newBuilder().addAllMembers(table.messages()).build();
    }

    private MemberRow existing(long id) {
        return Reject.ifAbsent(table.get(id), EtcdError.MEMBER_NOT_FOUND);
    }

    private void checkUrlsUnused(List<String> peerUrls, long id) {
        Reject.when(table.ownerOf(peerUrls, id) != null, EtcdError.PEER_URL_EXISTS);
    }
}
