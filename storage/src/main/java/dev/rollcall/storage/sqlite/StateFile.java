package dev.rollcall.storage.sqlite;

import com.google.protobuf.ByteString;
import dev.rollcall.storage.apply.StateBatch;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.row.AlarmRow;
import dev.rollcall.storage.row.AuthRow;
import dev.rollcall.storage.row.KvRow;
import dev.rollcall.storage.row.LeaseRow;
import dev.rollcall.storage.row.StateMeta;
import java.nio.file.Path;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;

/**
 * The file {@code state-<n>.db}: its schema and the transaction that writes batches. Keys are indexed in memory,
 * because an index in the file would cost more than the rows. One thread at a time.
 */
final class StateFile implements AutoCloseable {
    /** Rows written between calls of {@link Thread#yield}; they take well under 0.1 ms. */
    private static final int ROWS_PER_YIELD = 16;

    /**
     * Table added in format 2. Format 3 adds the row count. Both are created when an older file is opened for writing.
     */
    private static final String TABLE_OF_2 = "CREATE TABLE IF NOT EXISTS cluster(id INTEGER PRIMARY KEY)";

    /**
     * Table added in format 4. A file has this format from its first user, role or setting on. Until then members of
     * older versions can use its copies.
     */
    private static final String TABLE_OF_4 = "CREATE TABLE IF NOT EXISTS auth(kind INTEGER NOT NULL,"
            + " name TEXT NOT NULL, data BLOB NOT NULL, crc INTEGER NOT NULL, PRIMARY KEY(kind, name)) WITHOUT ROWID";

    /** Format of a file without users. */
    static final int WITHOUT_AUTH = 3;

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

    private final SqliteFile file;
    private final StateRows rows = new StateRows();
    private RowCountChecksum rowChecksum;
    private int written;
    /** Prepared again after an error, because the driver closes a failed statement. */
    private Statements statements;

    /** Statements that write a row of one table, delete it and read its checksum. */
    private record TableStatements(PreparedStatement put, PreparedStatement delete, PreparedStatement crc) {}

    /** Statements of the table {@code kv}, whose rows are never replaced. */
    private record KvStatements(PreparedStatement insert, PreparedStatement delete) {}

    private record Statements(
            KvStatements kv,
            TableStatements lease,
            TableStatements alarm,
            TableStatements member,
            TableStatements auth,
            PreparedStatement putMeta,
            PreparedStatement putRowChecksum) {
        static Statements of(SqliteFile file) throws SQLException {
            return new Statements(
                    new KvStatements(
                            file.prepare("INSERT INTO kv(rev, key, create_rev, ver, lease, tomb, crc, val)"
                                    + " VALUES(?, ?, ?, ?, ?, ?, ?, ?)"),
                            file.prepare("DELETE FROM kv WHERE rev = ?")),
                    new TableStatements(
                            file.prepare(
                                    "INSERT OR REPLACE INTO lease(id, ttl_seconds, grant_index, crc) VALUES(?, ?, ?, ?)"),
                            file.prepare("DELETE FROM lease WHERE id = ?"),
                            file.prepare("SELECT crc FROM lease WHERE id = ?")),
                    new TableStatements(
                            file.prepare("INSERT OR REPLACE INTO alarm(member, type, crc) VALUES(?, ?, ?)"),
                            file.prepare("DELETE FROM alarm WHERE member = ? AND type = ?"),
                            file.prepare("SELECT crc FROM alarm WHERE member = ? AND type = ?")),
                    new TableStatements(
                            file.prepare("INSERT OR REPLACE INTO member(id, name, role, peer_urls, client_urls, crc)"
                                    + " VALUES(?, ?, ?, ?, ?, ?)"),
                            file.prepare("DELETE FROM member WHERE id = ?"),
                            file.prepare("SELECT crc FROM member WHERE id = ?")),
                    new TableStatements(
                            file.prepare("INSERT OR REPLACE INTO auth(kind, name, data, crc) VALUES(?, ?, ?, ?)"),
                            file.prepare("DELETE FROM auth WHERE kind = ? AND name = ?"),
                            file.prepare("SELECT crc FROM auth WHERE kind = ? AND name = ?")),
                    file.prepare("INSERT OR REPLACE INTO meta(id, applied, term, revision, compact_scheduled,"
                            + " compact_finished, crc) VALUES(1, ?, ?, ?, ?, ?, ?)"),
                    file.prepare("INSERT OR REPLACE INTO census(id, rows, sum, crc) VALUES(1, ?, ?, ?)"));
        }
    }

