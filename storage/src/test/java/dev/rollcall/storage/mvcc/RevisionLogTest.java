package dev.rollcall.storage.mvcc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.storage.row.KvRow;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the revisions of many pages with sorted maps, while keys are written and compacted. */
class RevisionLogTest {
    @ParameterizedTest
    @ValueSource(ints = {1, 30, 5_000})
    void matchesSortedMaps(int keys) {
        SplittableRandom random = new SplittableRandom(keys);
        KvStore store = new KvStore(row -> null, 0, 0);
        KvContent content = store.current();
        NavigableMap<Long, KvRow> rows = new TreeMap<>();
        Map<Integer, NavigableMap<Long, KvRow>> byKey = new HashMap<>();
        Compactor compactor = new Compactor(store, new RowChangeListener() {
            @Override
            public void added(KvRow row) {}

            @Override
            public void dropped(long rowId) {
                assertNotNull(rows.remove(rowId));
            }
        });
        for (long revision = 2; revision < 30_000; revision++) {
            int number = random.nextInt(keys);
            boolean put = random.nextInt(4) > 0;
            long lease = revision % 4_000 < 2_000 ? 0 : random.nextLong() >> random.nextInt(64);
            KvRow row = new KvRow(
                    revision,
                    random.nextInt(2),
                    key(number),
                    random.nextLong(revision),
                    put ? revision : 0,
                    lease,
                    !put,
                    new byte[put ? number % 7 : 0]);
            IndexedKey written = content.index.getOrAdd(row.key());
            content.append(written, content.log.find(written.newestRow()), row);
            content.setRevision(revision);
            rows.put(row.rowId(), row);
            byKey.computeIfAbsent(number, first -> new TreeMap<>()).put(revision, row);
            if (revision % 5_000 == 0) {
                compactor.schedule(revision - random.nextInt(3) * 1_500L);
            }
            if (revision % 200 == 0) {
                compactor.step(1);
                long endRow = RevisionLog.firstRow(random.nextLong(revision));
                assertEquals(
                        rows.headMap(endRow).values().stream()
                                .mapToInt(one -> (int) one.crc())
                                .sum(),
                        content.log.checksum(endRow));
            }

            long read = random.nextLong(content.compactRevision(), revision + 1);
            Map.Entry<Long, KvRow> expected =
                    Objects.requireNonNull(byKey.get(number)).floorEntry(read);
            Revision found = content.log.liveBefore(
                    Objects.requireNonNull(content.index.get(row.key())), RevisionLog.firstRow(read + 1));
            assertEquals(
                    expected == null || expected.getValue().tombstone() ? 0 : expected.getKey(),
                    found == null ? 0 : found.main());
        }
        assertTrue(rows.size() < 15_000);
        List<Long> checksums = new ArrayList<>();
        for (Revision row = content.log.ceiling(0); row != null; row = content.log.after(row)) {
            checksums.add(row.row(Objects.requireNonNull(content.keyOf(row)).bytes(), new byte[row.valueBytes()])
                    .computedCrc());
        }
        assertEquals(rows.values().stream().map(KvRow::crc).toList(), checksums);
    }

    private static byte[] key(int number) {
        return ("key" + number).getBytes(StandardCharsets.UTF_8);
    }
}
