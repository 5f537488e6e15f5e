package dev.rollcall.agent.cli;

import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.agent.transport.tls.TlsCredentials;
import dev.rollcall.registry.platform.process.CommandHelp;
import dev.rollcall.storage.api.DescribeRequest;
import dev.rollcall.storage.api.DescribeResponse;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.HolderKind;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.lang.reflect.Field;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;

/** Base class of commands that connect to an agent: endpoints, credentials and output format. */
public abstract class RemoteCommand extends BaseCommand {
    /** Output format. */
    enum Format {
        table,
        json
    }

    @Option(
            names = "--endpoints",
            paramLabel = "URL,..",
            description = "agents to connect to; the first available one is used (default: $ROLLCALL_ENDPOINTS,"
                    + " else $ETCDCTL_ENDPOINTS, else those of 'rollcall login', else ${DEFAULT-VALUE})")
    private String endpoints = Commands.DEFAULT_ENDPOINT;

    @Option(
            names = {"-w", "--write-out"},
            paramLabel = "FORMAT",
            description = "output format: table or json (default: ${DEFAULT-VALUE})")
    private Format format = Format.table;

    @Option(names = "--json", description = "prints JSON")
    private boolean json;

    @Mixin
    private TlsOptions tls = new TlsOptions();

    @Mixin
    private CredentialOptions credentials = new CredentialOptions();

    private CredentialOptions.@Nullable Login login;
    private boolean loggedIn;
    private @Nullable String token;

    private @Nullable SavedIdentity identity;
    private boolean searched;

    /** Replaces the options that all these commands share with one line of the help. */
    static void foldOptions(CommandSpec command) {
        List<Class<?>> shared = List.of(RemoteCommand.class, TlsOptions.class, CredentialOptions.class);
        List<OptionSpec> folded = command.options().stream()
                .filter(option -> option.userObject() instanceof Field field
                        && shared.contains(field.getDeclaringClass())
                        && !option.longestName().equals("--json"))
                .toList();
        if (!folded.isEmpty()) {
            folded.forEach(command::remove);
            command.usageMessage()
                    .footerHeading("%n" + CommandHelp.HELP_ALL + " adds the options for endpoints, TLS and users.%n");
        }
    }

    SavedIdentity.Scope scope() {
        return SavedIdentity.Scope.ANY;
    }

    /** Returns null if the command connects without one. */
    final synchronized @Nullable SavedIdentity identity() {
        if (!searched && !tls.isGiven()) {
            boolean given = !endpoints.equals(Commands.DEFAULT_ENDPOINT)
                    || spec().commandLine().getParseResult().hasMatchedOption("--endpoints")
                    || !(variable("ROLLCALL_ENDPOINTS") + variable("ETCDCTL_ENDPOINTS")).isBlank();
            // A token or a password may be meant for the agent on this host.
            SavedIdentity.Scope scope = scope() == SavedIdentity.Scope.ANY && credentials.isGiven()
                    ? SavedIdentity.Scope.THIS_HOST
                    : scope();
            identity = SavedIdentity.find(
                    Commands.environment(spec()), scope, parse("", () -> tls.parse(endpoints)), given);
        }
        searched = true;
        return identity;
    }

    /** Saves and uses the current voters and authorities, if this command has a login. */
    final synchronized void refreshLogin() {
        SavedIdentity saved = identity();
        if (saved != null && saved.identity().enrollment().getKind() == HolderKind.OPERATOR) {
            saved.refresh();
            searched = false;
            identity = Objects.requireNonNullElse(identity(), saved);
        }
    }

    /** Makes further calls go to other voters than the one with these client URLs. */
    final synchronized void avoid(List<String> urls) {
        SavedIdentity saved = identity();
        identity = saved == null
                ? null
                : saved.without(urls.stream().map(StoreEndpoint::parse).toList());
    }

    /** The user of a command that was given none; null for none. */
    CredentialOptions.@Nullable Login defaultLogin() {
        return null;
    }

    /** Returns the token of the user, after a login if need be; null without credentials or without authentication. */
    protected final @Nullable String token() {
        if (!loggedIn) {
            try {
                String given = credentials.token();
                login = login != null || given != null ? login : credentials.login();
                token = given != null ? given : logIn(login == null && identity() == null ? defaultLogin() : login);
                loggedIn = true;
            } catch (IllegalArgumentException e) {
                throw usage(String.valueOf(e.getMessage()));
            }
        }
        return token;
    }

