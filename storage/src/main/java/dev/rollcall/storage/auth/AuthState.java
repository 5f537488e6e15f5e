package dev.rollcall.storage.auth;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rollcall.storage.api.AccessToken;
import dev.rollcall.storage.api.Enrollment;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.Permission;
import dev.rollcall.storage.api.Role;
import dev.rollcall.storage.api.User;
import dev.rollcall.storage.api.UserNames;
import dev.rollcall.storage.mvcc.KeyInterval;
import dev.rollcall.storage.mvcc.KeyRanges;
import dev.rollcall.storage.mvcc.Reject;
import dev.rollcall.storage.row.AuthRow;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Users, roles and settings at one auth revision. Immutable. Checks throw {@link
 * dev.rollcall.storage.api.EtcdException}s with etcd's errors. Source: etcd v3.7, {@code server/auth/store.go} and {@code
 * range_perm_cache.go}.
 */
public final class AuthState {
    /** Name of the role that has all permissions, and of the user that must exist before authentication is enabled. */
    public static final String ROOT = "root";

    /** State of a new store. */
    public static final AuthState EMPTY =
            new AuthState(false, 1, Collections.emptySortedMap(), Collections.emptySortedMap(), TrustState.NONE);

    private record Permissions(KeyRanges read, KeyRanges write) {}

    private final boolean enabled;
    private final long revision;
    private final SortedMap<String, User> users;
    private final SortedMap<String, Role> roles;
    private final TrustState trust;
    /** Merged permissions of users, computed at their first request. */
    private final ConcurrentSkipListMap<String, Permissions> permissions = new ConcurrentSkipListMap<>();

    /** Computed at the first request. */
    private volatile @Nullable SortedMap<String, AccessToken> tokens;

    private AuthState(
            boolean enabled,
            long revision,
            SortedMap<String, User> users,
            SortedMap<String, Role> roles,
            TrustState trust) {
        this.enabled = enabled;
        this.revision = revision;
        this.users = users;
        this.roles = roles;
        this.trust = trust;
    }

    /** Whether requests must be authenticated. */
    public boolean enabled() {
        return enabled;
    }

    /** Increases with every change of users, roles and permissions. */
    public long revision() {
        return revision;
    }

    /**
     * Whether both have the same settings, users, roles, tokens, authorities and revocations. The revision does not count all of
     * these. Ephemeral hosts do not count here, because they return by themselves.
     */
    public boolean hasContentOf(AuthState other) {
        return enabled == other.enabled
                && trust.version() == other.trust.version()
                && trust.revocations().equals(other.trust.revocations())
                && lasting(users, Enrollment::getUsersList).equals(other.lasting(other.users, Enrollment::getUsersList))
                && lasting(roles, Enrollment::getRolesList)
                        .equals(other.lasting(other.roles, Enrollment::getRolesList));
    }

    private <T> Map<String, T> lasting(Map<String, T> all, Function<Enrollment, List<String>> owned) {
        Map<String, T> rest = new TreeMap<>(all);
        trust.enrollments().values().stream()
                .filter(Enrollment::getEphemeral)
                .forEach(host -> owned.apply(host).forEach(rest::remove));
        return rest;
    }

    public TrustState trust() {
        return trust;
    }

    /** Returns who is meant by the name of a user or by a fingerprint. Throws for a key that is not enrolled. */
    public Principal principal(String name, long validUpTo) {
        return trust.hasAuthority() && UserNames.isFingerprint(name)
                ? new Principal(trust.enrolled(name).getUsers(0), validUpTo, null, name, "")
                : new Principal(name, validUpTo);
    }

    /** All users by name. */
    public SortedMap<String, User> users() {
        return users;
    }

    /** All roles by name. The role {@code root} can be granted without being among them. */
    public SortedMap<String, Role> roles() {
        return roles;
    }

    /** The user, or null. */
    public @Nullable User user(String name) {
        return users.get(name);
    }

    /** Checks that the request is authenticated. */
    public void checkUser(Principal principal) {
        Reject.when(enabled && principal.isAnonymous(), EtcdError.USER_EMPTY);
    }

    /** Checks that the user has the role {@code root}. */
    public void checkRoot(Principal principal) {
        if (!enabled) {
            return;
        }
        checkUser(principal);
        User user = Reject.ifAbsent(users.get(principal.user()), EtcdError.USER_NOT_FOUND);
        Reject.unless(user.getRolesList().contains(ROOT), EtcdError.PERMISSION_DENIED);
        checkVia(principal, granted -> false);
    }

    /** Whether the user has the role. */
    public boolean hasRole(Principal principal, String role) {
        User user = users.get(principal.user());
        String via = principal.via();
        return user != null
                && user.getRolesList().contains(role)
                && (via == null || hasRole(Principal.of(via), role) || hasRole(Principal.of(via), ROOT));
    }

    /** Checks that the user may read all keys of the range. */
    public void checkRead(Principal principal, KeyInterval range) {
        check(principal, granted -> granted.read.covers(range));
    }

    /** Checks that the user may write all keys of the range. */
    public void checkWrite(Principal principal, KeyInterval range) {
        check(principal, granted -> granted.write.covers(range));
    }

