package dev.rollcall.storage.auth;

import com.google.protobuf.ByteString;
import dev.rollcall.storage.api.Permission;
import dev.rollcall.storage.mvcc.KeyInterval;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The union of key ranges. Immutable. */
final class KeyRanges {
    private static final byte[] FIRST_KEY = {};

    /** Disjoint ranges by their start. Adjacent ranges are merged. */
    private final TreeMap<byte[], KeyInterval> merged = new TreeMap<>(Arrays::compareUnsigned);

    KeyRanges(List<KeyInterval> ranges) {
        List<KeyInterval> sorted = new ArrayList<>(ranges);
        sorted.sort(Comparator.comparing(KeyInterval::from, Arrays::compareUnsigned));
        for (KeyInterval range : sorted) {
            Map.Entry<byte[], KeyInterval> last = merged.lastEntry();
            if (last == null || isBefore(last.getValue(), range)) {
                merged.put(range.from(), range);
            } else if (compareEnds(range.to(), last.getValue().to()) > 0) {
                merged.put(last.getKey(), last.getValue().until(range.to()));
            }
        }
    }

    /** Whether there are keys between the ranges that belong to neither. */
    private static boolean isBefore(KeyInterval range, KeyInterval next) {
        byte[] end = range.to();
        return end != null && Arrays.compareUnsigned(end, next.from()) < 0;
    }

    private static int compareEnds(byte @Nullable [] one, byte @Nullable [] other) {
        if (one == null || other == null) {
            return one == other ? 0 : one == null ? 1 : -1;
        }
        return Arrays.compareUnsigned(one, other);
    }

    /** Whether every key of the range is covered. As in etcd, a reversed range has to lie between the ends of one that is covered. */
    boolean covers(KeyInterval range) {
        Map.Entry<byte[], KeyInterval> candidate = merged.floorEntry(range.from());
        return candidate != null
                && candidate.getValue().contains(range.from())
                && compareEnds(range.to(), candidate.getKey()) > 0
                && compareEnds(range.to(), candidate.getValue().to()) <= 0;
    }

    /** Returns the covered parts of a range that has an end. */
    List<Permission> within(KeyInterval bounds, Permission.Type type) {
        List<Permission> parts = new ArrayList<>();
        for (KeyInterval range : merged.values()) {
            byte[] from = Arrays.compareUnsigned(range.from(), bounds.from()) > 0 ? range.from() : bounds.from();
            byte[] to = compareEnds(range.to(), bounds.to()) < 0 ? range.to() : bounds.to();
            if (to != null && Arrays.compareUnsigned(from, to) < 0) {
                parts.add(Permission.newBuilder()
                        .setPermType(type)
                        .setKey(ByteString.copyFrom(from))
                        .setRangeEnd(ByteString.copyFrom(to))
                        .build());
            }
        }
        return parts;
    }

    /** Whether all keys are covered. Takes a step for each range that contains some of them, not for each key. */
    boolean covers(NavigableSet<byte[]> keys) {
        byte[] key = keys.ceiling(FIRST_KEY);
        while (key != null) {
            Map.Entry<byte[], KeyInterval> candidate = merged.floorEntry(key);
            if (candidate == null || !candidate.getValue().contains(key)) {
                return false;
            }
            byte[] end = candidate.getValue().to();
            key = end == null ? null : keys.ceiling(end);
        }
        return true;
    }
}
