package dev.rollcall.agent.discovery.access;

import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.storage.api.IdentifyResponse;
import dev.rollcall.storage.api.Permission;
import io.vertx.core.Future;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Collections;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The permissions that a member has listed. Keys have one character for each byte.
 *
 * @param read ends of the ranges by their start; no two ranges touch
 */
record GrantedRights(String user, boolean root, NavigableMap<String, String> read, NavigableMap<String, String> write)
        implements Rights {
    /** Those of every caller while authentication is disabled. */
    static final Rights UNLIMITED = root("");

    /** Those of a caller without credentials. */
    static final Rights NONE = of(IdentifyResponse.getDefaultInstance());

    static final Map<String, String> ALL_SERVICES = Map.of(InstanceRecord.INSTANCES, end(InstanceRecord.INSTANCES));

    static GrantedRights root(String user) {
        return new GrantedRights(user, true, Collections.emptyNavigableMap(), Collections.emptyNavigableMap());
    }

    /** Returns the permission to read these ranges, which are ends by their start. */
    static GrantedRights reading(String user, Map<String, String> ranges) {
        return new GrantedRights(user, false, new TreeMap<>(ranges), Collections.emptyNavigableMap());
    }

    static GrantedRights of(IdentifyResponse identity) {
        NavigableMap<String, String> read = new TreeMap<>();
        NavigableMap<String, String> write = new TreeMap<>();
        for (Permission permission : identity.getPermissionsList()) {
            String start = permission.getKey().toString(StandardCharsets.ISO_8859_1);
            String end = permission.getRangeEnd().toString(StandardCharsets.ISO_8859_1);
            (permission.getPermType() == Permission.Type.READ ? read : write).put(start, end);
        }
        return new GrantedRights(identity.getUser(), identity.getRoot(), read, write);
    }

    @Override
    public Future<Predicate<String>> select(Action action, Collection<String> services) {
        return Future.succeededFuture(service -> root || covers(action, InstanceRecord.INSTANCES + service + "/"));
    }

    @Override
    public Future<Boolean> coversAll(Action action) {
        return Future.succeededFuture(root || covers(action, InstanceRecord.INSTANCES));
    }

    @Override
    public Future<Boolean> isRoot() {
        return Future.succeededFuture(root);
    }

    @Override
    public @Nullable Map<String, String> readRanges() {
        return root ? ALL_SERVICES : read;
    }

    private boolean covers(Action action, String prefix) {
        Map.Entry<String, String> range = (action == Action.READ ? read : write).floorEntry(prefix);
        return range != null && range.getValue().compareTo(end(prefix)) >= 0;
    }

    /** Returns the first key after those with a prefix that ends with a slash. */
    static String end(String prefix) {
        return prefix.substring(0, prefix.length() - 1) + "0";
    }
}
