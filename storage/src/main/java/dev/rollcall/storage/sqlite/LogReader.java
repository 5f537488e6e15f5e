package dev.rollcall.storage.sqlite;

import dev.rollcall.raft.core.Entry;
import dev.rollcall.raft.core.HardState;
import dev.rollcall.raft.core.RecoveredLog;
import dev.rollcall.raft.core.TermRun;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Reads {@code log.db} and verifies all checksums. Uses the log's connection and thread. */
final class LogReader {
    static final long ANY_TERM = -1;

    private static final String ROWS = "SELECT first, last, term, crc, data FROM log";
    private static final String ROWS_BETWEEN = ROWS + " WHERE first >= ? AND first <= ? ORDER BY first";
    private static final String LAST_BEFORE = " WHERE first < ? ORDER BY first DESC LIMIT 1";

    private final SqliteFile file;
    private final EntryChain chain = new EntryChain();

    LogReader(SqliteFile file) {
        this.file = file;
    }

    /**
     * A row of the log.
     *
     * @param crc checksum of its last entry
     * @param data empty if only the other columns were read
     */
    record Row(long first, long last, long term, long crc, byte[] data) {}

    private static final byte[] NOT_READ = {};

    /** The hard state, or null if there is none. */
    @Nullable
    HardStateRow hard() throws SQLException {
        try (ResultSet row = file.query("SELECT " + HardStateRow.COLUMNS + " FROM hard")) {
            if (!row.next()) {
                return null;
            }
            if (row.getInt(11) > HardStateRow.ENTRY_FORMAT) {
                throw new DataDirectoryException(
                        file.path() + " has entries of format " + row.getInt(11) + "; start it with the newer version");
            }
            HardStateRow hard = new HardStateRow(
                    new HardState(row.getLong(1), row.getLong(2), row.getLong(3)),
                    row.getLong(4),
                    row.getLong(5),
                    row.getLong(6),
                    row.getString(7),
                    UUID.fromString(row.getString(8)),
                    row.getLong(9),
                    row.getLong(10));
            file.verify(row, "the hard state", hard.columns());
            return hard;
        } catch (IllegalArgumentException e) {
            throw new DamagedFileException(file.path(), "the directory id is invalid", e);
        }
    }

    /** The last row without its data, or null if the log is empty. */
    @Nullable
    Row last() throws SQLException {
        return file.first(
                "SELECT first, last, term, crc FROM log ORDER BY first DESC LIMIT 1",
                row -> new Row(row.getLong(1), row.getLong(2), row.getLong(3), row.getLong(4), NOT_READ));
    }

    /** The last row that starts before this index, or null. */
    @Nullable
    Row rowBefore(long index) throws SQLException {
        return file.first(ROWS + LAST_BEFORE, LogReader::row, index);
    }

    /** Checksum of the entry before {@code first}, the first index of a row. */
    long crcBefore(long first, HardStateRow hard) throws SQLException {
        Long crc = file.first("SELECT crc FROM log" + LAST_BEFORE, row -> row.getLong(1), first);
        return crc == null ? hard.snapshotCrc() : crc;
    }

    /** Decodes the entries of a row and verifies their checksum. */
    List<Entry> entries(Row row, long previousCrc) {
        chain.startAt(previousCrc);
        try {
            List<Entry> entries = chain.decode(row.first(), row.last(), row.term(), row.data());
            if (chain.crc() == row.crc()) {
                return entries;
            }
        } catch (IllegalArgumentException e) {
            throw new DamagedFileException(
                    file.path(), "entries " + row.first() + " to " + row.last() + ": " + e.getMessage(), e);
        }
        throw file.damaged("entries " + row.first() + " to " + row.last() + " have a bad checksum");
    }

    /**
     * Loads entries from {@code first} up to {@code lastInclusive}: at least one, and no more than fit in
     * {@code maxBytes}. Returns none if the log was truncated beyond {@code first}.
     *
     * @throws IllegalStateException if {@code first} is above the end of the log
     */
    List<Entry> load(long first, long lastInclusive, int maxBytes, HardStateRow hard) {
        List<Entry> found = new ArrayList<>();
        if (first <= hard.snapshotIndex()) {
            return found;
        }
        try {
            Row start = rowBefore(first + 1);
            if (start == null || start.last() < first) {
                throw new IllegalStateException("entry " + first + " is not in " + file.path());
            }
            long crc = crcBefore(start.first(), hard);
            try (ResultSet rows = file.query(ROWS_BETWEEN, start.first(), lastInclusive)) {
                long bytes = 0;
                long next = start.first();
                while (bytes < maxBytes && rows.next()) {
                    Row row = row(rows);
                    checkNext(row, next);
                    for (Entry entry : entries(row, crc)) {
                        if (entry.index() < first || entry.index() > lastInclusive) {
                            continue;
                        }
                        bytes += entry.sizeBytes();
                        if (bytes > maxBytes && !found.isEmpty()) {
                            break;
                        }
                        found.add(entry);
                    }
                    crc = row.crc();
                    next = row.last() + 1;
                }
            }
            file.commit();
        } catch (SQLException e) {
            throw file.failed("reading", e);
        }
        return List.copyOf(found);
    }

