package dev.rollcall.agent.api.rpc;

import dev.rollcall.agent.base.metrics.Metrics;
import dev.rollcall.agent.call.Backend;
import dev.rollcall.agent.grpc.ConnectionLimits;
import dev.rollcall.agent.grpc.GrpcServer;
import dev.rollcall.agent.grpc.GrpcService;
import dev.rollcall.agent.grpc.ReadinessGate;

/** Serves backends with the gRPC services of an agent. */
public final class ApiFixture extends ServerFixture {
    private final Metrics metrics = new Metrics();

    Metrics metrics() {
        return metrics;
    }

    @Override
    GrpcService service(Backend backend) {
        return EtcdGrpcService.of(backend, 1_572_864, false, new GrpcMetrics(metrics), others -> {});
    }

    GrpcServer serve(Backend backend, int port, ConnectionLimits limits, boolean reflection) {
        ReadinessGate gate = new ReadinessGate();
        gate.open(EtcdGrpcService.of(backend, 1_572_864, reflection, new GrpcMetrics(metrics), others -> {}));
        return serve(gate, port, limits, 2);
    }
}
