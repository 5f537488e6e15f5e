package dev.rollcall.agent.store.etcd.kv;

import com.google.protobuf.Message;
import dev.rollcall.agent.store.etcd.serving.ResponseHeaders;
import dev.rollcall.agent.store.etcd.serving.SharedComponents;
import dev.rollcall.agent.store.port.RequestTimes;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Requests;
import dev.rollcall.agent.transport.call.StoreIds;
import dev.rollcall.storage.api.CompactionRequest;
import dev.rollcall.storage.api.DeleteRangeRequest;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.ResponseHeader;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.apply.CommandKind;
import dev.rollcall.storage.apply.RequestChecks;
import dev.rollcall.storage.mvcc.DeferredResponse;
import dev.rollcall.storage.mvcc.KvStore;
import dev.rollcall.storage.mvcc.RangeResult;
import dev.rollcall.storage.mvcc.ReadTxnResult;
import dev.rollcall.storage.mvcc.ResponseEncoder;
import dev.rollcall.storage.mvcc.ResponseSizeCheck;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The KV service. Checks run in etcd's order: quota, format, backlog, size, then those of the state machine. */
public final class KvService {
    /** Interval at which a physical compaction checks whether the deletion is complete. */
    private static final long COMPACTION_CHECK_MS = 10;

    /** Limit of the calls that wait for a deletion as long as their callers. Further ones have the time limit of a write. */
    private static final int DELETION_WAITERS_MAX = 100;

    private final SharedComponents shared;
    private final KvStore kv;
    private final ResponseHeaders headers;
    private final RequestTimes times;
    private final Semaphore deletionWaiters = new Semaphore(DELETION_WAITERS_MAX);
    private volatile boolean closed;

    public KvService(SharedComponents shared) {
        this.shared = shared;
        this.kv = shared.store().kv();
        this.headers = shared.headers();
        this.times = shared.member().requestTimes();
    }

    public Future<byte[]> range(RangeRequest request, CallContext context) {
        RequestChecks.range(request);
        return measure(
                false,
                () -> request.getSerializable()
                        ? permittedRead(request, context)
                        : awaitReadIndex(request, context).compose(now -> permittedRead(request, context)));
    }

    /** Only the probes and lists of agents' mirrors ask for the id of the store at its current revision. */
    private Future<Void> awaitReadIndex(RangeRequest request, CallContext context) {
        return StoreIds.isAsked(request) && request.getRevision() == 0
                ? shared.awaitReadIndexOfMirror(context)
                : shared.awaitReadIndex(context);
    }

    private Future<byte[]> permittedRead(RangeRequest request, CallContext context) {
        return shared.access().read(context, user -> user.check(request), () -> read(request, context));
    }

    private Future<byte[]> measure(boolean transaction, Supplier<Future<byte[]>> request) {
        long began = shared.runtime().nanoTime();
        Future<byte[]> response;
        try {
            response = request.get();
        } catch (EtcdException e) {
            response = Future.failedFuture(e);
        }
        return response.onComplete(ended ->
                times.read(transaction, ended.succeeded(), shared.runtime().nanoTime() - began));
    }

    private Future<byte[]> read(RangeRequest request, CallContext context) {
        RangeResult result = readMeasured(() -> kv.rangeIfLight(request));
        if (result != null) {
            return Future.succeededFuture(response(request, result.revision(), result.body()));
        }
        Supplier<DeferredResponse> read = () -> kv.defer(request);
        return shared.responses()
                .read(context, growth -> Objects.requireNonNull(readMeasured(() -> open(request, read, growth))));
    }

    /**
     * Reads a range and reports the duration.
     *
     * @param read returns null if the range is too large for an event loop and must be read by a worker
     */
    private <T> @Nullable T readMeasured(Supplier<@Nullable T> read) {
        long began = shared.runtime().nanoTime();
        try {
            T result = read.get();
            if (result != null) {
                times.range(true, shared.runtime().nanoTime() - began);
            }
            return result;
        } catch (EtcdException e) {
            times.range(false, shared.runtime().nanoTime() - began);
            throw e;
        }
    }

