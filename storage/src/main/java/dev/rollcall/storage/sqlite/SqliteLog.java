package dev.rollcall.storage.sqlite;

import dev.rollcall.raft.core.Entry;
import dev.rollcall.raft.core.HardState;
import dev.rollcall.raft.core.LogWrite;
import dev.rollcall.raft.core.RecoveredLog;
import dev.rollcall.raft.core.SnapshotMeta;
import dev.rollcall.raft.driver.LogStore;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.row.StateMeta;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The Raft log on disk. A single thread writes queued entries with one transaction and one fsync for each group, and
 * reports completions. It stops at the first error.
 *
 * <p>Call {@link #open}, {@link #recover} and {@link #start} in this order, then any other method; {@link #append} and
 * {@link #load} from one thread.
 */
public final class SqliteLog implements LogStore, AutoCloseable {
    /** Bytes at the end of the log that {@link #recover} returns, for followers that lag a little. */
    public static final long RECOVERED_TAIL_BYTES = 8L << 20;

    private static final int CHECKPOINT_FRAMES = 2_000;
    /** WAL frames of a commit besides the entries: the first leaf page, hard state, and sometimes an inner page. */
    private static final int FRAMES_PER_COMMIT = 3;
    /** WAL frames of truncating part of the log. */
    private static final int FRAMES_PER_TRUNCATION = 8;

    /** Callbacks of the log, called on the log thread. */
    public interface Completions {
        /** This write and all earlier ones are durable. */
        void persisted(long seq);

        /** Result of {@link LogStore#load}. */
        void loaded(long first, List<Entry> entries);

        /**
         * A fatal error: an I/O error, except a full disk, or a violated invariant. The log writes, acknowledges and
         * reports nothing afterwards. The process must stop.
         */
        void failed(Throwable cause);

        /**
         * A group of writes became durable.
         *
         * @param commitNanos duration of COMMIT, including its fsync
         * @param entries number of entries, at least 1
         */
        default void committed(long commitNanos, int entries) {}

        /**
         * A group of writes became durable.
         *
         * @param nanos duration of the writes before COMMIT
         * @param bytes size of the entries
         */
        default void written(long nanos, long bytes) {}

        /** The log was durably truncated up to this index. */
        default void truncated(long throughIndex) {}
    }

    private final LogFile file;
    private final LogEndFile end;
    private final LogQueue queue = new LogQueue(LogQueue.IDLE_NANOS);
    private final DurableIndex durable;
    private final Map<Long, UUID> peers;
    private final List<MemberRow> initialMembers;
    private final Map<SnapshotMeta, String> snapshotFiles = new ConcurrentHashMap<>();
    private final StateFileNames stateFileNames = new StateFileNames();
    private volatile boolean isRemoved;
    private final DiskFullRetry space;
    private final CheckpointCoordinator checkpoints;
    private volatile long truncateThrough;
    private volatile long tailStart;
    private volatile long base;
    private @Nullable Thread thread;

    private SqliteLog(DataDirectory directory) {
        file = directory.log();
        end = directory.logEnd();
        DiskSpace space = directory.space();
        this.space = new DiskFullRetry(space, queue::isClosed);
        checkpoints = new CheckpointCoordinator(
                space.walFrames(CHECKPOINT_FRAMES, LogFile.FORMAT.pageSizeBytes()),
                () -> queue.offer(new LogQueue.FinishCheckpoint()));
        durable = new DurableIndex(file.lastIndex());
        peers = new ConcurrentHashMap<>(file.peers());
        initialMembers = file.initialMembers();
        isRemoved = file.isRemoved();
        base = file.hard().snapshotIndex();
    }

    /** Opens the log of a directory. Close it before the directory. */
    public static SqliteLog open(DataDirectory directory) {
        return new SqliteLog(directory);
    }

    /**
     * Initializes the log at a member's first start, atomically and durably.
     *
     * @param firstMembers members at the beginning of the log, equal on all members
     * @param directories directory ids of peers, as reported by other members; may be empty
     * @throws IllegalStateException if the directory already belongs to a member
     */
    public static SqliteLog initialize(
            DataDirectory directory, MemberIdentity owner, List<MemberRow> firstMembers, Map<Long, UUID> directories) {
        LogFile file = directory.log();
        if (file.hard().identity() != null) {
            throw new IllegalStateException(directory.path() + " already belongs to a member");
        }
        file.initialize(owner, firstMembers, directories);
        return new SqliteLog(directory);
    }

    /** Cluster and member that the log belongs to; null before the first start. */
    public @Nullable MemberIdentity identity() {
        return file.hard().identity();
    }

    /** Cluster that the log belongs to; 0 before the first start. */
    long cluster() {
        return file.hard().clusterId();
    }

    /** Members at the beginning of the log; empty if the log was not created by {@link #initialize}. Any thread. */
    public List<MemberRow> initialMembers() {
        return initialMembers;
    }

    /** Whether {@link #markRemoved} was called, in this process or an earlier one. Any thread. */
    public boolean isRemoved() {
        return isRemoved;
    }

    /**
     * Reads and verifies the whole log. Before {@link #start}.
     *
     * @param inFile position of the state file
     * @throws DamagedFileException if a checksum does not match, entries are missing, the log ends before the commit index
     *     or the state file, begins after the state file, or does not match its term
     */
    public RecoveredLog recover(StateMeta inFile) {
        return file.reader().recover(file.hard(), inFile.applied(), inFile.term(), RECOVERED_TAIL_BYTES);
    }

    /**
     * Reads entries from {@code first} on: at least one, and no more than fit in {@code maxBytes}. Before
     * {@link #start}.
     */
    public List<Entry> read(long first, int maxBytes) {
        requireNotStarted();
        return file.reader().load(first, file.lastIndex(), maxBytes, file.hard());
    }

    /**
     * Appends an entry and marks the whole log as committed, durably. Only for a member that continues without the
     * other members of its cluster. Before {@link #start}.
     *
     * @param last entry with a term that no member has seen
     * @param vote vote in that term
     */
    public void commitAll(Entry last, long vote) {
        requireNotStarted();
        LogWrite write = new LogWrite(0, new HardState(last.term(), vote, last.index()), List.of(last));
        durable.submitted(write);
        file.write(List.of(write), this::fileOf);
        file.commit();
        end.durable(file);
        durable.durable(write.seq(), file.lastIndex());
    }

    private void requireNotStarted() {
        if (thread != null) {
            throw new IllegalStateException("the log is already started");
        }
    }

    /** Starts the log thread. */
    public void start(Completions completions) {
        requireNotStarted();
        thread = Threads.daemon("rollcall-log", () -> run(completions));
        thread.start();
    }

    /**
     * {@inheritDoc}
     *
     * @throws IllegalStateException if a sequence number is missing or the backlog exceeds 256 MiB
     */
    @Override
    public void append(LogWrite write) {
        if (write.snapshot() != null && !snapshotFiles.containsKey(write.snapshot())) {
            throw new IllegalStateException("there is no state file for " + write.snapshot());
        }
        durable.submitted(write);
        queue.append(write);
    }

    @Override
    public void load(long first, long lastInclusive, int maxBytes) {
        queue.offer(new LogQueue.Load(first, lastInclusive, maxBytes));
    }

    /**
     * Registers the complete and durable state file of a snapshot. The {@link #append} of the snapshot makes it this
     * member's state file. Any thread.
     */
    void registerSnapshotFile(SnapshotMeta snapshot, String stateFile) {
        snapshotFiles.put(snapshot, stateFile);
    }

    /** Drops the registration of a snapshot that will not be appended. Any thread. */
    void forgetSnapshotFile(SnapshotMeta snapshot) {
        snapshotFiles.remove(snapshot);
    }

    /**
     * Changes the state file. Durable when it returns. May be called like {@link #bind}.
     *
     * @param to complete and durable, and at least as recent as {@code from}
     * @return false, without a change, if a snapshot has replaced {@code from}
     */
    boolean switchState(String from, String to) {
        AtomicBoolean switched = new AtomicBoolean();
        writeMetadata(() -> switched.set(file.switchState(from, to)));
        return switched.get();
    }

    /** Returns the name for a new state file, which no other caller gets. Any thread. */
    String nextStateFileName() throws IOException {
        return stateFileNames.next(StateCopy.parentOf(file.path()));
    }

    /**
     * Allows the log to be truncated up to this index. Entries are deleted in small steps, together with other writes
     * or while the log is idle. Any thread.
     *
     * @param throughIndex at most {@link SqliteState#checkpointedIndex}, so that a power failure cannot leave a gap
     *     between state file and log
     */
    public void truncate(long throughIndex) {
        truncateThrough = throughIndex;
        queue.offer(new LogQueue.TruncatePrefix());
    }

    /** Index before the log's first entry. Any thread. */
    public long base() {
        return base;
    }

    /**
     * Index after which there are about 512 MiB of entries, or a sixteenth of a small disk; 0 if there are fewer.
     * Earlier entries need not be kept for lagging followers. Any thread.
     */
    public long tailStart() {
        return tailStart;
    }

    /**
     * Index up to which entries are durable in their final form. Replacing entries lowers it at once, before the
     * replacement is durable. Any thread.
     */
    public long durableIndex() {
        return durable.get();
    }

    /** Directory ids of all peers that have connected. Any thread. */
    public Map<Long, UUID> boundDirectories() {
        return Map.copyOf(peers);
    }

    /**
     * Stores the directory id of a peer. Durable when it returns; blocks on disk writes. After {@link #start}, on any
     * thread except the log thread.
     *
     * @throws IllegalStateException if the log has stopped
     */
    public void bind(long member, UUID directory) {
        writeMetadata(() -> {
            file.bindPeer(member, directory);
            peers.put(member, directory);
        });
    }

    /** Like {@link #bind}, before {@link #start}. */
    public void bindBeforeStart(long member, UUID directory) {
        requireNotStarted();
        file.bindPeer(member, directory);
        peers.put(member, directory);
    }

    /**
     * Records that this member was removed from its cluster and must not run again. Durable when it returns. May be
     * called like {@link #bind}.
     */
    public void markRemoved() {
        writeMetadata(() -> {
            file.markRemoved();
            isRemoved = true;
        });
    }

    private void writeMetadata(Runnable write) {
        CompletableFuture<@Nullable Void> done = new CompletableFuture<>();
        if (!queue.offer(new LogQueue.MetadataWrite(write, done))) {
            throw new IllegalStateException("the log has stopped");
        }
        try {
            done.join();
        } catch (CompletionException e) {
            throw new IllegalStateException("the log has stopped", e);
        }
    }

    DiskSpace space() {
        return space.space();
    }

    Checkpointer.Target checkpoints() {
        return new Checkpointer.Target(file::path, LogFile.FORMAT, checkpoints);
    }

    /** Writes all queued data, then ends the thread. */
    @Override
    public void close() {
        queue.close();
        Threads.join(thread);
        failPending(new IllegalStateException("the log is closed"));
    }

    private void run(Completions completions) {
        try {
            for (LogQueue.Task task = queue.take(); task != null; task = queue.take()) {
                if (!perform(task, completions)) {
                    return; // closed while the disk was full; the rest was never acknowledged
                }
            }
        } catch (Throwable e) {
            // After any error the content of the disk is unknown: drop all pending tasks without acknowledgement and
            // report the error once.
            failPending(e);
            completions.failed(e);
        }
    }

    /** Returns false if the log was closed before the task could be completed. */
    private boolean perform(LogQueue.Task task, Completions completions) {
        if (task instanceof LogQueue.Group group) {
            return commit(group, completions);
        } else if (task instanceof LogQueue.Load load) {
            completions.loaded(
                    load.first(), file.reader().load(load.first(), load.lastInclusive(), load.maxBytes(), file.hard()));
        } else if (task instanceof LogQueue.MetadataWrite metadata) {
            if (!space.retryWhileFull(metadata.write(), file::rollback)) {
                metadata.done().completeExceptionally(new IllegalStateException("the log is closed"));
                return false;
            }
            metadata.done().complete(null);
        } else if (task instanceof LogQueue.FinishCheckpoint) {
            space.runOrPostpone(() -> checkpoints.completed(file.checkpoint()), checkpoints::postpone);
        } else if (task instanceof LogQueue.TruncatePrefix) {
            truncatePrefix(completions);
        } else if (task instanceof LogQueue.ReleaseMemory) {
            file.releaseMemory();
        }
        return true;
    }

    /**
     * Truncates in a transaction of its own, while the log is idle. Otherwise each commit includes a truncation step.
     */
    private void truncatePrefix(Completions completions) {
        if (!queue.isEmpty()) {
            return;
        }
        boolean[] truncated = new boolean[1];
        space.runOrPostpone(
                () -> {
                    truncated[0] = file.truncatePrefix(truncateThrough);
                    file.commit(); // ends the transaction even if it only read, because a checkpoint needs that
                },
                () -> {
                    truncated[0] = false;
                    file.rollback();
                });
        if (truncated[0]) {
            reportTruncation(completions);
            queue.offer(new LogQueue.TruncatePrefix());
        }
    }

    private void reportTruncation(Completions completions) {
        base = file.hard().snapshotIndex();
        completions.truncated(base);
        checkpoints.framesWritten(FRAMES_PER_TRUNCATION);
    }

    private boolean commit(LogQueue.Group group, Completions completions) {
        List<LogWrite> writes = group.writes();
        boolean[] truncated = new boolean[1];
        long[] began = new long[1];
        long[] writeNanos = new long[1];
        boolean written = space.retryWhileFull(
                () -> {
                    end.beforeWriting(writes);
                    long writing = System.nanoTime();
                    file.write(writes, this::fileOf);
                    writeNanos[0] = System.nanoTime() - writing;
                    truncated[0] = file.truncatePrefix(truncateThrough);
                    began[0] = System.nanoTime();
                    file.commit();
                },
                file::rollback);
        if (!written) {
            return false;
        }
        long nanos = System.nanoTime() - began[0];
        end.durable(file);
        durable.durable(writes.get(writes.size() - 1).seq(), file.lastIndex());
        for (LogWrite write : writes) {
            if (write.snapshot() != null) {
                snapshotFiles.remove(write.snapshot());
            }
            completions.persisted(write.seq());
        }
        tailStart = file.tailStart();
        base = file.hard().snapshotIndex();
        if (truncated[0]) {
            reportTruncation(completions);
        }
        completions.written(writeNanos[0], group.bytes());
        completions.committed(nanos, group.entries());
        checkpoints.framesWritten(FRAMES_PER_COMMIT + group.bytes() / LogFile.FORMAT.pageSizeBytes());
        space.space().written(group.bytes());
        return true;
    }

    private String fileOf(SnapshotMeta snapshot) {
        String name = snapshotFiles.get(snapshot);
        if (name == null) {
            throw new IllegalStateException("there is no state file for " + snapshot);
        }
        return name;
    }

    private void failPending(Throwable cause) {
        for (LogQueue.Task task : queue.closeAndDrain()) {
            if (task instanceof LogQueue.MetadataWrite metadata) {
                metadata.done().completeExceptionally(cause);
            }
        }
    }
}
