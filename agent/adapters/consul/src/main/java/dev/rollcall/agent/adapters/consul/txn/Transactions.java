package dev.rollcall.agent.adapters.consul.txn;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.adapters.consul.KeyOperations;
import dev.rollcall.agent.adapters.consul.Sessions;
import dev.rollcall.agent.adapters.consul.StoreKeys;
import dev.rollcall.agent.adapters.consul.txn.Operation.Verb;
import dev.rollcall.agent.adapters.consul.txn.Outcome.Failure;
import dev.rollcall.agent.storeclient.KeyRange;
import dev.rollcall.agent.storeclient.TxnParts;
import dev.rollcall.registry.core.store.CompareAndRetry;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.ResponseOp;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.api.TxnResponse;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Runs transactions. Each reads its keys at one revision, evaluates its operations, and writes their net effect on condition
 * that what it has relied on is still current; otherwise it starts again.
 */
public record Transactions(KeyOperations keys, Sessions sessions) {
    private static final int PARALLEL_READS = 16;

    /** @param stale whether the data of any member will do; only for a transaction without writes */
    public Future<Outcome> run(List<Operation> operations, boolean stale) {
        List<Failure> invalid = new ArrayList<>();
        for (int index = 0; index < operations.size(); index++) {
            Operation op = operations.get(index);
            if (op.key().isEmpty() && op.verb() != Verb.DELETE_TREE) {
                invalid.add(new Failure(index, "Must provide key"));
            } else if (op.verb() == null) {
                invalid.add(new Failure(index, "unknown KV operation: " + op.verbName()));
            }
        }
        return invalid.isEmpty()
                ? KeyOperations.RETRY.run(() -> attempt(operations, stale))
                : Future.succeededFuture(new Outcome(invalid, null));
    }

    private Future<Outcome> attempt(List<Operation> operations, boolean stale) {
        return read(operations, stale)
                .compose(snapshot -> evaluate(operations, snapshot, stale))
                .recover(cause -> isOutdated(cause) ? CompareAndRetry.conflict() : Future.failedFuture(cause));
    }

    /** Whether an attempt has changed nothing, and another one would see a later state. */
    private static boolean isOutdated(Throwable cause) {
        return Stream.of(EtcdError.LEASE_NOT_FOUND, EtcdError.COMPACTED, EtcdError.FUTURE_REVISION)
                .anyMatch(error -> error.matches(cause));
    }

    private Future<Snapshot> read(List<Operation> operations, boolean stale) {
        if (operations.isEmpty()) {
            return Future.succeededFuture(new Snapshot(0, Map.of()));
        }
        Map<ByteString, ByteString> values = new HashMap<>();
        operations.stream().filter(Operation::isWrite).forEach(op -> values.putIfAbsent(op.key(), op.value()));
        Function<ByteString, ByteString> value = key -> values.getOrDefault(key, ByteString.EMPTY);
        ByteString first = operations.get(0).key();
        return keys.compare(first, value.apply(first), stale, 0).compose(head -> {
            Snapshot snapshot = new Snapshot(head.revision(), values);
            snapshot.keys.put(first, head);
            List<Supplier<Future<?>>> reads = new ArrayList<>();
            operations.stream()
                    .map(Operation::key)
                    .distinct()
                    .skip(1)
                    .forEach(key -> reads.add(() -> keys.compare(key, value.apply(key), stale, snapshot.revision)
                            .map(state -> snapshot.keys.put(key, state))));
            distinct(operations, Verb.DELETE_TREE, Operation::key)
                    .forEach(prefix -> reads.add(() ->
                            keys.deletionOfAll(prefix).map(deletion -> snapshot.treeDeletions.put(prefix, deletion))));
            distinct(operations, Verb.LOCK, Operation::session)
                    .forEach(id -> reads.add(() -> sessions.find(id, false)
                            .map(found -> snapshot.sessions.compute(id, (same, none) -> found.session()))));
            if (keys.authentication().getAsBoolean() || operations.stream().anyMatch(Operation::isWrite)) {
                distinct(operations, Verb.GET_TREE, Operation::key)
                        .forEach(prefix -> reads.add(() -> requireReadable(prefix)));
            }
            Future<?> done = Future.succeededFuture();
            for (List<Supplier<Future<?>>> group : Commit.groups(reads, PARALLEL_READS)) {
                done = done.compose(
                        previous -> Future.all(group.stream().map(Supplier::get).toList()));
            }
            return done.map(snapshot);
        });
    }

    private static <T> Stream<T> distinct(List<Operation> operations, Verb verb, Function<Operation, T> field) {
        return operations.stream().filter(op -> op.verb() == verb).map(field).distinct();
    }

    /** A tree is read after the commit, when a refusal would come too late. The store checks the branch that does not run. */
    private Future<?> requireReadable(ByteString prefix) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (ByteString part : List.of(StoreKeys.value(prefix), StoreKeys.info(prefix), StoreKeys.lock(prefix))) {
            txn.addFailure(TxnParts.get(KeyRange.prefix(part).request().setSerializable(true)));
        }
        return keys.client().txn(txn.build());
    }

    private Future<Outcome> evaluate(List<Operation> operations, Snapshot snapshot, boolean stale) {
        Evaluation evaluation = new Evaluation(operations, snapshot);
        List<ByteString> unchanged = operations.stream()
                .filter(op -> op.isWrite() && !evaluation.changes(op.key()))
                .map(Operation::key)
                .distinct()
                .toList();
        return keys.requirePermission(unchanged).compose(permitted -> {
            if (!evaluation.failures().isEmpty()) {
                return Future.succeededFuture(new Outcome(evaluation.failures(), null));
            }
            TxnRequest txn = evaluation.commit();
            Future<Results.Revisions> committed = txn == null
                    ? Future.succeededFuture(new Results.Revisions(snapshot.revision, snapshot.revision, Map.of()))
                    : keys.client()
                            .txn(txn)
                            .compose(response -> CompareAndRetry.ifWritten(response.getSucceeded(), response))
                            .map(response -> revisions(txn, response));
            return committed.map(revisions ->
                    new Outcome(List.of(), new Results(keys, snapshot, revisions, stale, evaluation.results())));
        });
    }

    private static Results.Revisions revisions(TxnRequest txn, TxnResponse response) {
        Map<ByteString, Long> created = new HashMap<>();
        long revision = response.getHeader().getRevision();
        return new Results.Revisions(collect(txn, response, created) ? revision - 1 : revision, revision, created);
    }

    /** Collects the results of the reads, and returns whether the transaction has created a revision. */
    private static boolean collect(TxnRequest txn, TxnResponse response, Map<ByteString, Long> created) {
        boolean changed = false;
        for (int at = 0; at < txn.getSuccessCount(); at++) {
            RequestOp op = txn.getSuccess(at);
            ResponseOp result = response.getResponses(at);
            if (op.hasRequestTxn()) {
                changed |= collect(op.getRequestTxn(), result.getResponseTxn(), created);
            } else if (op.hasRequestRange()) {
                List<KeyValue> found = result.getResponseRange().getKvsList();
                created.put(
                        StoreKeys.strip(StoreKeys.VALUES, op.getRequestRange().getKey()),
                        found.isEmpty() ? 0 : found.get(0).getCreateRevision());
            } else {
                changed |= op.hasRequestPut() || result.getResponseDeleteRange().getDeleted() > 0;
            }
        }
        return changed;
    }
}
