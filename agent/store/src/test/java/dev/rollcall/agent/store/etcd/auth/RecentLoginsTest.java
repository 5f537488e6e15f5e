package dev.rollcall.agent.store.etcd.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.store.port.VertxRuntime;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class RecentLoginsTest {
    private final Vertx vertx = Vertx.vertx();
    private final RecentLogins logins = new RecentLogins(new VertxRuntime(vertx));
    private final List<Promise<Boolean>> checks = new ArrayList<>();

    @AfterEach
    void close() {
        vertx.close().await();
    }

    @Test
    void equalLoginsShareOneCheck() {
        Future<Boolean> first = logIn("web", "secret", "hash");
        Future<Boolean> concurrent = logIn("web", "secret", "hash");
        checks.get(0).complete(true);

        assertTrue(first.await());
        assertTrue(concurrent.await());
        assertTrue(logIn("web", "secret", "hash").await());
        assertEquals(1, checks.size());
    }

    @Test
    void anotherUserPasswordOrHashIsChecked() {
        var unused = logIn("web", "secret", "hash");
        checks.get(0).complete(true);

        List<Future<Boolean>> others = List.of(
                logIn("db", "secret", "hash"),
                logIn("web", "guess", "hash"),
                logIn("web", "secret", "changed"),
                logIn("we", "bsecret", "hash"));
        checks.forEach(check -> check.tryComplete(false));
        others.forEach(other -> assertFalse(other.await()));
    }

    @Test
    void wrongPasswordsAndRefusedChecksAreNotKept() {
        var unused = logIn("web", "guess", "hash");
        checks.get(0).complete(false);
        unused = logIn("web", "guess", "hash");
        checks.get(1).fail("too many requests");
        unused = logIn("web", "guess", "hash");
        assertEquals(3, checks.size());
    }

    @Test
    void oldestLoginGivesWay() {
        IntStream.rangeClosed(0, RecentLogins.MAX_ENTRIES).forEach(user -> logIn("u" + user, "secret", "hash"));
        checks.clear();
        var unused = logIn("u0", "secret", "hash");
        assertEquals(1, checks.size());
    }

    private Future<Boolean> logIn(String user, String password, String hash) {
        return logins.check(user, password, hash, () -> {
            Promise<Boolean> check = Promise.promise();
            checks.add(check);
            return check.future();
        });
    }
}
