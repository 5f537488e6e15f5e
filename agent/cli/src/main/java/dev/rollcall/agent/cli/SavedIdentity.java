package dev.rollcall.agent.cli;

import dev.rollcall.agent.storeclient.identity.LocalAgent;
import dev.rollcall.agent.storeclient.identity.OwnIdentity;
import dev.rollcall.agent.storeclient.identity.TrustClient;
import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.agent.transport.tls.ClusterTls;
import dev.rollcall.agent.transport.tls.TlsCredentials;
import dev.rollcall.agent.transport.tls.TlsSettings;
import dev.rollcall.registry.platform.runtime.UserDirectories;
import dev.rollcall.storage.api.HolderKind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The identity with which a command connects if it is given no certificate: the login of the operator, or that of an agent on this
 * host whose data directory the user may read.
 *
 * @param endpoints to which the command connects
 */
record SavedIdentity(OwnIdentity identity, List<StoreEndpoint> endpoints) {
    /** Which identities a command may use. */
    enum Scope {
        /** The command works at any agent. */
        ANY,
        /** The command acts on the agent that it connects to, which must not be a voter elsewhere by default. */
        THIS_HOST,
        /** The command stands for a program on this host, and has only its rights. */
        NONE
    }

    /** A login learns of new voters and authorities at most so long after its next use. */
    private static final Duration REFRESH = Duration.ofHours(1);

    private static final String CHECKED = "checked";

    /** Returns the directory of the login that {@code ROLLCALL_CONTEXT} names; null if the user has no home. */
    static @Nullable Path loginDirectory(Map<String, String> environment) {
        String name = environment.getOrDefault("ROLLCALL_CONTEXT", "").strip();
        if (!name.matches("|[A-Za-z0-9][A-Za-z0-9._-]*")) {
            throw new CommandException("ROLLCALL_CONTEXT is not a name of letters, digits and . _ -");
        }
        Path config = UserDirectories.config(environment);
        return config == null ? null : config.resolve("contexts").resolve(name.isEmpty() ? "default" : name);
    }

    /**
     * Returns null if there is no identity for these endpoints.
     *
     * @param given whether the user has named the endpoints
     */
    static @Nullable SavedIdentity find(
            Map<String, String> environment, Scope scope, List<StoreEndpoint> endpoints, boolean given) {
        try {
            SavedIdentity login = scope == Scope.NONE || (scope == Scope.THIS_HOST && !given)
                    ? null
                    : ofLogin(environment, endpoints, given);
            return login != null || scope == Scope.NONE ? login : ofLocalAgent(environment, endpoints, given);
        } catch (IOException e) {
            throw new CommandException(String.valueOf(e.getMessage()));
        }
    }

    private static @Nullable SavedIdentity ofLogin(
            Map<String, String> environment, List<StoreEndpoint> endpoints, boolean given) throws IOException {
        Path directory = loginDirectory(environment);
        if (directory == null || !OwnIdentity.existsIn(directory)) {
            if (!environment.getOrDefault("ROLLCALL_CONTEXT", "").isBlank()) {
                throw new CommandException(
                        "ROLLCALL_CONTEXT names no login: run 'rollcall login' with it, or unset it");
            }
            return null;
        }
        OwnIdentity login = OwnIdentity.open(directory);
        SavedIdentity found = given ? atVoters(login, endpoints) : new SavedIdentity(login, login.voters());
        Path checked = directory.resolve(CHECKED);
        if (found != null
                && (!Files.exists(checked)
                        || Files.getLastModifiedTime(checked)
                                .toInstant()
                                .plus(REFRESH)
                                .isBefore(Instant.now()))) {
            found.refresh();
            return given ? found : new SavedIdentity(login, login.voters());
        }
        return found;
    }

    private static @Nullable SavedIdentity ofLocalAgent(
            Map<String, String> environment, List<StoreEndpoint> endpoints, boolean given) throws IOException {
        StoreEndpoint first = endpoints.get(0);
        boolean local = endpoints.size() == 1 && HostAddress.isLoopback(first.host());
        LocalAgent agent = LocalAgent.find(
                environment,
                local && given ? first.port() : 0,
                StoreEndpoint.parse(Commands.DEFAULT_ENDPOINT).port());
        if (agent == null || !local) {
            return agent == null ? null : atVoters(agent.identity(), endpoints);
        }
        // The key of another host adds nothing at its own agent, but lets doctor reach the voters.
        StoreEndpoint own = agent.endpoint();
        boolean voter = agent.identity().enrollment().getKind() == HolderKind.VOTER;
        return new SavedIdentity(
                agent.identity(), List.of(voter ? own : new StoreEndpoint(first.host(), own.port(), false)));
    }

    private static @Nullable SavedIdentity atVoters(OwnIdentity identity, List<StoreEndpoint> endpoints) {
        return endpoints.stream().allMatch(each -> identity.voters().stream().anyMatch(each::isSameAs))
                ? new SavedIdentity(
                        identity, endpoints.stream().map(StoreEndpoint::withTls).toList())
                : null;
    }

    /** Returns this identity without some endpoints, unless it has no others. */
    SavedIdentity without(List<StoreEndpoint> gone) {
        List<StoreEndpoint> rest = endpoints.stream()
                .filter(each -> gone.stream().noneMatch(each::isSameAs))
                .toList();
        return rest.isEmpty() ? this : new SavedIdentity(identity, rest);
    }

    /** Whether the identity has the role root, unless that has been taken from it. */
    boolean isOperator() {
        return identity.enrollment().getKind() != HolderKind.HOST;
    }

    TlsCredentials credentials() {
        try {
            return identity.credentials("client", ClusterTls.Use.TO_VOTERS, TlsSettings.Protocols.DEFAULT, null);
        } catch (IOException e) {
            throw new CommandException(String.valueOf(e.getMessage()));
        }
    }

    /** Renews a login if a voter responds. Otherwise the command reports the cause, and the next one does not wait again. */
    void refresh() {
        try {
            Files.writeString(identity.directory().resolve(CHECKED), Instant.now() + "\n");
            identity.apply(BlockingEtcdClient.once(vertx -> new TrustClient(vertx, endpoints, identity.tls())
                    .renew(identity.renewal().build())));
        } catch (IOException | CommandException unchanged) {
            // Its key counts whatever its certificate says.
        }
    }
}
