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
 * @param caller has a token of the store
 */
public record TokenBackend(Backend backend, Caller caller) implements Backend {
    @Override
    public Future<byte[]> unary(EtcdMethod method, byte[] request, CallContext context) {
        return backend.unary(method, request, context.withCaller(caller));
    }

    @Override
    public StreamCall open(EtcdMethod method, CallContext context, StreamSink sink) {
        return backend.open(method, context.withCaller(caller), sink);
    }
}
