package dev.rollcall.agent.server;

import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.agent.server.config.flags.ConfigLoader;
import dev.rollcall.agent.store.etcd.grpc.EtcdGrpcService;
import dev.rollcall.agent.store.etcd.grpc.GrpcMetrics;
import dev.rollcall.agent.store.etcd.json.GatewayRoutes;
import dev.rollcall.agent.store.membership.ReplacedAddresses;
import dev.rollcall.agent.store.membership.StartupProgress;
import dev.rollcall.agent.transport.server.ClientConnections;
import dev.rollcall.agent.transport.server.ClientMemoryLimiter;
import dev.rollcall.agent.transport.server.ConnectionLimits;
import dev.rollcall.agent.transport.server.GrpcServer;
import dev.rollcall.agent.transport.server.ReadinessGate;
import dev.rollcall.agent.transport.server.ServerTransport;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.platform.metrics.Metrics;
import dev.rollcall.registry.platform.settings.ConfigException;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.net.SocketAddress;
import io.vertx.ext.web.Router;
import java.util.List;
import java.util.Map;

/** A member in this process, with the gRPC services and the JSON gateway on its client port. */
final class LocalMember implements AutoCloseable {
    private final Vertx vertx = ServerTransport.vertx(new VertxOptions().setEventLoopPoolSize(2));
    private final VoterRole role;

    LocalMember(int port, List<String> flags) throws ConfigException {
        AgentConfig config = ConfigLoader.load(flags.toArray(String[]::new), Map.of());
        Metrics metrics = new Metrics();
        GrpcMetrics calls = new GrpcMetrics(metrics);
        role = new VoterRole(
                vertx,
                config,
                new ReplacedAddresses(config.storage().dataDir()),
                metrics,
                reason -> {},
                new StartupProgress());
        Await.value(role.start());
        Await.until(
                "the member list contains the name and URLs",
                () -> role.member().state().members().rows().get(0).started());
        ReadinessGate gate = new ReadinessGate();
        gate.open(EtcdGrpcService.of(role.backend(), config.limits().maxRequestBytes(), false, calls, others -> {}));
        ClientConnections connections =
                new ClientConnections(100, new ClientMemoryLimiter(vertx, ClientMemoryLimiter.Limits.DEFAULT, 1));
        GatewayRoutes gateway =
                new GatewayRoutes(role.backend(), config.limits().maxRequestBytes(), calls, connections);
        ThreadLocal<Router> routers = ThreadLocal.withInitial(() -> {
            Router router = Router.router(vertx);
            gateway.mountOn(router);
            return router;
        });
        Await.value(GrpcServer.listen(
                vertx,
                new GrpcServer.Config(
                        List.of(SocketAddress.inetSocketAddress(port, "127.0.0.1")), 1, ConnectionLimits.DEFAULT, null),
                connections,
                gate,
                request -> routers.get().handle(request)));
    }

    @Override
    public void close() {
        role.stop();
        Await.value(vertx.close());
    }
}
