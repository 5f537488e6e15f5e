package dev.rollcall.storage.mvcc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

/** Compares the key index with a sorted map, and reads it concurrently. */
class KeyIndexTest {
    @Test
    void matchesSortedMap() {
        for (long seed = 1; seed <= 20; seed++) {
            RandomGenerator random = new SplittableRandom(seed);
            KeyIndex index = new KeyIndex();
            NavigableMap<byte[], KeyHistory> model = new TreeMap<>(Arrays::compareUnsigned);
            int keys = 1 << random.nextInt(4, 13);
            for (int step = 0; step < 20_000; step++) {
                byte[] key = key(random, keys);
                if (random.nextInt(100) < (step / 4_000 % 2 == 0 ? 70 : 40)) {
                    KeyHistory history = index.getOrAdd(key);
                    KeyHistory before = model.putIfAbsent(key, history);
                    assertSame(before == null ? history : before, history, "seed " + seed);
                } else {
                    KeyHistory removed = model.remove(key);
                    assertSame(removed, index.get(key), "seed " + seed);
                    if (removed != null) {
                        index.remove(removed);
                    }
                }
                if (step % 100 == 0) {
                    compare(random, index, model, keys);
                }
            }
            assertEquals(List.copyOf(model.values()), list(index.all()), "seed " + seed);
        }
    }

    private static void compare(
            RandomGenerator random, KeyIndex index, NavigableMap<byte[], KeyHistory> model, int keys) {
        byte[] from = key(random, keys);
        byte[] to = key(random, keys);
        List<KeyHistory> expected = Arrays.compareUnsigned(from, to) >= 0
                ? List.of()
                : List.copyOf(model.subMap(from, true, to, false).values());
        assertEquals(expected, list(index.in(range(from, to))));
        assertEquals(List.copyOf(model.tailMap(from, true).values()), list(index.in(range(from, new byte[] {0}))));
        KeyHistory only = model.get(from);
        assertEquals(only == null ? List.of() : List.of(only), list(index.in(range(from, new byte[0]))));
    }

    /** Keys added in ascending order leave full blocks. */
    @Test
    void findsKeysAddedInOrder() {
        KeyIndex index = new KeyIndex();
        for (int i = 0; i < 100_000; i++) {
            index.getOrAdd(String.format("%08d", i).getBytes(UTF_8));
        }
        int next = 0;
        for (KeyHistory history : index.all()) {
            assertEquals(next++, Integer.parseInt(new String(history.key, UTF_8)));
            assertSame(history, index.get(history.key));
        }
        assertEquals(100_000, next);
        assertNull(index.get(new byte[] {1}));
    }

    /** More colliding keys than a lookup probes: the others are found in the sorted index. */
    @Test
    void findsCollidingKeys() {
        KeyIndex index = new KeyIndex();
        List<byte[]> colliding = new ArrayList<>();
        for (long i = 0; colliding.size() < 3 * KeyHashTable.PROBES; i++) {
            byte[] key = Long.toString(i).getBytes(UTF_8);
            if ((KeyHashTable.hash(key) & 0xFFF) == 7) {
                colliding.add(key);
            }
        }
        for (byte[] key : colliding) {
            index.getOrAdd(key);
        }
        for (byte[] key : colliding) {
            KeyHistory history = index.get(key);
            assertTrue(history != null && Arrays.equals(history.key, key));
        }
        for (byte[] key : colliding) {
            index.remove(index.getOrAdd(key));
            assertNull(index.get(key));
        }
    }

    /**
     * While other keys are added and removed, readers see all permanent keys exactly once, in order, and find them by
     * name.
     */
    @Test
    void readersSeeEveryUnchangedKey() throws Exception {
        KeyIndex index = new KeyIndex();
        List<byte[]> permanent = new ArrayList<>();
        for (int i = 0; i < 2_000; i += 2) {
            permanent.add(bytes(i));
            index.getOrAdd(bytes(i));
        }
        AtomicReference<Throwable> failure = new AtomicReference<>();
        CountDownLatch rounds = new CountDownLatch(200);
        Thread reader = new Thread(() -> {
            try {
                while (rounds.getCount() > 0) {
                    Iterator<byte[]> expected = permanent.iterator();
                    byte[] last = new byte[0];
                    byte[] wanted = expected.next();
                    for (KeyHistory history : index.all()) {
                        assertTrue(Arrays.compareUnsigned(last, history.key) < 0, "out of order");
                        last = history.key;
                        if (Arrays.equals(wanted, last)) {
                            wanted = expected.hasNext() ? expected.next() : new byte[0];
                        }
                    }
                    assertEquals(0, wanted.length, "a permanent key is missing from the iteration");
                    for (byte[] key : permanent) {
                        assertTrue(index.get(key) != null, "a permanent key was not found");
                    }
                    rounds.countDown();
                }
            } catch (Throwable e) {
                failure.set(e);
            }
        });
        reader.start();
        SplittableRandom random = new SplittableRandom(11);
        while (rounds.getCount() > 0 && failure.get() == null) {
            byte[] key = bytes(random.nextInt(1_000) * 2 + 1);
            KeyHistory existing = index.get(key);
            if (existing == null) {
                index.getOrAdd(key);
            } else {
                index.remove(existing);
            }
        }
        reader.join();
        assertNull(failure.get());
    }

    private static byte[] bytes(int number) {
        return new byte[] {(byte) (number >>> 8), (byte) number};
    }

    private static byte[] key(RandomGenerator random, int keys) {
        return Integer.toString(random.nextInt(keys)).getBytes(UTF_8);
    }

    private static KeyInterval range(byte[] from, byte[] to) {
        return KeyInterval.of(ByteString.copyFrom(from), ByteString.copyFrom(to));
    }

    private static List<KeyHistory> list(Iterable<KeyHistory> histories) {
        List<KeyHistory> all = new ArrayList<>();
        histories.forEach(all::add);
        return all;
    }
}
