package dev.rollcall.agent.consul;

import dev.rollcall.agent.call.Backend;
import dev.rollcall.agent.call.CallContext;
import dev.rollcall.agent.call.Caller;
import dev.rollcall.agent.call.EtcdMethod;
import dev.rollcall.agent.call.StreamCall;
import dev.rollcall.agent.call.StreamSink;
import io.vertx.core.Future;

/**
 * Sends the calls of a request with the token of its client.
 *
 * @param backend the store
 * @param token a token of the store
 */
public record TokenBackend(Backend backend, String token) implements Backend {

    private CallContext with(CallContext context) {
        return context.withCaller(new Caller(Caller.Kind.CLIENT, "Consul API", token, null));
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
