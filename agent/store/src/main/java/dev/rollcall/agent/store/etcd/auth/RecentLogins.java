package dev.rollcall.agent.store.etcd.auth;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.store.port.MemberRuntime;
import dev.rollcall.storage.files.Sha256;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Lets equal logins share one check of their password, and remembers correct ones for a minute. When many agents log in at once, each
 * check ends after its caller has timed out. Without this, the next attempt would queue the same work again, and none would ever succeed.
 *
 * <p>It holds salted digests of user, password and stored hash, so a changed password needs a check of its own. Thread-safe.
 */
final class RecentLogins {
    private static final long KEPT_MS = 60_000;

    /** The oldest entry gives way. */
    static final int MAX_ENTRIES = 2_000;

    private final MemberRuntime runtime;
    private final byte[] salt = new byte[32];
    private final Map<ByteString, Check> checks = new LinkedHashMap<>();

    private record Check(Future<Boolean> result, long beganNanos) {}

    RecentLogins(MemberRuntime runtime) {
        this.runtime = runtime;
        new SecureRandom().nextBytes(salt);
    }

    /** Returns the result of an equal check that is running or has succeeded, or else of a new one. Completes on the caller's loop. */
    Future<Boolean> check(String user, String password, String hash, Supplier<Future<Boolean>> check) {
        Executor loop = runtime.loop();
        Promise<Boolean> result = Promise.promise();
        shared(digest(List.of(user, password, hash)), check)
                .onComplete(done -> loop.execute(() -> result.handle(done)));
        return result.future();
    }

    private synchronized Future<Boolean> shared(ByteString key, Supplier<Future<Boolean>> check) {
        long nowNanos = runtime.nanoTime();
        for (var oldest = checks.values().iterator(); oldest.hasNext(); ) {
            if (nowNanos - oldest.next().beganNanos() < TimeUnit.MILLISECONDS.toNanos(KEPT_MS)
                    && checks.size() < MAX_ENTRIES) {
                break;
            }
            oldest.remove();
        }
        Check known = checks.get(key);
        if (known != null) {
            return known.result();
        }
        Check begun = new Check(check.get(), nowNanos);
        checks.put(key, begun);
        return begun.result().andThen(done -> forgetUnlessCorrect(key, begun));
    }

    private synchronized void forgetUnlessCorrect(ByteString key, Check ended) {
        if (!Boolean.TRUE.equals(ended.result().result())) {
            checks.remove(key, ended);
        }
    }

    private ByteString digest(List<String> texts) {
        MessageDigest digest = Sha256.create();
        digest.update(salt);
        texts.forEach(text -> digest.update((text.length() + ":" + text).getBytes(StandardCharsets.UTF_8)));
        return ByteString.copyFrom(digest.digest());
    }
}
