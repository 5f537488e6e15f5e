package dev.rollcall.storage.mvcc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the key index with a sorted map, and reads it concurrently. */
class KeyIndexTest {
    @Test
    void matchesSortedMap() {
        for (long seed = 1; seed <= 20; seed++) {
            RandomGenerator random = new SplittableRandom(seed);
            KeyIndex index = new KeyIndex();
            NavigableMap<String, Long> model = new TreeMap<>();
            int keys = 1 << random.nextInt(4, 13);
            // With the longest prefix, some keys of a page are packed and others are not.
            String prefix = "é".repeat(new int[] {0, 10, KeyPage.MAX_PACKED_BYTES / 2 - 2}[(int) seed % 3]) + "/";
            for (long step = 1; step <= 20_000; step++) {
                String key = prefix + random.nextInt(keys);
                if (random.nextInt(100) < (step / 5_000 % 2 == 0 ? 80 : 5)) {
                    IndexedKey found = index.getOrAdd(bytes(key));
                    assertEquals(model.getOrDefault(key, 0L), found.newestRow(), "seed " + seed);
                    found.setNewest(step, random.nextBoolean());
                    model.put(key, step);
                } else if (model.remove(key) != null) {
                    index.remove(bytes(key));
                } else {
                    assertNull(index.get(bytes(key)), "seed " + seed);
                }
                if (step % 200 == 0) {
                    String to = prefix + random.nextInt(keys);
                    assertKeys(key.compareTo(to) < 0 ? model.subMap(key, to) : Map.of(), index, key, to);
                    assertKeys(model.tailMap(key), index, key, "\0");
                    assertKeys(model.subMap(key, true, key, true), index, key, "");
                }
            }
            assertKeys(model, index, "", "\0");
        }
    }

    private static void assertKeys(Map<String, Long> expected, KeyIndex index, String from, String to) {
        List<Map.Entry<String, Long>> found = new ArrayList<>();
        for (IndexedKey key : index.in(KeyInterval.of(ByteString.copyFromUtf8(from), ByteString.copyFromUtf8(to)))) {
            found.add(Map.entry(new String(key.bytes(), UTF_8), key.newestRow()));
            assertEquals(key, index.ids.find(key.id()));
        }
        assertEquals(List.copyOf(expected.entrySet()), found);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, -1, 7_919})
    void fillsAndMergesPagesInAnyOrder(int stride) {
        int keys = 50_000;
        KeyIndex index = new KeyIndex();
        for (int i = 0; i < keys; i++) {
            index.getOrAdd(bytes(Math.floorMod(i * stride, keys)));
        }
        assertTrue(pages(index) < keys / (stride == 1 ? 160 : 90));
        for (int i = 0; i < keys; i++) {
            if (i % 100 != 0) {
                index.remove(bytes(Math.floorMod(i * stride, keys)));
            }
        }
        assertTrue(pages(index) < 10);
        int next = 0;
        for (IndexedKey key : index.all()) {
            assertArrayEquals(bytes(next), key.bytes());
            index.remove(key.bytes());
            next += 100;
        }
        assertEquals(keys, next);
        assertEquals(0, index.ids.unusedBytes());
    }

    /** Each new page is a copy of up to 256 keys. */
    @ParameterizedTest
    @ValueSource(ints = {8, KeyPage.MAX_PACKED_BYTES, KeyPage.MAX_PACKED_BYTES + 1, 1_000, 5_000})
    void copiesFewPagesForKeysOfAnyLength(int length) {
        for (int stride : new int[] {1, -1, 7_919}) {
            // Either all keys have this length, or every tenth.
            for (int every : new int[] {1, 10}) {
                List<byte[]> keys = new ArrayList<>();
                for (int i = 0; i < 5_000; i++) {
                    keys.add(Arrays.copyOf(bytes(Math.floorMod(i * stride, 5_000)), i % every == 0 ? length : 8));
                }
                KeyIndex index = new KeyIndex();
                long adding = copiedKeys(keys, key -> index.getOrAdd(key).page());
                long removing = copiedKeys(keys, key -> {
                    KeyPage page = Objects.requireNonNull(index.get(key)).page();
                    index.remove(key);
                    return page;
                });
                String work = adding + " and " + removing + " copies, stride " + stride + ", every " + every;
                assertTrue(adding < 10L * keys.size() && removing < 10L * keys.size(), work);
            }
        }
    }

    private static long copiedKeys(List<byte[]> keys, Function<byte[], KeyPage> change) {
        Set<KeyPage> seen = new HashSet<>();
        return keys.stream()
                .map(change)
                .mapToLong(page -> seen.add(page) ? page.size() : 0)
                .sum();
    }

    @Test
    void releasesALargeKeyAmongSmallOnesAtOnce() {
        KeyIndex index = new KeyIndex();
        for (int i = 0; i < 200; i++) {
            index.getOrAdd(bytes(i));
        }
        byte[] large = Arrays.copyOf(bytes(7), 10_000);
        KeyPage holder = index.getOrAdd(large).page();
        index.remove(large);
        assertNotSame(holder, Objects.requireNonNull(index.get(bytes(7))).page());
    }

    private static long pages(KeyIndex index) {
        return StreamSupport.stream(index.all().spliterator(), false)
                .map(IndexedKey::page)
                .distinct()
                .count();
    }

    /** While pages grow, split and merge, a reader sees each lasting key once and in order, and finds it by name and by id. */
    @Test
    void readersSeeEveryUnchangedKey() {
        KeyIndex index = new KeyIndex();
        List<byte[]> passing = new ArrayList<>();
        for (int i = 0; i < 4_000; i++) {
            if (i % 20 == 0) {
                index.getOrAdd(bytes(i)).setNewest(1, false);
            } else {
                passing.add(bytes(i));
            }
        }
        AtomicInteger rounds = new AtomicInteger();
        CompletableFuture<Void> reader = CompletableFuture.runAsync(() -> {
            for (int read = 0; read < 200 || rounds.get() < 30; read++) {
                int next = 0;
                for (IndexedKey key : index.all()) {
                    if (key.newestRow() != 0) {
                        assertArrayEquals(bytes(next), key.bytes());
                        assertEquals(
                                key.id(),
                                Objects.requireNonNull(index.get(bytes(next))).id());
                        assertArrayEquals(
                                bytes(next),
                                Objects.requireNonNull(index.ids.find(key.id())).bytes());
                        next += 20;
                    }
                }
                assertEquals(4_000, next);
            }
        });
        while (!reader.isDone()) {
            passing.forEach(index::getOrAdd);
            Collections.shuffle(passing, new Random(rounds.incrementAndGet()));
            passing.forEach(index::remove);
        }
        reader.join();
    }

    private static byte[] bytes(int number) {
        return new byte[] {(byte) (number >>> 8), (byte) number};
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }
}
