package dev.rollcall.storage.apply;

import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.mvcc.KeyInterval;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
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
        /** Disjoint ranges: first key to end key, exclusive. An empty end key means unbounded. */
        final TreeMap<byte[], byte[]> deletes = new TreeMap<>(Arrays::compareUnsigned);

        void put(byte[] key) {
            checkPut(key);
            puts.add(key);
        }

        private void checkPut(byte[] key) {
            if (deleted(key) || puts.contains(key)) {
                throw EtcdError.DUPLICATE_KEY.exception();
            }
        }

        boolean deleted(byte[] key) {
            Map.Entry<byte[], byte[]> range = deletes.floorEntry(key);
            return range != null && before(key, range.getValue());
        }

        void delete(byte[] from, byte[] to) {
            checkDelete(from, to);
            addRange(from, to);
        }

        private void checkDelete(byte[] from, byte[] to) {
            byte[] put = puts.ceiling(from);
            if (put != null && before(put, to)) {
                throw EtcdError.DUPLICATE_KEY.exception();
            }
        }

        private void addRange(byte[] from, byte[] to) {
            byte[] start = from;
            byte[] end = to;
            Map.Entry<byte[], byte[]> left = deletes.floorEntry(from);
            if (left != null && !before(left.getValue(), from)) {
                start = left.getKey();
                end = later(end, left.getValue());
            }
            Map.Entry<byte[], byte[]> right = deletes.ceilingEntry(start);
            while (right != null && !before(end, right.getKey())) {
                end = later(end, right.getValue());
                deletes.remove(right.getKey());
                right = deletes.ceilingEntry(start);
            }
            deletes.put(start, end);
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
            other.deletes.forEach(this::addRange);
        }

        private static byte[] later(byte[] a, byte[] b) {
            return a.length == 0 || b.length == 0 ? new byte[0] : Arrays.compareUnsigned(a, b) < 0 ? b : a;
        }

        /** Whether {@code key} is below {@code end}. An empty {@code end} is above every key. */
        private static boolean before(byte[] key, byte[] end) {
            return end.length == 0 || (key.length > 0 && Arrays.compareUnsigned(key, end) < 0);
        }
    }

    private static TouchedKeys touchedKeys(List<RequestOp> ops) {
        TouchedKeys all = new TouchedKeys();
        for (RequestOp op : ops) {
            switch (op.getRequestCase()) {
                case REQUEST_PUT -> all.put(op.getRequestPut().getKey().toByteArray());
                case REQUEST_DELETE_RANGE -> {
                    KeyInterval range = KeyInterval.of(
                            op.getRequestDeleteRange().getKey(),
                            op.getRequestDeleteRange().getRangeEnd());
                    if (!range.isEmpty()) {
                        byte[] to = range.to();
                        all.delete(range.from(), to == null ? new byte[0] : to);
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
