package dev.rollcall.agent.adapters.consul.http.kv;

import dev.rollcall.agent.adapters.consul.http.request.ConsulResponse;
import dev.rollcall.agent.adapters.consul.txn.Operation;
import dev.rollcall.agent.adapters.consul.txn.Outcome;
import dev.rollcall.agent.adapters.consul.txn.Results;
import dev.rollcall.agent.adapters.consul.txn.Transactions;
import dev.rollcall.agent.discovery.access.Gate;
import dev.rollcall.agent.transport.http.PartStream;
import dev.rollcall.agent.transport.http.body.BodyMemory;
import dev.rollcall.agent.transport.http.body.BodyReader;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.storage.api.EtcdError;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Handler of {@code /v1/txn}. */
record TxnHandler(
        Transactions transactions, Gate gate, QueryRunner queries, BodyMemory bodyMemory, BodyMemory resultMemory) {
    private static final String PENDING = TxnHandler.class.getName();

    void handle(RoutingContext context) {
        ApiRequest request = ApiRequest.of(context);
        BodyReader bodies = new BodyReader(bodyMemory, KvRoutes.MAX_VALUE_BYTES);
        bodies.read(context, body -> {
                    List<Operation> operations = TxnBody.parse(body);
                    if (operations.stream().noneMatch(Operation::isWrite)) {
                        return read(context, operations);
                    }
                    if (gate.caller(request).hasCredentials() || gate.actsAsAgent(request)) {
                        return write(context, operations);
                    }
                    int bytes = body.length;
                    context.put(PENDING, (Runnable) () -> bodyMemory
                            .hold(bytes, () -> write(context, operations))
                            .onFailure(context::fail));
                    gate.identifyWriter(request);
                    return Future.succeededFuture();
                })
                .onFailure(context::fail);
    }

    /** The next handler, after the gate has let a write without credentials pass. */
    static void resume(RoutingContext context) {
        context.<Runnable>remove(PENDING).run();
    }

    private Future<Void> write(RoutingContext context, List<Operation> operations) {
        String tooMany = "Transaction needs more operations than the store permits: split it, or raise"
                + " --max-txn-ops of the store to 1024";
        return transactions
                .run(operations, false)
                .recover(cause -> Future.failedFuture(
                        EtcdError.TOO_MANY_OPS.matches(cause) ? new RejectedException(413, tooMany) : cause))
                .compose(outcome -> respond(context, outcome, new JsonObject()));
    }

    private Future<Void> read(RoutingContext context, List<Operation> operations) {
        QueryRunner.Mode mode = queries.immediate(context);
        return transactions.run(operations, mode.stale()).compose(outcome -> {
            // As in Consul, there is no index, because a transaction cannot block.
            context.response()
                    .putHeader("X-Consul-KnownLeader", Boolean.toString(mode.outdatedMs() == 0))
                    .putHeader("X-Consul-LastContact", Long.toString(mode.outdatedMs()));
            JsonObject meta = JsonObject.of("Index", 0)
                    .put("LastContact", TimeUnit.MILLISECONDS.toNanos(mode.outdatedMs()))
                    .put("KnownLeader", mode.outdatedMs() == 0)
                    .put("ConsistencyLevel", "");
            return respond(context, outcome, meta);
        });
    }

    /** @param meta the fields that follow the results and the errors */
    private Future<Void> respond(RoutingContext context, Outcome outcome, JsonObject meta) {
        Results results = outcome.results();
        if (results == null) {
            List<JsonObject> errors = outcome.failures().stream()
                    .map(failure -> JsonObject.of("OpIndex", failure.index(), "What", failure.text()))
                    .toList();
            context.response().setStatusCode(409);
            ConsulResponse.json(
                    context, JsonObject.of("Results", null, "Errors", errors).mergeIn(meta));
            return Future.succeededFuture();
        }
        String end = "]," + JsonObject.of("Errors", null).mergeIn(meta).encode().substring(1);
        return PartStream.send(context, () -> bodyMemory.queued() + resultMemory.queued() > 0, stream -> {
            Supplier<Future<Void>> part = () -> results.next().compose(entries -> {
                List<JsonObject> wrapped = entries.stream()
                        .map(entry -> JsonObject.of("KV", entry))
                        .toList();
                return StoreList.write(context, stream, "{\"Results\":[", wrapped, results.isDone() ? end : "");
            });
            // The response to a write that has succeeded should not wait for memory, and fail.
            return results.isSmall() ? part.get() : resultMemory.hold(StoreList.PART_BYTES, part);
        });
    }
}
