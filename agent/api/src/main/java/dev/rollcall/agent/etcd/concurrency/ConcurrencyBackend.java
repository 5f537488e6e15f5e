package dev.rollcall.agent.etcd.concurrency;

import dev.rollcall.agent.call.Backend;
import dev.rollcall.agent.call.CallContext;
import dev.rollcall.agent.call.EtcdMethod;
import dev.rollcall.agent.call.StreamCall;
import dev.rollcall.agent.call.StreamSink;
import io.vertx.core.Future;
import io.vertx.core.Vertx;

/**
 * Adds etcd's Lock and Election services to a backend. They consist of reads, transactions and watches in the name of the
 * client, with its token. So they work in both roles and with any etcd server, and understand the locks that clients take by
 * themselves. Source: etcd, {@code client/v3/concurrency}.
 */
public record ConcurrencyBackend(Vertx vertx, Backend backend) implements Backend {

    @Override
    public Future<byte[]> unary(EtcdMethod method, byte[] request, CallContext context) {
        return switch (method) {
            case UNLOCK, PROCLAIM, LEADER, RESIGN ->
                new ShortCalls(new CallerStore(vertx, backend, context))
                        .call(method, request)
                        .map(response -> response.build().toByteArray())
                        .recover(error -> Future.failedFuture(CallerStore.asUnknown(error)));
            default -> backend.unary(method, request, context);
        };
    }

    @Override
    public StreamCall open(EtcdMethod method, CallContext context, StreamSink sink) {
        return switch (method) {
            case LOCK, CAMPAIGN -> new QueueCall(method, longLived(context), sink);
            case OBSERVE -> new LeaderObserver(longLived(context), sink);
            default -> backend.open(method, context, sink);
        };
    }

    /** Without the client's timeout, which ends the whole call and not its parts. */
    private CallerStore longLived(CallContext context) {
        CallContext untimed = new CallContext(context.caller(), context.requireLeader(), 0);
        return new CallerStore(vertx, backend, untimed);
    }
}
