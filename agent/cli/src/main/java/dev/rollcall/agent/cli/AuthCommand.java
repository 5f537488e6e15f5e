package dev.rollcall.agent.cli;

import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import dev.rollcall.agent.call.EtcdMethod;
import dev.rollcall.agent.cli.migrate.AuthChanges;
import dev.rollcall.agent.client.KeyRange;
import dev.rollcall.agent.store.TokenFormats;
import dev.rollcall.net.text.Labels;
import dev.rollcall.storage.api.AuthEnableRequest;
import dev.rollcall.storage.api.AuthRoleGetRequest;
import dev.rollcall.storage.api.AuthRoleGetResponse;
import dev.rollcall.storage.api.AuthRoleRevokePermissionRequest;
import dev.rollcall.storage.api.AuthUserGetRequest;
import dev.rollcall.storage.api.AuthUserGetResponse;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.Permission;
import io.vertx.core.json.JsonObject;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "auth",
        description =
                "Sets up authentication, so that only the owner of a service can change it. etcdctl manages further users and roles, and disables it.",
        subcommands = {AuthCommand.Init.class, AuthCommand.GrantService.class},
        footer = {"", "Example: rollcall auth init && rollcall auth grant-service payments"})
final class AuthCommand {

    /** Creates users and roles, and reports the files of their passwords. */
    private abstract static class Change extends RootCommand implements AuthChanges {
        private final List<String> lines = new ArrayList<>();
        private final JsonObject passwordFiles = new JsonObject();

        @Override
        public final boolean change(EtcdError harmless, EtcdMethod method, Message request) {
            return send(harmless, method, request, Empty.parser()) != null;
        }

        /** Sends a request, and returns null for this error. */
        final <T extends Message> @Nullable T send(
                EtcdError harmless, EtcdMethod method, Message request, Parser<T> parser) {
            try (BlockingEtcdClient calls = etcdClient()) {
                return calls.callUnless(harmless, method, request, parser);
            } finally {
                logInAgainIfEnded();
            }
        }

        final @Nullable AuthUserGetResponse findUser(String name) {
            var get = AuthUserGetRequest.newBuilder().setName(name);
            return send(EtcdError.USER_NOT_FOUND, EtcdMethod.USER_GET, get.build(), AuthUserGetResponse.parser());
        }

        final void user(String name, String role) {
            Path file = passwordFile(name);
            if (findUser(name) != null) {
                lines.add("user " + name + " exists: its password is unchanged; 'etcdctl user passwd' sets another");
            } else {
                addUser(name, PasswordFile.readOrCreate(file));
                lines.add("user " + name + " is created: its password is in " + file);
                passwordFiles.put(name, file.toString());
            }
            grant(name, role);
        }

        final void report(JsonObject result, String last) {
            lines.add(last);
            printResult(result.put("passwordFiles", passwordFiles), String.join("\n", lines));
        }

        static Permission prefix(Permission.Type type, String prefix) {
            ByteString end = KeyRange.prefix(ByteString.copyFromUtf8(prefix)).end();
            return key(type, prefix).toBuilder().setRangeEnd(end).build();
        }

        static Permission key(Permission.Type type, String key) {
            return Permission.newBuilder()
                    .setPermType(type)
                    .setKey(ByteString.copyFromUtf8(key))
                    .build();
        }
    }

    @Command(
            name = "init",
            description = {
                "Creates the users root and rollcall-voter, and enables authentication. Their passwords are read from the directory, or created there.",
                "Voters continue without a restart. Client agents need --agent-user from then on: see grant-service."
            },
            footer = {"", "Example: rollcall auth init --endpoints 10.0.0.1:2379"})
    static final class Init extends Change implements Runnable {
        @Override
        public void run() {
            String voter = TokenFormats.VOTER_USER;
            addRole(ROOT, List.of());
            user(ROOT, ROOT);
            addRole(
                    voter,
                    List.of(
                            prefix(Permission.Type.READWRITE, "rollcall/"),
                            prefix(Permission.Type.READWRITE, "rollcall-voters/")));
            user(voter, voter);
            change(EtcdError.ROLE_EXISTS, EtcdMethod.AUTH_ENABLE, AuthEnableRequest.getDefaultInstance());
            report(
                    JsonObject.of("enabled", true),
                    "authentication is enabled; next: rollcall auth grant-service SERVICE");
        }
    }

