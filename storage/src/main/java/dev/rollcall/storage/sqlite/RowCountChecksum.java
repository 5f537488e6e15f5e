package dev.rollcall.storage.sqlite;

import java.sql.ResultSet;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * Number of rows in a state file and the sum of a hash of each. It detects missing rows, which their own checksums
 * cannot: one flipped bit in an inner page hides rows, and so does a truncated WAL of which some pages were already
 * checkpointed. Every flush updates the sum without reading rows. A row of {@code kv} never changes, so its id is
 * hashed; for the small tables it is the row's checksum.
 */
final class RowCountChecksum {
    static final String TABLE = "CREATE TABLE IF NOT EXISTS census(id INTEGER PRIMARY KEY CHECK(id = 1),"
            + " rows INTEGER NOT NULL, sum INTEGER NOT NULL, crc INTEGER NOT NULL)";

    /** Number of the table {@code kv}; see {@link StateTable#number}. */
    private static final int KV = 1;

    private long rows;
    private long sum;

    private RowCountChecksum(long rows, long sum) {
        this.rows = rows;
        this.sum = sum;
    }

    static RowCountChecksum empty() {
        return new RowCountChecksum(0, 0);
    }

    /** Reads the stored checksum; null if there is none. */
    static @Nullable RowCountChecksum read(SqliteFile file) throws SQLException {
        return file.first("SELECT rows, sum, crc FROM census", row -> {
            file.verify(row, "the row count", row.getLong(1), row.getLong(2));
            return new RowCountChecksum(row.getLong(1), row.getLong(2));
        });
    }

    /** Computes the checksum from all rows. */
    static RowCountChecksum count(SqliteFile file) throws SQLException {
        RowCountChecksum checksum = empty();
        try (ResultSet row = file.query("SELECT rev FROM kv")) {
            while (row.next()) {
                checksum.addRevision(row.getLong(1));
            }
        }
        for (StateTable table : StateTable.values()) {
            file.all(table.selectAll, row -> row.getLong("crc")).forEach(crc -> checksum.addRow(table, crc));
        }
        return checksum;
    }

    void write(SqliteFile file) throws SQLException {
        file.putChecked("INSERT OR REPLACE INTO census(id, rows, sum, crc) VALUES(1, ?, ?, ?)", rows, sum);
    }

    RowCountChecksum copy() {
        return new RowCountChecksum(rows, sum);
    }

    void addRevision(long rowId) {
        add(KV, rowId);
    }

    void removeRevision(long rowId) {
        remove(KV, rowId);
    }

    void addRow(StateTable table, long crc) {
        add(table.number, crc);
    }

    void removeRow(StateTable table, long crc) {
        remove(table.number, crc);
    }

    private void add(int table, long value) {
        rows++;
        sum += hash(table, value);
    }

    private void remove(int table, long value) {
        rows--;
        sum -= hash(table, value);
    }

    boolean matches(RowCountChecksum other) {
        return rows == other.rows && sum == other.sum;
    }

    /** Number of rows. */
    long rows() {
        return rows;
    }

    /* The finalizer of SplitMix64. It mixes all bits, so that errors do not cancel out. */
    private static long hash(int table, long value) {
        long z = value + table * 0x9e3779b97f4a7c15L;
        z = (z ^ (z >>> 30)) * 0xbf58476d1ce4e5b9L;
        z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
        return z ^ (z >>> 31);
    }
}
