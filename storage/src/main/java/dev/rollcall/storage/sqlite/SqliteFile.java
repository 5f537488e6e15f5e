package dev.rollcall.storage.sqlite;

import dev.rollcall.storage.files.PrivateFiles;
import dev.rollcall.storage.row.Checksum;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteConnection;
import org.sqlite.SQLiteOpenMode;

/**
 * A connection to an SQLite file. The first statement begins a transaction, and {@link #commit} ends it. Reads must be
 * committed as well, because an open read prevents the WAL from restarting. One thread at a time.
 */
final class SqliteFile implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SqliteFile.class);

    private final Path path;
    private final Connection connection;
    private final Map<String, PreparedStatement> statements = new HashMap<>();
    /** Only for {@link #commitDurably}. SQLite has no locks on the WAL, which closing this channel would release. */
    private @Nullable FileChannel wal;

    /** Statements without a result. */
    interface Action {
        void run() throws SQLException;
    }

    /** Statements with a result. */
    interface Query<T> {
        T run() throws SQLException;
    }

    /** Converts the current row of a result. */
    interface RowReader<T> {
        T read(ResultSet row) throws SQLException;
    }

    private SqliteFile(Path path, Connection connection) {
        this.path = path;
        this.connection = connection;
    }

    /**
     * Opens a file for writing, and creates it if it is missing or empty.
     *
     * @throws DataDirectoryException if it belongs to another program or has a newer format
     */
    static SqliteFile openOrCreate(Path path, FileFormat format) {
        try {
            PrivateFiles.createFile(path);
        } catch (IOException e) {
            throw new DataDirectoryException("cannot create " + path + ": " + e.getMessage(), e);
        }
        return open(path, format, true);
    }

    /** Opens another connection for checkpoints. The file must exist. */
    static SqliteFile openForMaintenance(Path path, FileFormat format) {
        return open(path, format, false);
    }

    /** Opens another connection that can only read. The file must exist. */
    static SqliteFile openForReading(Path path, FileFormat format) {
        SqliteFile file = open(path, format, false);
        try {
            file.connection.commit();
            file.connection.setAutoCommit(true);
            file.execute("PRAGMA query_only=1");
        } catch (SQLException e) {
            file.close();
            throw file.failed("opening", e);
        }
        return file;
    }

    /** Opens a file that no process writes, for reading. Takes no lock and creates no file beside it. */
    static SqliteFile openUnchanging(Path path) {
        SQLiteConfig config = new SQLiteConfig();
        config.setReadOnly(true);
        try {
            SqliteFile file =
                    new SqliteFile(path, config.createConnection("jdbc:sqlite:" + path.toUri() + "?immutable=1"));
            file.connection.setAutoCommit(false);
            return file;
        } catch (SQLException e) {
            throw DiskException.of(path, "opening", e);
        }
    }

    private static SqliteFile open(Path path, FileFormat format, boolean main) {
        SQLiteConfig config = new SQLiteConfig();
        // By default the driver runs a SELECT after every INSERT.
        config.setGetGeneratedKeys(false);
        config.setBusyTimeout(5_000);
        // The driver locks a connection itself. The mutex of SQLite would take a seventh of the time of a scan.
        config.setOpenMode(SQLiteOpenMode.NOMUTEX);
        try {
            SqliteFile file = new SqliteFile(path, config.createConnection("jdbc:sqlite:" + path));
            try {
                file.configure(format, main);
            } catch (SQLException | RuntimeException e) {
                file.close();
                throw e;
            }
            return file;
        } catch (SQLException e) {
            throw DiskException.of(path, "opening", e);
        }
    }

    private void configure(FileFormat format, boolean main) throws SQLException {
        boolean created = false;
        if (main) {
            // Both settings take effect only while the file is empty.
            execute("PRAGMA page_size=" + format.pageSizeBytes());
            execute("PRAGMA auto_vacuum=NONE");
            created = isEmpty(format);
            // This also converts a copy created by VACUUM INTO, durably.
            execute("PRAGMA journal_mode=WAL");
        }
        execute("PRAGMA synchronous=NORMAL"); // syncs in checkpoints only
        execute("PRAGMA wal_autocheckpoint=0");
        execute("PRAGMA journal_size_limit=-1");
        execute("PRAGMA temp_store=MEMORY");
        execute("PRAGMA mmap_size=0");
        if (main) {
            execute("PRAGMA cache_size=-" + format.cacheKib(Runtime.getRuntime().maxMemory()));
        }
        connection.setAutoCommit(false);
        if (created) {
            for (String statement : format.schema()) {
                execute(statement);
            }
            execute("PRAGMA application_id=" + format.applicationId());
            execute("PRAGMA user_version=" + format.version());
            commitDurably();
        }
    }

    /** Whether the file is empty. Rejects files of other programs and newer formats. */
    private boolean isEmpty(FileFormat format) throws SQLException {
        long id = number("PRAGMA application_id");
        long version = number("PRAGMA user_version");
        if (id == 0 && version == 0 && number("SELECT count(*) FROM sqlite_schema") == 0) {
            return true;
        }
        if (id != format.applicationId()) {
            throw new DataDirectoryException(path + " is not a rollcall file; use another --data-dir");
        }
        if (version > format.version()) {
            throw new DataDirectoryException(path + " has format " + version + ", this version knows formats up to "
                    + format.version() + "; start it with the newer version");
        }
        return false;
    }

    Path path() {
        return path;
    }

    /** Runs a statement and returns the number of changed rows. It stays prepared, so its text must be a constant. */
    int update(String sql, Object... parameters) throws SQLException {
        try {
            return bind(sql, parameters).executeUpdate();
        } catch (SQLException e) {
            statements.remove(sql); // the driver closes a failed statement
            throw e;
        }
    }

    /** Like {@link #update}, for a query. The caller closes the result. */
    ResultSet query(String sql, Object... parameters) throws SQLException {
        try {
            return bind(sql, parameters).executeQuery();
        } catch (SQLException e) {
            statements.remove(sql);
            throw e;
        }
    }

    private PreparedStatement bind(String sql, Object[] parameters) throws SQLException {
        PreparedStatement statement = statements.get(sql);
        if (statement == null) {
            statement = connection.prepareStatement(sql);
            statements.put(sql, statement);
        }
        for (int i = 0; i < parameters.length; i++) {
            statement.setObject(i + 1, parameters[i]);
        }
        return statement;
    }

    /** Writes a row whose last column is the checksum of these columns, and returns that checksum. */
    long putChecked(String sql, Object... columns) throws SQLException {
        long crc = Checksum.of(columns);
        Object[] row = Arrays.copyOf(columns, columns.length + 1);
        row[columns.length] = crc;
        update(sql, row);
        return crc;
    }

    /** Verifies the current row, which {@link #putChecked} has written, and returns its checksum. */
    long verify(ResultSet row, String name, Object... columns) throws SQLException {
        long crc = row.getLong(columns.length + 1);
        if (Checksum.of(columns) != crc) {
            throw damaged(name + " has a bad checksum");
        }
        return crc;
    }

    /** The first row of a {@link #query}; null if there is none. */
    <T> @Nullable T first(String sql, RowReader<T> reader, Object... parameters) throws SQLException {
        try (ResultSet row = query(sql, parameters)) {
            return row.next() ? reader.read(row) : null;
        }
    }

    /** All rows of a {@link #query}. */
    <T> List<T> all(String sql, RowReader<T> reader) throws SQLException {
        List<T> all = new ArrayList<>();
        try (ResultSet row = query(sql)) {
            while (row.next()) {
                all.add(reader.read(row));
            }
        }
        return List.copyOf(all);
    }

    /** Ends the transaction. Its changes survive a crash of the process, but maybe not of the machine. */
    void commit() throws SQLException {
        connection.commit();
    }

    /**
     * Ends the transaction and makes it durable. With {@code synchronous=FULL} SQLite would do the same, but with {@code fsync}, which
     * also writes the file's modification time.
     *
     * @throws DiskException if the sync failed; the content of the disk is then unknown
     */
    void commitDurably() throws SQLException {
        connection.commit();
        try {
            if (wal == null) {
                wal = FileChannel.open(Path.of(path + "-wal"), StandardOpenOption.WRITE);
            }
            wal.force(false);
        } catch (IOException e) {
            throw DiskException.ofSync(path, e);
        }
    }

    /** Rolls back a failed transaction and begins the next. */
    void rollback() throws SQLException {
        try {
            execute("ROLLBACK");
        } catch (SQLException e) {
            // After most errors SQLite has already rolled back.
            LOG.debug("cannot roll back {}: {}", path, e.getMessage());
        }
        execute("BEGIN");
    }

    /** Returns the first column of the only row. */
    long number(String sql) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(sql)) {
            if (!row.next()) {
                throw new SQLException("no result for " + sql);
            }
            return row.getLong(1);
        }
    }

    void execute(String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    /** Runs a PASSIVE checkpoint, which waits for no other connection. Outside of a transaction. */
    WalFrames checkpoint() throws SQLException {
        try {
            return walFrames("PRAGMA wal_checkpoint(PASSIVE)");
        } catch (SQLException e) {
            // A full disk also ends the driver's transaction. Without a new one, each statement would commit by itself.
            rollback();
            throw e;
        }
    }

    /**
     * Writes a consistent copy of the database into an empty file. Outside of a transaction; the copy is not synced.
     */
    void copyInto(Path target) throws SQLException {
        connection.setAutoCommit(true);
        try {
            execute("VACUUM INTO '" + target.toString().replace("'", "''") + "'");
        } finally {
            connection.setAutoCommit(false);
        }
    }

    /** Interrupts the running statement, which then fails. Any thread. */
    void interrupt() {
        try {
            connection.unwrap(SQLiteConnection.class).getDatabase().interrupt();
        } catch (SQLException e) {
            LOG.debug("cannot interrupt a statement on {}", path, e);
        }
    }

    /** Empties the page cache. Outside of a transaction. */
    void releaseMemory() {
        run("releasing memory of", () -> {
            execute("PRAGMA shrink_memory");
            commit();
        });
    }

    /** Length of the WAL. Outside of a transaction. */
    WalFrames walFrames() throws SQLException {
        return walFrames("PRAGMA wal_checkpoint(NOOP)");
    }

    private WalFrames walFrames(String pragma) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(pragma)) {
            row.next();
            return new WalFrames(row.getInt(2), row.getInt(3));
        }
    }

    /**
     * @param total frames in the WAL
     * @param copied frames that are checkpointed into the file
     */
    record WalFrames(int total, int copied) {
        int left() {
            return total - copied;
        }
    }

    /** Runs statements, and converts their error with {@link #failed}. */
    void run(String doing, Action action) {
        try {
            action.run();
        } catch (SQLException e) {
            throw failed(doing, e);
        }
    }

    /** Like {@link #run}, with a result. */
    <T> T call(String doing, Query<T> query) {
        try {
            return query.run();
        } catch (SQLException e) {
            throw failed(doing, e);
        }
    }

    DamagedFileException damaged(String problem) {
        return new DamagedFileException(path, problem);
    }

    /** Converts an SQLite error for this file. */
    RuntimeException failed(String doing, SQLException cause) {
        return DiskException.of(path, doing, cause);
    }

    @Override
    public void close() {
        try {
            connection.close();
            if (wal != null) {
                wal.close();
            }
        } catch (SQLException | IOException e) {
            // All acknowledged data is already durable, and the next open recovers from an incomplete close.
            LOG.warn("cannot close {}", path, e);
        }
    }
}
