package dev.rollcall.agent.store.metrics;

import dev.rollcall.registry.platform.metrics.Counter;
import dev.rollcall.registry.platform.metrics.Histogram;
import dev.rollcall.registry.platform.metrics.Metrics;
import dev.rollcall.storage.apply.CommandKind;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Apply durations of Raft commands by operation. Used by the apply thread. */
final class AppliedCommands {
    /** etcd's default of {@code --warning-apply-duration}. */
    private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final Map<CommandKind, Histogram> succeeded = new EnumMap<>(CommandKind.class);
    private final Map<CommandKind, Histogram> failed = new EnumMap<>(CommandKind.class);
    private final Metrics metrics;
    private final Counter slow;

    AppliedCommands(Metrics metrics) {
        this.metrics = metrics;
        this.slow = metrics.counter("etcd_server_slow_apply_total", "Commands that took over 100 ms to apply.");
    }

    /** Records an applied command. */
    void record(CommandKind kind, boolean success, long nanos) {
        (success ? succeeded : failed)
                .computeIfAbsent(kind, first -> histogram(first, success))
                .recordNanos(nanos);
        if (nanos > SLOW_NANOS) {
            slow.increment();
        }
    }

    private Histogram histogram(CommandKind kind, boolean success) {
        String[] labels = {"version", "v3", "op", op(kind), "success", Boolean.toString(success)};
        return metrics.histogram(
                "etcd_server_apply_duration_seconds", "Time to apply one command.", 0.0001, 20, labels);
    }

    /** Returns etcd's name of the operation. */
    static String op(CommandKind kind) {
        return switch (kind) {
            case PUT -> "Put";
            case DELETE_RANGE -> "DeleteRange";
            case TXN -> "Txn";
            case COMPACT -> "Compaction";
            case LEASE_GRANT -> "LeaseGrant";
            case LEASE_REVOKE, LEASE_EXPIRE -> "LeaseRevoke";
            case ALARM -> "Alarm";
            case PUBLISH -> "ClusterMemberAttrSet";
            case AUTH_ENABLE -> "AuthEnable";
            case AUTH_DISABLE -> "AuthDisable";
            case USER_ADD -> "AuthUserAdd";
            case USER_DELETE -> "AuthUserDelete";
            case USER_CHANGE_PASSWORD -> "AuthUserChangePassword";
            case USER_GRANT_ROLE -> "AuthUserGrantRole";
            case USER_REVOKE_ROLE -> "AuthUserRevokeRole";
            case ROLE_ADD -> "AuthRoleAdd";
            case ROLE_DELETE -> "AuthRoleDelete";
            case ROLE_GRANT_PERMISSION -> "AuthRoleGrantPermission";
            case ROLE_REVOKE_PERMISSION -> "AuthRoleRevokePermission";
            case TOKEN_CREATE -> "TokenCreate";
            case TOKEN_REVOKE -> "TokenRevoke";
            case AUTHENTICATE -> "Authenticate";
            case FOUND, INVITE, ENROLL, RENEW, REVOKE, ROTATE, FORGET -> "Trust";
            case MEMBER_ADD, MEMBER_UPDATE, MEMBER_PROMOTE, MEMBER_REMOVE -> "ConfChange";
        };
    }
}
