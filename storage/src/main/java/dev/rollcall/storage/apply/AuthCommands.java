package dev.rollcall.storage.apply;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rollcall.storage.api.AccessToken;
import dev.rollcall.storage.api.AuthRoleAddRequest;
import dev.rollcall.storage.api.AuthRoleDeleteRequest;
import dev.rollcall.storage.api.AuthRoleGrantPermissionRequest;
import dev.rollcall.storage.api.AuthRoleRevokePermissionRequest;
import dev.rollcall.storage.api.AuthUserAddRequest;
import dev.rollcall.storage.api.AuthUserChangePasswordRequest;
import dev.rollcall.storage.api.AuthUserDeleteRequest;
import dev.rollcall.storage.api.AuthUserGrantRoleRequest;
import dev.rollcall.storage.api.AuthUserRevokeRoleRequest;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.Permission;
import dev.rollcall.storage.api.Role;
import dev.rollcall.storage.api.TokenRevokeRequest;
import dev.rollcall.storage.api.TrustErrors;
import dev.rollcall.storage.api.User;
import dev.rollcall.storage.api.UserNames;
import dev.rollcall.storage.auth.AuthRows;
import dev.rollcall.storage.auth.AuthState;
import dev.rollcall.storage.auth.AuthTable;
import dev.rollcall.storage.auth.Principal;
import dev.rollcall.storage.auth.TokenGrant;
import dev.rollcall.storage.auth.UserTokens;
import dev.rollcall.storage.mvcc.Reject;
import dev.rollcall.storage.row.AuthRow;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Applies changes of users, roles and permissions. They create no revision of the store, but one of the auth store. Owned by
 * the apply thread. Source: etcd v3.7, {@code server/auth/store.go}.
 */
record AuthCommands(AuthTable table, PendingBatch pending) {
    private static final String ROOT = AuthState.ROOT;
    private static final Comparator<ByteString> BYTE_ORDER = ByteString.unsignedLexicographicalComparator();

    /** Each change of a user writes all its tokens. */
    private static final int USER_TOKENS_MAX = 1_000;

    private static final int TOKENS_MAX = 10_000;

    /** Executes a command of the user, which needs the role {@code root} except to log in. */
    void execute(CommandKind kind, ByteString body, Principal principal, long index)
            throws InvalidProtocolBufferException {
        if (kind == CommandKind.AUTHENTICATE) {
            authenticate(TokenGrant.decode(body), index);
            return;
        }
        table.state().checkRoot(principal);
        switch (kind) {
            case AUTH_ENABLE -> enable();
            case AUTH_DISABLE -> disable();
            case USER_ADD -> addUser(AuthUserAddRequest.parseFrom(body));
            case USER_DELETE -> deleteUser(AuthUserDeleteRequest.parseFrom(body));
            case USER_CHANGE_PASSWORD -> changePassword(AuthUserChangePasswordRequest.parseFrom(body));
            case USER_GRANT_ROLE -> grantRole(AuthUserGrantRoleRequest.parseFrom(body));
            case USER_REVOKE_ROLE -> revokeRole(AuthUserRevokeRoleRequest.parseFrom(body));
            case ROLE_ADD -> addRole(AuthRoleAddRequest.parseFrom(body));
            case ROLE_DELETE -> deleteRole(AuthRoleDeleteRequest.parseFrom(body));
            case ROLE_GRANT_PERMISSION -> grantPermission(AuthRoleGrantPermissionRequest.parseFrom(body));
            case ROLE_REVOKE_PERMISSION -> revokePermission(AuthRoleRevokePermissionRequest.parseFrom(body));
            case TOKEN_CREATE -> createToken(AccessToken.parseFrom(body));
            case TOKEN_REVOKE -> revokeToken(TokenRevokeRequest.parseFrom(body).getId());
            default -> throw new IllegalStateException(kind + " does not change the auth store");
        }
    }

    private void authenticate(TokenGrant grant, long index) {
        AuthState state = table.state();
        Reject.unless(state.enabled(), EtcdError.AUTH_NOT_ENABLED);
        User user = state.user(grant.user());
        Reject.when(user == null || user.getOptions().getNoPassword(), EtcdError.AUTH_FAILED);
        table.listener().loggedIn(grant, index);
    }

