package dev.rollcall.agent.http.consul.kv;

import dev.rollcall.agent.call.Backend;
import dev.rollcall.agent.call.CallContext;
import dev.rollcall.agent.call.EtcdMethod;
import dev.rollcall.agent.call.StreamCall;
import dev.rollcall.agent.call.StreamSink;
import io.vertx.core.Future;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import org.jspecify.annotations.Nullable;

/**
 * Sends the calls of a request with the token of its client.
 *
 * @param backend the store
 * @param token a token of the store
 */
record TokenBackend(Backend backend, String token) implements Backend {
    private static final String BEARER = "Bearer ";

    /** Returns the token of a request; null if it has none. The order is that of Consul. */
    static @Nullable String token(HttpServerRequest request) {
        String parameter = request.getParam("token", "");
        if (!parameter.isEmpty()) {
            return parameter;
        }
        String header = request.getHeader("X-Consul-Token");
        if (header != null && !header.isEmpty()) {
            return header;
        }
        String authorization = request.getHeader(HttpHeaders.AUTHORIZATION);
        return authorization != null && authorization.startsWith(BEARER)
                ? authorization.substring(BEARER.length()).strip()
                : null;
    }

    private CallContext with(CallContext context) {
        return new CallContext(context.requireLeader(), token, context.timeoutMs(), "Consul API");
    }

    @Override
    public Future<byte[]> unary(EtcdMethod method, byte[] request, CallContext context) {
        return backend.unary(method, request, with(context));
    }

    @Override
    public StreamCall open(EtcdMethod method, CallContext context, StreamSink sink) {
        return backend.open(method, with(context), sink);
    }

    /** Without the token, which must not appear in logs. */
    @Override
    public String toString() {
        return "TokenBackend";
    }
}