    @Command(
            name = "grant-service",
            description = {
                "Creates the user and the roles for the agents of a service. They may change that service only, and read all.",
                "The password of a new user is read from the directory, or created there."
            },
            footer = {"", "Example: rollcall auth grant-service 'team-a-*'"})
    static final class GrantService extends Change implements Runnable {
        private static final Pattern AGENT_RECORDS = Pattern.compile("rollcall/agents/((?:[\\w.-]|%40)+)/");

        @Parameters(paramLabel = "SERVICE", description = "a name, or a prefix that ends with *")
        private String service = "";

        @Option(
                names = "--for",
                paramLabel = "USER",
                description = "new or existing user that gets the role (default: SERVICE, without the end -*)")
        private @Nullable String owner;

        @Override
        public void run() {
            boolean isPrefix = service.matches("[a-z0-9][a-z0-9-]{0,61}\\*");
            if (!isPrefix && !Labels.isName(service)) {
                throw usage("'" + service + "' is not a service name: use letters, digits and _ . : @ -,"
                        + " or a prefix of a-z, 0-9 and '-' with * at its end");
            }
            String label = isPrefix ? service : Labels.of(service);
            String user = owner != null ? owner : isPrefix ? service.replaceFirst("-*\\*$", "") : service;
            if (user.equals(ROOT) || user.equals(TokenFormats.VOTER_USER)) {
                throw usage("the user " + user + " is reserved: name another with --for");
            }
            if (!user.matches("[A-Za-z0-9@_][A-Za-z0-9@._-]*")) {
                throw usage(
                        "'" + user
                                + "' cannot be the user of a service: give --for a name of letters, digits, '@', '.', '_' and '-'");
            }
            String keys = isPrefix ? service.substring(0, service.length() - 1) : label + "/";
            List<Permission> permissions = new ArrayList<>(List.of(prefix(Permission.Type.READ, "rollcall/")));
            for (String kind : List.of("instances", "endpoints", "critical", "external")) {
                permissions.add(prefix(Permission.Type.READWRITE, "rollcall/" + kind + "/" + keys));
            }
            if (!isPrefix) {
                // It confirms a mass loss.
                permissions.add(key(Permission.Type.READWRITE, "rollcall/instances/" + label));
            }
            String role = "service-" + label;
            addRole(role, permissions);
            separateAgentRecords(role);
            user(user, role);
            grantAgentRecords(user);
            report(
                    JsonObject.of("user", user, "role", role),
                    "user " + user + " may change " + service + ": start its agents with --agent-user " + user
                            + " --agent-password-file FILE");
        }

        /** Several users can share the role of a service, so each has a second one for the records of its agents. */
        private void grantAgentRecords(String user) {
            String keys = "rollcall/agents/" + URLEncoder.encode(user, StandardCharsets.UTF_8) + "/";
            addRole("agents-" + user, List.of(prefix(Permission.Type.READWRITE, keys)));
            grant(user, "agents-" + user);
        }

        /** A role of 0.2.0 includes the agent records of all its users. Each user gets its own before the role loses them. */
        private void separateAgentRecords(String role) {
            AuthRoleGetResponse granted = send(
                    EtcdError.ROLE_NOT_FOUND,
                    EtcdMethod.ROLE_GET,
                    AuthRoleGetRequest.newBuilder().setRole(role).build(),
                    AuthRoleGetResponse.parser());
            for (Permission permission : granted == null ? List.<Permission>of() : granted.getPermList()) {
                Matcher records = AGENT_RECORDS.matcher(permission.getKey().toStringUtf8());
                if (!records.matches()) {
                    continue;
                }
                String user = URLDecoder.decode(records.group(1), StandardCharsets.UTF_8);
                AuthUserGetResponse found = findUser(user);
                if (found != null && found.getRolesList().contains(role)) {
                    grantAgentRecords(user);
                }
                change(
                        EtcdError.ROLE_NOT_FOUND,
                        EtcdMethod.ROLE_REVOKE_PERMISSION,
                        AuthRoleRevokePermissionRequest.newBuilder()
                                .setRole(role)
                                .setKey(permission.getKey())
                                .setRangeEnd(permission.getRangeEnd())
                                .build());
            }
        }
    }
}
