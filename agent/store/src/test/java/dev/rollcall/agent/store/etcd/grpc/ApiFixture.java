package dev.rollcall.agent.store.etcd.grpc;

import dev.rollcall.agent.storeclient.fixture.ServerFixture;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.server.ConnectionLimits;
import dev.rollcall.agent.transport.server.GrpcServer;
import dev.rollcall.agent.transport.server.GrpcService;
import dev.rollcall.agent.transport.server.ReadinessGate;
import dev.rollcall.registry.platform.metrics.Metrics;

/** Serves backends with the gRPC services of an agent. */
public final class ApiFixture extends ServerFixture {
    private final Metrics metrics = new Metrics();

    Metrics metrics() {
        return metrics;
    }

    @Override
    protected GrpcService service(Backend backend) {
        return EtcdGrpcService.of(backend, 1_572_864, false, new GrpcMetrics(metrics), others -> {});
    }

    public GrpcServer serve(Backend backend, int port, ConnectionLimits limits, boolean reflection) {
        ReadinessGate gate = new ReadinessGate();
        gate.open(EtcdGrpcService.of(backend, 1_572_864, reflection, new GrpcMetrics(metrics), others -> {}));
        return serve(gate, port, limits, 2);
    }
}
