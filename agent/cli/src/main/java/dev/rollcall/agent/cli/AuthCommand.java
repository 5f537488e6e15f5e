package dev.rollcall.agent.cli;

import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import dev.rollcall.agent.cli.migrate.AuthChanges;
import dev.rollcall.agent.cli.settings.Grants;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.Roles;
import dev.rollcall.agent.transport.call.TokenFormats;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.model.KeyRule;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.platform.settings.Values;
import dev.rollcall.storage.api.AuthEnableRequest;
import dev.rollcall.storage.api.AuthRoleGetRequest;
import dev.rollcall.storage.api.AuthRoleGetResponse;
import dev.rollcall.storage.api.AuthRoleRevokePermissionRequest;
import dev.rollcall.storage.api.AuthUserAddRequest;
import dev.rollcall.storage.api.AuthUserDeleteRequest;
import dev.rollcall.storage.api.AuthUserGetRequest;
import dev.rollcall.storage.api.AuthUserGetResponse;
import dev.rollcall.storage.api.AuthUserRevokeRoleRequest;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.Permission;
import dev.rollcall.storage.api.Role;
import dev.rollcall.storage.api.UserAddOptions;
import dev.rollcall.storage.api.UserNames;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "auth",
        description =
                "Lists and changes users and their grants, so that only the owner of a service can change it. etcdctl manages other roles.",
        subcommands = {
            AuthCommand.Init.class,
            AuthCommand.GrantService.class,
            AuthCommand.GrantRules.class,
            AuthCommand.GrantRead.class,
            AuthCommand.GrantKeys.class,
            AuthCommand.GrantSync.class,
            AuthCommand.GrantSite.class,
            AuthListCommand.class,
            AuthCommand.RevokeService.class,
            AuthCommand.RemoveUser.class
        },
        footer = {"", "Example: rollcall auth init && rollcall auth grant-service payments"})
final class AuthCommand {

    /** Creates users and roles, and reports the files of their passwords. */
    abstract static class Change extends RootCommand implements AuthChanges {
        private static final Pattern AGENT_RECORDS = Pattern.compile("rollcall/agents/((?:[\\w.-]|%40)+)/");

        final List<String> lines = new ArrayList<>();
        private final JsonObject passwordFiles = new JsonObject();

        @Override
        public final void change(EtcdError harmless, EtcdMethod method, Message request) {
            send(harmless, method, request, Empty.parser());
        }

        /** Sends a request, and returns null for this error. */
        final <T extends Message> @Nullable T send(
                EtcdError harmless, EtcdMethod method, Message request, Parser<T> parser) {
            try {
                return withStore(calls -> Optional.ofNullable(calls.callUnless(harmless, method, request, parser)))
                        .orElse(null);
            } finally {
                logInAgainIfEnded();
            }
        }

        /** Runs calls on a connection of their own. A command with many calls overrides this. */
        <T> T withStore(Function<BlockingEtcdClient, T> use) {
            try (BlockingEtcdClient calls = etcdClient()) {
                return use.apply(calls);
            }
        }

        /** Gives a user one of the {@link Roles}, and creates both if need be. */
        final void grantRole(String user, Role role) {
            String name = addRole(role);
            if (name.startsWith(Roles.SYNC)) {
                permissionsOf(name).stream()
                        .filter(old -> !role.getKeyPermissionList().contains(old))
                        .forEach(old -> revoke(name, old));
            }
            if (name.startsWith(Roles.SERVICE)) {
                separateAgentRecords(name);
                // The role comes last, so that a command that was cut off has not granted it.
                user(user, addRole(Roles.ofAgents(user)));
                grant(user, name);
            } else {
                user(user, name);
            }
        }

        final void grantOrRevoke(String user, Role role, boolean revokes) {
            if (revokes) {
                revokeRole(user, role.getName().toStringUtf8());
            } else {
                grantRole(user, role);
            }
        }

