package dev.rollcall.storage.sqlite;

import dev.rollcall.storage.apply.StateBatch;
import dev.rollcall.storage.etcd.EtcdSnapshot;
import dev.rollcall.storage.etcd.ReadProgress;
import dev.rollcall.storage.row.AuthRow;
import dev.rollcall.storage.row.KvRow;
import dev.rollcall.storage.row.LeaseRow;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;

/** Writes the content of a snapshot of etcd into a new state file. */
final class EtcdImport {
    /** Size of a transaction, which limits the WAL. */
    private static final int COMMIT_BYTES = 32 << 20;

    private static final int ROW_BYTES = 32;

    private final EtcdSnapshot snapshot;
    private final StateFile file;
    private long uncommittedBytes;

    private EtcdImport(EtcdSnapshot snapshot, StateFile file) {
        this.snapshot = snapshot;
        this.file = file;
    }

    static void write(EtcdSnapshot snapshot, Path state, ReadProgress progress) throws IOException {
        try (StateFile file = StateFile.open(state)) {
            EtcdImport writer = new EtcdImport(snapshot, file);
            snapshot.forEachRow(writer::add, progress);
            writer.commit(snapshot.leases(), snapshot.auth());
        }
    }

    private void add(KvRow row) {
        try {
            file.insert(row);
        } catch (SQLException e) {
            throw DiskException.of(file.path(), "writing", e);
        }
        uncommittedBytes += ROW_BYTES + row.key().length + row.value().length;
        if (uncommittedBytes >= COMMIT_BYTES) {
            commit(List.of(), List.of());
        }
    }

    private void commit(List<LeaseRow> leases, List<AuthRow> auth) {
        StateBatch.Alarms alarms = new StateBatch.Alarms(List.of(), List.of());
        file.flush(
                List.of(new StateBatch(1, snapshot.meta(), added(List.of()), added(leases), alarms, List.of(), auth)));
        file.checkpoint();
        uncommittedBytes = 0;
    }

    private static <R> StateBatch.Changes<R> added(List<R> rows) {
        return new StateBatch.Changes<>(rows, new long[0]);
    }
}
