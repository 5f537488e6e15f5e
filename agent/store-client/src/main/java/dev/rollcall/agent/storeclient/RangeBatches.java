package dev.rollcall.agent.storeclient;

import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.StoreIds;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.api.TxnResponse;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * Sends the reads that an event loop requests together as one transaction. At its start and after an outage, an agent needs one for
 * each of its services. Thread-safe.
 */
public final class RangeBatches {
    /** Half of the operations that a store permits by default. */
    private static final int MAX_READS = 64;

    private record Waiting(
            RangeRequest request, Supplier<Future<RangeResponse>> alone, Promise<RangeResponse> response) {}

    private final EtcdClient client;
    private final Map<Context, List<Waiting>> batches = new HashMap<>();

    public RangeBatches(EtcdClient client) {
        this.client = client;
    }

    public Future<RangeResponse> read(RangeRequest request) {
        return read(request, () -> client.call(EtcdMethod.RANGE, request, RangeResponse.parser()));
    }

    /** @param alone reads the range if it has no company, or if the store refuses the transaction */
    Future<RangeResponse> read(RangeRequest request, Supplier<Future<RangeResponse>> alone) {
        Context context = Vertx.currentContext();
        if (context == null || request.getSerializable()) {
            return alone.get();
        }
        Waiting waiting = new Waiting(request, alone, Promise.promise());
        add(context, waiting);
        return waiting.response().future();
    }

    private synchronized void add(Context context, Waiting waiting) {
        List<Waiting> batch = batches.computeIfAbsent(context, first -> new ArrayList<>());
        batch.add(waiting);
        if (batch.size() == 1) {
            context.runOnContext(v -> {
                List<Waiting> all = take(context);
                for (int from = 0; from < all.size(); from += MAX_READS) {
                    send(all.subList(from, Math.min(all.size(), from + MAX_READS)));
                }
            });
        }
    }

    private synchronized List<Waiting> take(Context context) {
        return Objects.requireNonNull(batches.remove(context));
    }

    private void send(List<Waiting> batch) {
        if (batch.size() == 1) {
            sendEach(batch);
            return;
        }
        TxnRequest.Builder txn = StoreIds.ask(TxnRequest.newBuilder());
        batch.forEach(waiting -> txn.addSuccess(RequestOp.newBuilder().setRequestRange(waiting.request())));
        client.call(EtcdMethod.TXN, txn.build(), TxnResponse.parser(), RangeScan.SEVERAL_KEYS)
                .onComplete((response, cause) -> {
                    if (cause instanceof EtcdException error && error.code() == GrpcStatus.UNAVAILABLE) {
                        batch.forEach(waiting -> waiting.response().fail(cause));
                    } else if (cause != null || response.getResponsesCount() != batch.size()) {
                        // The store may limit transactions or refuse one of the ranges, or the response is too large.
                        sendEach(batch);
                    } else {
                        for (int i = 0; i < batch.size(); i++) {
                            RangeResponse.Builder range = response.getResponses(i).getResponseRange().toBuilder();
                            range.setHeader(response.getHeader());
                            batch.get(i).response().complete(range.build());
                        }
                    }
                });
    }

    private void sendEach(List<Waiting> batch) {
        batch.forEach(waiting -> waiting.alone().get().onComplete(waiting.response()));
    }
}
