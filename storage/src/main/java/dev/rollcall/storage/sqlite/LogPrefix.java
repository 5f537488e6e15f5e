package dev.rollcall.storage.sqlite;

import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Truncates the beginning of the log: whole rows, a limited number in each transaction, so that commits stay short.
 * Also records marks that tell how many bytes follow an index, so that a log with large entries is truncated earlier.
 * Uses the log's connection and thread; does not commit.
 */
final class LogPrefix {
    /** Most rows deleted in one transaction. */
    static final int ROWS_MAX = 200;
    /** Most bytes deleted in one transaction, unless the first row is larger. */
    static final long BYTES_MAX = 1 << 20;

    private static final long MARK_BYTES_MAX = 1 << 20;
    private static final int MARKS_MIN = 8;
    private static final String DELETE = "DELETE FROM log WHERE first <= ?";

    /** The entry before the log's first one. */
    record Start(long index, long term, long crc) {}

    private final SqliteFile file;
    private final PreparedStatement select;
    private final long markBytes;
    private final int marksMax;
    /** Last indices of consecutive sections of about {@link #markBytes} bytes, oldest first. */
    private final ArrayDeque<Long> marks = new ArrayDeque<>();

    private long sinceMark;
    /** Last index of the first row that {@link #truncate} has kept; 0 if unknown. Saves a query in each commit. */
    private long firstRowEnd;

    private PreparedStatement delete;

    /** @param tailBytes about how many bytes of entries follow {@link #tailStart} */
    LogPrefix(SqliteFile file, long tailBytes) throws SQLException {
        this.file = file;
        select = file.prepare("SELECT first, last, term, crc, length(data) FROM log ORDER BY first LIMIT " + ROWS_MAX);
        delete = file.prepare(DELETE);
        markBytes = Math.max(1, Math.min(MARK_BYTES_MAX, tailBytes / MARKS_MIN));
        marksMax = (int) Math.max(1, tailBytes / markBytes);
    }

    /** Prepares the statement again, because the driver closes a failed one. */
    void prepareStatements() throws SQLException {
        delete = file.prepare(DELETE);
    }

    /** Deletes rows that end at or before {@code through}. Returns null if there are none. */
    @Nullable
    Start truncate(long through) throws SQLException {
        if (through < firstRowEnd) {
            return null;
        }
        long first = 0;
        Start start = null;
        long bytes = 0;
        try (ResultSet row = select.executeQuery()) {
            while (bytes < BYTES_MAX && row.next()) {
                if (row.getLong(2) > through) {
                    firstRowEnd = row.getLong(2);
                    break;
                }
                first = row.getLong(1);
                start = new Start(row.getLong(2), row.getLong(3), row.getLong(4));
                bytes += row.getLong(5);
            }
        }
        if (start != null) {
            delete.setLong(1, first);
            delete.executeUpdate();
        }
        return start;
    }

    /** Counts an appended row that ends at {@code lastIndex}. */
    void appended(long lastIndex, long bytes) {
        sinceMark += bytes;
        if (sinceMark >= markBytes) {
            sinceMark = 0;
            marks.addLast(lastIndex);
            if (marks.size() > marksMax) {
                marks.removeFirst();
            }
        }
    }

    /** Called when the rows from this index on were deleted, or a transaction was rolled back. */
    void rowsChangedFrom(long index) {
        firstRowEnd = 0;
        while (!marks.isEmpty() && marks.getLast() >= index) {
            marks.removeLast();
        }
    }

    /** Index after which there are about {@code tailBytes} bytes of entries; 0 if there are fewer. */
    long tailStart() {
        return marks.size() == marksMax ? marks.getFirst() : 0;
    }
}
