package dev.rollcall.agent.call;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;

/**
 * Executes etcd calls, in the local member or in an upstream. Messages are protobuf bytes, without compression and framing.
 * Called on an event loop, on which futures and sinks are also completed. Failures are {@link
 * dev.rollcall.storage.api.EtcdException}s, which are sent to clients unchanged.
 */
public interface Backend {
    /** Executes a unary call. An implementation must override this method, unless it overrides the deprecated one. */
    default Future<byte[]> unary(EtcdMethod method, byte[] request, CallContext context) {
        return unary(method, Buffer.buffer(request), context)
                .map(Buffer::getBytes)
                .recover(cause -> Future.failedFuture(DeprecatedErrors.current(cause)));
    }

    /** @deprecated use {@link #unary(EtcdMethod, byte[], CallContext)} */
    @Deprecated(since = "0.2.0")
    default Future<Buffer> unary(EtcdMethod method, Buffer request, CallContext context) {
        return unary(method, request.getBytes(), context).map(Buffer::buffer);
    }

    /** Opens a bidirectional stream. */
    StreamCall open(EtcdMethod method, CallContext context, StreamSink sink);
}
