package dev.rollcall.agent.store.etcd.auth;

import static dev.rollcall.agent.store.etcd.MemberBackendFixture.assertError;
import static dev.rollcall.agent.store.etcd.MemberBackendFixture.bytes;
import static dev.rollcall.agent.store.etcd.MemberBackendFixture.parse;
import static dev.rollcall.agent.store.etcd.MemberBackendFixture.putOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.MessageLite;
import dev.rollcall.agent.store.etcd.MemberBackendFixture;
import dev.rollcall.agent.store.etcd.TestSink;
import dev.rollcall.agent.transport.agents.FollowRequest;
import dev.rollcall.agent.transport.agents.FollowResponse;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.storage.api.AuthDisableRequest;
import dev.rollcall.storage.api.AuthEnableRequest;
import dev.rollcall.storage.api.AuthEnableResponse;
import dev.rollcall.storage.api.AuthRoleAddRequest;
import dev.rollcall.storage.api.AuthRoleGetRequest;
import dev.rollcall.storage.api.AuthRoleGetResponse;
import dev.rollcall.storage.api.AuthRoleGrantPermissionRequest;
import dev.rollcall.storage.api.AuthRoleRevokePermissionRequest;
import dev.rollcall.storage.api.AuthStatusRequest;
import dev.rollcall.storage.api.AuthStatusResponse;
import dev.rollcall.storage.api.AuthUserAddRequest;
import dev.rollcall.storage.api.AuthUserChangePasswordRequest;
import dev.rollcall.storage.api.AuthUserGetRequest;
import dev.rollcall.storage.api.AuthUserGetResponse;
import dev.rollcall.storage.api.AuthUserGrantRoleRequest;
import dev.rollcall.storage.api.AuthUserListRequest;
import dev.rollcall.storage.api.AuthUserListResponse;
import dev.rollcall.storage.api.AuthenticateRequest;
import dev.rollcall.storage.api.AuthenticateResponse;
import dev.rollcall.storage.api.CompactionRequest;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.LeaseGrantRequest;
import dev.rollcall.storage.api.LeaseGrantResponse;
import dev.rollcall.storage.api.LeaseKeepAliveRequest;
import dev.rollcall.storage.api.LeaseLeasesRequest;
import dev.rollcall.storage.api.LeaseTimeToLiveRequest;
import dev.rollcall.storage.api.MemberListRequest;
import dev.rollcall.storage.api.MemberListResponse;
import dev.rollcall.storage.api.Permission;
import dev.rollcall.storage.api.PutResponse;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.StatusRequest;
import dev.rollcall.storage.api.UserAddOptions;
import dev.rollcall.storage.api.WatchCreateRequest;
import dev.rollcall.storage.api.WatchRequest;
import dev.rollcall.storage.api.WatchResponse;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The Auth service, and what the other services allow to users. */
class AuthServiceTest {
    private final MemberBackendFixture local = new MemberBackendFixture();
    private CallContext root = as(null);

    @AfterEach
    void close() {
        local.close();
    }

    private static CallContext as(@Nullable String token) {
        return new CallContext(new Caller(Caller.Kind.CLIENT, "10.0.0.1:4711", token, null), false, 0);
    }

    private void ok(EtcdMethod method, MessageLite request) {
        local.call(method, request, PutResponse.getDefaultInstance(), root);
    }

    private static AuthUserAddRequest user(String name, String password) {
        return AuthUserAddRequest.newBuilder()
                .setName(name)
                .setPassword(password)
                .build();
    }

