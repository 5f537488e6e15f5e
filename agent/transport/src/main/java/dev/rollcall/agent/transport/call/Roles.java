package dev.rollcall.agent.transport.call;

import com.google.protobuf.ByteString;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.storage.api.Permission;
import dev.rollcall.storage.api.Role;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** The roles that {@code rollcall auth} and invitations create. */
public final class Roles {
    /** Precedes the label of a service, or a prefix with its {@code *}. */
    public static final String SERVICE = "service-";

    /** Precedes the same in the role that may change only the rules. */
    public static final String RULES = "rules-";

    /**
     * Precedes the label of a service in a name below {@code rollcall/instances/} that no service has. Write permission for it stands for the
     * rules, because no range of keys has only the rules of several services.
     */
    public static final String RULES_OF = "~rules/";

    public static final String KEYS = "keys:";
    public static final String READ_KEYS = "read-keys:";
    public static final String SITE = "site-";
    public static final String SYNC = "sync-";
    public static final String READER = "rollcall-reader";

    private Roles() {}

    /** Whether a role is one of those that the commands of {@code rollcall auth} grant. */
    public static boolean isGrant(String role) {
        return role.equals(READER)
                || Stream.of(SERVICE, RULES, KEYS, READ_KEYS, SITE, SYNC).anyMatch(role::startsWith);
    }

    /**
     * Returns the role that may change the split, the failover and the protection of a service, of all with a prefix, or of {@code *}.
     *
     * @throws IllegalArgumentException with a message for the user
     */
    public static Role ofRules(String service) {
        String keys = service.equals("*") ? "" : keysOf(service);
        List<Permission> permissions =
                new ArrayList<>(List.of(readsAll(), writable("rollcall/instances/" + RULES_OF + keys)));
        if (service.endsWith("*")) {
            return role(RULES + service, permissions);
        }
        // An agent whose own user may not write this key does that as the caller.
        permissions.add(writableKey("rollcall/instances/" + keys + ".rules"));
        return role(RULES + Labels.of(service), permissions);
    }

    /**
     * Returns the role for the sync of a Kubernetes cluster.
     *
     * @param services names, prefixes that end with {@code *}, or {@code *}
     * @throws IllegalArgumentException with a message for the user
     */
    public static Role ofSync(String cluster, List<String> services) {
        if (!Labels.of(cluster).equals(cluster)) {
            throw new IllegalArgumentException("the name of a cluster is a DNS label: use a-z, 0-9 and '-'");
        }
        List<Permission> permissions =
                new ArrayList<>(List.of(readsAll(), writable("rollcall/imports/" + cluster + "/")));
        for (String service : services) {
            String keys = service.equals("*") ? "" : keysOf(service);
            permissions.add(writable("rollcall/instances/" + keys));
            permissions.add(writable("rollcall/endpoints/" + keys));
        }
        return role(SYNC + cluster, permissions);
    }

    /** Returns the labels and prefixes that a role of {@link #ofSync} has, sorted. */
    public static List<String> servicesOf(Role sync) {
        String directory = "rollcall/instances/";
        return sync.getKeyPermissionList().stream()
                .map(permission -> permission.getKey().toStringUtf8())
                .filter(key -> key.startsWith(directory))
                .map(key -> key.substring(directory.length()))
                .map(keys -> keys.endsWith("/") ? keys.substring(0, keys.length() - 1) : keys + "*")
                .distinct()
                .sorted()
                .toList();
    }

    private static Permission writableKey(String key) {
        return Permission.newBuilder()
                .setPermType(Permission.Type.READWRITE)
                .setKey(ByteString.copyFromUtf8(key))
                .build();
    }

    /** Returns the role of the voters, which has the name of their user. */
    public static Role ofVoters() {
        return role(TokenFormats.VOTER_USER, List.of(writable("rollcall/"), writable("rollcall-voters/")));
    }

    /**
     * Returns the role that may change a service, or all with a prefix, and may read all.
     *
     * @throws IllegalArgumentException with a message for the user
     */
    public static Role ofService(String service) {
        String keys = keysOf(service);
        List<Permission> permissions = new ArrayList<>(List.of(readsAll()));
        for (String kind : List.of("instances", "endpoints", "critical", "external")) {
            permissions.add(writable("rollcall/" + kind + "/" + keys));
        }
        if (service.endsWith("*")) {
            return role(SERVICE + service, permissions);
        }
        // It confirms a mass loss.
        permissions.add(writableKey("rollcall/instances/" + Labels.of(service)));
        return role(SERVICE + Labels.of(service), permissions);
    }

    /**
     * Returns how the keys of a service, or of all with a prefix, begin below each directory.
     *
     * @throws IllegalArgumentException with a message for the user
     */
    public static String keysOf(String service) {
        if (service.matches("[a-z0-9][a-z0-9-]{0,61}\\*")) {
            return service.substring(0, service.length() - 1);
        }
        if (!Labels.isName(service)) {
            throw new IllegalArgumentException(
                    "'" + service + "' is not a service name: use letters, digits and _ . : @ -,"
                            + " or a prefix of a-z, 0-9 and '-' with * at its end");
        }
        return Labels.of(service) + "/";
    }

    /** Returns the role for the records of a user's agents. It is apart, because several users can share the role of a service. */
    public static Role ofAgents(String user) {
        return role("agents-" + user, List.of(writable(agentKeys(user))));
    }

    /** Returns the prefix of the records of a user's agents. */
    public static String agentKeys(String user) {
        return "rollcall/agents/" + URLEncoder.encode(user, StandardCharsets.UTF_8) + "/";
    }

    /** Returns the role for the link of another site, which has the name of its user. */
    public static Role ofSite(String site) {
        return role(SITE + site, List.of(prefix(Permission.Type.READ, "rollcall/instances/")));
    }

    /** Returns the role that may register every service. */
    public static Role ofAllServices() {
        return role(
                SERVICE + "*", List.of(readsAll(), writable("rollcall/instances/"), writable("rollcall/endpoints/")));
    }

    /** Returns the role for the bookkeeping of the sync with a Kubernetes cluster. */
    public static Role ofImports(String cluster) {
        return role("imports-" + cluster, List.of(writable("rollcall/imports/" + cluster + "/")));
    }

    /** Returns the role that may only look up. */
    public static Role ofReaders() {
        return role(READER, List.of(readsAll()));
    }

    public static Permission readsAll() {
        return prefix(Permission.Type.READ, "rollcall/");
    }

    public static Permission readable(String prefix) {
        return prefix(Permission.Type.READ, prefix);
    }

    /** Returns the role for the keys that a framework reads, or also writes. */
    public static Role ofKeys(String prefix, boolean writes) {
        return role((writes ? KEYS : READ_KEYS) + prefix, List.of(writes ? writable(prefix) : readable(prefix)));
    }

    public static Permission writable(String prefix) {
        return prefix(Permission.Type.READWRITE, prefix);
    }

    /** @param prefix ends with an ASCII character */
    private static Permission prefix(Permission.Type type, String prefix) {
        int last = prefix.length() - 1;
        return Permission.newBuilder()
                .setPermType(type)
                .setKey(ByteString.copyFromUtf8(prefix))
                .setRangeEnd(ByteString.copyFromUtf8(prefix.substring(0, last) + (char) (prefix.charAt(last) + 1)))
                .build();
    }

    private static Role role(String name, List<Permission> permissions) {
        return Role.newBuilder()
                .setName(ByteString.copyFromUtf8(name))
                .addAllKeyPermission(permissions)
                .build();
    }
}
