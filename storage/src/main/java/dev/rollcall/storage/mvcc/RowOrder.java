package dev.rollcall.storage.mvcc;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.function.LongFunction;

/** Sorts row ids without an object for each. Rows of equal rank keep their order. */
final class RowOrder {
    /** Half of the memory for each key in a sort by value, because {@link ResponseSizeCheck} counts twice. */
    static final int VALUE_KEY_BYTES = 18;

    private record Group(int from, int to) {}

    private RowOrder() {}

    /**
     * Sorts the rows from an index on by their ranks.
     *
     * @param ranks one for each of these rows; overwritten
     * @return the ranks in ascending order
     */
    static long[] sort(long[] rows, int from, long[] ranks) {
        long[] sorted = ranks.clone();
        Arrays.sort(sorted);
        // The place of a rank and the index of its row fit into one number. Equal ranks find the same place.
        Arrays.setAll(ranks, i -> ((long) Arrays.binarySearch(sorted, ranks[i]) << Integer.SIZE) | i);
        Arrays.sort(ranks);
        Arrays.setAll(ranks, i -> rows[from + (int) ranks[i]]);
        System.arraycopy(ranks, 0, rows, from, ranks.length);
        return sorted;
    }

    /**
     * Sorts rows by value, with two values in memory at a time.
     *
     * <p>One pass compares each value of a group with one of them, the pivot. The position of the first difference and the
     * four bytes from there give a rank. Values of equal rank form a group for another pass, so long common prefixes cost no
     * extra passes.
     */
    static void sortByValue(long[] rows, LongFunction<byte[]> values, boolean descending) {
        Deque<Group> groups = new ArrayDeque<>();
        if (rows.length > 1) {
            groups.push(new Group(0, rows.length));
        }
        while (!groups.isEmpty()) {
            Group group = groups.pop();
            byte[] pivot = values.apply(rows[(group.from + group.to) >>> 1]);
            long[] ranks = new long[group.to - group.from];
            Arrays.setAll(ranks, i -> rank(values.apply(rows[group.from + i]), pivot) * (descending ? -1 : 1));
            long[] sorted = sort(rows, group.from, ranks);
            int first = 0;
            for (int i = 0; i < sorted.length; i++) {
                if (i + 1 == sorted.length || sorted[i + 1] != sorted[i]) {
                    if (i > first && sorted[i] != 0) {
                        groups.push(new Group(group.from + first, group.from + i + 1));
                    }
                    first = i + 1;
                }
            }
        }
    }

    /** 0 for a value that equals the pivot. The earlier a value differs from it, the further its rank is from 0. */
    private static long rank(byte[] value, byte[] pivot) {
        int at = Arrays.mismatch(value, pivot);
        if (at < 0) {
            return 0;
        }
        boolean less = Arrays.compareUnsigned(value, at, value.length, pivot, at, pivot.length) < 0;
        long rank = less ? at - Integer.MAX_VALUE : Integer.MAX_VALUE - at;
        for (int i = at; i < at + Integer.BYTES; i++) {
            rank = (rank << Byte.SIZE) | (i < value.length ? Byte.toUnsignedInt(value[i]) : 0);
        }
        return rank;
    }
}
