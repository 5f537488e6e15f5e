package dev.rollcall.storage.sqlite;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

/** The ballast, and writes to a full disk. A limit on the number of pages simulates the full disk. */
class DiskSpaceTest {
    @TempDir
    Path path;

    @SuppressWarnings("NullAway.Init")
    private DiskException full;

    @BeforeEach
    void error() {
        full = (DiskException) DiskException.of(
                path.resolve("log.db"), "writing", new SQLiteException("full", SQLiteErrorCode.SQLITE_FULL));
    }

    @Test
    void smallHeapLimitsWhatWaitsForTheStateFile() throws Exception {
        DiskSpace space = DiskSpace.of(path);
        space.limitPending(4_096);
        assertEquals(4_096, space.pendingBytes(StateQueue.BYTES_MAX));
    }

    @Test
    void deletesAndRestoresBallast() throws Exception {
        DiskSpace space = DiskSpace.of(path);
        assertFalse(space.isShort());
        assertFalse(space.hasBallast());
        space.restore();
        assertTrue(space.hasBallast());
        assertEquals(space.ballastBytes(), Files.size(path.resolve(DiskSpace.BALLAST)));

        assertTrue(space.onDiskFull(full));
        assertFalse(space.onDiskFull(full));
        assertTrue(space.isShort());
        assertFalse(Files.exists(path.resolve(DiskSpace.BALLAST)));
        space.restore();
        assertFalse(space.hasBallast());

        space.check();
        assertFalse(space.isShort());
        space.restore();
        assertTrue(DiskSpace.of(path).hasBallast());
    }

    /** Written bytes trigger a check in addition to the periodic one. */
    @Test
    void checksSpaceAfterManyWrittenBytes() throws Exception {
        DiskSpace space = DiskSpace.of(path);
        List<String> shortages = new ArrayList<>();
        space.onShort(() -> shortages.add("short"));
        space.onDiskFull(full);
        assertEquals(List.of("short"), shortages);
        space.written(space.ballastBytes() / 16);
        assertTrue(space.isShort());
        space.written(space.ballastBytes() / 16);
        assertFalse(space.isShort());
    }

    /** A smaller copy that replaces a file frees space on a full disk. */
    @Test
    void smallerCopyMayUseRemainingSpace() throws Exception {
        DiskSpace space = DiskSpace.of(path);
        long copy = space.usableBytes() - space.ballastBytes();
        StateFile.Size shrinks = new StateFile.Size(2 * copy, copy);
        assertFalse(space.hasSpaceToReplace(shrinks));
        space.onDiskFull(full);
        assertTrue(space.hasSpaceToReplace(shrinks));
        assertFalse(space.hasSpaceToReplace(new StateFile.Size(copy, copy)));
        assertFalse(space.hasSpaceToReplace(new StateFile.Size(2 * copy, space.usableBytes())));
        assertTrue(space.hasSpaceToReplace(new StateFile.Size(2, 1)));
    }

    @Test
    void deletesIncompleteBallast() throws Exception {
        Files.write(path.resolve(DiskSpace.BALLAST), new byte[1000]);
        assertFalse(DiskSpace.of(path).hasBallast());
        assertFalse(Files.exists(path.resolve(DiskSpace.BALLAST)));
    }

    @Test
    void rollsBackAndRetriesOnFullDisk() throws Exception {
        DiskFullRetry wait = new DiskFullRetry(DiskSpace.of(path), () -> false);
        int[] attempts = new int[2];
        assertTrue(wait.retryWhileFull(
                () -> {
                    if (++attempts[0] < 3) {
                        throw full;
                    }
                },
                () -> attempts[1]++));
        assertEquals(3, attempts[0]);
        assertEquals(2, attempts[1]);
    }

    @Test
    void closedWriterStopsRetrying() throws Exception {
        DiskFullRetry wait = new DiskFullRetry(DiskSpace.of(path), () -> true);
        assertFalse(wait.retryWhileFull(
                () -> {
                    throw full;
                },
                () -> {}));
    }

    @Test
    void doesNotRetryOtherErrors() throws Exception {
        DiskFullRetry wait = new DiskFullRetry(DiskSpace.of(path), () -> false);
        RuntimeException failed = DiskException.of(
                path.resolve("log.db"), "writing", new SQLiteException("bad", SQLiteErrorCode.SQLITE_IOERR_FSYNC));
        assertThrows(
                DiskException.class,
                () -> wait.retryWhileFull(
                        () -> {
                            throw failed;
                        },
                        () -> {
                            throw new AssertionError("undone");
                        }));
    }

    @Test
    void fileIsUsableAfterFullDisk() throws SQLException {
        FileFormat format = new FileFormat(1, 1, 4096, 64, List.of("CREATE TABLE t(id INTEGER, data BLOB)"));
        try (SqliteFile file = SqliteFile.openOrCreate(path.resolve("t.db"), format)) {
            file.execute("INSERT INTO t VALUES(1, zeroblob(100))");
            file.commit();
            file.execute("PRAGMA max_page_count=10");
            SQLException error =
                    assertThrows(SQLException.class, () -> file.execute("INSERT INTO t VALUES(2, zeroblob(1000000))"));
            assertTrue(file.failed("writing", error) instanceof DiskException disk && disk.full(), error.toString());
            file.rollback();
            file.execute("INSERT INTO t VALUES(3, zeroblob(100))");
            file.commit();
            assertEquals(4, file.number("SELECT sum(id) FROM t"));
            file.commit();
        }
    }
}
