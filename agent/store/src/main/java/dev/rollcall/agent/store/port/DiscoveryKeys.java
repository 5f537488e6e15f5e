package dev.rollcall.agent.store.port;

import com.google.protobuf.ByteString;
import dev.rollcall.storage.api.Permission;
import dev.rollcall.storage.api.User;
import dev.rollcall.storage.apply.CountedKeys;
import dev.rollcall.storage.auth.AuthState;
import dev.rollcall.storage.auth.Principal;
import dev.rollcall.storage.mvcc.KeyInterval;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Recognizes the records of instances, and the users and key ranges that {@code auth grant-service} creates. */
public final class DiscoveryKeys implements CountedKeys {
    private static final byte[] INSTANCES = "rollcall/instances/".getBytes(StandardCharsets.US_ASCII);
    private static final Pattern ROLE = Pattern.compile("(service|agents)-.*");
    private static final Pattern OWNED = Pattern.compile("rollcall/(instances|endpoints|critical|external|agents)/.+");
    private static final KeyInterval DISCOVERY = below("rollcall");
    private static final KeyInterval HISTORY = below("rollcall/history");

    @Override
    public boolean marks(byte[] key) {
        return Arrays.equals(key, 0, Math.min(key.length, INSTANCES.length), INSTANCES, 0, INSTANCES.length);
    }

    private static KeyInterval below(String path) {
        return KeyInterval.of(ByteString.copyFromUtf8(path + "/"), ByteString.copyFromUtf8(path + "0"));
    }

    /** The ranges that grow by a permission for a service: its own, and the history. None for other permissions. */
    @Override
    public Stream<KeyInterval> measuredFor(Permission permission) {
        KeyInterval range = KeyInterval.of(permission.getKey(), permission.getRangeEnd());
        boolean owned = permission.getPermType() != Permission.Type.READ
                && OWNED.matcher(permission.getKey().toStringUtf8()).matches()
                && range.to() != null
                && !range.isEmpty();
        return owned ? Stream.of(range, HISTORY) : Stream.empty();
    }

    /** What the user of a service may write in discovery; nothing for root and for other users. */
    public static List<Permission> writableBy(AuthState auth, String name) {
        User user = auth.user(name);
        if (user == null || user.getRolesList().stream().noneMatch(ROLE.asMatchPredicate())) {
            return List.of();
        }
        return auth.permissionsWithin(Principal.of(name), DISCOVERY).stream()
                .filter(permission -> permission.getPermType() == Permission.Type.WRITE)
                .toList();
    }
}
