package dev.rollcall.agent.etcd.concurrency;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.rollcall.agent.base.Requests;
import dev.rollcall.agent.call.EtcdMethod;
import dev.rollcall.agent.client.TxnParts;
import dev.rollcall.net.GrpcStatus;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.LeaderKey;
import dev.rollcall.storage.api.LeaderRequest;
import dev.rollcall.storage.api.LeaderResponse;
import dev.rollcall.storage.api.ProclaimRequest;
import dev.rollcall.storage.api.ProclaimResponse;
import dev.rollcall.storage.api.RangeRequest.SortOrder;
import dev.rollcall.storage.api.ResignRequest;
import dev.rollcall.storage.api.ResignResponse;
import dev.rollcall.storage.api.ResponseHeader;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.api.UnlockRequest;
import dev.rollcall.storage.api.UnlockResponse;
import io.vertx.core.Future;

/** The calls of the Lock and Election services that do not wait for other clients. */
record ShortCalls(CallerStore store) {
    static final String NOT_LEADER = "election: not leader";
    private static final String NO_LEADER = "election: no leader";
    private static final String MISSING_LEADER = "\"leader\" field must be provided";

    Future<MessageLite.Builder> call(EtcdMethod method, byte[] message) {
        return switch (method) {
            case UNLOCK -> unlock(Requests.parse(UnlockRequest.parser(), message));
            case LEADER -> leader(Requests.parse(LeaderRequest.parser(), message));
            case PROCLAIM -> proclaim(Requests.parse(ProclaimRequest.parser(), message));
            case RESIGN -> resign(Requests.parse(ResignRequest.parser(), message));
            default -> throw new IllegalArgumentException(method + " is another kind of call");
        };
    }

    private Future<MessageLite.Builder> unlock(UnlockRequest request) {
        return store.delete(request.getKey())
                .map(deleted -> UnlockResponse.newBuilder().setHeader(deleted.getHeader()));
    }

    private Future<MessageLite.Builder> leader(LeaderRequest request) {
        ByteString prefix = CallerStore.prefix(request.getName());
        return store.range(CallerStore.byCreation(prefix, SortOrder.ASCEND)).map(found -> {
            if (found.getKvsCount() == 0) {
                throw new EtcdException(GrpcStatus.UNKNOWN, NO_LEADER);
            }
            return LeaderResponse.newBuilder().setHeader(found.getHeader()).setKv(found.getKvs(0));
        });
    }

    private Future<MessageLite.Builder> proclaim(ProclaimRequest request) {
        if (!request.hasLeader()) {
            return Future.failedFuture(new EtcdException(GrpcStatus.UNKNOWN, MISSING_LEADER));
        }
        LeaderKey leader = request.getLeader();
        return store.lease(leader.getLease())
                .compose(lease -> proclaim(store, leader.getKey(), leader.getRev(), request.getValue(), lease))
                .map(header -> ProclaimResponse.newBuilder().setHeader(header));
    }

    /** Changes the value of a candidate's key, unless the key was deleted in the meantime. */
    static Future<ResponseHeader> proclaim(
            CallerStore store, ByteString key, long created, ByteString value, long lease) {
        return store.txn(TxnRequest.newBuilder()
                        .addCompare(TxnParts.createdAt(key, created))
                        .addSuccess(TxnParts.put(key, value, lease)))
                .map(response -> {
                    if (!response.getSucceeded()) {
                        throw new EtcdException(GrpcStatus.UNKNOWN, NOT_LEADER);
                    }
                    return response.getHeader();
                });
    }

    private Future<MessageLite.Builder> resign(ResignRequest request) {
        if (!request.hasLeader()) {
            return Future.failedFuture(new EtcdException(GrpcStatus.UNKNOWN, MISSING_LEADER));
        }
        LeaderKey leader = request.getLeader();
        return store.deleteIfCreatedAt(leader.getKey(), leader.getRev())
                .map(response -> ResignResponse.newBuilder().setHeader(response.getHeader()));
    }
}
