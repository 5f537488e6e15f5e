package dev.rollcall.agent.cli;

import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import dev.rollcall.agent.cli.migrate.AuthChanges;
import dev.rollcall.agent.storeclient.KeyRange;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.TokenFormats;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.platform.settings.Values;
import dev.rollcall.storage.api.AuthEnableRequest;
import dev.rollcall.storage.api.AuthRoleGetRequest;
import dev.rollcall.storage.api.AuthRoleGetResponse;
import dev.rollcall.storage.api.AuthRoleRevokePermissionRequest;
import dev.rollcall.storage.api.AuthUserGetRequest;
import dev.rollcall.storage.api.AuthUserGetResponse;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.Permission;
import io.vertx.core.json.JsonArray;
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
        subcommands = {
            AuthCommand.Init.class,
            AuthCommand.GrantService.class,
            AuthCommand.GrantSync.class,
            AuthCommand.GrantSite.class
        },
        footer = {"", "Example: rollcall auth init && rollcall auth grant-service payments"})
final class AuthCommand {

    /** Creates users and roles, and reports the files of their passwords. */
    private abstract static class Change extends RootCommand implements AuthChanges {
        final List<String> lines = new ArrayList<>();
        private final JsonObject passwordFiles = new JsonObject();

        @Override
        public final void change(EtcdError harmless, EtcdMethod method, Message request) {
            send(harmless, method, request, Empty.parser());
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

        final List<Permission> permissionsOf(String role) {
            var get = AuthRoleGetRequest.newBuilder().setRole(role);
            var found = send(EtcdError.ROLE_NOT_FOUND, EtcdMethod.ROLE_GET, get.build(), AuthRoleGetResponse.parser());
            return found == null ? List.of() : found.getPermList();
        }

        final void revoke(String role, Permission permission) {
            var revoke = AuthRoleRevokePermissionRequest.newBuilder()
                    .setRole(role)
                    .setKey(permission.getKey())
                    .setRangeEnd(permission.getRangeEnd());
            change(EtcdError.ROLE_NOT_FOUND, EtcdMethod.ROLE_REVOKE_PERMISSION, revoke.build());
        }

        /** Returns how the keys of a service, or of all with a prefix, begin below each directory. */
        final String keysOf(String service) {
            if (service.matches("[a-z0-9][a-z0-9-]{0,61}\\*")) {
                return service.substring(0, service.length() - 1);
            }
            if (!Labels.isName(service)) {
                throw usage("'" + service + "' is not a service name: use letters, digits and _ . : @ -,"
                        + " or a prefix of a-z, 0-9 and '-' with * at its end");
            }
            return Labels.of(service) + "/";
        }

        final void requireUser(String user) {
            boolean reserved = user.equals(ROOT) || user.equals(TokenFormats.VOTER_USER);
            refuseIf(reserved, "the user " + user + " is reserved: name another with --for");
            boolean valid = user.matches("[A-Za-z0-9@_][A-Za-z0-9@._-]*");
            String advice = "give --for a name of letters, digits, '@', '.', '_' and '-'";
            refuseIf(!valid, "'" + user + "' cannot be the user of a service: " + advice);
        }

        final void report(JsonObject result) {
            printResult(result.put("passwordFiles", passwordFiles), String.join("\n", lines));
        }

        static Permission writable(String prefix) {
            return prefix(Permission.Type.READWRITE, prefix);
        }

        static Permission prefix(Permission.Type type, String prefix) {
            ByteString end = KeyRange.prefix(ByteString.copyFromUtf8(prefix)).end();
            return key(type, prefix).toBuilder().setRangeEnd(end).build();
        }

        static Permission key(Permission.Type type, String key) {
            ByteString bytes = ByteString.copyFromUtf8(key);
            return Permission.newBuilder().setPermType(type).setKey(bytes).build();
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
            addRole(voter, List.of(writable("rollcall/"), writable("rollcall-voters/")));
            user(voter, voter);
            change(EtcdError.ROLE_EXISTS, EtcdMethod.AUTH_ENABLE, AuthEnableRequest.getDefaultInstance());
            lines.add("authentication is enabled; next: rollcall auth grant-service SERVICE");
            report(JsonObject.of("enabled", true));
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

        @Parameters(
                paramLabel = "SERVICE",
                arity = "1..*",
                split = Values.COMMA,
                splitSynopsisLabel = ",",
                description = "names, or prefixes that end with *")
        private List<String> services = new ArrayList<>();

        @Option(
                names = "--for",
                paramLabel = "USER",
                description = "new or existing user that gets the role (default: SERVICE, without the end -*)")
        private @Nullable String owner;

        @Override
        public void run() {
            // One invalid name changes nothing.
            services.forEach(this::keysOf);
            services.forEach(service -> requireUser(userOf(service)));
            List<JsonObject> grants = services.stream().map(this::grantService).toList();
            report(grants.size() == 1 ? grants.get(0) : JsonObject.of("grants", new JsonArray(grants)));
        }

        private String userOf(String service) {
            return owner != null ? owner : service.replaceFirst("-*\\*$", "");
        }

        private JsonObject grantService(String service) {
            boolean isPrefix = service.endsWith("*");
            String label = isPrefix ? service : Labels.of(service);
            String user = userOf(service);
            String keys = keysOf(service);
            List<Permission> permissions = new ArrayList<>(List.of(prefix(Permission.Type.READ, "rollcall/")));
            for (String kind : List.of("instances", "endpoints", "critical", "external")) {
                permissions.add(writable("rollcall/" + kind + "/" + keys));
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
            lines.add("user " + user + " may change " + service + ": start its agents with --agent-user " + user
                    + " --agent-password-file FILE");
            return JsonObject.of("user", user, "role", role);
        }

        /** Several users can share the role of a service, so each has a second one for the records of its agents. */
        private void grantAgentRecords(String user) {
            String keys = "rollcall/agents/" + URLEncoder.encode(user, StandardCharsets.UTF_8) + "/";
            addRole("agents-" + user, List.of(writable(keys)));
            grant(user, "agents-" + user);
        }

        /** Stored form: a role of 0.2.0 includes the agent records of all its users. Each user gets its own before the role loses them. */
        private void separateAgentRecords(String role) {
            for (Permission permission : permissionsOf(role)) {
                Matcher records = AGENT_RECORDS.matcher(permission.getKey().toStringUtf8());
                if (!records.matches()) {
                    continue;
                }
                String user = URLDecoder.decode(records.group(1), StandardCharsets.UTF_8);
                AuthUserGetResponse found = findUser(user);
                if (found != null && found.getRolesList().contains(role)) {
                    grantAgentRecords(user);
                }
                revoke(role, permission);
            }
        }
    }

    @Command(
            name = "grant-site",
            description =
                    "Creates the user site-NAME for another site that links to this one. It may only read the instances.",
            footer = {"", "Example: rollcall auth grant-site east"})
    static final class GrantSite extends Change implements Runnable {
        @Parameters(paramLabel = "NAME", description = "name of the other site")
        private String site = "";

        @Override
        public void run() {
            String user = "site-" + parse("", () -> SiteDirectory.requireName(site));
            addRole(user, List.of(prefix(Permission.Type.READ, InstanceRecord.INSTANCES)));
            user(user, user);
            lines.add("user " + user + " may read the instances; next: rollcall token create " + user);
            report(JsonObject.of("user", user, "role", user));
        }
    }

    @Command(
            name = "grant-sync",
            description = {
                "Creates the user and the role for the sync of a Kubernetes cluster. It may register these services only, and read all.",
                "The list replaces that of an earlier call. The password of a new user is read from the directory, or created there."
            },
            footer = {"", "Example: rollcall auth grant-sync orders 'team-a-*'"})
    static final class GrantSync extends Change implements Runnable {
        @Parameters(
                paramLabel = "SERVICE",
                split = Values.COMMA,
                splitSynopsisLabel = ",",
                description = "names, prefixes that end with *, or * for all")
        private List<String> services = new ArrayList<>();

        @Option(names = "--cluster", paramLabel = "NAME", description = "that of the sync (default: ${DEFAULT-VALUE})")
        private String cluster = "kubernetes";

        @Option(names = "--for", paramLabel = "USER", description = "new or existing user (default: ${DEFAULT-VALUE})")
        private String user = "rollcall-sync";

        @Override
        public void run() {
            requireUser(user);
            refuseIf(!Labels.of(cluster).equals(cluster), "--cluster takes a DNS label: use a-z, 0-9 and '-'");
            List<Permission> permissions = new ArrayList<>(List.of(prefix(Permission.Type.READ, "rollcall/")));
            permissions.add(writable("rollcall/imports/" + cluster + "/"));
            for (String service : services) {
                String keys = service.equals("*") ? "" : keysOf(service);
                permissions.add(writable("rollcall/instances/" + keys));
                permissions.add(writable("rollcall/endpoints/" + keys));
            }
            String role = "sync-" + cluster;
            addRole(role, permissions);
            permissionsOf(role).stream()
                    .filter(old -> !permissions.contains(old))
                    .forEach(old -> revoke(role, old));
            user(user, role);
            lines.add("user " + user + " may register "
                    + (services.isEmpty() ? "no service" : String.join(", ", services))
                    + ": start the sync with --user " + user + " --password-file FILE");
            report(JsonObject.of("user", user, "role", role));
        }
    }
}
