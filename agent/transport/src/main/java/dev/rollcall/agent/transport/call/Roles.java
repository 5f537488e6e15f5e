package dev.rollcall.agent.transport.call;

import com.google.protobuf.ByteString;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.storage.api.Permission;
import dev.rollcall.storage.api.Role;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** The roles that {@code rollcall auth} and invitations create. */
public final class Roles {
    /** Precedes the label of a service, or a prefix with its {@code *}. */
    public static final String SERVICE = "service-";

    private Roles() {}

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
        ByteString own = ByteString.copyFromUtf8("rollcall/instances/" + Labels.of(service));
        permissions.add(Permission.newBuilder()
                .setPermType(Permission.Type.READWRITE)
                .setKey(own)
                .build());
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
        return role("site-" + site, List.of(prefix(Permission.Type.READ, "rollcall/instances/")));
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
        return role("rollcall-reader", List.of(readsAll()));
    }

    public static Permission readsAll() {
        return prefix(Permission.Type.READ, "rollcall/");
    }

    public static Permission readable(String prefix) {
        return prefix(Permission.Type.READ, prefix);
    }

    /** Returns the role for the keys that a framework reads, or also writes. */
    public static Role ofKeys(String prefix, boolean writes) {
        return role((writes ? "keys:" : "read-keys:") + prefix, List.of(writes ? writable(prefix) : readable(prefix)));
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
