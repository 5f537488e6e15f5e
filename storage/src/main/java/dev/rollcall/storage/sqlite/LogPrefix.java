package dev.rollcall.storage.sqlite;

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
    private static final String FIRST_ROWS =
            "SELECT first, last, term, crc, length(data) FROM log ORDER BY first LIMIT " + ROWS_MAX;

    /** The entry before the log's first one. */
    record Start(long index, long term, long crc) {}

    private final SqliteFile file;
    private final long markBytes;
    private final int marksMax;
    /** Last indices of consecutive sections of about {@link #markBytes} bytes, oldest first. */
    private final ArrayDeque<Long> marks = new ArrayDeque<>();

    private long sinceMark;
    /** Last index of the first row that {@link #truncate} has kept; 0 if unknown. Saves a query in each commit. */
    private long firstRowEnd;

    /** @param tailBytes about how many bytes of entries follow {@link #tailStart} */
    LogPrefix(SqliteFile file, long tailBytes) {
        this.file = file;
        markBytes = Math.max(1, Math.min(MARK_BYTES_MAX, tailBytes / MARKS_MIN));
        marksMax = (int) Math.max(1, tailBytes / markBytes);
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
        try (ResultSet row = file.query(FIRST_ROWS)) {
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
            file.update("DELETE FROM log WHERE first <= ?", first);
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
