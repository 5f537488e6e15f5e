package dev.rollcall.agent;

import dev.rollcall.agent.call.Backend;
import dev.rollcall.agent.client.AuthenticatedBackend;
import dev.rollcall.agent.client.ClientOptions;
import dev.rollcall.agent.client.Endpoint;
import dev.rollcall.agent.client.Upstream;
import dev.rollcall.agent.config.AgentConfig;
import dev.rollcall.agent.etcd.concurrency.ConcurrencyBackend;
import dev.rollcall.agent.join.MemberDiscovery;
import dev.rollcall.agent.join.StoreGuard;
import dev.rollcall.agent.join.UpstreamAddress;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/** The role of an agent without a store: forwards all calls to members. */
final class ClientRole implements AgentRole {
    private final Vertx vertx;
    private final Upstream upstream;
    private final Backend backend;
    private final Backend ownBackend;
    private final MemberDiscovery members;
    private final @Nullable AuthenticatedBackend login;
    private final boolean hasServices;

    ClientRole(Vertx vertx, AgentConfig config) {
        this(
                vertx,
                config,
                config.cluster().join().stream().map(Endpoint::parse).toList(),
                id -> false);
    }

    /**
     * @param known members or other agents
     * @param isSelf whether a member id is one of this agent
     */
    ClientRole(Vertx vertx, AgentConfig config, List<Endpoint> known, LongPredicate isSelf) {
        this.vertx = vertx;
        this.hasServices = !config.discovery().services().isEmpty();
        ClientOptions options =
                ClientOptions.DEFAULT.withTls(config.tls().members()).forForwarding();
        this.upstream = new Upstream(vertx, known, options, new Random());
        // The guard shares the token of the member list, so that a failover needs no login.
        Backend asAgent = AgentRole.as(config.auth().agent(), upstream);
        StoreGuard guard = new StoreGuard(
                vertx, upstream, known, to -> asAgent instanceof AuthenticatedBackend user ? user.via(to) : to);
        upstream.admitBy(guard);
        this.members = new MemberDiscovery(vertx, upstream, asAgent, guard, isSelf);
        // A member closes a connection whose responses are not read in time, which clients can cause.
        Backend ofClients = upstream.fork();
        this.login = asAgent instanceof AuthenticatedBackend user ? user : null;
        this.backend =
                new ConcurrencyBackend(vertx, login == null ? ofClients : new CertificateForwarding(ofClients, login));
        this.ownBackend = new ConcurrencyBackend(vertx, upstream);
    }

    @Override
    public Backend backend() {
        return backend;
    }

    @Override
    public Backend ownBackend() {
        return ownBackend;
    }

    @Override
    public @Nullable AuthenticatedBackend login() {
        return login;
    }

    @Override
    public boolean needsUser() {
        return hasServices;
    }

    @Override
    public Future<Long> dataAgeMs() {
        return upstream.dataAgeMs();
    }

    @Override
    public long spreadMs() {
        return members.spreadMs();
    }

    @Override
    public Future<Void> start() {
        members.start();
        return Future.succeededFuture();
    }

    @Override
    public void stop() {
        upstream.close();
    }

    @Override
    public void followAddress(Consumer<@Nullable String> listener) {
        new UpstreamAddress(vertx, upstream, members::members, listener).start();
    }

    @Override
    public String storeAdvice() {
        return "check that a majority of the members is running and that --join is correct";
    }

    @Override
    public String upstream() {
        return upstream.currentEndpoint().toString();
    }
}
