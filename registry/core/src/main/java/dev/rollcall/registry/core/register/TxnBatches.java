package dev.rollcall.registry.core.register;

import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Compare;
import dev.rollcall.registry.core.store.KeyValue.Delete;
import dev.rollcall.registry.core.store.KeyValue.Get;
import dev.rollcall.registry.core.store.KeyValue.Op;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.store.KeyValue.Put;
import dev.rollcall.registry.core.store.KeyValue.TxnResult;
import dev.rollcall.registry.core.store.KeyValueException;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * Joins the transactions that the instances of an agent request together, so that their start takes one read and one write. If the
 * store refuses a joint transaction, or one of its conditions is false, each is sent alone and gets its own result. Confined to its loop.
 */
final class TxnBatches {
    /** With up to four keys each, these stay within the 128 operations that a store permits by default. */
    private static final int MAX_TXNS = 32;

    private static final int MAX_CHARS = 128 << 10;

    private final EventLoop loop;
    private final KeyValue store;
    private final Batch reads = new Batch();
    private final Batch writes = new Batch();

    private record Txn(
            List<Compare> compares,
            List<Op> success,
            List<Op> failure,
            BooleanSupplier isWanted,
            Promise<TxnResult> result) {}

    /** A transaction was no longer wanted when its turn came, and has had no effect. */
    static final class WithdrawnException extends RuntimeException {
        WithdrawnException() {
            super("the instance has changed before its write was sent", null, false, false);
        }
    }

    TxnBatches(EventLoop loop, KeyValue store) {
        this.loop = loop;
        this.store = store;
    }

    Future<TxnResult> read(List<String> keys) {
        List<Op> gets = keys.stream().<Op>map(Get::new).toList();
        return reads.add(new Txn(List.of(), gets, List.of(), () -> true, Promise.promise()));
    }

    /**
     * See {@link KeyValue#txn}. Completes on the loop, and has a time limit.
     *
     * @param isWanted is asked before each attempt. Otherwise the result is a {@link WithdrawnException}
     */
    Future<TxnResult> txn(List<Compare> compares, List<Op> success, List<Op> failure, BooleanSupplier isWanted) {
        Txn txn = new Txn(compares, success, failure, isWanted, Promise.promise());
        // Other agents tell a deleted record from a lost one only if it has a revision of its own.
        if (success.stream()
                .anyMatch(op -> op instanceof Delete gone && gone.key().startsWith(InstanceRecord.INSTANCES))) {
            sendAlone(txn);
            return txn.result().future();
        }
        return writes.add(txn);
    }

    /** Fails the others. */
    private static List<Txn> wanted(List<Txn> txns) {
        List<Txn> wanted = new ArrayList<>();
        for (Txn txn : txns) {
            if (txn.isWanted().getAsBoolean()) {
                wanted.add(txn);
            } else {
                txn.result().fail(new WithdrawnException());
            }
        }
        return wanted;
    }

    private void sendAlone(Txn txn) {
        send(txn.compares(), txn.success(), txn.failure()).onComplete(txn.result());
    }

    private Future<TxnResult> send(List<Compare> compares, List<Op> success, List<Op> failure) {
        return store.pacing().timed(loop, store.txn(compares, success, failure));
    }

    private void sendTogether(List<Txn> txns) {
        send(all(txns, Txn::compares), all(txns, Txn::success), List.of()).onComplete((joint, cause) -> {
            if (cause != null && KeyValueException.isOutage(cause)) {
                txns.forEach(txn -> txn.result().fail(cause));
            } else if (cause != null || !joint.succeeded()) {
                wanted(txns).forEach(this::sendAlone);
            } else {
                txns.forEach(txn -> txn.result().complete(new TxnResult(true, joint.revision(), foundBy(txn, joint))));
            }
        });
    }

    private static <T> List<T> all(List<Txn> txns, Function<Txn, List<T>> part) {
        return txns.stream().flatMap(txn -> part.apply(txn).stream()).toList();
    }

    private static List<Pair> foundBy(Txn txn, TxnResult joint) {
        return joint.found().stream()
                .filter(pair -> txn.success().contains(new Get(pair.key())))
                .toList();
    }

    /** The transactions of one kind that wait for the end of the loop's current tasks. */
    private final class Batch {
        private final List<Txn> waiting = new ArrayList<>();
        private long chars;

        Future<TxnResult> add(Txn txn) {
            long size = txn.success().stream()
                    .mapToLong(op -> op instanceof Put put ? put.value().length() : 0)
                    .sum();
            if (waiting.size() == MAX_TXNS || chars + size > MAX_CHARS) {
                flush();
            }
            if (waiting.isEmpty()) {
                loop.run(this::flush);
            }
            waiting.add(txn);
            chars += size;
            return txn.result().future();
        }

        private void flush() {
            List<Txn> due = List.copyOf(waiting);
            waiting.clear();
            chars = 0;
            List<Txn> txns = wanted(due);
            if (txns.size() > 1) {
                sendTogether(txns);
            } else {
                txns.forEach(TxnBatches.this::sendAlone);
            }
        }
    }
}
