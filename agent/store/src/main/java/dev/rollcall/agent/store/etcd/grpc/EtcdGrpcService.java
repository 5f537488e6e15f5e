package dev.rollcall.agent.store.etcd.grpc;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.store.etcd.grpc.GrpcMetrics.CallMeter;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.server.CallListener;
import dev.rollcall.agent.transport.server.GrpcService;
import dev.rollcall.agent.transport.server.ServerCall;
import dev.rollcall.agent.transport.server.ServiceRegistry;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.AsciiString;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;

/** The etcd services and gRPC's health service, with their metadata, errors and metrics. Messages stay bytes. */
public final class EtcdGrpcService {
    /** What etcd allows a message beyond the request in it. */
    public static final int OVERHEAD_BYTES = 512 * 1024;

    // The metadata that etcd's clients send. Source: etcd, api/v3rpc/rpctypes/metadatafields.go.
    private static final AsciiString HAS_LEADER = AsciiString.cached(CallContext.REQUIRE_LEADER_KEY);
    private static final AsciiString CLIENT_API_VERSION = AsciiString.cached("client-api-version");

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
            meter.started(headers.get(CLIENT_API_VERSION));
            return handler.start(new MeteredCall(call, meter, System.nanoTime()), headers);
        });
    }

    private static CallListener start(Backend backend, EtcdMethod method, MeteredCall metered, Http2Headers headers) {
        ServerCall call = metered.call();
        CallContext context;
        try {
            context = context(call, headers);
        } catch (EtcdException e) {
            call.close(CallErrors.status(e));
            return new EtcdStreamCall(metered); // counts the outcome
        }
        if (context.forwarded()) {
            call.markForwarded();
        }
        if (method == EtcdMethod.MEMBER_LIST
                && call.isLocal()
                && !context.forwarded()
                && !headers.contains("user-agent", CallContext.USER_AGENT)) {
            return new EtcdUnaryCall(backend.reachedAt(call.reachedUrl(headers.authority())), method, context, metered);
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

    /**
     * The context of a call.
     *
     * @throws EtcdException if the client's API version is not UTF-8
     */
    private static CallContext context(ServerCall call, Http2Headers headers) {
        CharSequence version = headers.get(CLIENT_API_VERSION);
        if (version != null && !isUtf8(version.toString())) {
            throw EtcdError.INVALID_CLIENT_API_VERSION.exception();
        }
        CharSequence leader = headers.get(HAS_LEADER);
        return new CallContext(
                Caller.ofGrpc(headers, call.remoteAddress(), call.commonName(), call.isLocal()),
                leader != null && AsciiString.contentEquals(leader, "true"),
                call.timeoutMs(),
                call::onClosed);
    }

    /** A header arrives as its bytes, one to a char. */
    private static boolean isUtf8(String header) {
        return header.chars().allMatch(c -> c < 0x80)
                || ByteString.copyFrom(header, StandardCharsets.ISO_8859_1).isValidUtf8();
    }
}