    private StateFile(SqliteFile file) throws SQLException {
        this.file = file;
        boolean older = file.number("PRAGMA user_version") < WITHOUT_AUTH;
        if (older) {
            file.execute(TABLE_OF_2);
            file.execute(RowCountChecksum.TABLE);
        }
        file.execute(TABLE_OF_4);
        if (file.number("SELECT EXISTS(SELECT 1 FROM auth)") == 0) {
            file.execute("PRAGMA user_version=" + WITHOUT_AUTH);
        }
        statements = Statements.of(file);
        rowChecksum = older ? RowCountChecksum.count(file) : readChecksum();
        if (older) {
            rowChecksum.write(statements.putRowChecksum());
        }
        file.commit();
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
        try {
            if (file.number("SELECT count(*) FROM cluster") == 0) {
                file.execute("INSERT INTO cluster(id) VALUES(" + cluster + ")");
            } else if (file.number("SELECT id FROM cluster") != cluster) {
                throw new DamagedFileException(
                        file.path(),
                        "it belongs to cluster " + Long.toHexString(file.number("SELECT id FROM cluster")) + ", not to "
                                + Long.toHexString(cluster));
            }
            file.commit();
        } catch (SQLException e) {
            throw file.failed("reading", e);
        }
    }

    /** Assigns the state to a new cluster: replaces the members and deletes all alarms. */
    void assignTo(long cluster, List<MemberRow> members) throws SQLException {
        file.execute("DELETE FROM cluster");
        file.execute("INSERT INTO cluster(id) VALUES(" + cluster + ")");
        file.execute("DELETE FROM alarm");
        file.execute("DELETE FROM member");
        for (MemberRow member : members) {
            put(member);
        }
        rowChecksum = RowCountChecksum.count(file);
        rowChecksum.write(statements.putRowChecksum());
        file.commit();
        file.checkpoint();
    }

    /** Moves the state to a higher revision and compacts it there. */
    StateMeta skipTo(long revision, StateMeta from) throws SQLException {
        StateMeta skipped = new StateMeta(from.applied(), from.term(), revision, revision, from.compactFinished());
        insert(KvRow.placeholder(revision));
        put(skipped);
        rowChecksum.write(statements.putRowChecksum());
        file.commit();
        return skipped;
    }

    Path path() {
        return file.path();
    }

    StateFileImage image() {
        return StateFileImage.read(file);
    }

    /**
     * Writes consecutive batches in one transaction. After an exception the caller must stop, or call {@link #rollback}
     * if the disk was full.
     */
    void flush(List<StateBatch> batches) {
        try {
            for (StateBatch batch : batches) {
                write(batch);
            }
            put(batches.get(batches.size() - 1).meta());
            rowChecksum.write(statements.putRowChecksum());
            file.commit();
        } catch (SQLException e) {
            throw file.failed("writing", e);
        }
    }

    /** Rolls back a {@link #flush} that failed because the disk is full. */
    void rollback() {
        try {
            file.rollback();
            statements = Statements.of(file);
            rowChecksum = readChecksum();
            file.commit();
        } catch (SQLException e) {
            throw file.failed("rolling back", e);
        }
    }

    /** Outside of a transaction. */
    SqliteFile.WalFrames walFrames() {
        try {
            return file.walFrames();
        } catch (SQLException e) {
            throw file.failed("reading", e);
        }
    }

    void releaseMemory() {
        file.releaseMemory();
    }

    /** Outside of a transaction. */
    SqliteFile.WalFrames checkpoint() {
        try {
            return file.checkpoint();
        } catch (SQLException e) {
            throw file.failed("checkpointing", e);
        }
    }

    /** Size of the file, without its WAL, and the part in use. */
    Size size() {
        try {
            return size(file);
        } catch (SQLException e) {
            throw file.failed("reading", e);
        }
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
            if (delete(statements.kv().delete(), id)) {
                rowChecksum.remove(RowCountChecksum.Table.KV, id);
            }
        }
        for (LeaseRow row : batch.leases().written()) {
            yieldPeriodically();
            put(row);
        }
        for (long id : batch.leases().deleted()) {
            yieldPeriodically();
            subtract(RowCountChecksum.Table.LEASE, statements.lease().crc(), id);
            delete(statements.lease().delete(), id);
        }
        for (AlarmRow row : batch.alarms().raised()) {
            yieldPeriodically();
            put(row);
        }
        for (AlarmRow row : batch.alarms().cleared()) {
            yieldPeriodically();
            subtract(row);
            statements.alarm().delete().setLong(1, row.memberId());
            statements.alarm().delete().setInt(2, row.type());
            statements.alarm().delete().executeUpdate();
        }
        for (MemberRow row : batch.members().written()) {
            yieldPeriodically();
            put(row);
        }
        for (long id : batch.members().deleted()) {
            yieldPeriodically();
            subtract(RowCountChecksum.Table.MEMBER, statements.member().crc(), id);
            delete(statements.member().delete(), id);
        }
        if (!batch.auth().isEmpty()) {
            file.execute("PRAGMA user_version=" + FORMAT.version());
        }
        for (AuthRow row : batch.auth()) {
            yieldPeriodically();
            put(row);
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
        statements.kv().insert().setLong(1, row.rowId());
        statements.kv().insert().setBytes(2, row.key());
        statements.kv().insert().setLong(3, row.createRevision());
        statements.kv().insert().setLong(4, row.version());
        statements.kv().insert().setLong(5, row.lease());
        statements.kv().insert().setInt(6, row.tombstone() ? 1 : 0);
        statements.kv().insert().setLong(7, row.crc());
        statements.kv().insert().setBytes(8, row.value());
        statements.kv().insert().executeUpdate();
        rowChecksum.add(RowCountChecksum.Table.KV, row.rowId());
    }

