package dev.rollcall.agent.server;

import dev.rollcall.agent.adapters.http.operator.BackendHealth;
import dev.rollcall.agent.discovery.access.UnaryInterceptor;
import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.agent.storeclient.AuthenticatedBackend;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.registry.platform.pacing.Crowd;
import dev.rollcall.storage.api.EtcdError;
import io.vertx.core.Future;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The parts of an agent that depend on its role: a voter has a store, a client forwards to members. */
public interface AgentRole extends BackendHealth.Role {
    /** Executes the etcd calls of clients. */
    Backend backend();

    /** Like {@link #backend}. A key is proven on its own connection alone, so an agent without a vote sends its holder to the next address. */
    default Backend forCallers() {
        return new UnaryInterceptor(
                backend(),
                (method, request, context) ->
                        (method == EtcdMethod.ENROLL || method == EtcdMethod.RENEW) && !holdsStore()
                                ? Future.failedFuture(EtcdError.NOT_SUPPORTED_FOR_LEARNER.exception())
                                : backend().unary(method, request, context));
    }

    /** Executes the calls of this agent. They share no connection with those of clients. */
    default Backend ownBackend() {
        return backend();
    }

    /** Returns the login of {@code --agent-user} that the role has for calls of its own; null for none. */
    default @Nullable AuthenticatedBackend login() {
        return null;
    }

    /** Whether the store in this process requires authentication; null without one. */
    default @Nullable Boolean requiresAuthentication() {
        return null;
    }

    /** Whether the store in this process has enrolled a key. */
    default boolean isEnrolled(String fingerprint) {
        return false;
    }

    /** Returns why the member in this process cannot propose the creation of an authority now; null if it can. */
    default @Nullable String foundingObstacle() {
        return null;
    }

    /** Adds the credentials of a user to a backend; null for none. */
    static Backend as(AgentConfig.@Nullable Credentials user, Backend backend) {
        return user == null ? backend : new AuthenticatedBackend(backend, user.user(), user.passwords(), user.source());
    }

    /**
     * Milliseconds since the serving store was last known to have all acknowledged writes. Fails if that is unknown, as for
     * a store that never had a leader.
     */
    Future<Long> dataAgeMs();

    /** Returns how many agents use the same store. A member is not paced by them. */
    default Crowd crowd() {
        return Crowd.NONE;
    }

    /** See {@link dev.rollcall.agent.server.join.MemberDiscovery#seenAs}. */
    default String seenAs() {
        return "";
    }

    /** Succeeds when any member reports a leader, or demands a login for that. A voter asks no other. */
    default Future<?> reachAnyMember() {
        return Future.succeededFuture();
    }

    /** Starts the backend. */
    Future<Void> start();

    /** Stops the backend. Blocks. */
    void stop();

    /** Makes another voter the leader if this agent is. Blocks. */
    default void transferLeadership() {}

    /**
     * Reports the address at which other hosts reach this one, when it becomes known and whenever it changes; null when it
     * is lost. Services without a configured address are registered with it.
     */
    void followAddress(Consumer<@Nullable String> listener);

    /** Unreachable members that should be connected, with the reason by name. Thread-safe. */
    default Map<String, String> missingMembers() {
        return Map.of();
    }

    /** What the operator can do when the store is unavailable. */
    String storeAdvice();

    /** The member that a client agent uses; null on a voter and while there is none. */
    default @Nullable String upstream() {
        return null;
    }
}
