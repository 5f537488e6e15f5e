package dev.rollcall.storage.sqlite;

import dev.rollcall.raft.core.Entry;
import dev.rollcall.raft.core.HardState;
import dev.rollcall.raft.core.LogWrite;
import dev.rollcall.raft.core.SnapshotMeta;
import dev.rollcall.storage.member.MemberRole;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.row.StateMeta;
import java.nio.file.Path;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The file {@code log.db}. Each method that writes is one transaction and durable when it returns. After an exception
 * memory and file may differ, so the caller must stop, or call {@link #rollback} if the disk was full. One thread at a
 * time.
 */
final class LogFile implements AutoCloseable {
    static final String NAME = "log.db";

    /** Stored form: a file of format 1 lacks these tables, and gets them when it is opened. */
    static final List<String> TABLES_OF_2 = List.of(
            "CREATE TABLE IF NOT EXISTS first_member(id INTEGER PRIMARY KEY, peer_urls TEXT NOT NULL,"
                    + " crc INTEGER NOT NULL)",
            "CREATE TABLE IF NOT EXISTS retired(id INTEGER PRIMARY KEY CHECK(id = 1))");

    static final FileFormat FORMAT = new FileFormat(
            0x526c4c67,
            2,
            8192,
            4096,
            List.of(
                    "CREATE TABLE log(first INTEGER PRIMARY KEY, last INTEGER NOT NULL, term INTEGER NOT NULL,"
                            + " crc INTEGER NOT NULL, data BLOB NOT NULL)",
                    "CREATE TABLE hard(id INTEGER PRIMARY KEY CHECK(id = 1), term INTEGER NOT NULL,"
                            + " vote INTEGER NOT NULL, commit_index INTEGER NOT NULL, snap_index INTEGER NOT NULL,"
                            + " snap_term INTEGER NOT NULL, snap_crc INTEGER NOT NULL, state_file TEXT NOT NULL,"
                            + " directory_id TEXT NOT NULL, cluster_id INTEGER NOT NULL, member_id INTEGER NOT NULL,"
                            + " format INTEGER NOT NULL, crc INTEGER NOT NULL)",
                    "CREATE TABLE peer(member INTEGER PRIMARY KEY, directory_id TEXT NOT NULL)",
                    TABLES_OF_2.get(0),
                    TABLES_OF_2.get(1)));

    /** Most bytes in a row, unless it has a single entry. All entries of a row have the same term. */
    static final int ROW_BYTES_MAX = 256 * 1024;

    /** About how many bytes of entries are kept for lagging followers, unless the disk is small. */
    static final long TAIL_BYTES_MAX = 512L << 20;

    private static final String INSERT_ROW = "INSERT INTO log(first, last, term, crc, data) VALUES(?, ?, ?, ?, ?)";
    private static final String PUT_HARD = "INSERT OR REPLACE INTO hard(id, " + HardStateRow.COLUMNS
            + ") VALUES(1, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)";

    private final SqliteFile file;
    private final LogReader reader;
    private final EntryChain chain = new EntryChain();
    private final LogPrefix prefix;
    private HardStateRow hard;
    private long lastIndex;
    private long lastTerm;

    private LogFile(SqliteFile file, long tailBytes) throws SQLException {
        this.file = file;
        prefix = new LogPrefix(file, tailBytes);
        reader = new LogReader(file);
        if (file.number("PRAGMA user_version") < FORMAT.version()) {
            for (String table : TABLES_OF_2) {
                file.execute(table);
            }
            file.execute("PRAGMA user_version=" + FORMAT.version());
        }
        HardStateRow found = reader.hard();
        if (found == null) {
            if (reader.last() != null) {
                throw file.damaged("it has entries, but no hard state");
            }
            found = HardStateRow.fresh(UUID.randomUUID());
            file.putChecked(PUT_HARD, found.columns());
        }
        file.commitDurably();
        hard = found;
        setLast(hard, reader.last());
        file.commit();
    }

    /**
     * Opens the file, and creates it with a new directory id if necessary.
     *
     * @param tailBytes about how many bytes of entries are kept for lagging followers; see {@link #tailStart}
     */
    static LogFile open(Path path, long tailBytes) {
        SqliteFile file = SqliteFile.openOrCreate(path, FORMAT);
        try {
            return new LogFile(file, tailBytes);
        } catch (SQLException e) {
            file.close();
            throw file.failed("opening", e);
        } catch (RuntimeException e) {
            file.close();
            throw e;
        }
    }

    Path path() {
        return file.path();
    }

    HardStateRow hard() {
        return hard;
    }

    long lastIndex() {
        return lastIndex;
    }

    LogReader reader() {
        return reader;
    }

    /**
     * Writes a group of changes. {@link #commit} makes them durable.
     *
     * @param stateFileOf returns the name of the state file that contains a snapshot
     */
    void write(List<LogWrite> group, Function<SnapshotMeta, String> stateFileOf) {
        file.run("writing", () -> {
            HardState state = null;
            List<Entry> added = new ArrayList<>();
            for (LogWrite write : group) {
                if (write.hardState() != null) {
                    state = write.hardState();
                }
                if (write.snapshot() != null) {
                    added.clear();
                    restart(write.snapshot(), stateFileOf.apply(write.snapshot()));
                }
                if (!write.entries().isEmpty()) {
                    append(added, write.entries());
                }
            }
            insert(added);
            if (state != null) {
                putHard(hard.with(state));
            }
        });
    }

    /** Replaces the log with a snapshot, whose file becomes the state file. */
    private void restart(SnapshotMeta snapshot, String stateFile) throws SQLException {
        file.update("DELETE FROM log");
        prefix.rowsChangedFrom(0);
        putHard(hard.startingAfter(snapshot.index(), snapshot.term(), 0).with(stateFile));
        setLast(hard, null);
    }

    /**
     * Deletes some entries from the beginning of the log, up to {@code through}, within the transaction that
     * {@link #commit} ends.
     *
     * @return whether entries were deleted
     */
    boolean truncatePrefix(long through) {
        return file.call("truncating", () -> {
            LogPrefix.Start start = through > hard.snapshotIndex() ? prefix.truncate(through) : null;
            if (start != null) {
                putHard(hard.startingAfter(start.index(), start.term(), start.crc()));
            }
            return start != null;
        });
    }

    /** Index after which there are about as many bytes of entries as are kept for followers; 0 if there are fewer. */
    long tailStart() {
        return prefix.tailStart();
    }

    /** Changes the state file in a transaction of its own. Returns false, and changes nothing, unless it is {@code from}. */
    boolean switchState(String from, String to) {
        if (!hard.stateFile().equals(from)) {
            return false;
        }
        change(() -> putHard(hard.with(to)));
        return true;
    }

    /** Commits the transaction with one fsync. */
    void commit() {
        file.run("committing", file::commitDurably);
    }

    /** Rolls back a transaction that failed because the disk is full, and restores the state in memory. */
    void rollback() {
        file.run("rolling back", () -> {
            file.rollback();
            HardStateRow durable = reader.hard();
            if (durable == null) {
                throw file.damaged("its hard state is missing");
            }
            hard = durable;
            setLast(hard, reader.last());
            prefix.rowsChangedFrom(lastIndex + 1);
            file.commit();
        });
    }

    /**
     * Sets the identity of the member and everything it must know before its first entry.
     *
     * @param initialMembers members at the beginning of the log
     * @param directories directory ids of peers, as reported by other members
     */
    void initialize(MemberIdentity owner, List<MemberRow> initialMembers, Map<Long, UUID> directories) {
        change(() -> {
            putHard(hard.with(owner));
            putInitialMembers(initialMembers);
            for (Map.Entry<Long, UUID> peer : directories.entrySet()) {
                putPeer(peer.getKey(), peer.getValue());
            }
        });
    }

    /** As {@link #initialize}, for a log that continues from a restored state. */
    void initializeRestored(MemberIdentity owner, List<MemberRow> initialMembers, StateMeta state) {
        change(() -> {
            hard = hard.with(new HardState(state.term(), 0, state.applied()))
                    .startingAfter(state.applied(), state.term(), 0);
            putHard(hard.with(owner));
            setLast(hard, null);
            putInitialMembers(initialMembers);
        });
    }

    void bindPeer(long member, UUID directory) {
        change(() -> putPeer(member, directory));
    }

    /** Records that this member was removed from its cluster. */
    void markRemoved() {
        change(() -> file.execute("INSERT OR REPLACE INTO retired(id) VALUES(1)"));
    }

    boolean isRemoved() {
        return read(() -> file.number("SELECT EXISTS(SELECT 1 FROM retired)") != 0);
    }

    /** The directory id of each peer. */
    Map<Long, UUID> peers() {
        return read(() -> {
            Map<Long, UUID> peers = new TreeMap<>();
            try (ResultSet row = file.query("SELECT member, directory_id FROM peer")) {
                while (row.next()) {
                    peers.put(row.getLong(1), UUID.fromString(row.getString(2)));
                }
            } catch (IllegalArgumentException e) {
                throw new DamagedFileException(file.path(), "the directory id of a peer is invalid", e);
            }
            return peers;
        });
    }

    private void putPeer(long member, UUID directory) throws SQLException {
        file.update("INSERT OR REPLACE INTO peer(member, directory_id) VALUES(?, ?)", member, directory.toString());
    }

    /** The initial members. Stored form: a directory of format 1 has none. */
    List<MemberRow> initialMembers() {
        return read(() -> file.all("SELECT id, peer_urls, crc FROM first_member ORDER BY id", row -> {
            long id = row.getLong(1);
            List<String> urls = StateRows.urls(row.getString(2));
            file.verify(row, "initial member " + id, id, StateRows.lines(urls));
            return new MemberRow(id, "", MemberRole.VOTER, urls, List.of());
        }));
    }

    private void putInitialMembers(List<MemberRow> members) throws SQLException {
        file.execute("DELETE FROM first_member");
        for (MemberRow member : members) {
            String urls = StateRows.lines(member.peerUrls());
            file.putChecked("INSERT INTO first_member(id, peer_urls, crc) VALUES(?, ?, ?)", member.id(), urls);
        }
    }

    private void change(SqliteFile.Action change) {
        file.run("writing", () -> {
            change.run();
            file.commitDurably();
        });
    }

    private <T> T read(SqliteFile.Query<T> read) {
        return file.call("reading", () -> {
            T found = read.run();
            file.commit();
            return found;
        });
    }

    void releaseMemory() {
        file.releaseMemory();
    }

    SqliteFile.WalFrames checkpoint() {
        return file.call("checkpointing", file::checkpoint);
    }

    /** Appends entries to {@code added}. Removes the entries that they replace, there and in the file. */
    private void append(List<Entry> added, List<Entry> entries) throws SQLException {
        long first = entries.get(0).index();
        long next = (added.isEmpty() ? lastIndex : added.get(added.size() - 1).index()) + 1;
        if (first > next) {
            throw new IllegalStateException("entry " + first + " would leave a gap after entry " + (next - 1));
        }
        if (first < next) {
            if (first <= hard.state().commit()) {
                throw new IllegalStateException("entry " + first + " would replace a committed entry; commit index "
                        + hard.state().commit());
            }
            added.removeIf(entry -> entry.index() >= first);
            if (first <= lastIndex) {
                truncateSuffix(first);
            }
        }
        added.addAll(entries);
    }

    private void insert(List<Entry> added) throws SQLException {
        int start = 0;
        int bytes = 0;
        for (int i = 0; i < added.size(); i++) {
            Entry entry = added.get(i);
            checkFollows(i == 0 ? null : added.get(i - 1), entry);
            int size = EntryChain.encodedBytes(entry);
            if (i > start && (entry.term() != added.get(start).term() || bytes + size > ROW_BYTES_MAX)) {
                insertRow(added.subList(start, i));
                start = i;
                bytes = 0;
            }
            bytes += size;
        }
        if (start < added.size()) {
            insertRow(added.subList(start, added.size()));
        }
    }

    private void checkFollows(@Nullable Entry before, Entry entry) {
        long index = before == null ? lastIndex : before.index();
        long term = before == null ? lastTerm : before.term();
        if (entry.index() != index + 1 || entry.term() < term) {
            throw new IllegalStateException("entry " + entry + " does not follow " + index + " of term " + term);
        }
    }

    private void insertRow(List<Entry> entries) throws SQLException {
        Entry first = entries.get(0);
        Entry last = entries.get(entries.size() - 1);
        byte[] data = chain.encode(entries);
        file.update(INSERT_ROW, first.index(), last.index(), first.term(), chain.crc(), data);
        lastIndex = last.index();
        lastTerm = last.term();
        prefix.appended(lastIndex, data.length);
    }

    /** Deletes all entries from {@code first} on. Earlier entries in the same row are kept. */
    private void truncateSuffix(long first) throws SQLException {
        LogReader.Row straddling = reader.rowBefore(first);
        List<Entry> kept = new ArrayList<>();
        if (straddling != null && straddling.last() >= first) {
            kept.addAll(reader.entries(straddling, reader.crcBefore(straddling.first(), hard)));
            kept.removeIf(entry -> entry.index() >= first);
        }
        long from = kept.isEmpty() ? first : kept.get(0).index();
        file.update("DELETE FROM log WHERE first >= ?", from);
        prefix.rowsChangedFrom(first);
        setLast(hard, reader.last());
        if (!kept.isEmpty()) {
            insertRow(kept);
        }
    }

    private void setLast(HardStateRow from, LogReader.@Nullable Row last) {
        lastIndex = last == null ? from.snapshotIndex() : last.last();
        lastTerm = last == null ? from.snapshotTerm() : last.term();
        chain.startAt(last == null ? from.snapshotCrc() : last.crc());
    }

    private void putHard(HardStateRow row) throws SQLException {
        hard = row;
        file.putChecked(PUT_HARD, row.columns());
    }

    @Override
    public void close() {
        file.close();
    }
}