    private void put(LeaseRow row) throws SQLException {
        subtract(RowCountChecksum.Table.LEASE, statements.lease().crc(), row.id());
        statements.lease().put().setLong(1, row.id());
        statements.lease().put().setLong(2, row.ttlSeconds());
        statements.lease().put().setLong(3, row.grantIndex());
        statements.lease().put().setLong(4, rows.crc(row));
        statements.lease().put().executeUpdate();
        rowChecksum.add(RowCountChecksum.Table.LEASE, rows.crc(row));
    }

    private void put(AlarmRow row) throws SQLException {
        subtract(row);
        statements.alarm().put().setLong(1, row.memberId());
        statements.alarm().put().setInt(2, row.type());
        statements.alarm().put().setLong(3, rows.crc(row));
        statements.alarm().put().executeUpdate();
        rowChecksum.add(RowCountChecksum.Table.ALARM, rows.crc(row));
    }

    private void put(MemberRow row) throws SQLException {
        subtract(RowCountChecksum.Table.MEMBER, statements.member().crc(), row.id());
        statements.member().put().setLong(1, row.id());
        statements.member().put().setString(2, row.name());
        statements.member().put().setInt(3, row.role().code());
        statements.member().put().setString(4, StateRows.lines(row.peerUrls()));
        statements.member().put().setString(5, StateRows.lines(row.clientUrls()));
        statements.member().put().setLong(6, rows.crc(row));
        statements.member().put().executeUpdate();
        rowChecksum.add(RowCountChecksum.Table.MEMBER, rows.crc(row));
    }

    /** Writes the row, or deletes it if it has no data. */
    private void put(AuthRow row) throws SQLException {
        statements.auth().crc().setString(2, row.name());
        subtract(
                RowCountChecksum.Table.AUTH, statements.auth().crc(), row.kind().code());
        ByteString data = row.data();
        if (data == null) {
            statements.auth().delete().setString(2, row.name());
            delete(statements.auth().delete(), row.kind().code());
            return;
        }
        byte[] bytes = data.toByteArray();
        long crc = rows.crc(row.kind(), row.name(), bytes);
        statements.auth().put().setInt(1, row.kind().code());
        statements.auth().put().setString(2, row.name());
        statements.auth().put().setBytes(3, bytes);
        statements.auth().put().setLong(4, crc);
        statements.auth().put().executeUpdate();
        rowChecksum.add(RowCountChecksum.Table.AUTH, crc);
    }

    private void put(StateMeta meta) throws SQLException {
        statements.putMeta().setLong(1, meta.applied());
        statements.putMeta().setLong(2, meta.term());
        statements.putMeta().setLong(3, meta.revision());
        statements.putMeta().setLong(4, meta.compactScheduled());
        statements.putMeta().setLong(5, meta.compactFinished());
        statements.putMeta().setLong(6, rows.crc(meta));
        statements.putMeta().executeUpdate();
    }

    private static boolean delete(PreparedStatement statement, long id) throws SQLException {
        statement.setLong(1, id);
        return statement.executeUpdate() == 1;
    }

    private void subtract(AlarmRow row) throws SQLException {
        statements.alarm().crc().setInt(2, row.type());
        subtract(RowCountChecksum.Table.ALARM, statements.alarm().crc(), row.memberId());
    }

    /** Subtracts the current row with this id, if any, from the row checksum. */
    private void subtract(RowCountChecksum.Table table, PreparedStatement crc, long id) throws SQLException {
        crc.setLong(1, id);
        try (ResultSet row = crc.executeQuery()) {
            if (row.next()) {
                rowChecksum.remove(table, row.getLong(1));
            }
        }
    }

    @Override
    public void close() {
        file.close();
    }
}
