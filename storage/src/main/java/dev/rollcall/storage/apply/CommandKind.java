package dev.rollcall.storage.apply;

import dev.rollcall.storage.auth.TokenGrant;
import dev.rollcall.storage.lease.LeaseExpiry;
import org.jspecify.annotations.Nullable;

/** Kinds of command in the log. Codes are stored on disk and must not be reused. */
public enum CommandKind {
    /** Body: the client's {@code PutRequest}. */
    PUT(1),
    /** Body: the client's {@code DeleteRangeRequest}. */
    DELETE_RANGE(2),
    /** Body: the client's {@code TxnRequest}. */
    TXN(3),
    /** Body: the client's {@code CompactionRequest}. */
    COMPACT(4),
    /** Body: {@code LeaseGrantRequest}. Id and TTL are chosen before it is proposed. */
    LEASE_GRANT(5),
    /** Body: the client's {@code LeaseRevokeRequest}. */
    LEASE_REVOKE(6),
    /** Body: {@link LeaseExpiry}, proposed by the leader in whose term the leases expired. */
    LEASE_EXPIRE(7),
    /** Body: {@code AlarmRequest}, ACTIVATE or DEACTIVATE. */
    ALARM(8),
    /** Body: {@code Member} with the name and client URLs that a member publishes for itself. Creates no revision. */
    PUBLISH(9),
    /**
     * Body: {@code Member} with id, peer URLs and {@code isLearner}. The id is chosen before it is proposed. Only in
     * the context of a {@code CONFIG} entry.
     */
    MEMBER_ADD(10),
    /**
     * Body: the client's {@code MemberUpdateRequest}. An ordinary command, because it does not change the Raft
     * configuration.
     */
    MEMBER_UPDATE(11),
    /** Body: the client's {@code MemberPromoteRequest}. Only in the context of a {@code CONFIG} entry. */
    MEMBER_PROMOTE(12),
    /** Body: the client's {@code MemberRemoveRequest}. Only in the context of a {@code CONFIG} entry. */
    MEMBER_REMOVE(13),
    /** Body: the client's {@code AuthEnableRequest}. */
    AUTH_ENABLE(14),
    /** Body: the client's {@code AuthDisableRequest}. */
    AUTH_DISABLE(15),
    /** Body: {@code AuthUserAddRequest} with the bcrypt hash of the password instead of the password. */
    USER_ADD(16),
    /** Body: the client's {@code AuthUserDeleteRequest}. */
    USER_DELETE(17),
    /** Body: {@code AuthUserChangePasswordRequest} with the bcrypt hash of the password instead of the password. */
    USER_CHANGE_PASSWORD(18),
    /** Body: the client's {@code AuthUserGrantRoleRequest}. */
    USER_GRANT_ROLE(19),
    /** Body: the client's {@code AuthUserRevokeRoleRequest}. */
    USER_REVOKE_ROLE(20),
    /** Body: the client's {@code AuthRoleAddRequest}. */
    ROLE_ADD(21),
    /** Body: the client's {@code AuthRoleDeleteRequest}. */
    ROLE_DELETE(22),
    /** Body: the client's {@code AuthRoleGrantPermissionRequest}. */
    ROLE_GRANT_PERMISSION(23),
    /** Body: the client's {@code AuthRoleRevokePermissionRequest}. */
    ROLE_REVOKE_PERMISSION(24),
    /** Body: {@link TokenGrant}. Changes nothing but the tokens that members keep in memory. */
    AUTHENTICATE(25),
    /** Body: {@code AccessToken}, with id, hash and times. */
    TOKEN_CREATE(26),
    /** Body: the client's {@code TokenRevokeRequest}. */
    TOKEN_REVOKE(27),
    /** Body: {@code EnrollCommand} with an authority. */
    FOUND(28),
    /** Body: {@code InviteCommand}. */
    INVITE(29),
    /** Body: {@code EnrollCommand}. The secret of its invitation is checked before it is proposed. */
    ENROLL(30),
    /** Body: {@code RenewCommand}, for the key of the principal. */
    RENEW(31),
    /** Body: the client's {@code RevokeRequest}. */
    REVOKE(32),
    /** Body: {@code RotateCommand}. */
    ROTATE(33),
    /** Has no body. Ends the enrollments of ephemeral hosts whose certificates have expired. */
    FORGET(34);

    private final int code;

    CommandKind(int code) {
        this.code = code;
    }

    public int code() {
        return code;
    }

    /**
     * Whether the command changes the Raft configuration and therefore belongs in the context of a {@code CONFIG}
     * entry.
     */
    public boolean reconfigures() {
        return this == MEMBER_ADD || this == MEMBER_PROMOTE || this == MEMBER_REMOVE;
    }

    /** Whether the command is about authorities, invitations or keys. It always has a {@link Command.Stamp}. */
    public boolean isOfTrust() {
        return code >= FOUND.code && code <= FORGET.code;
    }

    /** Whether the command changes members, users, roles or tokens. It has a stamp if the cluster keeps an audit. */
    public boolean isAudited() {
        return code >= MEMBER_ADD.code && code <= TOKEN_REVOKE.code && this != AUTHENTICATE;
    }

    /** The highest code that this version knows. */
    public static int highestCode() {
        return values()[values().length - 1].code;
    }

    /** The kind with this code, or null if this version does not know it. */
    public static @Nullable CommandKind of(int code) {
        for (CommandKind kind : values()) {
            if (kind.code == code) {
                return kind;
            }
        }
        return null;
    }
}
