package dev.rollcall.agent;

import dev.rollcall.agent.access.AgentUsers;
import dev.rollcall.agent.access.AuthenticationState;
import dev.rollcall.agent.access.EitherUser;
import dev.rollcall.agent.access.TokenBackend;
import dev.rollcall.agent.access.UnaryInterceptor;
import dev.rollcall.agent.call.Backend;
import dev.rollcall.agent.call.Caller;
import dev.rollcall.agent.call.EtcdMethod;
import dev.rollcall.agent.client.AuthenticatedBackend;
import dev.rollcall.agent.config.AgentConfig;
import dev.rollcall.agent.http.consul.kv.KvRoutes;
import dev.rollcall.agent.store.TokenFormats;
import dev.rollcall.storage.api.EtcdError;
import io.vertx.core.Future;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The backends with which an agent calls the store as its own users. */
final class OwnUsers {
    private static final Caller VOTER =
            new Caller(Caller.Kind.AGENT, Caller.AGENT.address(), null, TokenFormats.VOTER_USER);

    private final AgentUsers users;
    private final @Nullable AuthenticatedBackend agentLogin;
    private final @Nullable AuthenticatedBackend readerLogin;
    private final @Nullable EitherUser lookups;
    private final KvRoutes.Stores consul;

    OwnUsers(AgentRole role, AgentConfig.Auth config) {
        AgentConfig.Credentials user = config.agent();
        Backend agent = agent(role, user);
        Backend reader = config.reader() == null ? null : AgentRole.as(config.reader(), role.ownBackend());
        this.agentLogin = agent instanceof AuthenticatedBackend login ? login : null;
        this.readerLogin = reader instanceof AuthenticatedBackend login ? login : null;
        AuthenticationState state =
                new AuthenticationState(user != null || Boolean.TRUE.equals(role.requiresAuthentication()));
        Backend observed = state.observe(
                agent,
                role::isPublished,
                role::requiresAuthentication,
                () -> agentLogin == null ? null : agentLogin.token());
        this.users = new AgentUsers(
                state, user == null ? TokenFormats.VOTER_USER : user.user(), observed, reader, role.backend());
        this.lookups = reader == null ? null : new EitherUser(observed, reader);
        this.consul = new KvRoutes.Stores(
                role.backend(),
                AgentRole.as(config.reader() == null ? user : config.reader(), role.backend()),
                reader != null,
                reader == null ? List.of(agent) : List.of(agent, reader));
    }

    /** A member is trusted, so that a voter needs no password. The name does not leave this process. */
    static Backend agent(AgentRole role, AgentConfig.@Nullable Credentials user) {
        AuthenticatedBackend login = role.login();
        return user == null
                ? new TokenBackend(role.ownBackend(), VOTER)
                : login == null ? AgentRole.as(user, role.ownBackend()) : login.via(role.ownBackend());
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

    AgentUsers users() {
        return users;
    }

    Backend agent() {
        return users.agent();
    }

    /** Returns the backend that reads the services; null if that is {@link #agent}. */
    @Nullable
    Backend lookups() {
        return lookups;
    }

    /** Returns the token with which the services are read. */
    @Nullable
    String lookupToken() {
        AuthenticatedBackend login = lookups == null || lookups.usesFirst() ? agentLogin : readerLogin;
        return login == null ? null : login.token();
    }

    KvRoutes.Stores consul() {
        return consul;
    }
}
