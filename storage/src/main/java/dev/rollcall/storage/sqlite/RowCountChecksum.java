package dev.rollcall.storage.sqlite;

import dev.rollcall.storage.row.Checksum;
import java.sql.PreparedStatement;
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

    /** Tables whose rows are counted. */
    enum Table {
        KV(1, "rev FROM kv"),
        LEASE(2, "crc FROM lease"),
        ALARM(3, "crc FROM alarm"),
        MEMBER(4, "crc FROM member"),
        AUTH(5, "crc FROM auth");

        /** Part of the file format. */
        private final int number;

        private final String counted;

        Table(int number, String counted) {
            this.number = number;
            this.counted = counted;
        }
    }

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
        try (PreparedStatement select = file.prepare("SELECT rows, sum, crc FROM census");
                ResultSet row = select.executeQuery()) {
            if (!row.next()) {
                return null;
            }
            RowCountChecksum checksum = new RowCountChecksum(row.getLong(1), row.getLong(2));
            if (checksum.crc() != row.getLong(3)) {
                throw new DamagedFileException(file.path(), "the row count has a bad checksum");
            }
            return checksum;
        }
    }

    /** Computes the checksum from all rows. */
    static RowCountChecksum count(SqliteFile file) throws SQLException {
        RowCountChecksum checksum = empty();
        for (Table table : Table.values()) {
            try (PreparedStatement select = file.prepare("SELECT " + table.counted);
                    ResultSet row = select.executeQuery()) {
                while (row.next()) {
                    checksum.add(table, row.getLong(1));
                }
            }
        }
        return checksum;
    }

    /** Stores the checksum with {@code INSERT OR REPLACE INTO census(id, rows, sum, crc) VALUES(1, ?, ?, ?)}. */
    void write(PreparedStatement put) throws SQLException {
        put.setLong(1, rows);
        put.setLong(2, sum);
        put.setLong(3, crc());
        put.executeUpdate();
    }

    private long crc() {
        return new Checksum().start().add(rows).add(sum).value();
    }

    RowCountChecksum copy() {
        return new RowCountChecksum(rows, sum);
    }

    void add(Table table, long value) {
        rows++;
        sum += hash(table, value);
    }

    void remove(Table table, long value) {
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
    private static long hash(Table table, long value) {
        long z = value + table.number * 0x9e3779b97f4a7c15L;
        z = (z ^ (z >>> 30)) * 0xbf58476d1ce4e5b9L;
        z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
        return z ^ (z >>> 31);
    }
}
