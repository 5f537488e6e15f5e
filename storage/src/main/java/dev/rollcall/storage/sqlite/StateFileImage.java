package dev.rollcall.storage.sqlite;

import com.google.protobuf.ByteString;
import dev.rollcall.storage.apply.StateImage;
import dev.rollcall.storage.member.MemberRole;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.row.AlarmRow;
import dev.rollcall.storage.row.AuthRow;
import dev.rollcall.storage.row.KvRow;
import dev.rollcall.storage.row.LeaseRow;
import dev.rollcall.storage.row.StateMeta;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reads and verifies a state file at start. Uses the writer's connection before the writer is started. */
final class StateFileImage {
    static final String KV_COLUMNS = "rev, key, create_rev, ver, lease, tomb, crc, val";
    static final String META_COLUMNS = "applied, term, revision, compact_scheduled, compact_finished, crc";

    private static final byte[] NO_BYTES = {};

    private static final int BATCH_BYTES = 256 << 10;
    private static final int ROW_OVERHEAD_BYTES = 100;

    private final SqliteFile file;
    private final StateMeta meta;
    /** Stored form: null in a file of format 1 or 2, which has no row checksum. */
    private final @Nullable RowCountChecksum stored;
    /** Checksum of the rows read from the small tables. */
    private final RowCountChecksum found = RowCountChecksum.empty();

    private StateFileImage(SqliteFile file) throws SQLException {
        this.file = file;
        meta = readMeta();
        stored = file.number("PRAGMA user_version") < StateFile.WITH_ROW_COUNT ? null : readChecksum();
    }

    private StateImage readSmallTables() throws SQLException {
        List<LeaseRow> leases = file.all(StateTable.LEASE.selectAll, row -> {
            LeaseRow lease = new LeaseRow(row.getLong(1), row.getLong(2), row.getLong(3));
            verify(StateTable.LEASE, row, "lease " + lease.id(), StateRows.columns(lease));
            return lease;
        });
        List<AlarmRow> alarms = file.all(StateTable.ALARM.selectAll, row -> {
            AlarmRow alarm = new AlarmRow(row.getLong(1), row.getInt(2));
            verify(StateTable.ALARM, row, "the alarm of member " + alarm.memberId(), StateRows.columns(alarm));
            return alarm;
        });
        List<MemberRow> members = file.all(StateTable.MEMBER.selectAll, row -> {
            MemberRole role = MemberRole.of(row.getInt(3));
            List<String> peerUrls = StateRows.urls(row.getString(4));
            List<String> clientUrls = StateRows.urls(row.getString(5));
            MemberRow member = new MemberRow(row.getLong(1), row.getString(2), role, peerUrls, clientUrls);
            verify(StateTable.MEMBER, row, "member " + member.id(), StateRows.columns(member));
            return member;
        });
        List<AuthRow> auth = hasAuthTable() ? file.all(StateTable.AUTH.selectAll, this::authRow) : List.of();
        file.commit();
        return new StateImage(meta, leases, alarms, members, auth, rows -> file.run("reading", () -> readKv(rows)));
    }

    private void verify(StateTable table, ResultSet row, String name, Object... columns) throws SQLException {
        found.addRow(table, file.verify(row, name, columns));
    }

    /** Stored form: a file of format 3 or lower may lack this table. */
    private boolean hasAuthTable() throws SQLException {
        return file.number("SELECT count(*) FROM sqlite_schema WHERE type = 'table' AND name = 'auth'") != 0;
    }

    private AuthRow authRow(ResultSet row) throws SQLException {
        AuthRow.Kind kind = AuthRow.Kind.of(row.getInt(1));
        String name = row.getString(2);
        byte[] data = bytes(row, 3);
        verify(StateTable.AUTH, row, "auth row " + name, kind.code(), name, data);
        return new AuthRow(kind, name, ByteString.copyFrom(data));
    }

