package dev.rollcall.agent.store.etcd.auth;

import static dev.rollcall.agent.store.etcd.MemberBackendFixture.assertError;
import static dev.rollcall.agent.store.etcd.MemberBackendFixture.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Empty;
import com.google.protobuf.MessageLite;
import dev.rollcall.agent.store.etcd.MemberBackendFixture;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.TokenFormats;
import dev.rollcall.storage.api.AuthDisableRequest;
import dev.rollcall.storage.api.AuthEnableRequest;
import dev.rollcall.storage.api.AuthRoleAddRequest;
import dev.rollcall.storage.api.AuthRoleGetRequest;
import dev.rollcall.storage.api.AuthRoleGrantPermissionRequest;
import dev.rollcall.storage.api.AuthStatusRequest;
import dev.rollcall.storage.api.AuthStatusResponse;
import dev.rollcall.storage.api.AuthUserAddRequest;
import dev.rollcall.storage.api.AuthUserGetRequest;
import dev.rollcall.storage.api.AuthUserGrantRoleRequest;
import dev.rollcall.storage.api.AuthenticateRequest;
import dev.rollcall.storage.api.AuthenticateResponse;
import dev.rollcall.storage.api.DefragmentRequest;
import dev.rollcall.storage.api.DeleteRangeRequest;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.api.IdentifyRequest;
import dev.rollcall.storage.api.IdentifyResponse;
import dev.rollcall.storage.api.Permission;
import dev.rollcall.storage.api.PutResponse;
import dev.rollcall.storage.api.TokenCreateRequest;
import dev.rollcall.storage.api.TokenCreateResponse;
import dev.rollcall.storage.api.TokenListRequest;
import dev.rollcall.storage.api.TokenListResponse;
import dev.rollcall.storage.api.TokenRevokeRequest;
import dev.rollcall.storage.api.TokenRevokeResponse;
import dev.rollcall.storage.api.UserAddOptions;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Identities, long-lived tokens, and the certificates that agents forward. */
class AccessServiceTest {
    private final MemberBackendFixture local = new MemberBackendFixture();
    private CallContext root = as(null);

    @BeforeEach
    void enable() {
        addUser("root");
        ok(
                EtcdMethod.USER_GRANT_ROLE,
                AuthUserGrantRoleRequest.newBuilder()
                        .setUser("root")
                        .setRole("root")
                        .build());
        addUser(
                "team",
                "rollcall/instances/a-",
                "rollcall/instances/a.",
                "rollcall/instances/a.",
                "rollcall/instances/b",
                "x",
                "z");
        addUser("agent", "a", "y");
        root = as(create("root").getSecret());
        ok(EtcdMethod.AUTH_ENABLE, AuthEnableRequest.getDefaultInstance());
    }

    @AfterEach
    void close() {
        local.close();
    }

    private static CallContext as(@Nullable String token) {
        return new CallContext(new Caller(Caller.Kind.CLIENT, "10.0.0.1:4711", token, null), false, 0);
    }

    private void ok(EtcdMethod method, MessageLite request) {
        local.call(method, request, Empty.getDefaultInstance(), root);
    }

    /** @param ranges start and end of each */
    private void addUser(String name, String... ranges) {
        ok(
                EtcdMethod.USER_ADD,
                AuthUserAddRequest.newBuilder()
                        .setName(name)
                        .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
                        .build());
        ok(EtcdMethod.ROLE_ADD, AuthRoleAddRequest.newBuilder().setName(name).build());
        for (int i = 0; i < ranges.length; i += 2) {
            Permission.Builder permission = Permission.newBuilder()
                    .setPermType(Permission.Type.WRITE)
                    .setKey(bytes(ranges[i]))
                    .setRangeEnd(bytes(ranges[i + 1]));
            ok(
                    EtcdMethod.ROLE_GRANT_PERMISSION,
                    AuthRoleGrantPermissionRequest.newBuilder()
                            .setName(name)
                            .setPerm(permission)
                            .build());
        }
        ok(
                EtcdMethod.USER_GRANT_ROLE,
                AuthUserGrantRoleRequest.newBuilder()
                        .setUser(name)
                        .setRole(name)
                        .build());
    }

