package dev.rollcall.storage.lease;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.storage.row.LeaseRow;
import java.util.Arrays;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LeaseTableTest {
    private static final byte[] KEY = {1};

    private final LeaseTable table = new LeaseTable(key -> false);

    @ParameterizedTest
    @CsvSource({"20, 10", "2000, 10", "20, 140"})
    void keysMatchASortedSet(int keys, int maxLength) {
        table.grant(new LeaseRow(7, 60, 1));
        Random random = new Random(keys);
        NavigableSet<byte[]> model = new TreeSet<>(Arrays::compareUnsigned);
        for (int step = 0; step < 2_000; step++) {
            Random ofKey = new Random(random.nextInt(keys));
            byte[] key = new byte[1 + ofKey.nextInt(maxLength)];
            ofKey.nextBytes(key);
            if (model.add(key)) {
                table.attach(7, key);
            } else {
                model.remove(key);
                table.detach(7, key);
            }
            assertArrayEquals(
                    model.toArray(), Objects.requireNonNull(table.keys(7)).toArray());
        }
    }

    @Test
    void bytesFollowLeasesAndKeys() {
        table.grant(new LeaseRow(7, 60, 1));
        long leaseBytes = table.bytes();
        assertTrue(leaseBytes > 0);
        table.attach(7, KEY);
        long withKey = table.bytes();
        assertTrue(withKey > leaseBytes);
        // Attaching the same key again changes nothing.
        table.attach(7, KEY);
        assertEquals(withKey, table.bytes());
        LeaseTable replacement = new LeaseTable(key -> false);
        replacement.adopt(table);
        assertEquals(withKey, replacement.bytes());
        table.detach(7, KEY);
        table.detach(7, KEY);
        assertEquals(leaseBytes, table.bytes());
        table.remove(7);
        assertEquals(0, table.bytes());
    }
}