    static StateImage read(SqliteFile file) {
        try {
            return file.call("reading", () -> new StateFileImage(file).readSmallTables());
        } catch (IllegalArgumentException e) {
            throw new DamagedFileException(file.path(), String.valueOf(e.getMessage()), e);
        }
    }

    static StateMeta meta(SqliteFile file) {
        return file.call("reading", () -> {
            StateMeta meta = new StateFileImage(file).meta;
            file.commit();
            return meta;
        });
    }

    private void readKv(Consumer<KvRow> consumer) throws SQLException {
        RowCountChecksum seen = found.copy();
        try (ResultSet row = file.query("SELECT " + KV_COLUMNS + " FROM kv ORDER BY rev")) {
            readAhead(row, consumer.andThen(whole -> seen.addRevision(whole.rowId())));
        }
        file.commit();
        if (stored != null && !stored.matches(seen)) {
            throw file.damaged("it has " + seen.rows() + " readable rows, expected " + stored.rows());
        }
    }

    /** Reads the next rows on a second thread while the caller indexes the last ones. Both take about the same time. */
    private void readAhead(ResultSet row, Consumer<KvRow> consumer) throws SQLException {
        ExecutorService reader =
                Executors.newSingleThreadExecutor(task -> Threads.daemon("rollcall-state-reader", task));
        try {
            List<KvRow> batch = readBatch(row);
            while (!batch.isEmpty()) {
                var next = CompletableFuture.supplyAsync(() -> file.call("reading", () -> readBatch(row)), reader);
                try {
                    batch.forEach(consumer);
                } finally {
                    batch = next.join(); // the result set must not be closed under the reader
                }
            }
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        } finally {
            reader.shutdown();
        }
    }

    private List<KvRow> readBatch(ResultSet row) throws SQLException {
        List<KvRow> batch = new ArrayList<>();
        for (long bytes = 0; bytes < BATCH_BYTES && row.next(); ) {
            KvRow whole = kvRow(file, row);
            batch.add(whole);
            bytes += ROW_OVERHEAD_BYTES + whole.key().length + whole.value().length;
        }
        return batch;
    }

    /** Reads and verifies the current row, which has the {@link #KV_COLUMNS}. */
    static KvRow kvRow(SqliteFile file, ResultSet row) throws SQLException {
        long id = row.getLong(1);
        KvRow read = new KvRow(
                id >> KvRow.SUB_BITS,
                (int) (id & ((1 << KvRow.SUB_BITS) - 1)),
                bytes(row, 2),
                row.getLong(3),
                row.getLong(4),
                row.getLong(5),
                row.getInt(6) != 0,
                bytes(row, 8),
                row.getLong(7));
        if (!read.isIntact()) {
            throw file.damaged("row " + id + " has a bad checksum");
        }
        return read;
    }

    private static byte[] bytes(ResultSet row, int column) throws SQLException {
        byte[] bytes = row.getBytes(column);
        // SQLite may return an empty blob as NULL.
        return bytes == null ? NO_BYTES : bytes;
    }

    private StateMeta readMeta() throws SQLException {
        StateMeta known = file.first("SELECT " + META_COLUMNS + " FROM meta", row -> {
            StateMeta read =
                    new StateMeta(row.getLong(1), row.getLong(2), row.getLong(3), row.getLong(4), row.getLong(5));
            file.verify(row, "the meta row at index " + read.applied(), StateRows.columns(read));
            return read;
        });
        if (known == null && file.number("SELECT EXISTS(SELECT 1 FROM kv)") != 0) {
            throw file.damaged("it has rows, but no meta row");
        }
        return known == null ? StateMeta.EMPTY : known;
    }

    private RowCountChecksum readChecksum() throws SQLException {
        RowCountChecksum known = RowCountChecksum.read(file);
        if (known == null && !meta.equals(StateMeta.EMPTY)) {
            throw file.damaged("the row count is missing");
        }
        return known == null ? RowCountChecksum.empty() : known;
    }
}
