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
    private static final Caller VOTER =
            new Caller(Caller.Kind.AGENT, Caller.AGENT.address(), null, TokenFormats.VOTER_USER);

    static OwnUsers of(AgentRole role, AgentConfig.Auth config, boolean mayHoldStore) {
        AgentConfig.Credentials user = config.agent();
        // A client agent without a user has no permissions to lend, and the store says so.
        boolean lends = user == null ? !mayHoldStore : !user.user().equals(TokenFormats.VOTER_USER);
        Backend agent = agent(role, user);
        Backend reader = config.reader() == null ? null : AgentRole.as(config.reader(), role.ownBackend());
        AuthenticationState state =
                new AuthenticationState(user != null || Boolean.TRUE.equals(role.requiresAuthentication()));
        Backend observed = state.observe(agent, role::isPublished, role::requiresAuthentication, () -> token(agent));
        AgentUsers users = new AgentUsers(
                state, user == null ? TokenFormats.VOTER_USER : user.user(), observed, reader, role.backend());
        EitherUser lookups = reader == null ? null : new EitherUser(observed, reader);
        Backend anonymous = AgentRole.as(config.reader() == null && lends ? user : config.reader(), role.backend());
        List<Backend> own = reader == null ? List.of(agent) : List.of(agent, reader);
        KvRoutes.Stores consul = new KvRoutes.Stores(role.backend(), anonymous, reader != null, own);
        return new OwnUsers(
                users, lends, lookups, () -> token(lookups == null || lookups.usesFirst() ? agent : reader), consul);
    }

    private static @Nullable String token(@Nullable Backend backend) {
        return backend instanceof AuthenticatedBackend login ? login.token() : null;
    }

    /** A member is trusted, so that a voter needs no password. The name does not leave this process. */
    static Backend agent(AgentRole role, AgentConfig.@Nullable Credentials user) {
        return user == null ? new TokenBackend(role.ownBackend(), VOTER) : atMember(role.ownBackend(), role, user);
    }

    /** Adds the credentials of this agent to a connection to one member. A voter without a password gets a token from its own member. */
    static Backend atMember(Backend connection, AgentRole role, AgentConfig.@Nullable Credentials user) {
        AuthenticatedBackend login = role.login();
        if (user != null) {
            return login == null ? AgentRole.as(user, connection) : login.via(connection);
        }
        Backend withLocalLogin = new UnaryInterceptor(connection, (method, request, context) -> {
            if (method != EtcdMethod.AUTHENTICATE) {
                return connection.unary(method, request, context);
            }
            Future<byte[]> token = role.holdsStore()
                    ? agent(role, null).unary(method, request, context)
                    : Future.failedFuture("no member");
            return token.recover(cause -> Future.failedFuture(EtcdError.USER_EMPTY.exception()));
        });
        return new AuthenticatedBackend(withLocalLogin, TokenFormats.VOTER_USER, "");
    }
}
