package dev.rollcall.agent.storeclient.concurrency;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.rollcall.agent.storeclient.KeyRange;
import dev.rollcall.agent.storeclient.TxnParts;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.Requests;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.storage.api.CampaignRequest;
import dev.rollcall.storage.api.CampaignResponse;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.Event;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.LeaderKey;
import dev.rollcall.storage.api.LockRequest;
import dev.rollcall.storage.api.LockResponse;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeRequest.SortOrder;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.ResponseHeader;
import dev.rollcall.storage.api.TxnResponse;
import io.vertx.core.Future;
import java.util.List;

/**
 * A Lock or Campaign call. Each candidate has a key under the name of the lock or election, attached to its lease. The key that
 * was created first is the owner. Every other candidate watches only the key created before its own, so that a release wakes
 * one of them.
 *
 * <p>A call that fails or is cancelled deletes its key.
 */
final class QueueCall implements StreamCall {

    private final EtcdMethod method;
    private final CallerStore store;
    private final StreamSink sink;
    private ByteString name = ByteString.EMPTY;
    private ByteString key = ByteString.EMPTY;
    private ByteString value = ByteString.EMPTY;
    private long lease;
    /** Revision that created the key; 0 while it is not known to exist. */
    private long created;

    private ResponseHeader entry = ResponseHeader.getDefaultInstance();
    private boolean begun;
    private boolean ended;

    QueueCall(EtcdMethod method, CallerStore store, StreamSink sink) {
        this.method = method;
        this.store = store;
        this.sink = sink;
    }

    @Override
    public void message(byte[] message) {
        if (begun) {
            return;
        }
        begun = true;
        if (method == EtcdMethod.LOCK) {
            LockRequest request = Requests.parse(LockRequest.parser(), message);
            begin(request.getName(), request.getLease());
        } else {
            CampaignRequest request = Requests.parse(CampaignRequest.parser(), message);
            value = request.getValue();
            begin(request.getName(), request.getLease());
        }
    }

    @Override
    public void halfClose() {
        if (!begun) {
            fail(new EtcdException(GrpcStatus.INTERNAL, "grpc: the call ended without a request message"));
        }
    }

    private void begin(ByteString ofQueue, long requestedLease) {
        name = ofQueue;
        store.lease(requestedLease)
                .compose(granted -> {
                    lease = granted;
                    key = CallerStore.prefix(name).concat(ByteString.copyFromUtf8(Long.toString(granted, 16)));
                    return ended ? Future.failedFuture("cancelled") : enter();
                })
                .onComplete(this::entered, this::fail);
    }

    /** Creates the key, or finds the one that an earlier call with the same lease has created. */
    private Future<TxnResponse> enter() {
        RequestOp owner =
                TxnParts.get(CallerStore.byCreation(name, SortOrder.ASCEND).setKeysOnly(true));
        return store.txn(TxnParts.when(TxnParts.createdAt(key, 0), TxnParts.put(key, value, lease))
                .addSuccess(owner)
                .addFailure(TxnParts.get(RangeRequest.newBuilder().setKey(key)))
                .addFailure(owner));
    }

    private void entered(TxnResponse response) {
        entry = response.getHeader();
        RangeResponse own = response.getResponses(0).getResponseRange();
        KeyValue existing = response.getSucceeded() ? null : own.getKvs(0);
        created = existing == null ? entry.getRevision() : existing.getCreateRevision();
        boolean otherValue = existing != null && !existing.getValue().equals(value);
        if (ended) {
            if (existing == null) {
                leave();
            }
        } else if (method == EtcdMethod.CAMPAIGN && otherValue) {
            store.proclaim(key, created, value, lease).onComplete(proclaimed -> takeTurn(response), this::fail);
        } else {
            takeTurn(response);
        }
    }

    private void takeTurn(TxnResponse entered) {
        KeyValue owner = entered.getResponses(1).getResponseRange().getKvs(0);
        if (owner.getCreateRevision() == created) {
            succeed(entry);
        } else {
            awaitPredecessors();
        }
    }

    private void awaitPredecessors() {
        if (ended) {
            return;
        }
        RangeRequest.Builder predecessor = CallerStore.byCreation(name, SortOrder.DESCEND)
                .setMaxCreateRevision(created - 1)
                .setKeysOnly(true);
        store.range(predecessor)
                .onComplete(this::watchPredecessor, cause -> store.retry(cause, this::awaitPredecessors, this::fail));
    }

    private void watchPredecessor(RangeResponse found) {
        if (found.getKvsCount() == 0) {
            checkOwnKey();
        } else if (!ended) {
            KeyRange predecessor = KeyRange.key(found.getKvs(0).getKey());
            long next = found.getHeader().getRevision() + 1;
            store.watch(predecessor, next, this::predecessorChanged, this::awaitPredecessors, this::fail);
        }
    }

    private void predecessorChanged(List<Event> events) {
        if (events.stream().anyMatch(event -> event.getType() == Event.EventType.DELETE)) {
            store.endWatch();
            awaitPredecessors();
        }
    }

    /** The lease may have expired while the call was waiting. */
    private void checkOwnKey() {
        if (ended) {
            return;
        }
        store.range(RangeRequest.newBuilder().setKey(key).setKeysOnly(true))
                .onComplete(this::foundOwnKey, cause -> store.retry(cause, this::checkOwnKey, this::fail));
    }

    private void foundOwnKey(RangeResponse own) {
        if (own.getKvsCount() > 0 && own.getKvs(0).getCreateRevision() == created) {
            succeed(own.getHeader());
        } else {
            String reason = method == EtcdMethod.LOCK ? "mutex: session is expired" : CallerStore.NOT_LEADER;
            fail(new EtcdException(GrpcStatus.UNKNOWN, reason));
        }
    }

    private void succeed(ResponseHeader header) {
        if (ended) {
            return;
        }
        ended = true;
        LeaderKey.Builder leader =
                LeaderKey.newBuilder().setName(name).setKey(key).setRev(created).setLease(lease);
        MessageLite.Builder response = method == EtcdMethod.LOCK
                ? LockResponse.newBuilder().setHeader(header).setKey(key)
                : CampaignResponse.newBuilder().setHeader(entry).setLeader(leader);
        sink.send(response.build().toByteArray());
        sink.end(null);
    }

    private void fail(Throwable error) {
        if (!ended) {
            cancel();
            sink.end(CallerStore.asUnknown(error));
        }
    }

    @Override
    public void cancel() {
        if (!ended) {
            ended = true;
            store.endWatch();
            leave();
        }
    }

    /** Deletes the key. If that fails, the key disappears with its lease. */
    private void leave() {
        if (created != 0) {
            store.deleteIfCreatedAt(key, created);
            created = 0;
        }
    }
}
