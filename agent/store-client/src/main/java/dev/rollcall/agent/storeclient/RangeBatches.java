package dev.rollcall.agent.storeclient;

import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.api.RangeRequest;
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
 * Sends the reads that an event loop requests together in one call. At its start and after an outage, an agent needs one for
 * each of its services. Thread-safe.
 */
public final class RangeBatches {
    /** Half of the operations that a store permits by default. */
    private static final int MAX_READS = 64;

    private record Waiting(RangeRequest request, Supplier<Future<RangePage>> alone, Promise<RangePage> response) {}

    private final EtcdClient client;
    private final Map<Context, List<Waiting>> batches = new HashMap<>();

    public RangeBatches(EtcdClient client) {
        this.client = client;
    }

    public Future<RangePage> read(RangeRequest request) {
        return read(
                request,
                () -> client.read(List.of(request), CallContext.INTERNAL).map(pages -> pages.get(0)));
    }

    /** @param alone reads the range if it has no company, or if the store refuses them together */
    Future<RangePage> read(RangeRequest request, Supplier<Future<RangePage>> alone) {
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
        client.read(batch.stream().map(Waiting::request).toList(), RangeScan.SEVERAL_KEYS)
                .onComplete((pages, cause) -> {
                    if (cause instanceof EtcdException error && error.code() == GrpcStatus.UNAVAILABLE) {
                        batch.forEach(waiting -> waiting.response().fail(cause));
                    } else if (cause != null || pages.size() != batch.size()) {
                        // The store may limit transactions or refuse one of the ranges, or the response is too large.
                        sendEach(batch);
                    } else {
                        for (int i = 0; i < batch.size(); i++) {
                            batch.get(i).response().complete(pages.get(i));
                        }
                    }
                });
    }

    private void sendEach(List<Waiting> batch) {
        batch.forEach(waiting -> waiting.alone().get().onComplete(waiting.response()));
    }
}
