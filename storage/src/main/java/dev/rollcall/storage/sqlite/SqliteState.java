package dev.rollcall.storage.sqlite;

import dev.rollcall.raft.core.HardState;
import dev.rollcall.storage.apply.StateBatch;
import dev.rollcall.storage.apply.StateImage;
import dev.rollcall.storage.mvcc.StateReplacedException;
import dev.rollcall.storage.mvcc.ValueLoader;
import dev.rollcall.storage.row.StateMeta;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state file. A thread of its own writes it asynchronously behind the apply thread, and readers load values from it
 * that are not in memory. It may lag behind the applied state, but is never ahead of the local log, from which missing
 * entries are replayed.
 *
 * <p>Call {@link #open}, {@link #image} and {@link #start} in this order, then any other method; {@link #submit} from
 * one thread.
 */
public final class SqliteState implements ValueLoader, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SqliteState.class);
    private static final int CHECKPOINT_FRAMES = 8_000;
    private static final long ABORT_SECONDS = 10;

    /** Callbacks of the state writer, called on its thread. */
    @FunctionalInterface
    public interface Flushed {
        /** The file contains all changes up to this position. */
        void flushed(StateMeta durableInFile);

        /**
         * A flush was committed.
         *
         * @param nanos duration of the transaction
         * @param rows revisions written and deleted
         */
        default void committed(long nanos, int rows) {}
    }

    private final StateQueue queue;
    private final DiskFullRetry space;
    private final CheckpointCoordinator checkpoints;
    private final Object flushes = new Object();
    private final AtomicReference<@Nullable Defragmentation> defragmentation = new AtomicReference<>();
    private StateFile file;
    private volatile ValueReaders readers;
    private volatile Path path;
    private int walFrames;
    private StateMeta inFile = StateMeta.EMPTY;
    private volatile StateFile.Size size;
    private volatile long flushedIndex;
    private volatile long checkpointedIndex;
    private @Nullable Thread thread;
    private volatile Consumer<Throwable> failed = cause -> {};

    private SqliteState(StateFile file, DiskSpace space, LongSupplier durableIndex) {
        this.file = file;
        path = file.path();
        queue = new StateQueue(durableIndex, space.pendingBytes(StateQueue.BYTES_MAX), LogQueue.IDLE_NANOS);
        this.space = new DiskFullRetry(space, queue::closed);
        readers = new ValueReaders(path);
        checkpoints = new CheckpointCoordinator(
                space.walFrames(CHECKPOINT_FRAMES, StateFile.FORMAT.pageSizeBytes()), queue::wakeUp);
        size = file.size();
    }

    /**
     * Opens the state file and deletes all others. Creates it if the member has never voted or written.
     *
     * @param fileName {@link DataDirectory#stateFileName}
     * @param durableIndex {@link SqliteLog#durableIndex}: entries above it are not written
     * @throws DamagedFileException if it is missing, corrupt or belongs to another cluster
     */
    public static SqliteState open(DataDirectory directory, String fileName, LongSupplier durableIndex) {
        if (!StateFileNames.isGeneration(fileName)) {
            throw new IllegalArgumentException("not a state file: " + fileName);
        }
        Path path = directory.path().resolve(fileName);
        HardStateRow hard = directory.log().hard();
        if (!Files.exists(path) && !hard.state().equals(HardState.EMPTY)) {
            throw new DamagedFileException(path, "it is missing, but " + LogFile.NAME + " requires it");
        }
        StateFileNames.deleteAllBut(directory.path(), fileName);
        return open(path, hard.clusterId(), directory.space(), durableIndex);
    }

    /** Opens a complete file. */
    static SqliteState open(Path path, long cluster, DiskSpace space, LongSupplier durableIndex) {
        StateFile file = StateFile.open(path);
        try {
            if (cluster != 0) {
                file.bindCluster(cluster);
            }
            return new SqliteState(file, space, durableIndex);
        } catch (RuntimeException e) {
            file.close();
            throw e;
        }
    }

    Path path() {
        return path;
    }

    /**
     * The content of the file. Before {@link #start}; read on the calling thread.
     *
     * @throws DamagedFileException if a checksum does not match, now or while rows are read
     */
    public StateImage image() {
        if (thread != null) {
            throw new IllegalStateException("the state writer is already started");
        }
        return file.image();
    }

    /**
     * Starts the state writer.
     *
     * @param failed called on a fatal error, as {@link SqliteLog.Completions#failed}
     */
    public void start(Flushed flushed, Consumer<Throwable> failed) {
        inFile = file.meta();
        queue.startAfter(inFile);
        this.failed = failed;
        flushedIndex = inFile.applied();
        thread = Threads.daemon("rollcall-state", () -> run(flushed, failed));
        thread.start();
    }

    /**
     * Submits a sealed batch, in order. Blocks while 64 MiB (a sixteenth of a small disk) or 16,384 batches are
     * pending, so that a slow disk slows apply down.
     *
     * @throws IllegalStateException if the batch does not follow the previous one, or the writer has stopped
     */
    public void submit(StateBatch batch) {
        queue.put(batch);
    }

    /**
     * {@inheritDoc}
     *
     * @throws DamagedFileException if the row is damaged
     * @throws StateReplacedException after {@link #close} or {@link #closeAndDelete}
     */
    @Override
    public byte @Nullable [] value(long rowId) {
        while (true) {
            ValueReaders here = readers;
            try {
                return here.value(rowId);
            } catch (DamagedFileException e) {
                // Stop the member, because later reads would fail as well.
                failed.accept(e);
                throw e;
            } catch (StateReplacedException e) {
                if (here == readers) {
                    throw e;
                }
            }
        }
    }

    @Override
    public RuntimeException missing(String what) {
        DamagedFileException damaged = new DamagedFileException(path, what + " is missing");
        failed.accept(damaged);
        return damaged;
    }

    /** Size of the file after the last flush, without its WAL. Any thread. */
    public long sizeBytes() {
        return size.bytes();
    }

    /** Size without free pages. Any thread. */
    public long sizeInUseBytes() {
        return size.inUseBytes();
    }

    /** Index up to which entries are in the file, though not necessarily synced. Any thread. */
    public long flushedIndex() {
        return flushedIndex;
    }

    /**
     * Index up to which entries are in the file even after a power failure, so that this member no longer needs them in
     * the log; 0 before the first checkpoint of this process. Any thread.
     */
    public long checkpointedIndex() {
        return checkpointedIndex;
    }

    /** Requests a checkpoint soon, to advance {@link #checkpointedIndex}. Any thread. */
    public void checkpointSoon() {
        checkpoints.request();
    }

    /**
     * Waits until the file contains this entry. Any thread except the state writer.
     *
     * @return false after the timeout or if the writer has stopped
     */
    boolean awaitFlushed(long index, long timeoutNanos) throws InterruptedException {
        long deadline = System.nanoTime() + timeoutNanos;
        synchronized (flushes) {
            while (flushedIndex < index) {
                long leftMs = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
                if (leftMs <= 0 || queue.closed()) {
                    return false;
                }
                flushes.wait(leftMs);
            }
        }
        return true;
    }

    /**
     * Replaces the file with a compact copy. Nothing is flushed meanwhile, so the copy is aborted if it is about to
     * block writers. Returns the running defragmentation if there is one.
     *
     * @param log log in which the switch is recorded
     * @return fails with an {@link IOException} if the copy was aborted or the disk is too full
     */
    CompletableFuture<@Nullable Void> defragment(SqliteLog log) {
        if (thread == null || queue.closed()) {
            return CompletableFuture.failedFuture(new IOException("the state file is closed"));
        }
        Defragmentation wanted = new Defragmentation(log);
        Defragmentation running = defragmentation.compareAndExchange(null, wanted);
        if (running != null) {
            return running.done();
        }
        queue.wakeUp();
        return wanted.done();
    }

    /** Whether a defragmentation is running or pending. Any thread. */
    public boolean defragmenting() {
        return defragmentation.get() != null;
    }

    /** Completes when the current defragmentation has ended, successfully or not. Any thread. */
    CompletableFuture<?> earlierDefragmentation() {
        Defragmentation running = defragmentation.get();
        return running == null
                ? CompletableFuture.completedFuture(null)
                : running.done().exceptionally(e -> null);
    }

    /** Aborts a running defragmentation and waits until it has ended. */
    void abortDefragmentation() {
        Defragmentation wanted = defragmentation.get();
        if (wanted != null) {
            wanted.abort();
            wanted.done()
                    .exceptionally(e -> null)
                    .completeOnTimeout(null, ABORT_SECONDS, TimeUnit.SECONDS)
                    .join();
        }
    }

    Checkpointer.Target checkpoints() {
        return new Checkpointer.Target(this::path, StateFile.FORMAT, checkpoints);
    }

    /**
     * Writes all batches that the log allows, then ends the thread. Close the log before and the directory after it.
     */
    @Override
    public void close() {
        queue.close();
        end();
    }

    /** Ends the thread without further writes and deletes the file. Called when the file has been replaced. */
    void closeAndDelete() throws IOException {
        queue.fail();
        end();
        StateFileNames.delete(path);
    }

    private void end() {
        Threads.join(thread);
        Defragmentation left = defragmentation.getAndSet(null);
        if (left != null) {
            left.done().completeExceptionally(new IOException("the state file is closed"));
        }
        readers.close();
        file.close();
    }

    private void run(Flushed flushed, Consumer<Throwable> failed) {
        try {
            for (List<StateBatch> batches = queue.take(); batches != null; batches = queue.take()) {
                if (!batches.isEmpty() && !flush(batches, flushed)) {
                    return; // closed while the disk was full; the log still has these entries
                }
                if (batches.isEmpty() && queue.isIdle()) {
                    file.releaseMemory();
                }
                if (checkpoints.isWriterTurn()) {
                    checkpoint();
                }
                Defragmentation wanted = defragmentation.get();
                if (wanted != null && (wanted.hasTimedOut() || !delaysDefragmentation())) {
                    replaceFile(wanted, queue::onCongestion);
                }
            }
        } catch (Throwable e) {
            // After any error the content of the file is unknown: report it before readers find the damage, and write
            // nothing more.
            failed.accept(e);
            queue.fail();
        }
    }

    /**
     * Whether pending batches should be flushed first: they would abort the copy at once, or free the space that it
     * needs.
     */
    private boolean delaysDefragmentation() {
        return queue.isCongested()
                || (space.space().isShort()
                        && (!queue.isEmpty() || inFile.compactFinished() < inFile.compactScheduled()));
    }

    /** Returns false if the file was closed while the disk was full. */
    private boolean flush(List<StateBatch> batches, Flushed flushed) {
        int rows = batches.stream().mapToInt(batch -> batch.rows().size()).sum();
        StateMeta meta = batches.get(batches.size() - 1).meta();
        long began = System.nanoTime();
        if (!space.retryWhileFull(() -> file.flush(batches), this::onDiskFull)) {
            return false;
        }
        long nanos = System.nanoTime() - began;
        size = file.size();
        inFile = meta;
        flushedIndex = meta.applied();
        synchronized (flushes) {
            flushes.notifyAll();
        }
        queue.flushed();
        flushed.flushed(meta);
        flushed.committed(nanos, rows);
        int total = file.walFrames().total();
        // A smaller number means that this flush has restarted the WAL.
        int frames = total < walFrames ? total : total - walFrames;
        walFrames = total;
        checkpoints.framesWritten(frames);
        space.space().written((long) frames * StateFile.FORMAT.pageSizeBytes());
        return true;
    }

    /**
     * Rolls back to the last flush. A pending defragmentation runs now, because a smaller file may free the missing
     * space.
     */
    private void onDiskFull() {
        file.rollback();
        Defragmentation wanted = defragmentation.get();
        if (wanted != null) {
            replaceFile(wanted, onCongested -> {}); // writers wait for disk space, not for the copy
        }
    }

    private void checkpoint() {
        long index = flushedIndex;
        space.runOrPostpone(
                () -> {
                    SqliteFile.WalFrames result = file.checkpoint();
                    checkpoints.completed(result);
                    if (result.left() == 0) {
                        checkpointedIndex = index;
                    }
                },
                checkpoints::postpone);
    }

    private void replaceFile(Defragmentation wanted, Consumer<Runnable> onCongestion) {
        StateFile old = file;
        try {
            StateFile next = wanted.copy(old, onCongestion);
            ValueReaders oldReaders = readers;
            file = next;
            path = next.path();
            readers = new ValueReaders(path);
            walFrames = 0;
            size = next.size();
            oldReaders.close();
            old.close();
            checkpoints.fileReplaced();
            deleteReplaced(old.path());
        } catch (IOException e) {
            defragmentation.set(null);
            wanted.done().completeExceptionally(e);
            return;
        } catch (DamagedFileException e) {
            defragmentation.set(null);
            wanted.done().completeExceptionally(e);
            throw e;
        }
        // Reset before completing, because a callback may start the next one at once.
        defragmentation.set(null);
        wanted.done().complete(null);
    }

    private static void deleteReplaced(Path old) {
        try {
            StateFileNames.delete(old);
        } catch (IOException e) {
            // It is deleted at the next start.
            LOG.warn("cannot delete an old state file: {}", e.getMessage());
        }
    }
}