    /** A JSON Web Token ends with each change of users or roles. */
    final void logInAgainIfEnded() {
        loggedIn &= token == null || token.chars().filter(c -> c == '.').count() != 2;
    }

    /** Makes the next request log in again, because an agent has refused the token. */
    final void forgetToken() {
        loggedIn = false;
    }

    private @Nullable String logIn(CredentialOptions.@Nullable Login user) {
        if (user == null) {
            return null;
        }
        try (BlockingEtcdClient calls = new BlockingEtcdClient(endpoints(), tls(), "--cacert", null)) {
            return calls.logIn(user);
        } catch (CommandException e) {
            throw new CommandException("cannot log in as " + user + " with " + user.source() + ": " + e.getMessage());
        }
    }

    /** The endpoints. An invalid one is a usage error. */
    protected final List<StoreEndpoint> endpoints() {
        SavedIdentity saved = identity();
        if (saved != null) {
            return saved.endpoints();
        }
        List<StoreEndpoint> all = parse("", () -> tls.parse(endpoints));
        // A variable may be meant for another cluster. An agent on this host may lead to members with TLS.
        boolean wantsTls =
                Stream.of("--cacert", "--cert").anyMatch(spec().commandLine().getParseResult()::hasMatchedOption);
        boolean onlyPlain = all.stream().noneMatch(one -> one.tls() || HostAddress.isLoopback(one.host()));
        refuseIf(wantsTls && onlyPlain, "--cacert and --cert have no effect on http://: write https:// in --endpoints");
        return all;
    }

    /** Certificates for endpoints with TLS; null to trust the authorities of the system. */
    protected final @Nullable TlsCredentials tls() {
        SavedIdentity saved = identity();
        return saved == null ? tls.credentials() : saved.credentials();
    }

    /** A login needs a quorum, but many requests over HTTP need neither. */
    final AgentHttp agentHttp() {
        try {
            return new AgentHttp(endpoints(), tls(), token());
        } catch (CommandException e) {
            if (login == null || String.valueOf(e.getMessage()).contains(EtcdError.AUTH_FAILED.text())) {
                throw e;
            }
            report("continuing without a user: " + e.getMessage());
            loggedIn = true;
            return new AgentHttp(endpoints(), tls(), null);
        }
    }

    final BlockingEtcdClient etcdClient() {
        return new BlockingEtcdClient(endpoints(), tls(), "--cacert", token());
    }

    /** Returns the store for a command that runs until it is stopped. It need not be reachable yet. */
    protected final Backend lastingBackend(Vertx vertx) {
        return parse("", () -> LastingBackend.create(vertx, endpoints(), tls(), credentials));
    }

    /** Sends one request of the etcd API, on a connection of its own. */
    final <T extends Message> T send(EtcdMethod method, Message request, Parser<T> parser) {
        try (BlockingEtcdClient calls = etcdClient()) {
            return calls.call(method, request, parser);
        }
    }

    /** Says what to do if the store has refused the key of this host's agent; empty for other problems. */
    final String adviceFor(String problem) {
        SavedIdentity saved = problem.endsWith(EtcdError.PERMISSION_DENIED.text()) ? identity() : null;
        return saved == null || saved.isOperator()
                ? ""
                : ": this host has only the rights of its invitation: run the command on a voter, or after 'rollcall login'";
    }

    /** Returns the authorities, invitations and keys of the cluster; null unless this command has the key of an operator. */
    final @Nullable DescribeResponse describeIfOperator() {
        SavedIdentity saved = identity();
        try {
            return saved != null && saved.isOperator() ? describe() : null;
        } catch (CommandException e) {
            report("the identities are not shown: " + e.getMessage());
            return null;
        }
    }

    final DescribeResponse describe() {
        return send(EtcdMethod.DESCRIBE, DescribeRequest.getDefaultInstance(), DescribeResponse.parser());
    }

    protected final boolean json() {
        return json || format == Format.json;
    }

    /** Prints the result of a command in the selected format. */
    final void printResult(JsonObject asJson, String asText) {
        out().println(json() ? asJson.encode() : asText);
    }

    final void requireOneAgent() {
        refuseIf(endpoints().size() != 1, name() + " needs exactly one agent: set --endpoints");
    }

    /** Returns a variable of the environment; empty if it is not set. */
    final String variable(String name) {
        return Commands.environment(spec()).getOrDefault(name, "");
    }

    /** Name of the command. */
    protected final String name() {
        return spec().name();
    }
}
