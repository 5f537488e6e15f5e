package dev.rollcall.storage.mvcc;

import com.google.protobuf.ByteString;
import dev.rollcall.storage.api.Permission;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The union of key ranges. Any thread may read it after the last {@link #add}. */
public final class KeyRanges {
    private static final byte[] FIRST_KEY = {};

    /** Disjoint ranges by their start. Adjacent ranges are merged. */
    private final TreeMap<byte[], KeyInterval> merged = new TreeMap<>(Arrays::compareUnsigned);

    public KeyRanges(List<KeyInterval> ranges) {
        ranges.stream()
                .sorted(Comparator.comparing(KeyInterval::from, Arrays::compareUnsigned))
                .forEach(this::add);
    }

    public void add(KeyInterval range) {
        Map.Entry<byte[], KeyInterval> left = merged.floorEntry(range.from());
        boolean apart = left == null || isBefore(left.getValue(), range);
        KeyInterval joined = apart ? range : left.getValue().extendedBy(range);
        Map.Entry<byte[], KeyInterval> right;
        while ((right = merged.higherEntry(joined.from())) != null && !isBefore(joined, right.getValue())) {
            joined = joined.extendedBy(right.getValue());
            merged.remove(right.getKey());
        }
        merged.put(joined.from(), joined);
    }

    public void forEach(Consumer<KeyInterval> action) {
        merged.values().forEach(action);
    }

    /** The range that contains a key, or null. */
    public @Nullable KeyInterval around(byte[] key) {
        Map.Entry<byte[], KeyInterval> left = merged.floorEntry(key);
        return left != null && left.getValue().contains(key) ? left.getValue() : null;
    }

    /** Whether there are keys between the ranges that belong to neither. */
    private static boolean isBefore(KeyInterval range, KeyInterval next) {
        return KeyInterval.compareEnds(range.to(), next.from()) < 0;
    }

    /** Whether every key of the range is covered. As in etcd, a reversed range has to lie between the ends of one that is covered. */
    public boolean covers(KeyInterval range) {
        KeyInterval covered = around(range.from());
        return covered != null
                && KeyInterval.compareEnds(range.to(), covered.from()) > 0
                && KeyInterval.compareEnds(range.to(), covered.to()) <= 0;
    }

    /** Returns the covered parts of a range that has an end. */
    public List<Permission> within(KeyInterval bounds, Permission.Type type) {
        List<Permission> parts = new ArrayList<>();
        for (KeyInterval range : merged.values()) {
            byte[] from = Arrays.compareUnsigned(range.from(), bounds.from()) > 0 ? range.from() : bounds.from();
            byte[] to = KeyInterval.compareEnds(range.to(), bounds.to()) < 0 ? range.to() : bounds.to();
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
    public boolean covers(NavigableSet<byte[]> keys) {
        byte[] key = keys.ceiling(FIRST_KEY);
        while (key != null) {
            KeyInterval covered = around(key);
            if (covered == null) {
                return false;
            }
            byte[] end = covered.to();
            key = end == null ? null : keys.ceiling(end);
        }
        return true;
    }
}