    /** Repeats a read whose revision was compacted before it was pinned. It fails then if the client has named it. */
    private ResponseEncoder open(Message request, Supplier<DeferredResponse> read, ResponseSizeCheck growth) {
        while (true) {
            DeferredResponse response = read.get();
            ResponseEncoder encoder = kv.open(response, header(request, response.revision()), growth);
            if (encoder != null) {
                return encoder;
            }
        }
    }

    public Future<byte[]> put(byte[] body, CallContext context) {
        PutRequest request = Requests.parse(PutRequest.parser(), body);
        return shared.quota().admit(request, context, admitted -> {
            RequestChecks.put(request);
            return shared.writes().write(CommandKind.PUT, body, admitted);
        });
    }

    public Future<byte[]> deleteRange(byte[] body, CallContext context) {
        RequestChecks.deleteRange(Requests.parse(DeleteRangeRequest.parser(), body));
        return shared.writes().write(CommandKind.DELETE_RANGE, body, context);
    }

    public Future<byte[]> txn(byte[] body, CallContext context) {
        TxnRequest request = Requests.parse(TxnRequest.parser(), body);
        return shared.quota().admit(request, context, admitted -> txn(request, body, admitted));
    }

    private Future<byte[]> txn(TxnRequest request, byte[] body, CallContext context) {
        RequestChecks.txn(request, shared.limits().maxTxnOps());
        if (!RequestChecks.isReadOnly(request)) {
            return shared.writes().write(CommandKind.TXN, body, context);
        }
        // As in etcd, the measured time does not include the wait for the ReadIndex round.
        return RequestChecks.isSerializable(request)
                ? measure(true, () -> permittedRead(request, context))
                : (StoreIds.isAsked(request) ? shared.awaitReadIndexOfMirror(context) : shared.awaitReadIndex(context))
                        .compose(now -> measure(true, () -> permittedRead(request, context)));
    }

    private Future<byte[]> permittedRead(TxnRequest request, CallContext context) {
        return shared.access().read(context, user -> user.check(request), () -> read(request, context));
    }

    private Future<byte[]> read(TxnRequest request, CallContext context) {
        ReadTxnResult result = kv.readTxnIfLight(request);
        return result != null
                ? Future.succeededFuture(response(request, result.revision(), result.body()))
                : shared.responses().read(context, growth -> open(request, () -> kv.defer(request), growth));
    }

    private byte[] response(Message request, long revision, Message.Builder body) {
        return ResponseHeaders.response(header(request, revision), body.build());
    }

    private ResponseHeader header(Message request, long revision) {
        return StoreIds.isAsked(request) ? headers.identified(revision) : headers.at(revision);
    }

    public Future<byte[]> compact(byte[] body, CallContext context) {
        CompactionRequest request = Requests.parse(CompactionRequest.parser(), body);
        Future<byte[]> scheduled = shared.writes().write(CommandKind.COMPACT, body, context);
        return request.getPhysical()
                ? scheduled.compose(response ->
                        awaitDeletion(request.getRevision(), context).map(response))
                : scheduled;
    }

    /** Completes when this member has deleted the compacted revisions. The deletion continues if the call ends earlier. */
    private Future<Void> awaitDeletion(long revision, CallContext context) {
        if (kv.compactFinished() >= revision) {
            return Future.succeededFuture();
        }
        boolean admitted = deletionWaiters.tryAcquire();
        long timeoutNanos = TimeUnit.MILLISECONDS.toNanos(admitted ? context.timeoutMs() : shared.timeoutMs(context));
        long beganNanos = shared.runtime().nanoTime();
        Promise<Void> done = Promise.promise();
        long timer = shared.runtime().setPeriodic(COMPACTION_CHECK_MS, id -> {
            if (kv.compactFinished() >= revision) {
                done.tryComplete();
            } else if (closed) {
                done.tryFail(EtcdError.STOPPED.exception());
            } else if (timeoutNanos > 0 && shared.runtime().nanoTime() - beganNanos >= timeoutNanos) {
                done.tryFail(EtcdError.TIMEOUT.exception());
            }
        });
        context.cancellation().onEnd(() -> done.tryFail(EtcdError.CANCELED.exception()));
        return done.future().onComplete(ended -> {
            shared.runtime().cancelTimer(timer);
            if (admitted) {
                deletionWaiters.release();
            }
        });
    }

    /** Ends the calls that wait for a deletion, because their connections can outlast this member. */
    public void close() {
        closed = true;
    }
}
