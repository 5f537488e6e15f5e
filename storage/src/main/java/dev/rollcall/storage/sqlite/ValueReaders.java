package dev.rollcall.storage.sqlite;

import dev.rollcall.storage.mvcc.StateReplacedException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import org.jspecify.annotations.Nullable;

/** Pool of connections that read values by row id. */
final class ValueReaders implements AutoCloseable {
    private static final int READERS = 4;
    private static final String SELECT = "SELECT " + StateFileImage.KV_COLUMNS + " FROM kv WHERE rev = ?";

    private final Path path;
    private final BlockingQueue<Reader> free = new ArrayBlockingQueue<>(READERS);
    private volatile boolean closed;

    ValueReaders(Path path) {
        this.path = path;
        for (int i = 0; i < READERS; i++) {
            free.add(new Reader());
        }
    }

    /**
     * The value of a row, or null if there is no such row. Blocks while all connections are in use.
     *
     * @throws StateReplacedException after {@link #close}
     */
    byte @Nullable [] value(long rowId) {
        Reader reader = borrow();
        try {
            if (closed) {
                throw new StateReplacedException(path + " is closed");
            }
            return reader.value(rowId);
        } finally {
            free.add(reader);
        }
    }

    private Reader borrow() {
        try {
            return free.take();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while waiting for the disk", e);
        }
    }

    /** Waits until running reads have ended. Later reads fail. */
    @Override
    public void close() {
        closed = true;
        List<Reader> closedReaders = new ArrayList<>();
        for (int i = 0; i < READERS; i++) {
            Reader reader = borrow();
            reader.close();
            closedReaders.add(reader);
        }
        free.addAll(closedReaders);
    }

    /** A connection, opened on first use. */
    private final class Reader {
        private @Nullable SqliteFile file;

        byte @Nullable [] value(long rowId) {
            SqliteFile open = file == null ? SqliteFile.openForReading(path, StateFile.FORMAT) : file;
            file = open;
            try {
                return open.first(SELECT, row -> StateFileImage.kvRow(open, row).value(), rowId);
            } catch (SQLException e) {
                // The driver closes a statement after an error.
                close();
                throw DiskException.of(path, "reading", e);
            }
        }

        void close() {
            if (file != null) {
                file.close();
            }
            file = null;
        }
    }
}
