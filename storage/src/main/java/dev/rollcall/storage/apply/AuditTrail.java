package dev.rollcall.storage.apply;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rollcall.storage.api.AccessToken;
import dev.rollcall.storage.api.AuditRecord;
import dev.rollcall.storage.api.AuthRoleAddRequest;
import dev.rollcall.storage.api.AuthRoleDeleteRequest;
import dev.rollcall.storage.api.AuthRoleGrantPermissionRequest;
import dev.rollcall.storage.api.AuthRoleRevokePermissionRequest;
import dev.rollcall.storage.api.AuthUserAddRequest;
import dev.rollcall.storage.api.AuthUserChangePasswordRequest;
import dev.rollcall.storage.api.AuthUserDeleteRequest;
import dev.rollcall.storage.api.AuthUserGrantRoleRequest;
import dev.rollcall.storage.api.AuthUserRevokeRoleRequest;
import dev.rollcall.storage.api.Member;
import dev.rollcall.storage.api.MemberPromoteRequest;
import dev.rollcall.storage.api.MemberRemoveRequest;
import dev.rollcall.storage.api.MemberUpdateRequest;
import dev.rollcall.storage.api.TokenRevokeRequest;
import dev.rollcall.storage.auth.AuthTable;
import dev.rollcall.storage.auth.Principal;
import dev.rollcall.storage.auth.UserTokens;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.member.MemberTable;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Writes the {@link AuditLog} for the commands that have taken effect. Owned by the apply thread. */
record AuditTrail(AuthTable table, PendingBatch pending, MemberTable members) {
    /** Who has made a change, when and from where. */
    final class Author {
        private final Command.Stamp stamp;
        private final String user;

        private Author(Command.Stamp stamp, String user) {
            this.stamp = stamp;
            this.user = user;
        }

        Author as(String other) {
            return new Author(stamp, other);
        }

        void record(String action, String subject, String detail) {
            record(action, subject, detail, false);
        }

        void record(String action, String subject, String detail, boolean routine) {
            table.audit()
                    .append(AuditRecord.newBuilder()
                            .setTimeMs(stamp.timeMs())
                            .setUser(user)
                            .setAddress(stamp.address())
                            .setAction(action)
                            .setSubject(subject)
                            .setDetail(detail)
                            .setRoutine(routine))
                    .forEach(pending::auth);
        }
    }

    /** A change of members, users, roles or tokens, without its secrets. */
    record Change(String action, String subject, String detail) {}

    Author by(Command command, Principal principal) {
        return new Author(Objects.requireNonNull(command.stamp()), principal.user());
    }

    /** Describes a command before it is applied, because a removal takes the name away. Null if it needs no record. */
    @Nullable
    Change describe(Command command) throws InvalidProtocolBufferException {
        if (command.stamp() == null) {
            return null;
        }
        ByteString body = command.body();
        return switch (command.kind()) {
            case MEMBER_ADD -> {
                Member added = Member.parseFrom(body);
                String role = added.getIsLearner() ? "learner at " : "voter at ";
                yield new Change(
                        "member.add",
                        Long.toHexString(added.getID()),
                        role + String.join(",", added.getPeerURLsList()));
            }
            case MEMBER_UPDATE -> {
                MemberUpdateRequest update = MemberUpdateRequest.parseFrom(body);
                yield new Change("member.update", member(update.getID()), String.join(",", update.getPeerURLsList()));
            }
            case MEMBER_PROMOTE ->
                new Change(
                        "member.promote",
                        member(MemberPromoteRequest.parseFrom(body).getID()),
                        "");
            case MEMBER_REMOVE ->
                new Change(
                        "member.remove",
                        member(MemberRemoveRequest.parseFrom(body).getID()),
                        "");
            case USER_ADD ->
                new Change("user.add", AuthUserAddRequest.parseFrom(body).getName(), "");
            case USER_DELETE ->
                new Change("user.delete", AuthUserDeleteRequest.parseFrom(body).getName(), "");
            case USER_CHANGE_PASSWORD ->
                new Change(
                        "user.password",
                        AuthUserChangePasswordRequest.parseFrom(body).getName(),
                        "");
            case USER_GRANT_ROLE -> {
                AuthUserGrantRoleRequest grant = AuthUserGrantRoleRequest.parseFrom(body);
                yield new Change("user.grant", grant.getUser(), grant.getRole());
            }
            case USER_REVOKE_ROLE -> {
                AuthUserRevokeRoleRequest revoke = AuthUserRevokeRoleRequest.parseFrom(body);
                yield new Change("user.revoke", revoke.getName(), revoke.getRole());
            }
            case ROLE_ADD ->
                new Change("role.add", AuthRoleAddRequest.parseFrom(body).getName(), "");
            case ROLE_DELETE ->
                new Change("role.delete", AuthRoleDeleteRequest.parseFrom(body).getRole(), "");
            case ROLE_GRANT_PERMISSION -> {
                AuthRoleGrantPermissionRequest grant = AuthRoleGrantPermissionRequest.parseFrom(body);
                String type = grant.getPerm().getPermType().name();
                yield new Change(
                        "role.grant",
                        grant.getName(),
                        type + " "
                                + keys(grant.getPerm().getKey(), grant.getPerm().getRangeEnd()));
            }
            case ROLE_REVOKE_PERMISSION -> {
                AuthRoleRevokePermissionRequest revoke = AuthRoleRevokePermissionRequest.parseFrom(body);
                yield new Change("role.revoke", revoke.getRole(), keys(revoke.getKey(), revoke.getRangeEnd()));
            }
            case TOKEN_CREATE -> {
                AccessToken token = AccessToken.parseFrom(body);
                // Any user can log out, which must not displace the records of operators.
                yield token.getId().startsWith(UserTokens.ENDED_LOGIN)
                        ? null
                        : new Change("token.create", token.getId(), token.getUser());
            }
            case TOKEN_REVOKE ->
                new Change("token.revoke", TokenRevokeRequest.parseFrom(body).getId(), "");
            default -> null;
        };
    }

    private String member(long id) {
        MemberRow row = members.get(id);
        return row == null || row.name().isEmpty() ? Long.toHexString(id) : row.name();
    }

    private static String keys(ByteString key, ByteString end) {
        return key.toStringUtf8() + (end.isEmpty() ? "" : " to " + end.toStringUtf8());
    }
}
