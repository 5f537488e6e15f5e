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
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reads and verifies a state file at start. Uses the writer's connection before the writer is started. */
final class StateFileImage implements StateImage {
    private static final byte[] NO_BYTES = {};

    private final SqliteFile file;
    private final StateRows rows = new StateRows();
    private final StateMeta meta;
    /** Stored row checksum; null in a file of an older format. */
    private final @Nullable RowCountChecksum stored;
    /** Checksum of the rows read from the small tables. */
    private final RowCountChecksum found = RowCountChecksum.empty();

    private final List<LeaseRow> leases;
    private final List<AlarmRow> alarms;
    private final List<MemberRow> members;
    private final List<AuthRow> auth;

    private StateFileImage(SqliteFile file) throws SQLException {
        this.file = file;
        meta = readMeta();
        stored = file.number("PRAGMA user_version") < StateFile.WITHOUT_AUTH ? null : readChecksum();
        leases = readAll("SELECT crc, id, ttl_seconds, grant_index FROM lease ORDER BY id", row -> {
            LeaseRow lease = new LeaseRow(row.getLong(2), row.getLong(3), row.getLong(4));
            check(rows.crc(lease), row.getLong(1), "lease ", lease.id());
            found.add(RowCountChecksum.Table.LEASE, row.getLong(1));
            return lease;
        });
        alarms = readAll("SELECT crc, member, type FROM alarm ORDER BY member, type", row -> {
            AlarmRow alarm = new AlarmRow(row.getLong(2), row.getInt(3));
            check(rows.crc(alarm), row.getLong(1), "the alarm of member ", alarm.memberId());
            found.add(RowCountChecksum.Table.ALARM, row.getLong(1));
            return alarm;
        });
        members = readAll("SELECT crc, id, name, role, peer_urls, client_urls FROM member ORDER BY id", row -> {
            MemberRow member = new MemberRow(
                    row.getLong(2),
                    row.getString(3),
                    MemberRole.of(row.getInt(4)),
                    StateRows.urls(row.getString(5)),
                    StateRows.urls(row.getString(6)));
            check(rows.crc(member), row.getLong(1), "member ", member.id());
            found.add(RowCountChecksum.Table.MEMBER, row.getLong(1));
            return member;
        });
        auth = hasAuthTable()
                ? readAll("SELECT crc, kind, name, data FROM auth ORDER BY kind, name", this::authRow)
                : List.of();
        file.commit();
    }

    /** A copy from a member of an older version has no such table. */
    private boolean hasAuthTable() throws SQLException {
        return file.number("SELECT count(*) FROM sqlite_schema WHERE type = 'table' AND name = 'auth'") != 0;
    }

    private AuthRow authRow(ResultSet row) throws SQLException {
        AuthRow.Kind kind = AuthRow.Kind.of(row.getInt(2));
        String name = row.getString(3);
        byte[] data = bytes(row, 4);
        if (rows.crc(kind, name, data) != row.getLong(1)) {
            throw new DamagedFileException(file.path(), "auth row " + name + " has a bad checksum");
        }
        found.add(RowCountChecksum.Table.AUTH, row.getLong(1));
        return new AuthRow(kind, name, ByteString.copyFrom(data));
    }

    static StateFileImage read(SqliteFile file) {
        try {
            return new StateFileImage(file);
        } catch (SQLException e) {
            throw file.failed("reading", e);
        } catch (IllegalArgumentException e) {
            throw new DamagedFileException(file.path(), String.valueOf(e.getMessage()), e);
        }
    }

    @Override
    public StateMeta meta() {
        return meta;
    }

    @Override
    public List<LeaseRow> leases() {
        return leases;
    }

    @Override
    public List<AlarmRow> alarms() {
        return alarms;
    }

    @Override
    public List<MemberRow> members() {
        return members;
    }

    @Override
    public List<AuthRow> auth() {
        return auth;
    }

    @Override
    public void forEachRow(Consumer<KvRow> consumer) {
        RowCountChecksum seen = found.copy();
        try (PreparedStatement select =
                        file.prepare("SELECT rev, key, create_rev, ver, lease, tomb, crc, val FROM kv ORDER BY rev");
                ResultSet row = select.executeQuery()) {
            while (row.next()) {
                KvRow whole = kvRow(row);
                if (!whole.isIntact()) {
                    throw badChecksum("row ", whole.rowId());
                }
                seen.add(RowCountChecksum.Table.KV, whole.rowId());
                consumer.accept(whole);
            }
        } catch (SQLException e) {
            throw file.failed("reading", e);
        }
        try {
            file.commit();
        } catch (SQLException e) {
            throw file.failed("reading", e);
        }
        if (stored != null && !stored.matches(seen)) {
            throw new DamagedFileException(
                    file.path(), "it has " + seen.rows() + " readable rows, expected " + stored.rows());
        }
    }

    /** Number of rows that all tables should have; 0 in a file of an older format. */
    long expectedRows() {
        return stored == null ? 0 : stored.rows();
    }

    /** Reads the current row with columns rev, key, create_rev, ver, lease, tomb, crc, val. */
    static KvRow kvRow(ResultSet row) throws SQLException {
        long id = row.getLong(1);
        return new KvRow(
                id >> KvRow.SUB_BITS,
                (int) (id & ((1 << KvRow.SUB_BITS) - 1)),
                bytes(row, 2),
                row.getLong(3),
                row.getLong(4),
                row.getLong(5),
                row.getInt(6) != 0,
                bytes(row, 8),
                row.getLong(7));
    }

    private static byte[] bytes(ResultSet row, int column) throws SQLException {
        byte[] bytes = row.getBytes(column);
        // SQLite may return an empty blob as NULL.
        return bytes == null ? NO_BYTES : bytes;
    }

    private StateMeta readMeta() throws SQLException {
        List<StateMeta> found =
                readAll("SELECT crc, applied, term, revision, compact_scheduled, compact_finished FROM meta", row -> {
                    StateMeta read = new StateMeta(
                            row.getLong(2), row.getLong(3), row.getLong(4), row.getLong(5), row.getLong(6));
                    check(rows.crc(read), row.getLong(1), "the meta row at index ", read.applied());
                    return read;
                });
        if (!found.isEmpty()) {
            return found.get(0);
        }
        if (file.number("SELECT EXISTS(SELECT 1 FROM kv)") != 0) {
            throw new DamagedFileException(file.path(), "it has rows, but no meta row");
        }
        return StateMeta.EMPTY;
    }

    private RowCountChecksum readChecksum() throws SQLException {
        RowCountChecksum known = RowCountChecksum.read(file);
        if (known != null) {
            return known;
        }
        if (!meta.equals(StateMeta.EMPTY)) {
            throw new DamagedFileException(file.path(), "the row count is missing");
        }
        return RowCountChecksum.empty();
    }

    @FunctionalInterface
    private interface RowReader<T> {
        T read(ResultSet row) throws SQLException;
    }

    private <T> List<T> readAll(String sql, RowReader<T> reader) throws SQLException {
        List<T> all = new ArrayList<>();
        try (PreparedStatement select = file.prepare(sql);
                ResultSet row = select.executeQuery()) {
            while (row.next()) {
                all.add(reader.read(row));
            }
        }
        return List.copyOf(all);
    }

    private void check(long computed, long stored, String what, long id) {
        if (computed != stored) {
            throw badChecksum(what, id);
        }
    }

    private DamagedFileException badChecksum(String what, long id) {
        return new DamagedFileException(file.path(), what + id + " has a bad checksum");
    }
}
