package dev.rollcall.storage.sqlite;

import com.google.protobuf.ByteString;
import dev.rollcall.storage.apply.StateBatch;
import dev.rollcall.storage.apply.StateImage;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.row.AlarmRow;
import dev.rollcall.storage.row.AuthRow;
import dev.rollcall.storage.row.KvRow;
import dev.rollcall.storage.row.LeaseRow;
import dev.rollcall.storage.row.StateMeta;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;

/**
 * The file {@code state-<n>.db}: its schema and the transaction that writes batches. Keys are indexed in memory,
 * because an index in the file would cost more than the rows. One thread at a time.
 */
final class StateFile implements AutoCloseable {
    /** Rows written between calls of {@link Thread#yield}; they take well under 0.1 ms. */
    private static final int ROWS_PER_YIELD = 16;

    /** Table added in format 2. Format 3 adds the row count. */
    private static final String TABLE_OF_2 = "CREATE TABLE IF NOT EXISTS cluster(id INTEGER PRIMARY KEY)";

    /** Table added in format 4. */
    private static final String TABLE_OF_4 = "CREATE TABLE IF NOT EXISTS auth(kind INTEGER NOT NULL,"
            + " name TEXT NOT NULL, data BLOB NOT NULL, crc INTEGER NOT NULL, PRIMARY KEY(kind, name)) WITHOUT ROWID";

    /** The first format with a row count. */
    static final int WITH_ROW_COUNT = 3;

    static final FileFormat FORMAT = new FileFormat(
            0x526c5374,
            4,
            4096,
            8_192,
            List.of(
                    // rev is the main revision shifted left by KvRow.SUB_BITS, plus the position within the revision.
                    "CREATE TABLE kv(rev INTEGER PRIMARY KEY, key BLOB NOT NULL, create_rev INTEGER NOT NULL,"
                            + " ver INTEGER NOT NULL, lease INTEGER NOT NULL, tomb INTEGER NOT NULL,"
                            + " crc INTEGER NOT NULL, val BLOB)",
                    "CREATE TABLE lease(id INTEGER PRIMARY KEY, ttl_seconds INTEGER NOT NULL,"
                            + " grant_index INTEGER NOT NULL, crc INTEGER NOT NULL)",
                    "CREATE TABLE alarm(member INTEGER NOT NULL, type INTEGER NOT NULL, crc INTEGER NOT NULL,"
                            + " PRIMARY KEY(member, type)) WITHOUT ROWID",
                    "CREATE TABLE member(id INTEGER PRIMARY KEY, name TEXT NOT NULL, role INTEGER NOT NULL,"
                            + " peer_urls TEXT NOT NULL, client_urls TEXT NOT NULL, crc INTEGER NOT NULL)",
                    "CREATE TABLE meta(id INTEGER PRIMARY KEY CHECK(id = 1), applied INTEGER NOT NULL,"
                            + " term INTEGER NOT NULL, revision INTEGER NOT NULL, compact_scheduled INTEGER NOT NULL,"
                            + " compact_finished INTEGER NOT NULL, crc INTEGER NOT NULL)",
                    TABLE_OF_2,
                    RowCountChecksum.TABLE,
                    TABLE_OF_4));

    private static final String INSERT_KV =
            "INSERT INTO kv(" + StateFileImage.KV_COLUMNS + ") VALUES(?, ?, ?, ?, ?, ?, ?, ?)";
    private static final String PUT_META =
            "INSERT OR REPLACE INTO meta(id, " + StateFileImage.META_COLUMNS + ") VALUES(1, ?, ?, ?, ?, ?, ?)";

    private final SqliteFile file;
    private RowCountChecksum rowChecksum;
    private int written;

    private StateFile(SqliteFile file) throws SQLException {
        this.file = file;
        upgrade(file);
        rowChecksum = readChecksum();
        file.commit();
    }

    /** Stored form: a file of a lower format gets the tables that it lacks, and the current format. */
    private static void upgrade(SqliteFile file) throws SQLException {
        long format = file.number("PRAGMA user_version");
        if (format == FORMAT.version()) {
            return;
        }
        file.execute(TABLE_OF_4);
        if (format < WITH_ROW_COUNT) {
            file.execute(TABLE_OF_2);
            file.execute(RowCountChecksum.TABLE);
            RowCountChecksum.count(file).write(file);
        }
        file.execute("PRAGMA user_version=" + FORMAT.version());
    }

    /** A missing row count stands for an empty file; {@link #image} verifies that. */
    private RowCountChecksum readChecksum() throws SQLException {
        RowCountChecksum known = RowCountChecksum.read(file);
        return known == null ? RowCountChecksum.empty() : known;
    }

    static StateFile open(Path path) {
        SqliteFile file = SqliteFile.openOrCreate(path, FORMAT);
        try {
            return new StateFile(file);
        } catch (SQLException e) {
            file.close();
            throw file.failed("opening", e);
        }
    }

    /**
     * Checks that the file belongs to this cluster. Assigns it if it belongs to none.
     *
     * @throws DamagedFileException if it belongs to another cluster
     */
    void bindCluster(long cluster) {
        file.run("reading", () -> {
            if (file.number("SELECT count(*) FROM cluster") == 0) {
                file.execute("INSERT INTO cluster(id) VALUES(" + cluster + ")");
            } else if (file.number("SELECT id FROM cluster") != cluster) {
                throw file.damaged("it belongs to cluster " + Long.toHexString(file.number("SELECT id FROM cluster"))
                        + ", not to " + Long.toHexString(cluster));
            }
            file.commit();
        });
    }

