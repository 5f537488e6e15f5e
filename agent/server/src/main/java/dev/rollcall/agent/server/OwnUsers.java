package dev.rollcall.agent.server;

import dev.rollcall.agent.adapters.consul.http.kv.KvRoutes;
import dev.rollcall.agent.discovery.access.AgentUsers;
import dev.rollcall.agent.discovery.access.AuthenticationState;
import dev.rollcall.agent.discovery.access.EitherUser;
import dev.rollcall.agent.discovery.access.TokenBackend;
import dev.rollcall.agent.discovery.access.UnaryInterceptor;
import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.agent.storeclient.AuthenticatedBackend;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.TokenFormats;
import dev.rollcall.storage.api.EtcdError;
import io.vertx.core.Future;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The backends with which an agent calls the store as its own users.
 *
 * @param lendsAgent whether callers without credentials may act as the user of the agent: it is not that of the voters
 * @param lookups reads the services; null if the user of the agent does
 * @param lookupToken returns the token with which the services are read
 */
record OwnUsers(
        AgentUsers users,
        boolean lendsAgent,
        @Nullable Backend lookups,
        Supplier<@Nullable String> lookupToken,
        KvRoutes.Stores consul) {

    static OwnUsers of(AgentRole role, AgentConfig whole, boolean mayHoldStore) {
        AgentConfig.Auth config = whole.auth();
        AgentConfig.Credentials user = config.agent();
        // A client agent without a user has no permissions to lend, and the store says so.
        boolean lends = user == null ? !mayHoldStore : !user.user().equals(TokenFormats.VOTER_USER);
        Backend agent = agent(role, whole);
        Backend reader = config.reader() == null ? null : AgentRole.as(config.reader(), role.ownBackend());
        AuthenticationState state = new AuthenticationState(
                user != null || whole.enrolled() != null || Boolean.TRUE.equals(role.requiresAuthentication()));
        String host = whole.hostUser();
        AgentConfig.Enrolled enrolled = whole.enrolled();
        // An enrolled agent needs no login, so its calls do not tell whether the store requires one.
        Supplier<@Nullable Boolean> known = enrolled == null
                ? role::requiresAuthentication
                : () -> Objects.requireNonNullElse(
                        role.requiresAuthentication(),
                        !enrolled.identity().roster().getWithoutAuthentication());
        Backend observed = state.observe(agent, role::isPublished, known, () -> token(agent));
        AgentUsers users = new AgentUsers(state, ownName(whole), observed, reader, role.backend());
        EitherUser lookups = reader == null ? null : new EitherUser(observed, reader);
        Backend anonymous = host != null && config.reader() == null
                ? new TokenBackend(role.backend(), new Caller(Caller.Kind.CLIENT, "", null, host))
                : AgentRole.as(config.reader() == null && lends ? user : config.reader(), role.backend());
        List<Backend> own = reader == null ? List.of(agent) : List.of(agent, reader);
        KvRoutes.Stores consul = new KvRoutes.Stores(role.backend(), anonymous, reader != null, own);
        return new OwnUsers(
                users, lends, lookups, () -> token(lookups == null || lookups.usesFirst() ? agent : reader), consul);
    }

    private static @Nullable String token(@Nullable Backend backend) {
        return backend instanceof AuthenticatedBackend login ? login.token() : null;
    }

    private static String ownName(AgentConfig config) {
        return Objects.requireNonNullElse(config.agentUser(), TokenFormats.VOTER_USER);
    }

    /** Returns a backend whose calls name the user of this agent. Only its own member believes that, unless its key is enrolled. */
    static Backend named(Backend backend, AgentConfig config) {
        return new TokenBackend(backend, Caller.agentAs(ownName(config)));
    }

    /** A member is trusted, so that a voter needs no password. */
    static Backend agent(AgentRole role, AgentConfig config) {
        return config.auth().agent() == null
                ? named(role.ownBackend(), config)
                : atMember(role.ownBackend(), role, config);
    }

    /** Adds the credentials of this agent to a connection to one member. A voter without a password gets a token from its own member. */
    static Backend atMember(Backend connection, AgentRole role, AgentConfig config) {
        // While a cluster moves to its authority, some members accept no key yet.
        if (config.enrolled() != null && !config.enrolled().moves()) {
            return named(connection, config);
        }
        AgentConfig.Credentials user = config.auth().agent();
        AuthenticatedBackend login = role.login();
        if (user != null) {
            return login == null ? AgentRole.as(user, connection) : login.via(connection);
        }
        Backend withLocalLogin = new UnaryInterceptor(connection, (method, request, context) -> {
            if (method != EtcdMethod.AUTHENTICATE) {
                return connection.unary(method, request, context);
            }
            Future<byte[]> token = role.holdsStore()
                    ? agent(role, config).unary(method, request, context)
                    : Future.failedFuture("no member");
            return token.recover(cause -> Future.failedFuture(EtcdError.USER_EMPTY.exception()));
        });
        return new AuthenticatedBackend(withLocalLogin, TokenFormats.VOTER_USER, "");
    }
}