        final void revokeRole(String user, String role) {
            var revoke = AuthUserRevokeRoleRequest.newBuilder().setName(user).setRole(role);
            change(EtcdError.ROLE_NOT_GRANTED, EtcdMethod.USER_REVOKE_ROLE, revoke.build());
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
                    grant(user, addRole(Roles.ofAgents(user)));
                }
                revoke(role, permission);
            }
        }

        final @Nullable AuthUserGetResponse findUser(String name) {
            var get = AuthUserGetRequest.newBuilder().setName(name);
            return send(EtcdError.USER_NOT_FOUND, EtcdMethod.USER_GET, get.build(), AuthUserGetResponse.parser());
        }

        final void user(String name, String role) {
            Path file = passwordFile(name);
            if (name.startsWith(UserNames.HOST)) {
                if (findUser(name) == null) {
                    throw new CommandException("no host has joined as " + name + ": see 'rollcall agents'");
                }
            } else if (findUser(name) != null) {
                lines.add("user " + name + " exists: its password is unchanged; 'etcdctl user passwd' sets another");
            } else if (!createsPasswords() && !Files.exists(file)) {
                addUserWithoutPassword(name);
                lines.add("user " + name + " is created without a password: see 'rollcall token create'");
            } else {
                addUser(name, PasswordFile.readOrCreate(file));
                lines.add("user " + name + " is created: its password is in " + file);
                passwordFiles.put(name, file.toString());
            }
            grant(name, role);
        }

        boolean createsPasswords() {
            return true;
        }

        final void addUserWithoutPassword(String name) {
            var add = AuthUserAddRequest.newBuilder()
                    .setName(name)
                    .setOptions(UserAddOptions.newBuilder().setNoPassword(true));
            change(EtcdError.USER_EXISTS, EtcdMethod.USER_ADD, add.build());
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

        final String keysOf(String service) {
            return parse("", () -> Roles.keysOf(service));
        }

        /** Creates a role or completes it, and returns its name. */
        final String addRole(Role role) {
            addRole(role.getName().toStringUtf8(), role.getKeyPermissionList());
            return role.getName().toStringUtf8();
        }

        final void requireUser(String user) {
            problemOfUser(user).ifPresent(problem -> refuseIf(true, problem + " with --for"));
        }

        static Optional<String> problemOfUser(String user) {
            if (user.equals(ROOT) || user.equals(TokenFormats.VOTER_USER)) {
                return Optional.of("the user " + user + " is reserved: name another");
            }
            return user.matches("(" + UserNames.HOST + ")?[A-Za-z0-9@_][A-Za-z0-9@._-]*")
                    ? Optional.empty()
                    : Optional.of(
                            "'" + user
                                    + "' cannot be the user of a service: give a name of letters, digits, '@', '.', '_' and '-'");
        }

        final void report(JsonObject result) {
            printResult(result.put("passwordFiles", passwordFiles), String.join("\n", lines));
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
            user(voter, addRole(Roles.ofVoters()));
            grantKeyRules(voter);
            change(EtcdError.ROLE_EXISTS, EtcdMethod.AUTH_ENABLE, AuthEnableRequest.getDefaultInstance());
            lines.add(
                    describeIfOperator() == null
                            ? "authentication is enabled; next: rollcall auth grant-service SERVICE"
                            : "authentication is enabled; while it was not, any client could copy the key of the authority or add a user: run"
                                    + " 'rollcall certs rotate', and check 'rollcall auth list'");
            report(JsonObject.of("enabled", true));
        }

        private void grantKeyRules(String role) {
            List<KeyRule> rules;
            try (BlockingEtcdClient calls = etcdClient()) {
                rules = KeyRuleStore.Stored.read(calls).rules();
            }
            addRole(
                    role,
                    rules.stream()
                            .flatMap(rule -> Stream.ofNullable(KeyRuleStore.permissionFor(rule.prefix(), rules)))
                            .toList());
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
                description =
                        "new or existing user that gets the role, or host:NAME (default: SERVICE, without the end -*)")
        private @Nullable String owner;

        @Override
        public void run() {
            // One invalid name changes nothing.
            services.forEach(this::keysOf);
            services.forEach(service -> requireUser(userOf(service)));
            refuseIf(
                    owner != null && findUser(owner) == null && findUser(UserNames.HOST + owner) != null,
                    owner + " is a host: write --for " + UserNames.HOST + owner
                            + ", or choose another name for a user");
            List<JsonObject> grants = services.stream().map(this::grantService).toList();
            report(grants.size() == 1 ? grants.get(0) : JsonObject.of("grants", new JsonArray(grants)));
        }

        private String userOf(String service) {
            return owner != null ? owner : service.replaceFirst("-*\\*$", "");
        }

        private JsonObject grantService(String service) {
            String user = userOf(service);
            Role role = Roles.ofService(service);
            grantRole(user, role);
            lines.add("user " + user + " may change " + service
                    + (user.startsWith(UserNames.HOST)
                            ? ""
                            : ": start its agents with --agent-user " + user + " --agent-password-file FILE"));
            return JsonObject.of("user", user, "role", role.getName().toStringUtf8());
        }
    }

    @Command(
            name = "grant-rules",
            description =
                    "Lets a user change the split, the failover and the protection of services, but not their instances.",
            footer = {"", "Example: rollcall auth grant-rules web 'team-a-*' --for release"})
    static final class GrantRules extends Change implements Runnable {
        @Parameters(
                paramLabel = "SERVICE",
                arity = "1..*",
                split = Values.COMMA,
                splitSynopsisLabel = ",",
                description = "names, prefixes that end with *, or * for all")
        private List<String> services = new ArrayList<>();

        @Option(
                names = "--for",
                required = true,
                paramLabel = "USER",
                description = "new or existing user, or host:NAME")
        private String user = "";

        @Option(names = "--undo", description = "ends the grant")
        private boolean undo;

        @Override
        public void run() {
            requireUser(user);
            List<Role> roles =
                    parse("", () -> services.stream().map(Roles::ofRules).toList());
            roles.forEach(role -> grantOrRevoke(user, role, undo));
            lines.add("user " + user + (undo ? " has no grant for" : " may change") + " the rules of "
                    + String.join(", ", services));
            report(JsonObject.of("user", user, "services", services));
        }
    }

    @Command(
            name = "grant-read",
            description = "Lets a user read all services and settings, as a monitor or rollcall diff does.",
            footer = {"", "Example: rollcall auth grant-read prometheus && rollcall token create prometheus"})
    static final class GrantRead extends Change implements Runnable {
        @Parameters(paramLabel = "USER", description = "new or existing user")
        private String user = "";

        @Option(names = "--undo", description = "ends the grant")
        private boolean undo;

        @Override
        public void run() {
            requireUser(user);
            grantOrRevoke(user, Roles.ofReaders(), undo);
            lines.add("user " + user + (undo ? " has no grant to read" : " may read") + " all services");
            report(JsonObject.of("user", user, "role", Roles.READER));
        }
    }

    @Command(
            name = "grant-keys",
            description =
                    "Lets a user or the programs of a host use the etcd keys with a prefix, such as those of a framework.",
            footer = {"", "Example: rollcall auth grant-keys orders.rpc/ --for host:app1"})
    static final class GrantKeys extends Change implements Runnable {
        @Parameters(paramLabel = "PREFIX", description = "of the keys")
        private String prefix = "";

        @Option(
                names = "--for",
                required = true,
                paramLabel = "USER",
                description = "new or existing user, or host:NAME")
        private String user = "";

        @Option(names = "--read-only", description = "for clients that only look up")
        private boolean readOnly;

        @Option(
                names = {"--undo", "--off"},
                description = "ends the grant")
        private boolean off;

        @Override
        public void run() {
            requireUser(user);
            parse("", () -> Grants.requireKeys(prefix));
            grantOrRevoke(user, Roles.ofKeys(prefix, !readOnly), off);
            grantOrRevoke(user, Roles.ofKeys(prefix, readOnly), true);
            String right = off ? "has no grant for" : readOnly ? "may read" : "may read and write";
            lines.add("user " + user + " " + right + " the keys below " + PlainText.escape(prefix));
            report(JsonObject.of("user", user, "prefix", prefix));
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
            Role role = Roles.ofSite(parse("", () -> SiteDirectory.requireName(site)));
            String user = role.getName().toStringUtf8();
            grantRole(user, role);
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
            String role = Roles.SYNC + cluster;
            grantRole(user, parse("", () -> Roles.ofSync(cluster, services)));
            lines.add("user " + user + " may register "
                    + (services.isEmpty() ? "no service" : String.join(", ", services))
                    + ": start the sync with --user " + user + " --password-file FILE");
            report(JsonObject.of("user", user, "role", role));
        }
    }

    @Command(
            name = "revoke-service",
            description =
                    "Takes the right to change services from a user or a host. Its instances end with their leases.",
            footer = {"", "Example: rollcall auth revoke-service orders --for host:app1"})
    static final class RevokeService extends Change implements Runnable {
        @Parameters(
                paramLabel = "SERVICE",
                arity = "1..*",
                split = Values.COMMA,
                splitSynopsisLabel = ",",
                description = "as they were granted")
        private List<String> services = new ArrayList<>();

        @Option(names = "--for", required = true, paramLabel = "USER", description = "a user, or host:NAME")
        private String user = "";

        @Override
        public void run() {
            List<String> roles = services.stream()
                    .map(service ->
                            parse("", () -> Roles.ofService(service)).getName().toStringUtf8())
                    .distinct()
                    .toList();
            AuthUserGetResponse found = findUser(user);
            if (found == null || !found.getRolesList().containsAll(roles)) {
                throw new CommandException(
                        (found == null ? "there is no user " + user : user + " was not granted all of these")
                                + ": see 'rollcall auth list'");
            }
            roles.forEach(role -> revokeRole(user, role));
            printResult(
                    JsonObject.of("user", user, "revoked", roles),
                    "user " + user + " has lost the roles " + String.join(", ", roles));
        }
    }

    @Command(
            name = "remove-user",
            description =
                    "Deletes a user with its password and its tokens. For a host or an operator, use 'rollcall revoke'.",
            footer = {"", "Example: rollcall auth remove-user payments"})
    static final class RemoveUser extends Change implements Runnable {
        @Parameters(paramLabel = "USER", description = "as 'rollcall auth list' shows it")
        private String user = "";

        @Override
        public void run() {
            refuseIf(user.equals(ROOT) || user.equals(TokenFormats.VOTER_USER), "the cluster needs the user " + user);
            if (findUser(user) == null) {
                throw new CommandException("there is no user " + user + ": see 'rollcall auth list'");
            }
            change(
                    EtcdError.USER_NOT_FOUND,
                    EtcdMethod.USER_DELETE,
                    AuthUserDeleteRequest.newBuilder().setName(user).build());
            printResult(JsonObject.of("removed", user), "user " + user + " is removed");
        }
    }
}