    private TokenCreateResponse create(String user) {
        return local.call(
                EtcdMethod.TOKEN_CREATE,
                TokenCreateRequest.newBuilder().setUser(user).build(),
                TokenCreateResponse.getDefaultInstance(),
                root);
    }

    private IdentifyResponse identify(CallContext caller) {
        return local.call(
                EtcdMethod.IDENTIFY,
                IdentifyRequest.getDefaultInstance(),
                IdentifyResponse.getDefaultInstance(),
                caller);
    }

    private EtcdException fail(EtcdMethod method, MessageLite request, CallContext caller) {
        return local.fail(method, request.toByteArray(), caller);
    }

    @Test
    void tellsMergedPermissionsOnServicesOnly() {
        IdentifyResponse team = identify(as(create("team").getSecret()));
        assertEquals("team", team.getUser());
        assertEquals(
                List.of("WRITE rollcall/instances/a- rollcall/instances/b"),
                team.getPermissionsList().stream()
                        .map(range -> range.getPermType() + " " + range.getKey().toStringUtf8() + " "
                                + range.getRangeEnd().toStringUtf8())
                        .toList());
        assertFalse(team.getRoot());
        assertTrue(identify(root).getRoot());
        assertTrue(identify(as(null)).getEnabled());
        assertEquals("", identify(as(null)).getUser());
    }

    @Test
    void tokensChangeNoAuthRevisionAndShowNoHash() {
        long revision = authRevision();
        TokenCreateResponse created = create("team");
        TokenListResponse list = local.call(
                EtcdMethod.TOKEN_LIST,
                TokenListRequest.newBuilder().setUser("team").build(),
                TokenListResponse.getDefaultInstance(),
                root);
        assertEquals(List.of(created.getToken()), list.getTokensList());
        assertTrue(created.getToken().getHash().isEmpty());

        TokenRevokeRequest revoke = TokenRevokeRequest.newBuilder()
                .setId(created.getToken().getId())
                .build();
        assertError(EtcdError.PERMISSION_DENIED, fail(EtcdMethod.TOKEN_REVOKE, revoke, as(created.getSecret())));
        assertError(
                EtcdError.PERMISSION_DENIED,
                fail(
                        EtcdMethod.TOKEN_CREATE,
                        TokenCreateRequest.newBuilder().setUser("team").build(),
                        as(created.getSecret())));
        ok(EtcdMethod.TOKEN_REVOKE, revoke);
        assertError(
                EtcdError.INVALID_AUTH_TOKEN,
                fail(EtcdMethod.IDENTIFY, IdentifyRequest.getDefaultInstance(), as(created.getSecret())));
        assertTrue(fail(EtcdMethod.TOKEN_REVOKE, revoke, root).text().contains("no token has this id"));
        assertEquals(revision, authRevision());
    }

    @Test
    void aLogoutEndsOneLoginAndIsNotListed() {
        ok(
                EtcdMethod.USER_ADD,
                AuthUserAddRequest.newBuilder()
                        .setName("alice")
                        .setPassword("alice")
                        .build());
        ok(
                EtcdMethod.USER_GRANT_ROLE,
                AuthUserGrantRoleRequest.newBuilder()
                        .setUser("alice")
                        .setRole("team")
                        .build());
        CallContext ended = logIn("alice");
        CallContext other = logIn("alice");
        long revision = authRevision();
        TokenRevokeRequest own = TokenRevokeRequest.getDefaultInstance();
        local.call(EtcdMethod.TOKEN_REVOKE, own, TokenRevokeResponse.getDefaultInstance(), ended);

        assertError(
                EtcdError.INVALID_AUTH_TOKEN, fail(EtcdMethod.IDENTIFY, IdentifyRequest.getDefaultInstance(), ended));
        assertEquals("alice", identify(other).getUser());
        assertEquals(revision, authRevision());
        TokenListRequest list = TokenListRequest.newBuilder().setUser("alice").build();
        assertEquals(
                0,
                local.call(EtcdMethod.TOKEN_LIST, list, TokenListResponse.getDefaultInstance(), root)
                        .getTokensCount());

        assertError(EtcdError.USER_EMPTY, fail(EtcdMethod.TOKEN_REVOKE, own, as(null)));
        CallContext forwarded = as(new TokenFormats.Forwarded("agent", String.valueOf(other.token())).encode());
        for (CallContext kept : List.of(root, forwarded)) {
            assertTrue(fail(EtcdMethod.TOKEN_REVOKE, own, kept).text().contains("rollcall token revoke"));
        }
    }

