package dev.rollcall.agent.keyvalue;

import dev.rollcall.agent.base.store.StoreIds;
import dev.rollcall.agent.call.EtcdMethod;
import dev.rollcall.agent.client.EtcdClient;
import dev.rollcall.net.GrpcStatus;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Sends the samples that an event loop requests together as one transaction. After an outage, an agent
 * needs one for each of its services. Thread-safe.
 */
final class SampleBatches {
    private record Waiting(RangeRequest request, Promise<RangeResponse> response) {}

    private final EtcdClient client;
    private final Map<Context, List<Waiting>> batches = new HashMap<>();

    SampleBatches(EtcdClient client) {
        this.client = client;
    }

    Future<RangeResponse> read(RangeRequest request) {
        Context context = Vertx.currentContext();
        if (context == null || request.getSerializable()) {
            return readAlone(request);
        }
        Waiting waiting = new Waiting(request, Promise.promise());
        add(context, waiting);
        return waiting.response().future();
    }

    private synchronized void add(Context context, Waiting waiting) {
        List<Waiting> batch = batches.computeIfAbsent(context, first -> new ArrayList<>());
        batch.add(waiting);
        if (batch.size() == 1) {
            context.runOnContext(v -> send(take(context)));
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
        client.txn(txn.build()).onComplete((response, cause) -> {
            if (cause instanceof EtcdException error && error.code() == GrpcStatus.UNAVAILABLE) {
                batch.forEach(waiting -> waiting.response().fail(cause));
            } else if (cause != null || response.getResponsesCount() != batch.size()) {
                // The store may limit transactions, or refuse one of the ranges.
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
        batch.forEach(waiting -> readAlone(waiting.request()).onComplete(waiting.response()));
    }

    private Future<RangeResponse> readAlone(RangeRequest request) {
        return client.call(EtcdMethod.RANGE, request, RangeResponse.parser());
    }
}
