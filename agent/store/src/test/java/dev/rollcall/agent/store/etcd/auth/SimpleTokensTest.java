package dev.rollcall.agent.store.etcd.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.rollcall.agent.store.etcd.FakeMember;
import dev.rollcall.agent.store.etcd.serving.EtcdLimits;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.storage.api.AuthUserAddRequest;
import dev.rollcall.storage.api.AuthUserGrantRoleRequest;
import dev.rollcall.storage.apply.CommandKind;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SimpleTokensTest {
    private static final long TTL_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final Vertx vertx = Vertx.vertx();
    private final FakeMember member = new FakeMember(vertx);
    private final AtomicLong now = new AtomicLong();
    private final SimpleTokens tokens =
            new SimpleTokens(Duration.ofNanos(TTL_NANOS), now::get, member.parts(), EtcdLimits.DEFAULT, () -> {});

    @BeforeEach
    void enable() {
        member.auth().listen(tokens);
        member.apply(
                CommandKind.USER_ADD,
                AuthUserAddRequest.newBuilder().setName("root").build().toByteArray());
        member.apply(
                CommandKind.USER_GRANT_ROLE,
                AuthUserGrantRoleRequest.newBuilder()
                        .setUser("root")
                        .setRole("root")
                        .build()
                        .toByteArray());
        member.apply(CommandKind.AUTH_ENABLE, new byte[0]);
    }

    @AfterEach
    void close() {
        member.close();
        vertx.close();
    }

    private String issue() {
        return tokens.issue("root", CallContext.INTERNAL)
                .toCompletionStage()
                .toCompletableFuture()
                .join();
    }

    @Test
    void expiresUnusedTokens() {
        String used = issue();
        String unused = issue();
        now.addAndGet(TTL_NANOS - 1);
        assertNotNull(tokens.verify(used));
        now.addAndGet(TTL_NANOS - 1);
        assertNotNull(tokens.verify(used));
        assertNull(tokens.verify(unused));
        assertEquals(1, tokens.size());
    }

    @Test
    void dropsExpiredTokensAtTheNextLogin() {
        issue();
        now.addAndGet(TTL_NANOS);
        issue();
        assertEquals(1, tokens.size());
    }

    /** The entries that a snapshot replaces may contain a new password. */
    @Test
    void forgetsAllTokensWhenASnapshotIsInstalled() {
        String token = issue();
        tokens.replaced();
        assertNull(tokens.verify(token));
    }

    @Test
    void rejectsAnotherIndexAndOtherTexts() {
        String token = issue();
        assertNull(tokens.verify(token + "1"));
        assertNull(tokens.verify(token.substring(0, 16)));
        assertNull(tokens.verify(""));
        assertEquals(0, tokens.requiredIndex("a.b"));
        assertEquals(0, tokens.requiredIndex("a.99999999999999999999999"));
    }
}
