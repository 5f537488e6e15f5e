package dev.rollcall.storage.apply;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTimeout;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.rollcall.storage.api.AuthDisableRequest;
import dev.rollcall.storage.api.AuthEnableRequest;
import dev.rollcall.storage.api.AuthRoleAddRequest;
import dev.rollcall.storage.api.AuthRoleDeleteRequest;
import dev.rollcall.storage.api.AuthRoleGrantPermissionRequest;
import dev.rollcall.storage.api.AuthRoleRevokePermissionRequest;
import dev.rollcall.storage.api.AuthUserAddRequest;
import dev.rollcall.storage.api.AuthUserChangePasswordRequest;
import dev.rollcall.storage.api.AuthUserDeleteRequest;
import dev.rollcall.storage.api.AuthUserGrantRoleRequest;
import dev.rollcall.storage.api.AuthUserRevokeRoleRequest;
import dev.rollcall.storage.api.Compare;
import dev.rollcall.storage.api.DeleteRangeRequest;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.LeaseRevokeRequest;
import dev.rollcall.storage.api.Permission;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.auth.AuthListener;
import dev.rollcall.storage.auth.AuthState;
import dev.rollcall.storage.auth.Principal;
import dev.rollcall.storage.auth.RequestAccess;
import dev.rollcall.storage.auth.TokenGrant;
import dev.rollcall.storage.lease.LeaseTable;
import dev.rollcall.storage.row.LeaseRow;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Users, roles and permissions, and the commands that they allow. */
class AuthTest {
    private static final Principal ROOT = Principal.of("root");
    private static final Principal ALICE = Principal.of("alice");

    private final TestMember member = new TestMember();

    /** Alice may read and write keys from a to c, read d, and write e. */
    private void enable() {
        addUser("root");
        grantRole("root", "root");
        addUser("alice");
        ok(CommandKind.ROLE_ADD, role("team"));
        grant("team", Permission.Type.READWRITE, "a", "c");
        grant("team", Permission.Type.READ, "d", "");
        grant("team", Permission.Type.WRITE, "e", "");
        grantRole("alice", "team");
        ok(CommandKind.AUTH_ENABLE, AuthEnableRequest.getDefaultInstance());
    }

    private void ok(CommandKind kind, MessageLite body) {
        member.as(ROOT).ok(MessageLite.class, kind, body);
    }

    private void rejected(EtcdError expected, CommandKind kind, MessageLite body) {
        long revision = state().revision();
        member.as(ROOT).assertRejected(expected, kind, body);
        assertEquals(revision, state().revision());
    }

    private AuthState state() {
        return member.state().auth().state();
    }

    private void addUser(String name) {
        ok(CommandKind.USER_ADD, user(name).build());
    }

    private static AuthUserAddRequest.Builder user(String name) {
        return AuthUserAddRequest.newBuilder().setName(name).setHashedPassword("hash of " + name);
    }

    private static AuthRoleAddRequest role(String name) {
        return AuthRoleAddRequest.newBuilder().setName(name).build();
    }

    private void grantRole(String user, String role) {
        ok(
                CommandKind.USER_GRANT_ROLE,
                AuthUserGrantRoleRequest.newBuilder()
                        .setUser(user)
                        .setRole(role)
                        .build());
    }

    private void grant(String role, Permission.Type type, String key, String end) {
        ok(CommandKind.ROLE_GRANT_PERMISSION, permission(role, type, key, end));
    }

    private static AuthRoleGrantPermissionRequest permission(
            String role, Permission.Type type, String key, String end) {
        return AuthRoleGrantPermissionRequest.newBuilder()
                .setName(role)
                .setPerm(Permission.newBuilder()
                        .setPermType(type)
                        .setKey(TestMember.bytes(key))
                        .setRangeEnd(TestMember.bytes(end)))
                .build();
    }

    private static PutRequest.Builder put(String key) {
        return PutRequest.newBuilder().setKey(TestMember.bytes(key));
    }

    private static DeleteRangeRequest.Builder delete(String key, String end) {
        return TestMember.deleteRequest(key, end, false).toBuilder();
    }

    private void allows(CommandKind kind, MessageLite request) {
        member.as(ALICE).ok(MessageLite.class, kind, request);
    }

    private void denies(CommandKind kind, MessageLite request) {
        member.as(ALICE).assertRejected(EtcdError.PERMISSION_DENIED, kind, request);
    }

    @Test
    void requiresARootUserWithTheRootRole() {
        rejected(EtcdError.ROOT_USER_NOT_EXIST, CommandKind.AUTH_ENABLE, AuthEnableRequest.getDefaultInstance());
        addUser("root");
        rejected(EtcdError.ROOT_ROLE_NOT_EXIST, CommandKind.AUTH_ENABLE, AuthEnableRequest.getDefaultInstance());
        grantRole("root", "root");
        long revision = state().revision();
        ok(CommandKind.AUTH_ENABLE, AuthEnableRequest.getDefaultInstance());
        ok(CommandKind.AUTH_ENABLE, AuthEnableRequest.getDefaultInstance());
        assertTrue(state().enabled());
        assertEquals(revision, state().revision(), "enabling changes no revision");
        ok(CommandKind.AUTH_DISABLE, AuthDisableRequest.getDefaultInstance());
        assertFalse(state().enabled());
        assertEquals(revision + 1, state().revision());
    }

