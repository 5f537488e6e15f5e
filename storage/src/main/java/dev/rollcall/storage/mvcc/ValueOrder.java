package dev.rollcall.storage.mvcc;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;

/**
 * Sorts revisions by value, with two values in memory at a time. Equal values keep their order.
 *
 * <p>One pass compares each value of a group with one of them, the pivot. The position of the first difference and the
 * four bytes from there give a rank. Values of equal rank form a group for another pass, so long common prefixes cost no
 * extra passes.
 */
final class ValueOrder {
    /** Half of the memory for each key, because {@link ResponseSizeCheck} counts twice. */
    static final int KEY_BYTES = 18;

    private record Ranked(Revision revision, long rank) {}

    private ValueOrder() {}

    /** Sorts revisions that are pinned. Blocks on disk reads. */
    static void sort(List<Revision> revisions, ValueCache values, boolean descending) {
        Comparator<Ranked> ascending = Comparator.comparingLong(Ranked::rank);
        Deque<List<Revision>> groups = new ArrayDeque<>();
        if (revisions.size() > 1) {
            groups.push(revisions);
        }
        while (!groups.isEmpty()) {
            List<Revision> group = groups.pop();
            byte[] pivot = values.getPinned(group.get(group.size() / 2), false);
            List<Ranked> ranked = new ArrayList<>(group.size());
            group.forEach(revision -> ranked.add(new Ranked(revision, rank(values.getPinned(revision, false), pivot))));
            ranked.sort(descending ? ascending.reversed() : ascending);
            int first = 0;
            for (int i = 0; i < ranked.size(); i++) {
                long rank = ranked.get(i).rank();
                group.set(i, ranked.get(i).revision());
                if (i + 1 == ranked.size() || ranked.get(i + 1).rank() != rank) {
                    if (i > first && rank != 0) {
                        groups.push(group.subList(first, i + 1));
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
