package dev.rollcall.storage.auth;

import dev.rollcall.storage.api.AccessToken;
import dev.rollcall.storage.api.AuditRecord;
import dev.rollcall.storage.api.Role;
import dev.rollcall.storage.api.User;
import dev.rollcall.storage.row.AuthRow;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Finds the rights in a snapshot that an operator has taken away since. Only what the audit names counts, because the replaced store
 * may also lack users that it has never had.
 *
 * @param saved the auth store of the snapshot
 * @param newer that of the replaced store
 */
record LaterRestrictions(AuthState saved, AuthState newer) {
    /** @param later the audit records since the snapshot */
    List<AuthRow> rows(List<AuditRecord> later) {
        Set<String> changedUsers = subjects(later, "user.delete", "user.revoke", "user.password");
        Set<String> changedRoles = subjects(later, "role.delete", "role.revoke", "role.grant");
        Set<String> endedTokens = subjects(later, "token.revoke");
        List<AuthRow> rows = new ArrayList<>();
        saved.roles().forEach((name, role) -> {
            Role now = newer.roles().get(name);
            if (changedRoles.contains(name)) {
                rows.add(now == null ? AuthRows.deletion(AuthRows.of(role)) : AuthRows.of(restricted(role, now)));
            }
        });
        saved.users().forEach((name, user) -> {
            User now = newer.user(name);
            boolean changed = changedUsers.contains(name);
            if (changed && now == null) {
                rows.add(AuthRows.deletion(AuthRows.of(user)));
                return;
            }
            List<String> roles = user.getRolesList().stream()
                    .filter(role -> !(changed || changedRoles.contains(role))
                            || now == null
                            || now.getRolesList().contains(role))
                    .toList();
            List<AccessToken> tokens = UserTokens.of(user).stream()
                    .filter(token -> !(changed || endedTokens.contains(token.getId()))
                            || newer.tokens().containsKey(token.getId()))
                    .toList();
            if (changed
                    || roles.size() < user.getRolesCount()
                    || tokens.size() < UserTokens.of(user).size()) {
                // The newer one has the current password.
                User base = changed && now != null ? now : user;
                rows.add(AuthRows.of(UserTokens.with(
                        base.toBuilder().clearRoles().addAllRoles(roles).build(), tokens)));
            }
        });
        return rows;
    }

    private static Role restricted(Role role, Role now) {
        return role.toBuilder()
                .clearKeyPermission()
                .addAllKeyPermission(now.getKeyPermissionList().stream()
                        .filter(kept -> role.getKeyPermissionList().stream()
                                .anyMatch(old -> old.getKey().equals(kept.getKey())
                                        && old.getRangeEnd().equals(kept.getRangeEnd())))
                        .toList())
                .build();
    }

    private static Set<String> subjects(List<AuditRecord> records, String... actions) {
        return records.stream()
                .filter(record -> List.of(actions).contains(record.getAction()))
                .map(AuditRecord::getSubject)
                .collect(Collectors.toCollection(TreeSet::new));
    }
}
