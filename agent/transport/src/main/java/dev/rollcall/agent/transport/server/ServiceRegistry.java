package dev.rollcall.agent.transport.server;

import dev.rollcall.storage.api.GrpcStatus;
import io.netty.handler.codec.http2.Http2Headers;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Passes each call on to the handler of its method. Complete before the first call. */
public final class ServiceRegistry implements CallHandler {
    private final Map<String, CallHandler> methods = new HashMap<>();
    private final Set<String> services = new HashSet<>();
    private BiFunction<ServerCall, String, @Nullable GrpcStatus> guard = (call, path) -> null;

    /**
     * Adds a method.
     *
     * @param service with its package
     */
    public ServiceRegistry add(String service, String method, CallHandler handler) {
        services.add(service);
        methods.put("/" + service + "/" + method, handler);
        return this;
    }

    /** Sets what gets each call with its path first, and returns the status that ends it; null to let it pass. */
    public void guardBy(BiFunction<ServerCall, String, @Nullable GrpcStatus> refusal) {
        guard = refusal;
    }

    /** Adds a method whose calls end with UNIMPLEMENTED and this advice. */
    public ServiceRegistry refuse(String service, String method, String advice) {
        return add(service, method, (call, headers) -> {
            call.close(new GrpcStatus(GrpcStatus.UNIMPLEMENTED, advice));
            return ServerCall.IGNORE;
        });
    }

    @Override
    public CallListener start(ServerCall call, Http2Headers headers) {
        String path = headers.path().toString(); // kept with the header, and so in the connection's HPACK table
        GrpcStatus refusal = guard.apply(call, path);
        if (refusal != null) {
            call.close(refusal);
            return ServerCall.IGNORE;
        }
        CallHandler handler = methods.get(path);
        if (handler != null) {
            return handler.start(call, headers);
        }
        int slash = path.lastIndexOf('/');
        String service = path.substring(1, slash);
        call.close(new GrpcStatus(
                GrpcStatus.UNIMPLEMENTED,
                services.contains(service)
                        ? "unknown method " + path.substring(slash + 1) + " for service " + service
                        : "unknown service " + service));
        return ServerCall.IGNORE;
    }
}
