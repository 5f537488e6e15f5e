package dev.rollcall.agent.store.etcd.auth;

import dev.rollcall.agent.store.etcd.serving.ReadWorkers;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import io.vertx.core.Future;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import org.bouncycastle.crypto.generators.OpenBSDBCrypt;

/** Hashes and verifies passwords with bcrypt, on threads of its own because that takes long on purpose. */
final class Passwords {
    /** bcrypt ignores further bytes. Go's implementation refuses to hash them. */
    private static final int PASSWORD_BYTES_MAX = 72;

    private static final int SALT_BYTES = 16;

    private final ReadWorkers workers;
    private final RecentLogins recent;
    private final int cost;
    /** Hash that no password matches, so that an unknown user takes as long as a wrong password. */
    private final String unknownUser;

    private final SecureRandom random = new SecureRandom();

    /** @param cost bcrypt's cost: the logarithm of the number of rounds */
    Passwords(ReadWorkers workers, RecentLogins recent, int cost) {
        this.recent = recent;
        this.workers = workers;
        this.cost = cost;
        this.unknownUser = (cost < 10 ? "$2a$0" : "$2a$") + cost + "$" + ".".repeat(53);
    }

    /**
     * Hashes a new password.
     *
     * @throws EtcdException if it is too long
     */
    Future<String> hash(String password) {
        byte[] bytes = password.getBytes(StandardCharsets.UTF_8);
        if (bytes.length > PASSWORD_BYTES_MAX) {
            throw new EtcdException(GrpcStatus.UNKNOWN, "bcrypt: password length exceeds 72 bytes");
        }
        byte[] salt = new byte[SALT_BYTES];
        random.nextBytes(salt);
        return workers.run(memory -> OpenBSDBCrypt.generate("2a", bytes, salt, cost));
    }

    /** Whether the password has this hash, which is the user's. */
    Future<Boolean> matches(String user, String password, String hash) {
        byte[] bytes = password.getBytes(StandardCharsets.UTF_8);
        return recent.check(user, password, hash, () -> workers.run(memory -> matches(hash, bytes)));
    }

    /** A user can have a hash that is none, and then no password. */
    private static boolean matches(String hash, byte[] password) {
        try {
            return OpenBSDBCrypt.checkPassword(hash, password);
        } catch (RuntimeException e) {
            return false;
        }
    }

    /** Takes as long as {@link #matches}, for a user that does not exist. */
    Future<Boolean> matchesNothing(String user, String password) {
        return matches(user, password, unknownUser).map(ignored -> false);
    }
}
