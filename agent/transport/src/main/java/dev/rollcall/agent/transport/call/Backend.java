package dev.rollcall.agent.transport.call;

import io.vertx.core.Future;

/**
 * Executes etcd calls, in the local member or in an upstream. Messages are protobuf bytes, without compression and framing.
 * Called on an event loop, on which futures and sinks are also completed. Failures are {@link
 * dev.rollcall.storage.api.EtcdException}s, which are sent to clients unchanged.
 */
public interface Backend {
    /** Executes a unary call. */
    Future<byte[]> unary(EtcdMethod method, byte[] request, CallContext context);

    /** Opens a bidirectional stream. */
    StreamCall open(EtcdMethod method, CallContext context, StreamSink sink);

    /** Returns the backend that lists the members for a program on this host, which has connected to this URL. */
    default Backend reachedAt(String url) {
        return this;
    }
}