    @Test
    void checksWrites() {
        enable();
        allows(CommandKind.PUT, put("a").setPrevKv(true).build());
        allows(CommandKind.PUT, put("bzzz").build());
        allows(CommandKind.PUT, put("e").build());
        denies(CommandKind.PUT, put("e").setPrevKv(true).build());
        denies(CommandKind.PUT, put("c").build());
        denies(CommandKind.PUT, put("d").build());
        allows(CommandKind.DELETE_RANGE, delete("a", "c").build());
        denies(CommandKind.DELETE_RANGE, delete("a", "d").build());
        denies(CommandKind.DELETE_RANGE, delete("a", "\0").build());
        denies(CommandKind.DELETE_RANGE, delete("e", "\0").build());
        denies(CommandKind.DELETE_RANGE, delete("e", "").setPrevKv(true).build());
        allows(CommandKind.DELETE_RANGE, delete("e", "").build());
    }

    @Test
    void checksNestedTransactions() {
        enable();
        RequestOp read = RequestOp.newBuilder()
                .setRequestRange(RangeRequest.newBuilder().setKey(TestMember.bytes("secret")))
                .build();
        TxnRequest inner = TxnRequest.newBuilder().addFailure(read).build();
        TxnRequest.Builder outer = TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestPut(put("a")))
                .addSuccess(RequestOp.newBuilder().setRequestTxn(inner));
        denies(CommandKind.TXN, outer.build());
        denies(
                CommandKind.TXN,
                TxnRequest.newBuilder()
                        .addCompare(Compare.newBuilder().setKey(TestMember.bytes("secret")))
                        .build());
        allows(CommandKind.TXN, outer.removeSuccess(1).build());
    }

    @Test
    void protectsLeasesWithForeignKeys() {
        enable();
        member.as(ROOT).grant(7, 60);
        member.as(ROOT).put("secret", "x", 7);
        LeaseRevokeRequest revoke = LeaseRevokeRequest.newBuilder().setID(7).build();
        denies(CommandKind.LEASE_REVOKE, revoke);
        denies(CommandKind.PUT, put("a").setLease(7).build());
        member.as(ROOT).delete("secret");
        allows(CommandKind.PUT, put("a").setLease(7).build());
        allows(CommandKind.LEASE_REVOKE, revoke);
    }

    /** Checking each key would take several milliseconds per put. */
    @Test
    void checksLeasesWithManyScatteredKeysQuickly() {
        enable();
        LeaseTable leases = new LeaseTable(key -> false);
        leases.grant(new LeaseRow(7, 60, 1));
        leases.attach(7, bytes("e"));
        for (int i = 0; i < 100_000; i++) {
            leases.attach(7, bytes((i % 2 == 0 ? "a" : "b") + i));
        }
        RequestAccess access = new RequestAccess(state(), ALICE, leases);
        PutRequest put = put("a").setLease(7).build();
        assertTimeout(Duration.ofSeconds(1), () -> {
            for (int i = 0; i < 1_000; i++) {
                access.check(put);
            }
        });
        for (String foreign : List.of("0", "c", "d", "ee", "f")) {
            leases.attach(7, bytes(foreign));
            EtcdException refused = assertThrows(EtcdException.class, () -> access.check(put), foreign);
            assertEquals(EtcdError.PERMISSION_DENIED.text(), refused.text());
            leases.detach(7, bytes(foreign));
        }
        access.check(put);
    }

    private static byte[] bytes(String key) {
        return key.getBytes(StandardCharsets.UTF_8);
    }

    @Test
    void rejectsAnonymousAndOutdatedRequests() {
        enable();
        member.as(Principal.ANONYMOUS).assertRejected(EtcdError.USER_EMPTY, CommandKind.PUT, put("a").build());
        member.as(Principal.ANONYMOUS).assertRejected(EtcdError.USER_EMPTY, CommandKind.ROLE_ADD, role("x"));
        member.as(Principal.of("unknown"))
                .assertRejected(EtcdError.PERMISSION_DENIED, CommandKind.PUT, put("a").build());
        denies(CommandKind.ROLE_ADD, role("x"));
        Principal old = new Principal("alice", state().revision());
        member.as(old).put("a", "1");
        ok(CommandKind.ROLE_ADD, role("x"));
        member.as(old).assertRejected(EtcdError.AUTH_OLD_REVISION, CommandKind.PUT, put("a").build());
    }

    @Test
    void revokesPermissionsAtOnce() {
        enable();
        allows(CommandKind.PUT, put("a").build());
        ok(
                CommandKind.ROLE_REVOKE_PERMISSION,
                AuthRoleRevokePermissionRequest.newBuilder()
                        .setRole("team")
                        .setKey(TestMember.bytes("a"))
                        .setRangeEnd(TestMember.bytes("c"))
                        .build());
        denies(CommandKind.PUT, put("a").build());
        allows(CommandKind.PUT, put("e").build());
        ok(
                CommandKind.ROLE_DELETE,
                AuthRoleDeleteRequest.newBuilder().setRole("team").build());
        denies(CommandKind.PUT, put("e").build());
        assertEquals(
                List.of(),
                List.copyOf(Objects.requireNonNull(state().user("alice")).getRolesList()));
    }

    @Test
    void rejectsInvalidChangesOfUsersAndRoles() {
        enable();
        rejected(EtcdError.USER_EMPTY, CommandKind.USER_ADD, user("").build());
        rejected(EtcdError.USER_EXISTS, CommandKind.USER_ADD, user("alice").build());
        rejected(EtcdError.ROLE_EMPTY, CommandKind.ROLE_ADD, role(""));
        rejected(EtcdError.ROLE_EXISTS, CommandKind.ROLE_ADD, role("team"));
        rejected(
                EtcdError.USER_NOT_FOUND,
                CommandKind.USER_CHANGE_PASSWORD,
                AuthUserChangePasswordRequest.newBuilder().setName("bob").build());
        rejected(
                EtcdError.ROLE_NOT_FOUND,
                CommandKind.USER_GRANT_ROLE,
                AuthUserGrantRoleRequest.newBuilder()
                        .setUser("alice")
                        .setRole("x")
                        .build());
        rejected(
                EtcdError.ROLE_NOT_GRANTED,
                CommandKind.USER_REVOKE_ROLE,
                AuthUserRevokeRoleRequest.newBuilder()
                        .setName("alice")
                        .setRole("root")
                        .build());
        rejected(
                EtcdError.PERMISSION_NOT_GIVEN,
                CommandKind.ROLE_GRANT_PERMISSION,
                AuthRoleGrantPermissionRequest.newBuilder().setName("team").build());
        rejected(
                EtcdError.INVALID_AUTH_MANAGEMENT,
                CommandKind.ROLE_GRANT_PERMISSION,
                permission("team", Permission.Type.READ, "b", "a"));
        rejected(
                EtcdError.PERMISSION_NOT_GRANTED,
                CommandKind.ROLE_REVOKE_PERMISSION,
                AuthRoleRevokePermissionRequest.newBuilder()
                        .setRole("team")
                        .setKey(TestMember.bytes("a"))
                        .build());
        rejected(
                EtcdError.INVALID_AUTH_MANAGEMENT,
                CommandKind.USER_DELETE,
                AuthUserDeleteRequest.newBuilder().setName("root").build());
        rejected(
                EtcdError.INVALID_AUTH_MANAGEMENT,
                CommandKind.USER_REVOKE_ROLE,
                AuthUserRevokeRoleRequest.newBuilder()
                        .setName("root")
                        .setRole("root")
                        .build());
        rejected(
                EtcdError.INVALID_AUTH_MANAGEMENT,
                CommandKind.ROLE_DELETE,
                AuthRoleDeleteRequest.newBuilder().setRole("root").build());
    }

    @Test
    void replacesThePermissionOfTheSameRange() {
        enable();
        grant("team", Permission.Type.READ, "a", "c");
        denies(CommandKind.PUT, put("a").build());
        assertEquals(3, Objects.requireNonNull(state().roles().get("team")).getKeyPermissionCount());
    }

    @Test
    void reportsLoginsAndTheEndOfTokens() {
        enable();
        List<String> events = new ArrayList<>();
        member.state().auth().listen(new AuthListener() {
            @Override
            public void loggedIn(TokenGrant grant, long index) {
                events.add("in " + grant.user() + " " + (index == member.state().applied() + 1));
            }

            @Override
            public void loggedOut(String user) {
                events.add("out " + user);
            }
        });
        ByteString hash = ByteString.copyFrom(new byte[TokenGrant.HASH_BYTES]);
        member.submit(CommandKind.AUTHENTICATE, new TokenGrant("alice", hash).encode(), 1);
        EtcdException unknown = member.submit(CommandKind.AUTHENTICATE, new TokenGrant("unknown", hash).encode(), 1)
                .error();
        assertNotNull(unknown);
        assertEquals(EtcdError.AUTH_FAILED.text(), unknown.text());
        ok(
                CommandKind.USER_CHANGE_PASSWORD,
                AuthUserChangePasswordRequest.newBuilder()
                        .setName("alice")
                        .setHashedPassword("x")
                        .build());
        ok(
                CommandKind.USER_DELETE,
                AuthUserDeleteRequest.newBuilder().setName("alice").build());
        assertEquals(List.of("in alice true", "out alice", "out alice"), events);
    }

    @Test
    void survivesRestartsAndReplay() {
        enable();
        member.flush();
        ok(
                CommandKind.USER_DELETE,
                AuthUserDeleteRequest.newBuilder().setName("alice").build());
        member.flush();
        int hash = StateHash.of(member.state());
        member.restart();
        assertEquals(hash, StateHash.of(member.state()));
        assertEquals(hash, StateHash.of(member.replayedCopy().state()));
        assertEquals(List.of("root"), List.copyOf(state().users().keySet()));
        assertTrue(state().enabled());
    }
}
