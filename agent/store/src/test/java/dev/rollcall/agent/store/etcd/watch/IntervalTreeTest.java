package dev.rollcall.agent.store.etcd.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.rollcall.storage.mvcc.KeyInterval;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class IntervalTreeTest {
    private static final int STEPS = 4_000;

    private record Item(KeyInterval range, int element) {}

    /**
     * Compares the tree with a list. Short keys from a small alphabet, with 0 and 0xff, give ranges that touch, nest,
     * repeat and share ends.
     */
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    void findsSameElementsAsLinearSearch(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        IntervalTree<Integer> tree = new IntervalTree<>();
        List<Item> model = new ArrayList<>();
        int share = random.nextInt(40, 80);
        for (int step = 0; step < STEPS; step++) {
            if (model.isEmpty() || random.nextInt(100) < share) {
                add(random, tree, model, step);
            } else {
                Item removed = model.remove(random.nextInt(model.size()));
                assertTrue(tree.remove(removed.range, removed.element), "seed " + seed + " step " + step);
            }
            assertEquals(model.size(), tree.all().size());
            if (step % 7 == 0) {
                compare(tree, model, key(random), "seed " + seed + " step " + step);
            }
        }
        assertEquals(new HashSet<>(model.stream().map(Item::element).toList()), new HashSet<>(tree.all()));
        for (Item item : model) {
            assertTrue(tree.remove(item.range, item.element));
        }
        assertEquals(0, tree.height());
        assertTrue(tree.all().isEmpty());
    }

    private static void add(SplittableRandom random, IntervalTree<Integer> tree, List<Item> model, int step) {
        KeyInterval range = model.isEmpty() || random.nextInt(4) > 0
                ? range(random)
                : model.get(random.nextInt(model.size())).range; // several elements with the same range
        model.add(new Item(range, step));
        assertTrue(tree.add(range, step));
    }

    private static void compare(IntervalTree<Integer> tree, List<Item> model, byte[] key, String message) {
        Set<Integer> expected = new HashSet<>();
        for (Item item : model) {
            if (item.range.contains(key)) {
                expected.add(item.element);
            }
        }
        List<Integer> found = new ArrayList<>();
        tree.forEachContaining(key, found::add);
        assertEquals(expected, new HashSet<>(found), message);
        assertEquals(expected.size(), found.size(), "found twice: " + message);
    }

    @Test
    void staysBalancedInAnyInsertionOrder() {
        IntervalTree<Integer> rising = new IntervalTree<>();
        IntervalTree<Integer> falling = new IntervalTree<>();
        int ranges = 10_000;
        for (int i = 0; i < ranges; i++) {
            rising.add(prefix(i), i);
            falling.add(prefix(ranges - i), i);
        }
        int maxHeight = (int) Math.ceil(1.45 * Math.log(ranges + 2) / Math.log(2));
        assertTrue(rising.height() <= maxHeight, "height " + rising.height());
        assertTrue(falling.height() <= maxHeight, "height " + falling.height());
        for (int i = 0; i < ranges; i++) {
            if (i % 10 != 0) {
                assertTrue(rising.remove(prefix(i), i));
            }
        }
        int maxHeightAfterRemoval = (int) Math.ceil(1.45 * Math.log(ranges / 10 + 2) / Math.log(2));
        assertTrue(rising.height() <= maxHeightAfterRemoval, "height " + rising.height());
    }

    @Test
    void storesElementOncePerRange() {
        IntervalTree<String> tree = new IntervalTree<>();
        assertTrue(tree.add(prefix(1), "a"));
        assertEquals(false, tree.add(prefix(1), "a"));
        assertEquals(1, tree.all().size());
        assertEquals(false, tree.remove(prefix(2), "a"));
        assertTrue(tree.remove(prefix(1), "a"));
        assertEquals(false, tree.remove(prefix(1), "a"));
        assertEquals(0, tree.all().size());
    }

    private static KeyInterval prefix(int i) {
        String from = "p%06d".formatted(i);
        return KeyInterval.of(ByteString.copyFromUtf8(from), ByteString.copyFromUtf8(from + "~"));
    }

    private static KeyInterval range(SplittableRandom random) {
        byte[] to = random.nextInt(8) == 0 ? new byte[1] : key(random);
        return KeyInterval.of(ByteString.copyFrom(key(random)), ByteString.copyFrom(to));
    }

    private static byte[] key(SplittableRandom random) {
        byte[] letters = {0, 1, 'a', 'b', (byte) 0x80, (byte) 0xff};
        byte[] key = new byte[random.nextInt(1, 4)];
        for (int i = 0; i < key.length; i++) {
            key[i] = letters[random.nextInt(letters.length)];
        }
        return key;
    }
}