    /**
     * Reads and verifies the whole log, and returns its end.
     *
     * @param applied applied index of the state file
     * @param appliedTerm term of that entry according to the state file; {@link #ANY_TERM} if unknown
     * @param tailBytes how many bytes of entries to return below those that are required
     */
    RecoveredLog recover(HardStateRow hard, long applied, long appliedTerm, long tailBytes) {
        if (applied == hard.snapshotIndex() && differs(appliedTerm, hard.snapshotTerm())) {
            throw otherHistory(hard, applied, appliedTerm, hard.snapshotTerm());
        }
        try {
            long tailStart = tailStart(Math.max(hard.state().commit(), applied), tailBytes);
            long crc = hard.snapshotCrc();
            long index = hard.snapshotIndex();
            long term = hard.snapshotTerm();
            List<TermRun> runs = new ArrayList<>();
            List<Entry> tail = new ArrayList<>();
            try (ResultSet rows = file.query(ROWS_BETWEEN, 0, Long.MAX_VALUE)) {
                while (rows.next()) {
                    Row row = row(rows);
                    checkNext(row, index + 1);
                    if (row.term() < term) {
                        throw file.damaged("entry " + row.first() + " has a lower term than the one before");
                    }
                    List<Entry> entries = entries(row, crc);
                    if (row.first() <= applied && applied <= row.last() && differs(appliedTerm, row.term())) {
                        throw otherHistory(hard, applied, appliedTerm, row.term());
                    }
                    if (runs.isEmpty() || row.term() != term) {
                        runs.add(new TermRun(row.first(), row.term()));
                    }
                    if (row.first() >= tailStart) {
                        tail.addAll(entries);
                    }
                    crc = row.crc();
                    index = row.last();
                    term = row.term();
                }
            }
            file.commit();
            checkEnd(hard, applied, index, term);
            return new RecoveredLog(
                    hard.state(), hard.snapshotIndex(), hard.snapshotTerm(), List.copyOf(runs), List.copyOf(tail));
        } catch (SQLException e) {
            throw file.failed("reading", e);
        }
    }

    /** First index of the row with which the returned tail begins. */
    private long tailStart(long settled, long tailBytes) throws SQLException {
        long from = Long.MAX_VALUE;
        long bytes = 0;
        try (ResultSet row = file.query("SELECT first, length(data) FROM log ORDER BY first DESC")) {
            while ((from > settled + 1 || bytes < tailBytes) && row.next()) {
                from = row.getLong(1);
                bytes += row.getLong(2);
            }
        }
        return from;
    }

    private void checkNext(Row row, long expected) {
        if (row.first() != expected || row.last() < row.first()) {
            throw file.damaged("entry " + expected + " is missing before " + row.first() + ".." + row.last());
        }
    }

    private static boolean differs(long appliedTerm, long term) {
        return appliedTerm != ANY_TERM && appliedTerm != term;
    }

    private DamagedFileException otherHistory(HardStateRow hard, long applied, long appliedTerm, long term) {
        return file.damaged("entry " + applied + " has term " + term + " here, but term " + appliedTerm + " in "
                + hard.stateFile());
    }

    private void checkEnd(HardStateRow hard, long applied, long index, long term) {
        HardState state = hard.state();
        if (state.commit() > index) {
            throw file.damaged("it ends at entry " + index + ", but " + state.commit() + " was committed");
        }
        if (applied > index) {
            throw file.damaged(
                    "it ends at entry " + index + ", but " + hard.stateFile() + " includes entry " + applied);
        }
        if (applied < hard.snapshotIndex()) {
            throw file.damaged("it begins after entry " + hard.snapshotIndex() + ", but " + hard.stateFile()
                    + " ends at " + applied);
        }
        if (term > state.term()) {
            throw file.damaged("its last entry has term " + term + ", but the current term is " + state.term());
        }
    }

    private static Row row(ResultSet row) throws SQLException {
        return new Row(row.getLong(1), row.getLong(2), row.getLong(3), row.getLong(4), row.getBytes(5));
    }
}