    /** Has no effect if authentication is enabled already. */
    private void enable() {
        AuthState state = table.state();
        if (!state.enabled()) {
            User root = Reject.ifAbsent(state.user(ROOT), EtcdError.ROOT_USER_NOT_EXIST);
            Reject.unless(root.getRolesList().contains(ROOT), EtcdError.ROOT_ROLE_NOT_EXIST);
            write(List.of(AuthRows.settings(true, state.revision())));
        }
    }

    private void disable() {
        if (table.state().trust().hasAuthority()) {
            throw TrustErrors.refusal("a cluster that was founded with --init always has authentication");
        }
        if (table.state().enabled()) {
            write(List.of(AuthRows.settings(false, table.state().revision() + 1)));
        }
    }

    private void addUser(AuthUserAddRequest request) {
        Reject.when(request.getName().isEmpty(), EtcdError.USER_EMPTY);
        Reject.when(request.getName().length() > Principal.NAME_MAX, EtcdError.REQUEST_TOO_LARGE);
        Reject.when(table.state().user(request.getName()) != null, EtcdError.USER_EXISTS);
        if (table.state().trust().hasAuthority() && UserNames.isReserved(request.getName())) {
            throw TrustErrors.refusal("only joining creates the user " + request.getName() + ": see rollcall invite");
        }
        User.Builder user = User.newBuilder().setName(request.getNameBytes()).setOptions(request.getOptions());
        if (!request.getOptions().getNoPassword()) {
            user.setPassword(request.getHashedPasswordBytes());
        }
        change(user.build());
    }

    private void deleteUser(AuthUserDeleteRequest request) {
        Reject.when(table.state().enabled() && request.getName().equals(ROOT), EtcdError.INVALID_AUTH_MANAGEMENT);
        String name = existingUser(request.getName()).getName().toStringUtf8();
        table.state().trust().ownerOf(name).ifPresent(owner -> {
            throw TrustErrors.refusal("the user " + name + " ends with its key: run 'rollcall revoke " + name + "'");
        });
        change(List.of(AuthRows.deletion(AuthRow.Kind.USER, name)));
        table.listener().loggedOut(name);
    }

    private void changePassword(AuthUserChangePasswordRequest request) {
        User user = existingUser(request.getName());
        User.Builder changed = user.toBuilder();
        if (!user.getOptions().getNoPassword()) {
            changed.setPassword(request.getHashedPasswordBytes());
        }
        change(changed.build());
        table.listener().loggedOut(request.getName());
    }

    private void grantRole(AuthUserGrantRoleRequest request) {
        User user = existingUser(request.getUser());
        String role = request.getRole();
        if (!role.equals(ROOT)) {
            existingRole(role);
        }
        if (!user.getRolesList().contains(role)) {
            List<String> roles = new ArrayList<>(user.getRolesList());
            roles.add(role);
            roles.sort(null);
            change(user.toBuilder().clearRoles().addAllRoles(roles).build());
        }
    }

    private void revokeRole(AuthUserRevokeRoleRequest request) {
        boolean ofRoot = request.getName().equals(ROOT) && request.getRole().equals(ROOT);
        Reject.when(table.state().enabled() && ofRoot, EtcdError.INVALID_AUTH_MANAGEMENT);
        User user = existingUser(request.getName());
        Reject.unless(user.getRolesList().contains(request.getRole()), EtcdError.ROLE_NOT_GRANTED);
        change(without(user, request.getRole()));
    }

    private static User without(User user, String role) {
        List<String> rest =
                user.getRolesList().stream().filter(name -> !name.equals(role)).toList();
        return user.toBuilder().clearRoles().addAllRoles(rest).build();
    }

    private void addRole(AuthRoleAddRequest request) {
        Reject.when(request.getName().isEmpty(), EtcdError.ROLE_EMPTY);
        Reject.when(table.state().roles().containsKey(request.getName()), EtcdError.ROLE_EXISTS);
        change(Role.newBuilder().setName(request.getNameBytes()).build());
    }