    /** Assigns the state to a new cluster: replaces the members and deletes all alarms. */
    void assignTo(long cluster, List<MemberRow> members) throws SQLException {
        file.execute("DELETE FROM cluster");
        file.execute("INSERT INTO cluster(id) VALUES(" + cluster + ")");
        file.execute("DELETE FROM alarm");
        file.execute("DELETE FROM member");
        for (MemberRow member : members) {
            put(StateTable.MEMBER, StateRows.columns(member));
        }
        rowChecksum = RowCountChecksum.count(file);
        rowChecksum.write(file);
        file.commit();
        file.checkpoint();
    }

    /** Moves the state to a higher revision and compacts it there. */
    StateMeta skipTo(long revision, StateMeta from) throws SQLException {
        StateMeta skipped = new StateMeta(from.applied(), from.term(), revision, revision, from.compactFinished());
        insert(KvRow.placeholder(revision));
        commit(skipped);
        return skipped;
    }

    Path path() {
        return file.path();
    }

    StateImage image() {
        return StateFileImage.read(file);
    }

    /** As in {@link #image}, without reading the leases. */
    StateMeta meta() {
        return StateFileImage.meta(file);
    }

    /** Number of rows that all tables should have. */
    long expectedRows() {
        return rowChecksum.rows();
    }

    /**
     * Writes consecutive batches in one transaction. After an exception the caller must stop, or call {@link #rollback}
     * if the disk was full.
     */
    void flush(List<StateBatch> batches) {
        file.run("writing", () -> {
            for (StateBatch batch : batches) {
                write(batch);
            }
            commit(batches.get(batches.size() - 1).meta());
        });
    }

    /** Rolls back a {@link #flush} that failed because the disk is full. */
    void rollback() {
        file.run("rolling back", () -> {
            file.rollback();
            rowChecksum = readChecksum();
            file.commit();
        });
    }

    /** Outside of a transaction. */
    SqliteFile.WalFrames walFrames() {
        return file.call("reading", file::walFrames);
    }

    void releaseMemory() {
        file.releaseMemory();
    }

    /** Outside of a transaction. */
    SqliteFile.WalFrames checkpoint() {
        return file.call("checkpointing", file::checkpoint);
    }

    /** Size of the file, without its WAL, and the part in use. */
    Size size() {
        return file.call("reading", () -> size(file));
    }

    /** As above, on another connection. */
    static Size size(SqliteFile file) throws SQLException {
        long pages = file.number("PRAGMA page_count");
        long free = file.number("PRAGMA freelist_count");
        file.commit();
        return new Size(pages * FORMAT.pageSizeBytes(), (pages - free) * FORMAT.pageSizeBytes());
    }

    record Size(long bytes, long inUseBytes) {}

    private void write(StateBatch batch) throws SQLException {
        for (KvRow row : batch.rows().written()) {
            yieldPeriodically();
            insert(row);
        }
        for (long id : batch.rows().deleted()) {
            yieldPeriodically();
            if (file.update("DELETE FROM kv WHERE rev = ?", id) == 1) {
                rowChecksum.removeRevision(id);
            }
        }
        for (LeaseRow row : batch.leases().written()) {
            put(StateTable.LEASE, StateRows.columns(row));
        }
        for (long id : batch.leases().deleted()) {
            delete(StateTable.LEASE, id);
        }
        for (AlarmRow row : batch.alarms().raised()) {
            put(StateTable.ALARM, StateRows.columns(row));
        }
        for (AlarmRow row : batch.alarms().cleared()) {
            delete(StateTable.ALARM, StateRows.columns(row));
        }
        for (MemberRow row : batch.members()) {
            put(StateTable.MEMBER, StateRows.columns(row));
        }
        writeAuth(batch.auth());
    }

    /** Adds rows of the auth store to the current transaction. */
    void writeAuth(List<AuthRow> rows) throws SQLException {
        for (AuthRow row : rows) {
            ByteString data = row.data();
            if (data == null) {
                delete(StateTable.AUTH, row.kind().code(), row.name());
            } else {
                put(StateTable.AUTH, row.kind().code(), row.name(), data.toByteArray());
            }
        }
    }

    /** Lets other threads run, because this thread may have displaced one that serves requests. */
    @SuppressWarnings("ThreadPriorityCheck") // correctness does not depend on it
    private void yieldPeriodically() {
        written++;
        if (written % ROWS_PER_YIELD == 0) {
            Thread.yield();
        }
    }

    /** Adds a row to the transaction of the next {@link #flush}. */
    void insert(KvRow row) throws SQLException {
        file.update(
                INSERT_KV,
                row.rowId(),
                row.key(),
                row.createRevision(),
                row.version(),
                row.lease(),
                row.tombstone() ? 1 : 0,
                row.crc(),
                row.value());
        rowChecksum.addRevision(row.rowId());
    }

    private void put(StateTable table, Object... columns) throws SQLException {
        subtract(table, Arrays.copyOf(columns, table.keyColumns));
        rowChecksum.addRow(table, file.putChecked(table.put, columns));
    }

    private void delete(StateTable table, Object... key) throws SQLException {
        subtract(table, key);
        file.update(table.delete, key);
    }

    /** Subtracts the current row with this key, if any, from the row checksum. */
    private void subtract(StateTable table, Object[] key) throws SQLException {
        yieldPeriodically();
        Long crc = file.first(table.selectCrc, row -> row.getLong(1), key);
        if (crc != null) {
            rowChecksum.removeRow(table, crc);
        }
    }

    private void commit(StateMeta meta) throws SQLException {
        file.putChecked(PUT_META, StateRows.columns(meta));
        rowChecksum.write(file);
        file.commit();
    }

    @Override
    public void close() {
        file.close();
    }
}
