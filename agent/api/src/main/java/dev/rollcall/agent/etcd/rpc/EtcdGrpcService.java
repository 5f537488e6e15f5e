package dev.rollcall.agent.etcd.rpc;

import dev.rollcall.agent.call.Backend;
import dev.rollcall.agent.call.CallContext;
import dev.rollcall.agent.call.EtcdMethod;
import dev.rollcall.agent.grpc.CallHandler;
import dev.rollcall.agent.grpc.CallListener;
import dev.rollcall.agent.grpc.GrpcService;
import dev.rollcall.agent.grpc.ServerCall;
import dev.rollcall.agent.grpc.ServiceRegistry;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import io.netty.handler.codec.http2.Http2Headers;

/** The etcd services and gRPC's health service, with their metadata, errors and metrics. Messages stay bytes. */
public final class EtcdGrpcService {
    /** What etcd allows a message beyond the request in it. */
    public static final int OVERHEAD_BYTES = 512 * 1024;

    private final Backend backend;

    private EtcdGrpcService(Backend backend) {
        this.backend = backend;
    }

    /** Handles the calls of one method, which are counted. */
    @FunctionalInterface
    interface MeteredHandler {
        CallListener start(MeteredCall call, Http2Headers headers);
    }

    /**
     * The service of a backend.
     *
     * @param maxRequestBytes largest request, as {@code --max-request-bytes} gives it; a message may be 512 KiB longer
     * @param reflection whether clients can read the definitions of the services
     * @param meters count the calls
     */
    public static GrpcService of(Backend backend, long maxRequestBytes, boolean reflection, CallMeter.Source meters) {
        EtcdGrpcService etcd = new EtcdGrpcService(backend);
        ServiceRegistry services = new ServiceRegistry();
        for (EtcdMethod method : EtcdMethod.values()) {
            services.add(
                    method.service(),
                    method.method(),
                    metered(
                            meters.of(method.type(), method.service(), method.method()),
                            (call, headers) -> etcd.start(method, call, headers)));
        }
        HealthService.addTo(services, meters);
        if (reflection) {
            ReflectionService.addTo(services, meters);
        }
        return new GrpcService(
                services,
                Math.toIntExact(maxRequestBytes + OVERHEAD_BYTES),
                CallErrors.status(EtcdError.TOO_MANY_REQUESTS.exception()));
    }

    static CallHandler metered(CallMeter meter, MeteredHandler handler) {
        return (call, headers) -> {
            meter.started(headers.get(EtcdMetadata.CLIENT_API_VERSION));
            return handler.start(new MeteredCall(call, meter), headers);
        };
    }

    private CallListener start(EtcdMethod method, MeteredCall metered, Http2Headers headers) {
        ServerCall call = metered.call();
        CallContext context;
        try {
            context = EtcdMetadata.context(call, headers);
        } catch (EtcdException e) {
            call.close(CallErrors.status(e));
            return new EtcdStreamCall(metered); // counts the outcome
        }
        if (context.forwarded()) {
            call.markForwarded();
        }
        if (method.kind() == EtcdMethod.Kind.READ || method.kind() == EtcdMethod.Kind.WRITE) {
            return new EtcdUnaryCall(backend, method, context, metered);
        }
        if (method != EtcdMethod.SNAPSHOT) {
            call.markLongLived();
        }
        EtcdStreamCall stream = new EtcdStreamCall(metered);
        stream.open(backend, method, context);
        return stream;
    }
}