    private CallContext logIn(String user) {
        var login = AuthenticateRequest.newBuilder().setName(user).setPassword(user);
        return as(
                local.call(EtcdMethod.AUTHENTICATE, login.build(), AuthenticateResponse.getDefaultInstance(), as(null))
                        .getToken());
    }

    private long authRevision() {
        return local.call(
                        EtcdMethod.AUTH_STATUS,
                        AuthStatusRequest.getDefaultInstance(),
                        AuthStatusResponse.getDefaultInstance(),
                        root)
                .getAuthRevision();
    }

    @Test
    void aTokenIsThePasswordOfItsOwnUserOnly() {
        String token = create("team").getSecret();
        AuthenticateRequest.Builder login =
                AuthenticateRequest.newBuilder().setName("team").setPassword(token);
        assertEquals(
                token,
                local.call(EtcdMethod.AUTHENTICATE, login.build(), AuthenticateResponse.getDefaultInstance(), as(null))
                        .getToken());
        assertTrue(fail(EtcdMethod.AUTHENTICATE, login.setName("root").build(), as(null))
                .text()
                .contains("authentication failed"));
    }

    @Test
    void limitsTheTokensOfAUser() {
        for (int i = 0; i < 1_000; i++) {
            create("team");
        }
        assertTrue(fail(
                        EtcdMethod.TOKEN_CREATE,
                        TokenCreateRequest.newBuilder().setUser("team").build(),
                        root)
                .text()
                .contains("too many tokens"));
        assertEquals("agent", identify(as(create("agent").getSecret())).getUser());
    }

    @Test
    void aForwardedCertificateHasThePermissionsOfBothUsers() {
        String agent = create("agent").getSecret();
        CallContext team = as(new TokenFormats.Forwarded("team", agent).encode());
        local.call(
                EtcdMethod.PUT, MemberBackendFixture.putOf("x1", "").build(), PutResponse.getDefaultInstance(), team);
        for (String key : List.of("b", "y1")) {
            assertTrue(
                    fail(EtcdMethod.PUT, MemberBackendFixture.putOf(key, "").build(), team)
                            .text()
                            .contains("permission denied"),
                    key);
        }
        CallContext forged = as(new TokenFormats.Forwarded("root", agent).encode());
        Map<EtcdMethod, MessageLite> ofRoot = Map.of(
                EtcdMethod.AUTH_DISABLE, AuthDisableRequest.getDefaultInstance(),
                EtcdMethod.TOKEN_CREATE,
                        TokenCreateRequest.newBuilder().setUser("root").build(),
                EtcdMethod.USER_GET,
                        AuthUserGetRequest.newBuilder().setName("root").build(),
                EtcdMethod.ROLE_GET,
                        AuthRoleGetRequest.newBuilder().setRole("root").build(),
                EtcdMethod.DEFRAGMENT, DefragmentRequest.getDefaultInstance(),
                EtcdMethod.DELETE_RANGE,
                        DeleteRangeRequest.newBuilder().setKey(bytes("y1")).build());
        ofRoot.forEach((method, request) -> assertEquals(
                GrpcStatus.PERMISSION_DENIED, fail(method, request, forged).code(), method.name()));
        assertError(
                EtcdError.INVALID_AUTH_TOKEN,
                fail(
                        EtcdMethod.IDENTIFY,
                        IdentifyRequest.getDefaultInstance(),
                        as(new TokenFormats.Forwarded("root", "").encode())));
    }
}
