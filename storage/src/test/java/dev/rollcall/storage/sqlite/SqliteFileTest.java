package dev.rollcall.storage.sqlite;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.ResultSet;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SqliteFileTest {
    @TempDir
    Path path;

    @Test
    void appliesPragmasOfEachFormat() throws SQLException {
        try (SqliteFile log = SqliteFile.openOrCreate(path.resolve("log.db"), LogFile.FORMAT);
                SqliteFile state = SqliteFile.openOrCreate(path.resolve("state-1.db"), StateFile.FORMAT);
                SqliteFile maintenance = SqliteFile.openForMaintenance(path.resolve("log.db"), LogFile.FORMAT)) {
            assertEquals(8192, log.number("PRAGMA page_size"));
            assertEquals(4096, state.number("PRAGMA page_size"));
            long heapBytes = Runtime.getRuntime().maxMemory();
            assertEquals(-LogFile.FORMAT.cacheKib(heapBytes), log.number("PRAGMA cache_size"));
            assertEquals(-StateFile.FORMAT.cacheKib(heapBytes), state.number("PRAGMA cache_size"));
            for (SqliteFile file : new SqliteFile[] {log, state, maintenance}) {
                assertEquals("wal", text(file, "PRAGMA journal_mode"));
                assertEquals(1, file.number("PRAGMA synchronous"), "NORMAL");
                assertEquals(0, file.number("PRAGMA wal_autocheckpoint"));
                assertEquals(-1, file.number("PRAGMA journal_size_limit"));
                assertEquals(0, file.number("PRAGMA auto_vacuum"));
                assertEquals(5_000, file.number("PRAGMA busy_timeout"));
                assertTrue(file.number("PRAGMA application_id") > 0);
                assertEquals(file == state ? 4 : 2, file.number("PRAGMA user_version"));
            }
        }
    }

    /** SQLite allocates page caches outside of the heap, where a small container has little memory. */
    @Test
    void scalesPageCacheWithHeap() {
        assertEquals(8_192, StateFile.FORMAT.cacheKib(2L << 30));
        assertEquals(8_192, StateFile.FORMAT.cacheKib(512L << 20));
        assertEquals(2_048, StateFile.FORMAT.cacheKib(64L << 20));
        assertEquals(1_024, LogFile.FORMAT.cacheKib(64L << 20));
    }

    @Test
    void readingConnectionCannotWrite() throws SQLException {
        try (SqliteFile state = SqliteFile.openOrCreate(path.resolve("state-1.db"), StateFile.FORMAT);
                SqliteFile reader = SqliteFile.openForReading(state.path(), StateFile.FORMAT)) {
            assertThrows(SQLException.class, () -> reader.execute("DELETE FROM kv"));
        }
    }

    /** A full disk is not damage. */
    @Test
    void reportsFullDisk() throws SQLException {
        try (SqliteFile log = SqliteFile.openOrCreate(path.resolve("log.db"), LogFile.FORMAT)) {
            log.number("PRAGMA max_page_count=" + log.number("PRAGMA page_count"));
            SQLException full = assertThrows(
                    SQLException.class, () -> log.execute("INSERT INTO log VALUES(1, 1, 1, 1, zeroblob(1000000))"));
            DiskException named = assertInstanceOf(DiskException.class, log.failed("writing", full));
            assertTrue(named.full());
            assertTrue(String.valueOf(named.getMessage()).startsWith("disk full while writing"), named.getMessage());
        }
    }

    private static String text(SqliteFile file, String sql) throws SQLException {
        try (ResultSet row = file.query(sql)) {
            assertTrue(row.next());
            return row.getString(1);
        }
    }
}
