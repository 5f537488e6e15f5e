package dev.rollcall.agent.server;

import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.agent.server.join.MemberDiscovery;
import dev.rollcall.agent.server.join.SavedAuthentication;
import dev.rollcall.agent.server.join.StoreGuard;
import dev.rollcall.agent.server.join.UpstreamAddress;
import dev.rollcall.agent.storeclient.AuthenticatedBackend;
import dev.rollcall.agent.storeclient.ClientOptions;
import dev.rollcall.agent.storeclient.Upstream;
import dev.rollcall.agent.storeclient.concurrency.ConcurrencyBackend;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.Requests;
import dev.rollcall.agent.transport.http.StoreErrors;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.registry.platform.pacing.Crowd;
import dev.rollcall.storage.api.StatusResponse;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/** The role of an agent without a store: forwards all calls to members. */
public record ClientRole(
        Vertx vertx,
        Upstream connection,
        MemberDiscovery members,
        Backend backend,
        Backend ownBackend,
        @Nullable AuthenticatedBackend login,
        boolean needsUser)
        implements AgentRole {
    private static final long STATUS_TIMEOUT_MS = 10_000;

    public static ClientRole of(Vertx vertx, AgentConfig config) {
        List<String> join = config.cluster().join();
        return of(vertx, config, join.stream().map(StoreEndpoint::parse).toList(), id -> false);
    }

    /**
     * @param known members or other agents
     * @param isSelf whether a member id is one of this agent
     */
    static ClientRole of(Vertx vertx, AgentConfig config, List<StoreEndpoint> known, LongPredicate isSelf) {
        boolean hasServices = !config.discovery().services().isEmpty();
        ClientOptions options =
                ClientOptions.DEFAULT.withTls(config.tls().members()).forForwarding();
        Upstream upstream = new Upstream(vertx, known, options, new Random());
        // The guard shares the token of the member list, so that a failover needs no login.
        boolean enrolled = config.enrolled() != null;
        Backend asAgent = enrolled
                ? OwnUsers.named(upstream, config)
                : AgentRole.as(config.auth().agent(), upstream);
        AuthenticatedBackend login = asAgent instanceof AuthenticatedBackend user ? user : null;
        StoreGuard guard = new StoreGuard(
                vertx,
                upstream,
                known,
                to -> enrolled ? OwnUsers.named(to, config) : login == null ? to : login.via(to),
                SavedAuthentication.ifEnabled(config));
        upstream.admitBy(guard);
        MemberDiscovery members = new MemberDiscovery(vertx, upstream, asAgent, guard, isSelf, enrolled);
        // A member closes a connection whose responses are not read in time, which clients can cause.
        Backend ofClients = upstream.fork();
        Backend backend =
                new ConcurrencyBackend(vertx, login == null ? ofClients : new CertificateForwarding(ofClients, login));
        Backend own = new ConcurrencyBackend(vertx, upstream);
        return new ClientRole(vertx, upstream, members, backend, own, login, hasServices);
    }

    @Override
    public Future<Long> dataAgeMs() {
        return connection.dataAgeMs();
    }

    @Override
    public Future<?> reachAnyMember() {
        return Future.any(connection.endpoints().stream().map(this::reach).toList());
    }

    private Future<?> reach(StoreEndpoint endpoint) {
        return connection
                .unchecked(endpoint)
                .unary(EtcdMethod.STATUS, new byte[0], CallContext.internal(false, STATUS_TIMEOUT_MS))
                .onComplete(ended -> connection.release(endpoint))
                .compose(response -> Requests.parseResponse(StatusResponse.parser(), response))
                .expecting(status -> status.getLeader() != 0)
                .recover(cause -> StoreErrors.isDenied(cause) ? Future.succeededFuture() : Future.failedFuture(cause));
    }

    @Override
    public String seenAs() {
        return members.seenAs();
    }

    @Override
    public Crowd crowd() {
        return members.crowd();
    }

    @Override
    public Future<Void> start() {
        members.start();
        return Future.succeededFuture();
    }

    @Override
    public void stop() {
        connection.close();
    }

    @Override
    public void followAddress(Consumer<@Nullable String> listener) {
        new UpstreamAddress(vertx, connection, members, listener).start();
    }

    @Override
    public String storeAdvice() {
        return "check that a majority of the members is running and that --join is correct";
    }

    @Override
    public String upstream() {
        return connection.currentEndpoint().toString();
    }
}