    private void deleteRole(AuthRoleDeleteRequest request) {
        String name = request.getRole();
        Reject.when(table.state().enabled() && name.equals(ROOT), EtcdError.INVALID_AUTH_MANAGEMENT);
        existingRole(name);
        List<AuthRow> rows = new ArrayList<>(List.of(AuthRows.deletion(AuthRow.Kind.ROLE, name)));
        table.state().users().values().stream()
                .filter(user -> user.getRolesList().contains(name))
                .forEach(user -> rows.add(AuthRows.of(without(user, name))));
        change(rows);
    }

    private void grantPermission(AuthRoleGrantPermissionRequest request) {
        Reject.unless(request.hasPerm(), EtcdError.PERMISSION_NOT_GIVEN);
        Permission granted = request.getPerm();
        if (!AuthState.isValidPermission(granted.getKey(), granted.getRangeEnd())) {
            throw EtcdError.INVALID_AUTH_MANAGEMENT.exception();
        }
        Role role = existingRole(request.getName());
        List<Permission> permissions = new ArrayList<>(role.getKeyPermissionList());
        permissions.removeIf(known -> isSameRange(known, granted.getKey(), granted.getRangeEnd()));
        permissions.add(granted);
        permissions.sort(Comparator.comparing(Permission::getKey, BYTE_ORDER));
        change(with(role, permissions));
    }

    private void revokePermission(AuthRoleRevokePermissionRequest request) {
        Role role = existingRole(request.getRole());
        List<Permission> permissions = new ArrayList<>(role.getKeyPermissionList());
        if (!permissions.removeIf(known -> isSameRange(known, request.getKey(), request.getRangeEnd()))) {
            throw EtcdError.PERMISSION_NOT_GRANTED.exception();
        }
        change(with(role, permissions));
    }

    /** Tokens create no auth revision, which would end all JSON Web Tokens. */
    private void createToken(AccessToken token) {
        User user = existingUser(token.getUser());
        List<AccessToken> kept = UserTokens.of(user);
        int ofOthers = table.state().tokens().size() - kept.size();
        kept.removeIf(other -> other.getExpiresMs() != 0 && other.getExpiresMs() <= token.getCreatedMs());
        if (kept.size() >= USER_TOKENS_MAX || ofOthers + kept.size() >= TOKENS_MAX) {
            throw new EtcdException(
                    EtcdError.USER_NOT_FOUND.code(),
                    "rollcall: too many tokens (limit " + USER_TOKENS_MAX + " for a user, " + TOKENS_MAX
                            + " for all): revoke some");
        }
        if (table.state().tokens().containsKey(token.getId())) {
            throw new EtcdException(EtcdError.USER_NOT_FOUND.code(), "rollcall: the id of the token exists: try again");
        }
        kept.add(token);
        write(List.of(AuthRows.of(UserTokens.with(user, kept))));
    }

    private void revokeToken(String id) {
        AccessToken token = table.state().tokens().get(id);
        if (token == null) {
            throw AuthState.tokenNotFound();
        }
        User user = existingUser(token.getUser());
        List<AccessToken> rest = UserTokens.of(user);
        rest.removeIf(token::equals);
        write(List.of(AuthRows.of(UserTokens.with(user, rest))));
    }

    private static boolean isSameRange(Permission permission, ByteString key, ByteString rangeEnd) {
        return permission.getKey().equals(key) && permission.getRangeEnd().equals(rangeEnd);
    }

    private static Role with(Role role, List<Permission> permissions) {
        return role.toBuilder()
                .clearKeyPermission()
                .addAllKeyPermission(permissions)
                .build();
    }

    private User existingUser(String name) {
        return Reject.ifAbsent(table.state().user(name), EtcdError.USER_NOT_FOUND);
    }

    private Role existingRole(String name) {
        return Reject.ifAbsent(table.state().roles().get(name), EtcdError.ROLE_NOT_FOUND);
    }

    private void change(User user) {
        change(List.of(AuthRows.of(user)));
    }

    private void change(Role role) {
        change(List.of(AuthRows.of(role)));
    }

    /** Puts rows into effect at the next auth revision. */
    private void change(List<AuthRow> rows) {
        AuthRow next = AuthRows.settings(table.state().enabled(), table.state().revision() + 1);
        write(Stream.concat(rows.stream(), Stream.of(next)).toList());
    }

    private void write(List<AuthRow> rows) {
        rows.forEach(pending::auth);
        table.set(table.state().with(rows));
    }
}
