package dev.rollcall.agent.etcd.rpc;

import dev.rollcall.agent.call.Backend;
import dev.rollcall.agent.call.CallContext;
import dev.rollcall.agent.call.EtcdMethod;
import dev.rollcall.agent.etcd.rpc.GrpcMetrics.CallMeter;
import dev.rollcall.agent.grpc.CallListener;
import dev.rollcall.agent.grpc.GrpcService;
import dev.rollcall.agent.grpc.ServerCall;
import dev.rollcall.agent.grpc.ServiceRegistry;
import dev.rollcall.net.GrpcStatus;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import io.netty.handler.codec.http2.Http2Headers;
import java.util.function.Consumer;

/** The etcd services and gRPC's health service, with their metadata, errors and metrics. Messages stay bytes. */
public final class EtcdGrpcService {
    /** What etcd allows a message beyond the request in it. */
    public static final int OVERHEAD_BYTES = 512 * 1024;

    private final ServiceRegistry services = new ServiceRegistry();
    private final GrpcMetrics meters;

    private EtcdGrpcService(GrpcMetrics meters) {
        this.meters = meters;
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
     * @param others adds further services of the port
     */
    public static GrpcService of(
            Backend backend,
            long maxRequestBytes,
            boolean reflection,
            GrpcMetrics meters,
            Consumer<ServiceRegistry> others) {
        EtcdGrpcService etcd = new EtcdGrpcService(meters);
        others.accept(etcd.services);
        for (EtcdMethod method : EtcdMethod.values()) {
            MeteredHandler handler = (call, headers) -> start(backend, method, call, headers);
            etcd.add(method.type(), method.service(), method.method(), handler);
        }
        HealthService.addTo(etcd);
        if (reflection) {
            ReflectionService.addTo(etcd);
        }
        GrpcStatus overloaded = CallErrors.status(EtcdError.TOO_MANY_REQUESTS.exception());
        return new GrpcService(etcd.services, Math.toIntExact(maxRequestBytes + OVERHEAD_BYTES), overloaded);
    }

    /** Adds a method whose calls are counted. The type is that of {@link GrpcMetrics#of}. */
    void add(String type, String service, String method, MeteredHandler handler) {
        CallMeter meter = meters.of(type, service, method);
        services.add(service, method, (call, headers) -> {
            meter.started(headers.get(EtcdMetadata.CLIENT_API_VERSION));
            return handler.start(new MeteredCall(call, meter, System.nanoTime()), headers);
        });
    }

    private static CallListener start(Backend backend, EtcdMethod method, MeteredCall metered, Http2Headers headers) {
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
