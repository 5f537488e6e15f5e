package dev.rollcall.agent.store.etcd.kv;

import dev.rollcall.agent.store.etcd.serving.ResponseHeaders;
import dev.rollcall.agent.store.etcd.serving.SharedComponents;
import dev.rollcall.agent.store.port.RequestTimes;
import dev.rollcall.agent.transport.agents.ReadRangesRequest;
import dev.rollcall.agent.transport.agents.ReadRangesResponse;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Requests;
import dev.rollcall.storage.api.CompactionRequest;
import dev.rollcall.storage.api.DeleteRangeRequest;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.RangeRequest;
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
                        : shared.awaitReadIndex(context).compose(now -> permittedRead(request, context)));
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
            return Future.succeededFuture(
                    headers.response(result.revision(), result.body().build()));
        }
        Supplier<DeferredResponse> read = () -> kv.defer(request);
        return shared.responses()
                .read(context, growth -> Objects.requireNonNull(readMeasured(() -> open(read, growth))));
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
    private ResponseEncoder open(Supplier<DeferredResponse> read, ResponseSizeCheck growth) {
        while (true) {
            DeferredResponse response = read.get();
            ResponseEncoder encoder = kv.open(response, headers.at(response.revision()), growth);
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
                : shared.awaitReadIndex(context).compose(now -> measure(true, () -> permittedRead(request, context)));
    }

    private Future<byte[]> permittedRead(TxnRequest request, CallContext context) {
        return shared.access().read(context, user -> user.check(request), () -> read(request, context));
    }

    private Future<byte[]> read(TxnRequest request, CallContext context) {
        ReadTxnResult result = kv.readTxnIfLight(request);
        return result != null
                ? Future.succeededFuture(
                        headers.response(result.revision(), result.body().build()))
                : shared.responses().read(context, growth -> open(() -> kv.defer(request), growth));
    }

    /** Serves the probes and lists of agents' mirrors. */
    public Future<byte[]> readRanges(ReadRangesRequest request, CallContext context) {
        TxnRequest.Builder ranges = TxnRequest.newBuilder();
        request.getRangesList().forEach(range -> ranges.addSuccessBuilder().setRequestRange(range));
        TxnRequest txn = ranges.build();
        RequestChecks.txn(txn, shared.limits().maxTxnOps());
        Supplier<Future<byte[]>> read = () -> measure(
                true, () -> shared.access().read(context, user -> user.check(txn), () -> identified(txn, context)));
        if (request.getRangesList().stream().allMatch(RangeRequest::getSerializable)) {
            return read.get();
        }
        boolean continuesList = request.getRanges(0).getRevision() != 0;
        return (continuesList ? shared.awaitReadIndex(context) : shared.awaitReadIndexOfMirror(context))
                .compose(now -> read.get());
    }

    private Future<byte[]> identified(TxnRequest request, CallContext context) {
        var response = ReadRangesResponse.newBuilder()
                .setStoreId(shared.member().info().storeId());
        ReadTxnResult result = kv.readTxnIfLight(request);
        if (result != null) {
            response.setResult(result.body().setHeader(headers.at(result.revision())));
            return Future.succeededFuture(response.build().toByteArray());
        }
        return shared.responses()
                .read(
                        context,
                        growth -> open(() -> kv.defer(request), growth)
                                .nestIn(response.build(), ReadRangesResponse.RESULT_FIELD_NUMBER));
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
