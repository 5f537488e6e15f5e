package dev.rollcall.agent.discovery.access;

import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.agent.transport.http.StoreErrors;
import io.vertx.core.Future;

/**
 * Reads as one of two users, and changes to the other when the store denies a call. Streams use the user of the last call, because
 * a list precedes each watch. Thread-safe.
 */
public final class EitherUser implements Backend {
    private final Backend first;
    private final Backend second;
    private volatile boolean usesFirst = true;

    public EitherUser(Backend first, Backend second) {
        this.first = first;
        this.second = second;
    }

    public boolean usesFirst() {
        return usesFirst;
    }

    @Override
    public Future<byte[]> unary(EtcdMethod method, byte[] request, CallContext context) {
        boolean wasFirst = usesFirst;
        Backend current = wasFirst ? first : second;
        Backend other = wasFirst ? second : first;
        return current.unary(method, request, context)
                .recover(cause -> StoreErrors.isDenied(cause)
                        ? other.unary(method, request, context).onSuccess(response -> usesFirst = !wasFirst)
                        : Future.failedFuture(cause));
    }

    @Override
    public StreamCall open(EtcdMethod method, CallContext context, StreamSink sink) {
        return (usesFirst ? first : second).open(method, context, sink);
    }
}
