package dev.rollcall.agent.cli;

import dev.rollcall.agent.cli.doctor.IdentityChecks;
import dev.rollcall.agent.transport.call.Roles;
import dev.rollcall.storage.api.DescribeResponse;
import dev.rollcall.storage.api.Enrollment;
import dev.rollcall.storage.api.HolderKind;
import dev.rollcall.storage.api.Invitation;
import dev.rollcall.storage.api.User;
import dev.rollcall.storage.api.UserNames;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Shows the invitations and the enrolled keys of a cluster. */
final class IdentityRows {
    private IdentityRows() {}

    static String kind(HolderKind kind) {
        return kind.name().toLowerCase(Locale.ROOT);
    }

    /** Returns the services that roles may change, and the names of the other roles that an operator has granted. */
    static List<String> rights(List<String> roles) {
        return roles.stream()
                .filter(role -> !role.startsWith("agents-"))
                .map(role -> role.startsWith(Roles.SERVICE) ? role.substring(Roles.SERVICE.length()) : "role:" + role)
                .toList();
    }

    static JsonObject encode(Invitation invitation) {
        return JsonObject.of("id", invitation.getId(), "kind", kind(invitation.getKind()), "name", invitation.getName())
                .put("rights", rights(invitation.getRolesList()))
                .put("ephemeral", invitation.getEphemeral())
                .put("usesLeft", invitation.getUses() - invitation.getUsed())
                .put("expires", Times.utc(invitation.getExpiresMs()));
    }

    /** Returns the hosts and voters by name. */
    static Map<String, JsonObject> hosts(DescribeResponse cluster) {
        Map<String, List<String>> roles = cluster.getUsersList().stream()
                .collect(Collectors.toMap(user -> user.getName().toStringUtf8(), User::getRolesList));
        Map<String, JsonObject> hosts = new TreeMap<>();
        for (Enrollment host : cluster.getEnrollmentsList()) {
            if (isHost(host)) {
                JsonObject json = JsonObject.of(
                                "kind",
                                kind(host.getKind()),
                                "address",
                                host.getHolding().getAddress())
                        .put("rights", rights(roles.getOrDefault(UserNames.HOST + host.getName(), List.of())))
                        .put("ephemeral", host.getEphemeral())
                        .put("authority", host.getHolding().getAuthority())
                        .put("expires", Times.utc(host.getHolding().getExpiresMs()));
                hosts.put(
                        host.getName(),
                        IdentityChecks.isCopied(host, cluster.getNowMs())
                                ? json.put("copyAt", host.getCopyAddress())
                                : json);
            }
        }
        return hosts;
    }

    static boolean isHost(Enrollment holder) {
        return holder.getKind() == HolderKind.HOST || holder.getKind() == HolderKind.VOTER;
    }
}
