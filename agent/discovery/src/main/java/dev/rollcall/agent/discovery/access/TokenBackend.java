package dev.rollcall.agent.discovery.access;

import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import io.vertx.core.Future;

/**
 * Sends the calls of a request with the credentials of its client.
 *
 * @param backend the store
 * @param caller has a token or a certificate
 */
public record TokenBackend(Backend backend, Caller caller) implements Backend {
    /** Returns a caller without its address, which is equal for all requests with the same credentials. */
    public static Caller credentialsOf(Caller caller) {
        return new Caller(Caller.Kind.CLIENT, "", caller.token(), caller.commonName());
    }

    @Override
    public Future<byte[]> unary(EtcdMethod method, byte[] request, CallContext context) {
        return backend.unary(method, request, context.withCaller(caller));
    }

    @Override
    public StreamCall open(EtcdMethod method, CallContext context, StreamSink sink) {
        return backend.open(method, context.withCaller(caller), sink);
    }
}
