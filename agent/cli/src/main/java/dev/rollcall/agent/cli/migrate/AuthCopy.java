package dev.rollcall.agent.cli.migrate;

import com.google.protobuf.Empty;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.storage.api.AuthRoleGetRequest;
import dev.rollcall.storage.api.AuthRoleGetResponse;
import dev.rollcall.storage.api.AuthRoleListResponse;
import dev.rollcall.storage.api.AuthStatusResponse;
import dev.rollcall.storage.api.AuthUserGetRequest;
import dev.rollcall.storage.api.AuthUserGetResponse;
import dev.rollcall.storage.api.AuthUserListResponse;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.api.Permission;
import dev.rollcall.storage.api.TokenListResponse;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/** The users and roles of a store, and their copy in another. */
final class AuthCopy {
    private static final String ROOT = "root";
    private static final Empty EMPTY = Empty.getDefaultInstance();
    private static final Predicate<EtcdException> UNKNOWN_METHOD = error -> error.code() == GrpcStatus.UNIMPLEMENTED;

    /** The roles of each user. */
    final Map<String, List<String>> users = new TreeMap<>();

    final Map<String, List<Permission>> roles = new TreeMap<>();

    AuthCopy(EtcdStore store) {
        var allRoles = store.call(EtcdMethod.ROLE_LIST, EMPTY, AuthRoleListResponse.parser());
        for (String name : allRoles.getRolesList()) {
            var get = AuthRoleGetRequest.newBuilder().setRole(name).build();
            // The permission that a store reports for root is not stored.
            var role = name.equals(ROOT) ? null : store.call(EtcdMethod.ROLE_GET, get, AuthRoleGetResponse.parser());
            roles.put(name, role == null ? List.of() : role.getPermList());
        }
        var allUsers = store.call(EtcdMethod.USER_LIST, EMPTY, AuthUserListResponse.parser());
        for (String name : allUsers.getUsersList()) {
            var get = AuthUserGetRequest.newBuilder().setName(name).build();
            var user = store.call(EtcdMethod.USER_GET, get, AuthUserGetResponse.parser());
            users.put(name, List.copyOf(user.getRolesList()));
        }
    }

    /** Whether there are only administrators, whom a store with authentication needs. */
    boolean hasOnlyRoot() {
        return roles.keySet().stream().allMatch(ROOT::equals)
                && users.values().stream().allMatch(List.of(ROOT)::equals);
    }

    boolean isSameAs(AuthCopy other) {
        return users.equals(other.users) && roles.equals(other.roles);
    }

    /** Creates the roles, and the users for which there is a password. The others exist. */
    void writeTo(EtcdStore target, Map<String, String> passwords) {
        roles.forEach((role, permissions) -> target.addRole(
                role, permissions.stream().map(AuthCopy::withStart).toList()));
        passwords.forEach(target::addUser);
        users.forEach((user, granted) -> granted.forEach(role -> target.grant(user, role)));
    }

    /** etcd 3.4 accepted an empty start, which later versions refuse. */
    private static Permission withStart(Permission permission) {
        return permission.getKey().isEmpty() && !permission.getRangeEnd().isEmpty()
                ? permission.toBuilder().setKey(KeyCursor.ALL.getKey()).build()
                : permission;
    }

    /** Whether authentication is enabled. etcd 3.4 has no method for that, but says so when a login fails. */
    static boolean isEnabled(EtcdStore store) {
        var status = store.callUnless(UNKNOWN_METHOD, EtcdMethod.AUTH_STATUS, EMPTY, AuthStatusResponse.parser());
        if (status != null) {
            return status.getEnabled();
        }
        try {
            store.repeat(EtcdMethod.AUTHENTICATE, EMPTY, Empty.parser());
            return true;
        } catch (EtcdException e) {
            return !EtcdError.AUTH_NOT_ENABLED.matches(e);
        }
    }

    /** Number of long-lived tokens, which only Rollcall has. */
    static int tokens(EtcdStore store) {
        Predicate<EtcdException> none = UNKNOWN_METHOD.or(EtcdError.AUTH_NOT_ENABLED::matches);
        TokenListResponse list = store.callUnless(none, EtcdMethod.TOKEN_LIST, EMPTY, TokenListResponse.parser());
        return list == null ? 0 : list.getTokensCount();
    }
}
