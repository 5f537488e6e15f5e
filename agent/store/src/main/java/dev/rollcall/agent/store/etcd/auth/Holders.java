package dev.rollcall.agent.store.etcd.auth;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.transport.call.Roles;
import dev.rollcall.agent.transport.tls.HolderKey;
import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.storage.api.EnrollCommand;
import dev.rollcall.storage.api.HolderKind;
import dev.rollcall.storage.api.Holding;
import dev.rollcall.storage.api.Invitation;
import dev.rollcall.storage.api.Role;
import dev.rollcall.storage.api.TrustErrors;
import dev.rollcall.storage.api.User;
import dev.rollcall.storage.api.UserAddOptions;
import dev.rollcall.storage.api.UserNames;
import dev.rollcall.storage.auth.AuthState;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Decides which users and roles the key of a host, a voter, an operator or a site gets. */
final class Holders {
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9@._-]{0,63}");
    private static final int SERVICES_MAX = 1_000;

    private Holders() {}

    /** Returns a valid name, or throws an error for the caller. */
    static String name(String text) {
        if (!NAME.matcher(text).matches()) {
            String shown = PlainText.escape(text.substring(0, Math.min(text.length(), 80)));
            throw TrustErrors.refusal(
                    "'" + shown + "' is not a valid name: use 1 to 64 of letters, digits and @ . _ -");
        }
        return text;
    }

    /** Returns the roles for services, or throws an error for the caller. */
    static List<Role> rolesOf(List<String> services) {
        if (services.size() > SERVICES_MAX) {
            throw TrustErrors.refusal("too many services (limit " + SERVICES_MAX + "): use a prefix that ends with *");
        }
        try {
            return services.stream().map(Roles::ofService).distinct().toList();
        } catch (IllegalArgumentException e) {
            throw TrustErrors.refusal(String.valueOf(e.getMessage()));
        }
    }

    static List<String> names(List<Role> roles) {
        return roles.stream().map(role -> role.getName().toStringUtf8()).toList();
    }

    /** Returns the user of a holder that an invitation names. */
    static String userOf(HolderKind kind, String name) {
        return switch (kind) {
            case OPERATOR -> name;
            case SITE -> Roles.ofSite(name).getName().toStringUtf8();
            default -> UserNames.HOST + name;
        };
    }

    /**
     * Returns the command that enrolls a key. The key of a voter has the role root, because its host has the whole store. The
     * programs on that host get a second user.
     */
    static EnrollCommand.Builder command(Invitation invitation, String name, ByteString publicKey, Holding holding) {
        EnrollCommand.Builder command = EnrollCommand.newBuilder();
        String user = userOf(invitation.getKind(), name);
        List<String> roles = new ArrayList<>(invitation.getRolesList());
        if (invitation.getKind() == HolderKind.VOTER) {
            command.addUsers(user(UserNames.VOTER + name, List.of(AuthState.ROOT)));
        }
        if (invitation.getKind() == HolderKind.VOTER || invitation.getKind() == HolderKind.HOST) {
            command.addRoles(Roles.ofAgents(user).toBuilder().addKeyPermission(Roles.readsAll()));
            roles.addAll(names(command.getRolesList()));
        }
        command.addUsers(user(user, roles));
        command.getEnrollmentBuilder()
                .setFingerprint(HolderKey.fingerprint(publicKey.toByteArray()))
                .setPublicKey(publicKey)
                .setKind(invitation.getKind())
                .setName(name)
                .addAllUsers(command.getUsersList().stream()
                        .map(each -> each.getName().toStringUtf8())
                        .toList())
                .addAllRoles(names(command.getRolesList()))
                .addAllPrefixes(command.getUsersList().stream()
                        .map(each -> Roles.agentKeys(each.getName().toStringUtf8()))
                        .toList())
                .addAllInvitedRoles(invitation.getRolesList())
                .setEphemeral(invitation.getEphemeral())
                .setInvitation(invitation.getId())
                .setHolding(holding);
        return command;
    }

    /** Returns a user without a password. */
    static User user(String name, List<String> roles) {
        return User.newBuilder()
                .setName(ByteString.copyFromUtf8(name))
                .addAllRoles(roles.stream().sorted().toList())
                .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
                .build();
    }

    /** Returns the command with which an operator lets a host return under its name. */
    static String inviteAgain(Invitation like, String name) {
        String services = like.getRolesList().stream()
                .filter(role -> role.startsWith(Roles.SERVICE))
                .map(role -> role.substring(Roles.SERVICE.length()))
                .collect(Collectors.joining(","));
        return "rollcall invite" + (like.getKind() == HolderKind.VOTER ? " --voter" : "") + " --name " + name
                + (services.isEmpty()
                        ? ""
                        : " --services " + (services.contains("*") ? "'" + services + "'" : services));
    }
}