    /** Checks that the user may read each of the keys. */
    public void checkRead(Principal principal, NavigableSet<byte[]> keys) {
        check(principal, granted -> granted.read.covers(keys));
    }

    /** Checks that the user may write each of the keys. */
    public void checkWrite(Principal principal, NavigableSet<byte[]> keys) {
        check(principal, granted -> granted.write.covers(keys));
    }

    private void check(Principal principal, Predicate<Permissions> suffice) {
        if (enabled) {
            Reject.when(!isRoot(principal) && !suffice.test(permissions(principal)), EtcdError.PERMISSION_DENIED);
            checkVia(principal, suffice);
        }
    }

    private void checkVia(Principal principal, Predicate<Permissions> suffice) {
        String via = principal.via();
        if (via != null && !isRoot(Principal.of(via)) && !suffice.test(permissions(Principal.of(via)))) {
            throw new EtcdException(
                    EtcdError.PERMISSION_DENIED.code(),
                    EtcdError.PERMISSION_DENIED.text()
                            + ": through a client agent, a certificate has only the permissions that the agent's user "
                            + via + " has too: connect to a voter, or use a password or a token");
        }
    }

    /**
     * Returns the merged permissions of a user within a range that has an end, and none for the role {@code root}.
     *
     * @throws EtcdException if the identity is not valid
     */
    public List<Permission> permissionsWithin(Principal principal, KeyInterval range) {
        if (isRoot(principal)) {
            return List.of();
        }
        List<Permission> within = new ArrayList<>(permissions(principal).read.within(range, Permission.Type.READ));
        within.addAll(permissions(principal).write.within(range, Permission.Type.WRITE));
        return within;
    }

    /** The long-lived tokens of all users by id, expired ones included. */
    public SortedMap<String, AccessToken> tokens() {
        SortedMap<String, AccessToken> known = tokens;
        if (known == null) {
            SortedMap<String, AccessToken> all = new TreeMap<>();
            users.values().forEach(user -> UserTokens.of(user).forEach(token -> all.put(token.getId(), token)));
            known = Collections.unmodifiableSortedMap(all);
            tokens = known;
        }
        return known;
    }

    /** The error for an id that is not among {@link #tokens}. */
    public static EtcdException tokenNotFound() {
        return new EtcdException(
                EtcdError.USER_NOT_FOUND.code(), "rollcall: no token has this id: see rollcall token list");
    }

    /** Checks the identity, and returns whether the user has the role {@code root}. */
    private boolean isRoot(Principal principal) {
        checkUser(principal);
        Reject.when(principal.revision() < revision, EtcdError.AUTH_OLD_REVISION);
        User user = Reject.ifAbsent(users.get(principal.user()), EtcdError.PERMISSION_DENIED);
        return user.getRolesList().contains(ROOT);
    }

    private Permissions permissions(Principal principal) {
        return permissions.computeIfAbsent(principal.user(), this::merge);
    }

    private Permissions merge(String name) {
        List<KeyInterval> read = new ArrayList<>();
        List<KeyInterval> write = new ArrayList<>();
        User user = users.get(name);
        for (String granted : user == null ? List.<String>of() : user.getRolesList()) {
            Role role = roles.get(granted);
            for (Permission permission : role == null ? List.<Permission>of() : role.getKeyPermissionList()) {
                KeyInterval range = KeyInterval.of(permission.getKey(), permission.getRangeEnd());
                Permission.Type type = permission.getPermType();
                if (type == Permission.Type.READ || type == Permission.Type.READWRITE) {
                    read.add(range);
                }
                if (type == Permission.Type.WRITE || type == Permission.Type.READWRITE) {
                    write.add(range);
                }
            }
        }
        return new Permissions(new KeyRanges(read), new KeyRanges(write));
    }

    /**
     * Returns the state after these rows are written or deleted.
     *
     * @throws IllegalArgumentException if a row cannot be decoded
     */
    public AuthState with(List<AuthRow> rows) {
        boolean nowEnabled = enabled;
        long nowRevision = revision;
        for (AuthRow row : rows) {
            ByteString data = row.data();
            if (row.kind() == AuthRow.Kind.SETTINGS && data != null) {
                ByteBuffer settings = data.asReadOnlyByteBuffer();
                nowEnabled = settings.get() != 0;
                nowRevision = settings.getLong();
            }
        }
        try {
            return new AuthState(
                    nowEnabled,
                    nowRevision,
                    AuthRows.apply(users, rows, AuthRow.Kind.USER, User.parser()),
                    AuthRows.apply(roles, rows, AuthRow.Kind.ROLE, Role.parser()),
                    trust.with(rows));
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("an auth row cannot be decoded", e);
        }
    }

    /** Whether a permission for this range can be granted: a key, and an end that is absent, open or after the key. */
    public static boolean isValidPermission(ByteString key, ByteString rangeEnd) {
        return !key.isEmpty()
                && (rangeEnd.isEmpty() || !KeyInterval.of(key, rangeEnd).isEmpty());
    }
}
