package dev.rollcall.agent.discovery.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.IdentifyResponse;
import dev.rollcall.storage.api.Permission;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class IdentitiesTest {
    private final Vertx vertx = Vertx.vertx();
    private final Context loop = vertx.getOrCreateContext();
    private final AtomicInteger calls = new AtomicInteger();
    /** What the store responds to a token. */
    private volatile Function<String, Future<IdentifyResponse.Builder>> store = IdentitiesTest::owner;

    private final Backend backend = new Backend() {
        @Override
        public Future<byte[]> unary(EtcdMethod method, byte[] request, CallContext context) {
            calls.incrementAndGet();
            return store.apply(String.valueOf(context.token()))
                    .map(identity -> identity.setEnabled(true).build().toByteArray());
        }

        @Override
        public StreamCall open(EtcdMethod method, CallContext context, StreamSink sink) {
            throw new UnsupportedOperationException();
        }
    };
    private final Identities identities =
            new Identities(vertx, new AgentUsers(new AuthenticationState(true), "agent", backend, null, backend));

    @AfterEach
    void close() {
        Await.value(vertx.close());
    }

    private static Future<IdentifyResponse.Builder> owner(String token) {
        return Future.succeededFuture(IdentifyResponse.newBuilder()
                .setUser(token)
                .addPermissions(Permission.newBuilder()
                        .setPermType(Permission.Type.WRITE)
                        .setKey(ByteString.copyFromUtf8("rollcall/instances/" + token + "/"))
                        .setRangeEnd(ByteString.copyFromUtf8("rollcall/instances/" + token + "0"))));
    }

    /** Completes with the user, or with the error. */
    private Future<String> ask(String token) {
        Promise<String> user = Promise.promise();
        loop.runOnContext(task -> identities
                .of(Caller.AGENT.withToken(token), true)
                .map(Rights::user)
                .otherwise(cause -> String.valueOf(cause.getMessage()))
                .onComplete(user));
        return user.future();
    }

    @Test
    void aPrefixCoversNoLongerName() {
        Rights rights = GrantedRights.of(owner("pay").result().build());
        assertEquals(
                List.of("pay"),
                Stream.of("pa", "pay", "pay-a", "pay0", "payments")
                        .filter(name -> rights.allows(Rights.Action.WRITE, name).result())
                        .toList());
        assertFalse(rights.allows(Rights.Action.READ, "pay").result());
        assertFalse(rights.coversAll(Rights.Action.WRITE).result());
    }

    @Test
    void lastRightsHoldWithoutAStoreUnlessTheyWereRevokedOrHaveExpired() {
        Await.value(ask("kept"));
        Await.value(ask("revoked"));
        store = token -> owner(token).map(identity -> identity.setExpiresMs(1));
        Await.value(ask("expired"));
        store = token -> Future.failedFuture(EtcdError.INVALID_AUTH_TOKEN.exception());
        assertEquals(EtcdError.INVALID_AUTH_TOKEN.text(), Await.value(ask("revoked")));

        store = token -> Future.failedFuture(EtcdError.STOPPED.exception());
        assertEquals("kept", Await.value(ask("kept")));
        assertEquals(EtcdError.STOPPED.text(), Await.value(ask("revoked")));
        assertEquals(EtcdError.STOPPED.text(), Await.value(ask("expired")));
    }

    @Test
    void idleRightsDoNotOutlastTheirRevocation() {
        for (String token : List.of("rct_kept_1", "rct_revoked_1", "login")) {
            Await.value(ask(token));
        }
        store = token -> token.contains("revoked")
                ? Future.failedFuture(EtcdError.INVALID_AUTH_TOKEN.exception())
                : owner(token);
        loop.runOnContext(task -> identities.review(0));
        Await.until("two are dropped", () -> identities.size() == 1);
        store = token -> Future.failedFuture(EtcdError.STOPPED.exception());
        assertEquals("rct_kept_1", Await.value(ask("rct_kept_1")));
    }

    @Test
    void openRequestOutlastsAnUnansweredQuestionButNotItsCredentials() {
        Gate.Request request = new Gate.Request(Caller.AGENT.withToken("pay"), false, false, () -> "", () -> {});
        AccessPolicy policy = new AccessPolicy(AccessPolicy.Hosts.LOCAL, true, true, session -> null, null);
        ReadScope scope =
                new ReadScope(TestGate.of(vertx, backend, policy, new AuthenticationState(true)), request, () -> false);
        AtomicInteger checks = new AtomicInteger();
        Promise<Integer> ended = Promise.promise();
        scope.recheck(
                () -> {
                    if (checks.incrementAndGet() == 2) {
                        store = token -> Future.failedFuture(EtcdError.INVALID_AUTH_TOKEN.exception());
                    }
                    return Future.failedFuture(new RejectedException(503, "no response"));
                },
                () -> ended.complete(checks.get()));
        assertTrue(Await.value(ended.future()) > 1);
    }

    @Test
    void keepsALimitedNumberOfCallers() {
        for (int i = 0; i < Identities.MAX_CALLERS + 10; i++) {
            Await.value(ask("t" + i));
        }
        assertEquals(Identities.MAX_CALLERS, identities.size());
    }

    @Test
    void refusesFurtherCallersWhileTheStoreIsSilent() {
        Await.value(ask("revoked"));
        store = token -> token.equals("revoked")
                ? Future.failedFuture(EtcdError.INVALID_AUTH_TOKEN.exception())
                : Promise.<IdentifyResponse.Builder>promise().future();
        for (int i = 0; i < Identities.MAX_PENDING; i++) {
            var unused = ask("t" + i);
        }
        assertEquals(EtcdError.TOO_MANY_REQUESTS.text(), Await.value(ask("late")));
        assertEquals(EtcdError.INVALID_AUTH_TOKEN.text(), Await.value(ask("revoked")));
        assertEquals(Identities.MAX_PENDING + 2, calls.get());
    }
}
