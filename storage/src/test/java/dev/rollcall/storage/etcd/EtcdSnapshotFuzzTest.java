package dev.rollcall.storage.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.storage.apply.ReplicatedState;
import dev.rollcall.storage.apply.StateHash;
import dev.rollcall.storage.apply.StateImage;
import dev.rollcall.storage.apply.StateLimits;
import dev.rollcall.storage.mvcc.ValueLoader;
import dev.rollcall.storage.row.KvRow;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Changes files without a hash at random. Each is refused with a message, or gives a state on which a member can run. */
@Tag("slow")
class EtcdSnapshotFuzzTest {
    private static final long SEED = Long.getLong("test.seed", 1);
    private static final int ROUNDS = Integer.getInteger("fuzz.rounds", 1_500);
    private static final long[] NUMBERS = {
        0,
        1,
        2,
        3,
        16,
        0xff,
        0xffff,
        1 << 20,
        Integer.MAX_VALUE,
        1L << 31,
        0xffffffffL,
        1L << 42,
        Long.MAX_VALUE,
        Long.MIN_VALUE,
        -1
    };

    @TempDir
    Path temp;

    @ParameterizedTest
    @ValueSource(strings = {"3.4", "3.7", "512", "1024"})
    void changedFileIsRefusedOrUsable(String source) throws IOException {
        boolean real = source.contains(".");
        int pageBytes = real ? 4096 : Integer.parseInt(source);
        byte[] original = real ? EtcdSnapshotTest.resource(source) : deepTree(pageBytes);
        Random random = new Random(SEED * 31 + source.hashCode());
        int refused = 0;
        for (int round = 0; round < ROUNDS; round++) {
            Path path = Files.write(temp.resolve("etcd.db"), change(original, pageBytes, random));
            try {
                run(EtcdSnapshot.read(path, false, ReadProgress.NONE));
            } catch (IOException e) {
                assertTrue(String.valueOf(e.getMessage()).startsWith(path + " "), e::toString);
                refused++;
            } catch (RuntimeException | Error e) {
                throw new AssertionError("round " + round + "; repeat with -Dtest.seed=" + SEED, e);
            }
        }
        assertTrue(refused > ROUNDS / 10 && refused < ROUNDS, refused + " files were refused");
    }

    private static byte[] deepTree(int pageBytes) {
        BoltWriter file = new BoltWriter(pageBytes, ByteOrder.LITTLE_ENDIAN)
                .lease(1, 60, 0)
                .lease(2, 60, 9);
        for (int revision = 2; revision < 60; revision += 2) {
            file.put(revision, 0, "k" + revision % 7, "v".repeat(revision % 10 == 0 ? 1_500 : 3), revision % 3);
            file.put(revision, 1, "other", "", 0).delete(revision + 1, "other");
        }
        return file.set("meta", "scheduledCompactRev", BoltWriter.revision(20, 0))
                .database();
    }

    /** Prefers the headers and elements of pages, where a number is a count, an offset or a reference. */
    private static byte[] change(byte[] original, int pageBytes, Random random) {
        int pages = original.length / pageBytes;
        ByteBuffer file =
                ByteBuffer.wrap(Arrays.copyOf(original, pages * pageBytes)).order(ByteOrder.LITTLE_ENDIAN);
        for (int left = 1 + random.nextInt(3); left > 0; left--) {
            int page = random.nextInt(pages) * pageBytes;
            int at = page + random.nextInt(random.nextBoolean() ? 80 : Math.min(pageBytes, 1_500) - 8);
            long number = random.nextBoolean() ? random.nextInt(pages + 2) : NUMBERS[random.nextInt(NUMBERS.length)];
            switch (random.nextInt(6)) {
                case 0 -> file.putShort(at & ~1, (short) number);
                case 1 -> file.putInt(at & ~3, (int) number);
                case 2 -> file.putLong(at & ~7, number);
                case 3 -> file.put(page + 8, original, random.nextInt(pages) * pageBytes + 8, pageBytes - 8);
                case 4 -> file.put(at, (byte) number);
                default -> file.put(at, (byte) (file.get(at) ^ 1 << random.nextInt(8)));
            }
        }
        BoltWriter.sealMeta(file, 0);
        BoltWriter.sealMeta(file, pageBytes);
        return random.nextInt(30) == 0 ? Arrays.copyOf(file.array(), random.nextInt(file.capacity())) : file.array();
    }

    /** Starts the state machine, reads the events of every revision, and compacts. */
    private static void run(EtcdSnapshot snapshot) throws IOException {
        TreeMap<Long, KvRow> rows = new TreeMap<>();
        snapshot.forEachRow(
                row -> {
                    assertTrue(rows.isEmpty() || rows.lastKey() < row.rowId());
                    rows.put(row.rowId(), row);
                },
                ReadProgress.NONE);
        ValueLoader values = id -> Objects.requireNonNull(rows.get(id)).value();
        ReplicatedState state = ReplicatedState.recover(
                new StateImage(
                        snapshot.meta(),
                        snapshot.leases(),
                        List.of(),
                        List.of(),
                        snapshot.auth(),
                        rows.values()::forEach),
                values,
                new StateLimits(4 << 10, 64 << 10));
        for (long revision = Math.max(2, state.kv().compactRevision());
                revision <= state.kv().revision();
                revision++) {
            assertEquals(1, state.kv().feed().history(revision, revision, 1).size());
        }
        int hash = StateHash.of(state);
        state.compactStep(Integer.MAX_VALUE);
        assertEquals(hash, StateHash.of(state));
    }
}
