package dev.rollcall.agent.discovery.access;

import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import io.vertx.core.Future;

/** A backend that passes unary calls to a handler, and streams unchanged to another backend. */
public record UnaryInterceptor(Backend streams, Handler handler) implements Backend {
    /** See {@link Backend#unary(EtcdMethod, byte[], CallContext)}. */
    public interface Handler {
        Future<byte[]> unary(EtcdMethod method, byte[] request, CallContext context);
    }

    @Override
    public Future<byte[]> unary(EtcdMethod method, byte[] request, CallContext context) {
        return handler.unary(method, request, context);
    }

    @Override
    public StreamCall open(EtcdMethod method, CallContext context, StreamSink sink) {
        return streams.open(method, context, sink);
    }
}