    private static AuthUserGrantRoleRequest grant(String user, String role) {
        return AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role).build();
    }

    /** Alice may read and write key a. */
    private void enable() {
        ok(EtcdMethod.USER_ADD, user("root", "root password"));
        ok(EtcdMethod.USER_GRANT_ROLE, grant("root", "root"));
        ok(EtcdMethod.USER_ADD, user("alice", "alice password"));
        ok(EtcdMethod.ROLE_ADD, AuthRoleAddRequest.newBuilder().setName("team").build());
        ok(
                EtcdMethod.ROLE_GRANT_PERMISSION,
                AuthRoleGrantPermissionRequest.newBuilder()
                        .setName("team")
                        .setPerm(Permission.newBuilder()
                                .setPermType(Permission.Type.READWRITE)
                                .setKey(bytes("a")))
                        .build());
        ok(EtcdMethod.USER_GRANT_ROLE, grant("alice", "team"));
        local.call(
                EtcdMethod.AUTH_ENABLE,
                AuthEnableRequest.getDefaultInstance(),
                AuthEnableResponse.getDefaultInstance());
        root = as(login("root", "root password"));
    }

    private static AuthenticateRequest credentials(String user, String password) {
        return AuthenticateRequest.newBuilder()
                .setName(user)
                .setPassword(password)
                .build();
    }

    private String login(String user, String password) {
        return local.call(
                        EtcdMethod.AUTHENTICATE,
                        credentials(user, password),
                        AuthenticateResponse.getDefaultInstance(),
                        as(null))
                .getToken();
    }

    private CallContext alice() {
        return as(login("alice", "alice password"));
    }

    private void refused(EtcdError expected, EtcdMethod method, MessageLite request, CallContext context) {
        assertError(expected, local.fail(method, request.toByteArray(), context));
    }

    private static RangeRequest get(String key) {
        return RangeRequest.newBuilder().setKey(bytes(key)).build();
    }

    @Test
    void logsInWithThePasswordOnly() {
        refused(EtcdError.AUTH_NOT_ENABLED, EtcdMethod.AUTHENTICATE, credentials("root", "x"), as(null));
        enable();
        ok(
                EtcdMethod.USER_ADD,
                AuthUserAddRequest.newBuilder()
                        .setName("certificate")
                        .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
                        .build());
        refused(EtcdError.AUTH_FAILED, EtcdMethod.AUTHENTICATE, credentials("alice", "root password"), as(null));
        refused(EtcdError.AUTH_FAILED, EtcdMethod.AUTHENTICATE, credentials("bob", "x"), as(null));
        EtcdException noPassword = local.fail(
                EtcdMethod.AUTHENTICATE, credentials("certificate", "").toByteArray(), as(null));
        assertEquals("auth: authentication failed, password was given for no password user", noPassword.text());
        String token = login("alice", "alice password");
        assertTrue(token.matches("[a-zA-Z]{16}\\.\\d+"), token);
        assertNotEquals(token, login("alice", "alice password"));
    }

    @Test
    void keepsPasswordsAndTokensOutOfTheLog() {
        ok(EtcdMethod.USER_ADD, user("root", "root password"));
        assertFalse(lastEntry().contains("root password"));
        ok(EtcdMethod.USER_GRANT_ROLE, grant("root", "root"));
        ok(EtcdMethod.AUTH_ENABLE, AuthEnableRequest.getDefaultInstance());
        String token = login("root", "root password");
        assertFalse(lastEntry().contains(token.substring(0, 16)));
        root = as(token);
        ok(
                EtcdMethod.USER_CHANGE_PASSWORD,
                AuthUserChangePasswordRequest.newBuilder()
                        .setName("root")
                        .setPassword("new password")
                        .build());
        assertFalse(lastEntry().contains("new password"));
        refused(EtcdError.INVALID_AUTH_TOKEN, EtcdMethod.RANGE, get("a"), root);
        assertNotEquals(token, login("root", "new password"));
    }

    private String lastEntry() {
        byte[] body = local.member.lastBody;
        return new String(body == null ? new byte[0] : body, StandardCharsets.ISO_8859_1);
    }

    @Test
    void refusesPasswordsThatBcryptWouldCut() {
        EtcdException error = local.fail(EtcdMethod.USER_ADD, user("root", "x".repeat(73)));
        assertEquals("bcrypt: password length exceeds 72 bytes", error.text());
        ok(EtcdMethod.USER_ADD, user("root", "x".repeat(72)));
    }

    @Test
    void checksKeysOfReadsAndWrites() {
        enable();
        CallContext alice = alice();
        local.call(EtcdMethod.PUT, putOf("a", "1").build(), PutResponse.getDefaultInstance(), alice);
        assertEquals(
                1,
                local.call(EtcdMethod.RANGE, get("a"), RangeResponse.getDefaultInstance(), alice)
                        .getKvsCount());
        refused(EtcdError.PERMISSION_DENIED, EtcdMethod.RANGE, get("b"), alice);
        refused(
                EtcdError.PERMISSION_DENIED,
                EtcdMethod.RANGE,
                get("a").toBuilder().setRangeEnd(bytes("\0")).build(),
                alice);
        refused(EtcdError.PERMISSION_DENIED, EtcdMethod.PUT, putOf("b", "1").build(), alice);
        refused(EtcdError.USER_EMPTY, EtcdMethod.PUT, putOf("a", "1").build(), as(null));
        refused(EtcdError.USER_EMPTY, EtcdMethod.RANGE, get("a"), as(null));
        refused(EtcdError.INVALID_AUTH_TOKEN, EtcdMethod.RANGE, get("a"), as("abc.1"));
        refused(EtcdError.INVALID_AUTH_TOKEN, EtcdMethod.RANGE, get("a"), as("x"));
        refused(EtcdError.EMPTY_KEY, EtcdMethod.PUT, putOf("", "1").build(), as(null));
    }

    @Test
    void takesTheUserFromACertificate() {
        enable();
        CallContext certificate =
                new CallContext(new Caller(Caller.Kind.CLIENT, "10.0.0.1:4711", null, "alice"), false, 0);
        local.call(EtcdMethod.PUT, putOf("a", "1").build(), PutResponse.getDefaultInstance(), certificate);
        refused(EtcdError.PERMISSION_DENIED, EtcdMethod.RANGE, get("b"), certificate);
    }

    @Test
    void reservesAdministrationForRoot() {
        enable();
        CallContext alice = alice();
        refused(EtcdError.PERMISSION_DENIED, EtcdMethod.COMPACT, CompactionRequest.getDefaultInstance(), alice);
        refused(EtcdError.PERMISSION_DENIED, EtcdMethod.DEFRAGMENT, StatusRequest.getDefaultInstance(), alice);
        refused(EtcdError.PERMISSION_DENIED, EtcdMethod.USER_LIST, AuthUserListRequest.getDefaultInstance(), alice);
        refused(EtcdError.PERMISSION_DENIED, EtcdMethod.USER_ADD, user("eve", "x"), alice);
        refused(EtcdError.PERMISSION_DENIED, EtcdMethod.AUTH_DISABLE, AuthDisableRequest.getDefaultInstance(), alice);
        refused(EtcdError.USER_EMPTY, EtcdMethod.STATUS, StatusRequest.getDefaultInstance(), as(null));
        refused(
                EtcdError.PERMISSION_DENIED,
                EtcdMethod.STATUS,
                StatusRequest.newBuilder().setRequireRoot(true).build(),
                alice);
        TestSink snapshot = new TestSink();
        StreamCall unused = local.open(EtcdMethod.SNAPSHOT, alice, snapshot);
        assertError(EtcdError.PERMISSION_DENIED, snapshot.error());
        local.call(
                EtcdMethod.MEMBER_LIST,
                MemberListRequest.getDefaultInstance(),
                MemberListResponse.getDefaultInstance(),
                alice);
        assertEquals(
                List.of("alice", "root"),
                List.copyOf(local.call(
                                EtcdMethod.USER_LIST,
                                AuthUserListRequest.getDefaultInstance(),
                                AuthUserListResponse.getDefaultInstance(),
                                root)
                        .getUsersList()));
    }

    @Test
    void showsUsersTheirOwnRoles() {
        enable();
        CallContext alice = alice();
        AuthUserGetRequest self =
                AuthUserGetRequest.newBuilder().setName("alice").build();
        assertEquals(
                List.of("team"),
                List.copyOf(local.call(EtcdMethod.USER_GET, self, AuthUserGetResponse.getDefaultInstance(), alice)
                        .getRolesList()));
        AuthRoleGetRequest team =
                AuthRoleGetRequest.newBuilder().setRole("team").build();
        assertEquals(
                1,
                local.call(EtcdMethod.ROLE_GET, team, AuthRoleGetResponse.getDefaultInstance(), alice)
                        .getPermCount());
        refused(
                EtcdError.PERMISSION_DENIED,
                EtcdMethod.USER_GET,
                AuthUserGetRequest.newBuilder().setName("root").build(),
                alice);
        AuthStatusResponse status = local.call(
                EtcdMethod.AUTH_STATUS,
                AuthStatusRequest.getDefaultInstance(),
                AuthStatusResponse.getDefaultInstance(),
                as(null));
        assertTrue(status.getEnabled());
    }

    @Test
    void protectsLeasesByTheirKeys() {
        enable();
        CallContext alice = alice();
        long id = local.call(
                        EtcdMethod.LEASE_GRANT,
                        LeaseGrantRequest.newBuilder().setTTL(60).build(),
                        LeaseGrantResponse.getDefaultInstance(),
                        alice)
                .getID();
        TestSink renewals = new TestSink();
        StreamCall stream = local.open(EtcdMethod.LEASE_KEEP_ALIVE, alice, renewals);
        LeaseKeepAliveRequest renew =
                LeaseKeepAliveRequest.newBuilder().setID(id).build();
        local.send(stream, renew);
        renewals.next();
        ok(EtcdMethod.PUT, putOf("secret", "1").setLease(id).build());
        local.send(stream, renew);
        assertError(EtcdError.PERMISSION_DENIED, renewals.error());
        LeaseTimeToLiveRequest keys =
                LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(true).build();
        refused(EtcdError.PERMISSION_DENIED, EtcdMethod.LEASE_TIME_TO_LIVE, keys, alice);
        refused(EtcdError.PERMISSION_DENIED, EtcdMethod.LEASE_LEASES, LeaseLeasesRequest.getDefaultInstance(), alice);
    }

    private TestSink watch(String key, String end, CallContext context) {
        TestSink sink = new TestSink();
        StreamCall stream = local.open(EtcdMethod.WATCH, context, sink);
        local.send(
                stream,
                WatchRequest.newBuilder()
                        .setCreateRequest(WatchCreateRequest.newBuilder()
                                .setKey(bytes(key))
                                .setRangeEnd(bytes(end)))
                        .build());
        return sink;
    }

    private static WatchResponse next(TestSink sink) {
        return parse(sink.next(), WatchResponse.getDefaultInstance());
    }

    @Test
    void permitsWatchesFromTheFirstToTheLastKey() {
        enable();
        CallContext alice = alice();
        assertFalse(next(watch("a", "", alice)).getCanceled());
        assertEquals(
                "rpc error: code = PermissionDenied desc = etcdserver: permission denied",
                next(watch("a", "\0", alice)).getCancelReason());
        assertEquals(
                "rpc error: code = PermissionDenied desc = etcdserver: permission denied",
                next(watch("a", "b", alice)).getCancelReason());
        assertEquals(
                "rpc error: code = InvalidArgument desc = etcdserver: user name is empty",
                next(watch("a", "", as(null))).getCancelReason());
    }

    @Test
    void watchOfALeaseShowsOnlyPermittedKeys() {
        enable();
        ok(
                EtcdMethod.LEASE_GRANT,
                LeaseGrantRequest.newBuilder().setID(7).setTTL(60).build());
        FollowRequest.Builder request = FollowRequest.newBuilder().setLease(7);
        request.getWatchBuilder().getCreateRequestBuilder();
        TestSink anonymous = new TestSink();
        local.send(local.open(EtcdMethod.FOLLOW, as(null), anonymous), request.build());
        assertTrue(followed(anonymous).getCanceled());
        TestSink sink = new TestSink();
        local.send(local.open(EtcdMethod.FOLLOW, alice(), sink), request.build());
        assertFalse(followed(sink).getCanceled());
        ok(EtcdMethod.PUT, putOf("secret", "1").setLease(7).build());
        ok(EtcdMethod.PUT, putOf("a", "1").setLease(7).build());
        assertEquals(bytes("a"), followed(sink).getEvents(0).getKv().getKey());
    }

    private static WatchResponse followed(TestSink sink) {
        return MemberBackendFixture.parse(sink.next(), FollowResponse.getDefaultInstance())
                .getWatch();
    }

    @Test
    void endsWatchesWhosePermissionIsRevoked() {
        TestSink anonymous = watch("a", "", as(null));
        next(anonymous);
        enable();
        assertTrue(next(anonymous).getCanceled());
        TestSink sink = watch("a", "", alice());
        next(sink);
        ok(EtcdMethod.PUT, putOf("a", "1").build());
        assertEquals(1, next(sink).getEventsCount());
        ok(
                EtcdMethod.ROLE_REVOKE_PERMISSION,
                AuthRoleRevokePermissionRequest.newBuilder()
                        .setRole("team")
                        .setKey(bytes("a"))
                        .build());
        ok(EtcdMethod.PUT, putOf("a", "2").build());
        WatchResponse last = next(sink);
        assertTrue(last.getCanceled());
        assertEquals(0, last.getEventsCount());
        assertEquals(0, sink.received());
    }

    /** An invalid message in the log would stop all members. */
    @Test
    void rejectsInvalidMessagesBeforeTheLog() {
        byte[] truncated = {10, 5, 'a'};
        for (EtcdMethod method : EtcdMethod.values()) {
            if (method.service().equals("etcdserverpb.Auth") && method.kind() == EtcdMethod.Kind.WRITE) {
                EtcdException error = local.fail(method, truncated, root);
                assertEquals(13, error.code(), method + ": " + error.text());
            }
        }
    }

    @Test
    void catchesUpOnceForATokenOfTheFuture() {
        enable();
        assertEquals(
                "rpc error: code = Unauthenticated desc = etcdserver: invalid auth token",
                next(watch("a", "", as("x." + Long.MAX_VALUE))).getCancelReason());
        refused(EtcdError.INVALID_AUTH_TOKEN, EtcdMethod.RANGE, get("a"), as("x." + Long.MAX_VALUE));
    }

    @Test
    void anEmptyPasswordAllowsNoLogin() {
        enable();
        ok(
                EtcdMethod.USER_CHANGE_PASSWORD,
                AuthUserChangePasswordRequest.newBuilder().setName("alice").build());
        refused(EtcdError.AUTH_FAILED, EtcdMethod.AUTHENTICATE, credentials("alice", ""), as(null));
        refused(EtcdError.AUTH_FAILED, EtcdMethod.AUTHENTICATE, credentials("alice", "alice password"), as(null));
    }

    @Test
    void refusesNamesThatDoNotFitIntoTheLog() {
        enable();
        String name = "x".repeat(70_000);
        refused(EtcdError.REQUEST_TOO_LARGE, EtcdMethod.USER_ADD, user(name, "x"), root);
        refused(
                EtcdError.PERMISSION_DENIED,
                EtcdMethod.PUT,
                putOf("a", "1").build(),
                new CallContext(new Caller(Caller.Kind.CLIENT, "10.0.0.1:4711", null, name), false, 0));
    }
}
