package dev.rollcall.agent.storeclient.concurrency;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.Requests;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.api.LeaderKey;
import dev.rollcall.storage.api.LeaderRequest;
import dev.rollcall.storage.api.LeaderResponse;
import dev.rollcall.storage.api.ProclaimRequest;
import dev.rollcall.storage.api.ProclaimResponse;
import dev.rollcall.storage.api.RangeRequest.SortOrder;
import dev.rollcall.storage.api.ResignRequest;
import dev.rollcall.storage.api.ResignResponse;
import dev.rollcall.storage.api.UnlockRequest;
import dev.rollcall.storage.api.UnlockResponse;
import io.vertx.core.Future;
import io.vertx.core.Vertx;

/**
 * Adds etcd's Lock and Election services to a backend. They consist of reads, transactions and watches in the name of the
 * client, with its token. So they work in both roles and with any etcd server, and understand the locks that clients take by
 * themselves. Source: etcd, {@code client/v3/concurrency}.
 */
public record ConcurrencyBackend(Vertx vertx, Backend backend) implements Backend {
    private static final String MISSING_LEADER = "\"leader\" field must be provided";

    @Override
    public Future<byte[]> unary(EtcdMethod method, byte[] request, CallContext context) {
        return switch (method) {
            case UNLOCK -> encoded(unlock(store(context), Requests.parse(UnlockRequest.parser(), request)));
            case LEADER -> encoded(leader(store(context), Requests.parse(LeaderRequest.parser(), request)));
            case PROCLAIM -> encoded(proclaim(store(context), Requests.parse(ProclaimRequest.parser(), request)));
            case RESIGN -> encoded(resign(store(context), Requests.parse(ResignRequest.parser(), request)));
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
        return store(new CallContext(context.caller(), context.requireLeader(), 0));
    }

    private CallerStore store(CallContext context) {
        return new CallerStore(vertx, backend, context);
    }

    private static Future<byte[]> encoded(Future<MessageLite.Builder> response) {
        return response.map(message -> message.build().toByteArray())
                .recover(error -> Future.failedFuture(CallerStore.asUnknown(error)));
    }

    private static Future<MessageLite.Builder> unlock(CallerStore store, UnlockRequest request) {
        return store.delete(request.getKey())
                .map(deleted -> UnlockResponse.newBuilder().setHeader(deleted.getHeader()));
    }

    private static Future<MessageLite.Builder> leader(CallerStore store, LeaderRequest request) {
        ByteString name = request.getName();
        return store.range(CallerStore.byCreation(name, SortOrder.ASCEND)).map(found -> {
            if (found.getKvsCount() == 0) {
                throw new EtcdException(GrpcStatus.UNKNOWN, "election: no leader");
            }
            return LeaderResponse.newBuilder().setHeader(found.getHeader()).setKv(found.getKvs(0));
        });
    }

    private static Future<MessageLite.Builder> proclaim(CallerStore store, ProclaimRequest request) {
        if (!request.hasLeader()) {
            return Future.failedFuture(MISSING_LEADER);
        }
        LeaderKey leader = request.getLeader();
        return store.lease(leader.getLease())
                .compose(lease -> store.proclaim(leader.getKey(), leader.getRev(), request.getValue(), lease))
                .map(response -> ProclaimResponse.newBuilder().setHeader(response.getHeader()));
    }

    private static Future<MessageLite.Builder> resign(CallerStore store, ResignRequest request) {
        if (!request.hasLeader()) {
            return Future.failedFuture(MISSING_LEADER);
        }
        LeaderKey leader = request.getLeader();
        return store.deleteIfCreatedAt(leader.getKey(), leader.getRev())
                .map(response -> ResignResponse.newBuilder().setHeader(response.getHeader()));
    }
}
