package dev.rollcall.storage.apply;

import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.mvcc.KeyInterval;
import dev.rollcall.storage.mvcc.KeyRanges;
import dev.rollcall.storage.mvcc.Reject;
import java.util.Arrays;
import java.util.List;
import java.util.TreeSet;

/**
 * Rejects transactions that could put a key twice, or put and delete it, in one revision. The two branches of a
 * transaction may name the same keys because only one of them runs. Deletes may overlap.
 *
 * <p>Stricter than etcd in two cases, in which etcd creates two events for one key in one revision: a nested
 * transaction that deletes a key put by an earlier nested transaction, and a put combined with a delete of all keys
 * from a key on ({@code range_end} is one zero byte).
 */
final class TxnOverlap {
    private TxnOverlap() {}

    static void check(TxnRequest request) {
        touchedKeys(request.getSuccessList());
        touchedKeys(request.getFailureList());
    }

    /** Keys that a list of operations may put and delete. */
    private static final class TouchedKeys {
        final TreeSet<byte[]> puts = new TreeSet<>(Arrays::compareUnsigned);
        final KeyRanges deletes = new KeyRanges(List.of());

        void put(byte[] key) {
            checkPut(key);
            puts.add(key);
        }

        private void checkPut(byte[] key) {
            Reject.when(deletes.around(key) != null || puts.contains(key), EtcdError.DUPLICATE_KEY);
        }

        void delete(KeyInterval range) {
            checkDelete(range);
            deletes.add(range);
        }

        private void checkDelete(KeyInterval range) {
            byte[] put = puts.ceiling(range.from());
            Reject.when(put != null && range.contains(put), EtcdError.DUPLICATE_KEY);
        }

        /**
         * Adds operations that run in the same revision, and checks them against these. {@code other} is not checked
         * against itself, because its puts and deletes may come from different branches.
         */
        void mergeSequential(TouchedKeys other) {
            other.puts.forEach(this::checkPut);
            other.deletes.forEach(this::checkDelete);
            mergeAlternative(other);
        }

        /** Adds operations of the alternative branch, without a check. */
        void mergeAlternative(TouchedKeys other) {
            puts.addAll(other.puts);
            other.deletes.forEach(deletes::add);
        }
    }

    private static TouchedKeys touchedKeys(List<RequestOp> ops) {
        TouchedKeys all = new TouchedKeys();
        for (RequestOp op : ops) {
            switch (op.getRequestCase()) {
                case REQUEST_PUT -> all.put(op.getRequestPut().getKey().toByteArray());
                case REQUEST_DELETE_RANGE -> {
                    KeyInterval range = KvCommands.range(op.getRequestDeleteRange());
                    if (!range.isEmpty()) {
                        all.delete(range);
                    }
                }
                case REQUEST_TXN -> {
                    TouchedKeys either = touchedKeys(op.getRequestTxn().getSuccessList());
                    either.mergeAlternative(touchedKeys(op.getRequestTxn().getFailureList()));
                    all.mergeSequential(either);
                }
                default -> {
                    // Ranges change nothing.
                }
            }
        }
        return all;
    }
}
