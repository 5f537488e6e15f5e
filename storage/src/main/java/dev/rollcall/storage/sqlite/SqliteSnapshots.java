package dev.rollcall.storage.sqlite;

import dev.rollcall.raft.core.SnapshotMeta;
import dev.rollcall.raft.driver.SnapshotStore;
import dev.rollcall.storage.apply.IndexTooLargeException;
import dev.rollcall.storage.apply.ReplicatedState;
import dev.rollcall.storage.apply.StateLimits;
import dev.rollcall.storage.sqlite.SnapshotCounts.Step;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Creates, sends, receives and installs copies of the state. One thread runs all operations in order, so only one copy
 * is made at a time, and the raft and apply threads never wait.
 *
 * <p>The methods of {@link SnapshotStore} are for the raft thread; any thread may call the others.
 */
public final class SqliteSnapshots implements SnapshotStore, AutoCloseable {
    /** Most copies that may be waiting or in progress for {@link #save}. */
    public static final int SAVES_MAX = 8;

    private static final Logger LOG = LoggerFactory.getLogger(SqliteSnapshots.class);
    /** How long an unused copy is kept, so that a follower can resume its transfer. */
    private static final long RETENTION_NANOS = TimeUnit.SECONDS.toNanos(30);

    private static final long FLUSH_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** Results of {@link SnapshotStore} calls, reported on the snapshot thread. */
    public interface Completions {
        void prepared(SnapshotMeta copy);

        void unavailable();

        void read(long to, SnapshotMeta copy, long offset, byte[] bytes);

        void written(SnapshotMeta snapshot, long through);

        void verified(SnapshotMeta snapshot, boolean good);

        /**
         * A transfer began.
         *
         * @param step {@link Step#SEND} or {@link Step#RECEIVE}
         * @param to the receiving follower; 0 for {@link Step#RECEIVE}
         */
        default void transferBegan(Step step, long to) {}

        /** A transfer ended: all data was received or read for sending, or the transfer failed. */
        default void transferEnded(Step step, long to, boolean complete, long nanos) {}
    }

    /**
     * A received snapshot that is ready to replace the current state.
     *
     * @param file state file, not started
     * @param state state restored from it
     */
    public record Generation(SqliteState file, ReplicatedState state) {}

    private record ReceiveProgress(SnapshotMeta snapshot, long bytes) {
        @Override
        public String toString() {
            String which = "the snapshot at entry " + snapshot.index();
            long size = snapshot.sizeBytes();
            return isComplete()
                    ? "verifying " + which + ", " + size + " bytes"
                    : "receiving " + which + ": " + bytes + " of " + size + " bytes, " + bytes * 100 / size + "%";
        }

        boolean isComplete() {
            return bytes >= snapshot.sizeBytes();
        }
    }

    private final DataDirectory directory;
    private final SqliteLog log;
    private final Supplier<SqliteState> current;
    private final LongSupplier applied;
    private final StateLimits limits;
    private final RateLimiter pace;
    private final IncomingSnapshot incoming;
    private final LinkedBlockingQueue<Task> tasks = new LinkedBlockingQueue<>();
    private final Map<SnapshotMeta, Generation> ready = new ConcurrentHashMap<>();
    private final AtomicInteger saves = new AtomicInteger();
    private final SnapshotCounts counts = new SnapshotCounts();
    private final Thread thread;
    /** Start time of the transfer to each follower that has not received everything. */
    private final Map<Long, Long> sendingSinceNanos = new HashMap<>();

    private long receivingSinceNanos;
    private @Nullable Completions completions;
    private @Nullable Consumer<Throwable> failed;
    private volatile @Nullable StateCopy copy;
    private volatile boolean retained;
    private long retainedUntilNanos;
    private long copies;
    private boolean checkedEarlierPart;
    /** Whether an offered snapshot was not accepted because the disk is too full. */
    private boolean waitingForSpace;
    /** Whether the last attempt to create a copy for a follower failed. */
    private boolean lastCopyFailed;

    private volatile StateCopy.@Nullable CopyTask copyTask;
    private volatile boolean closing;
    private volatile @Nullable ReceiveProgress receiveProgress;

    private interface Task {
        void run() throws IOException, InterruptedException;
    }

    /**
     * @param current current state file
     * @param applied index of the last applied entry
     * @param bytesPerSecond rate limit for sending copies to all followers together
     */
    public SqliteSnapshots(
            DataDirectory directory,
            SqliteLog log,
            Supplier<SqliteState> current,
            LongSupplier applied,
            StateLimits limits,
            long bytesPerSecond) {
        this.directory = directory;
        this.log = log;
        this.current = current;
        this.applied = applied;
        this.limits = limits;
        this.pace = new RateLimiter(bytesPerSecond);
        this.incoming = new IncomingSnapshot(directory.path());
        this.thread = Threads.daemon("rollcall-snapshot", this::run);
    }

    /**
     * Starts the thread.
     *
     * @param fatal called on a fatal error, as {@link SqliteLog.Completions#failed}. A copy that cannot be created or
     *     stored is not fatal, unless its source is damaged
     */
    public void start(Completions reports, Consumer<Throwable> fatal) {
        completions = reports;
        failed = fatal;
        thread.start();
    }

    private Completions reports() {
        return Objects.requireNonNull(completions, "snapshots are not started");
    }

    private void run() {
        try {
            while (!closing) {
                Task next = retained
                        ? tasks.poll(retainedUntilNanos - System.nanoTime(), TimeUnit.NANOSECONDS)
                        : tasks.take();
                perform(next == null ? this::dropCopy : next);
            }
        } catch (InterruptedException e) {
            // Interrupted by close().
        } catch (Throwable e) {
            if (!closing && failed != null) {
                failed.accept(e);
            }
        }
    }

    /** An IOException concerns only a copy; the state itself is intact. */
    private void perform(Task task) throws InterruptedException {
        try {
            task.run();
        } catch (IOException e) {
            if (!closing) {
                LOG.warn("snapshots: {}", e.getMessage());
            }
        }
    }

    @Override
    public void prepare() {
        long upTo = applied.getAsLong();
        tasks.add(() -> {
            try {
                StateCopy kept = copy;
                if (kept != null && retained && kept.snapshot().index() >= log.base() && kept.isIntact()) {
                    retained = false;
                    reports().prepared(kept.snapshot());
                    return;
                }
                dropCopy();
                long began = System.nanoTime();
                StateCopy created = createCopy(upTo);
                copy = created;
                lastCopyFailed = false;
                SnapshotMeta made = created.snapshot();
                counts.bytes(Step.COPY, made.sizeBytes());
                counts.done(Step.COPY, began);
                LOG.info("copied the state at entry {} for a follower: {} bytes", made.index(), made.sizeBytes());
                reports().prepared(made);
            } catch (IOException e) {
                // Consensus retries, so only the first failure is logged as a warning.
                LOG.atLevel(lastCopyFailed ? Level.DEBUG : Level.WARN)
                        .log("cannot create a copy of the state for a follower: {}", e.getMessage());
                lastCopyFailed = true;
                reports().unavailable();
            }
        });
    }

    private StateCopy createCopy(long upTo) throws IOException, InterruptedException {
        SqliteState file = current.get();
        if (!file.awaitFlushed(upTo, FLUSH_NANOS)) {
            throw new IOException("timeout while waiting for the state file to reach entry " + upTo);
        }
        var target = directory.path().resolve(StateFileNames.copy(++copies));
        try {
            return StateCopy.of(file.path(), target, task -> {
                copyTask = task;
                if (closing) {
                    task.abort();
                }
            });
        } finally {
            copyTask = null;
        }
    }

    @Override
    public void read(long to, SnapshotMeta wanted, long offset, int length) {
        tasks.add(() -> {
            StateCopy from = copy;
            if (from == null || !from.snapshot().equals(wanted)) {
                return;
            }
            pace.await(length, () -> closing);
            try {
                byte[] bytes = from.read(offset, length);
                countSent(to, offset, bytes.length, wanted.sizeBytes());
                reports().read(to, wanted, offset, bytes);
            } catch (IOException e) {
                // The follower requests the data again.
                LOG.warn("cannot read the copy of the state for a follower: {}", e.getMessage());
            }
        });
    }

    private void countSent(long to, long offset, int bytes, long of) {
        long now = System.nanoTime();
        if (!sendingSinceNanos.containsKey(to)) {
            reports().transferBegan(Step.SEND, to);
        }
        long since = sendingSinceNanos.merge(to, now, (before, begins) -> offset == 0 ? begins : before);
        counts.bytes(Step.SEND, bytes);
        if (offset + bytes == of) {
            sendingSinceNanos.remove(to);
            counts.done(Step.SEND, since);
            reports().transferEnded(Step.SEND, to, true, now - since);
        }
    }

    private void failSending() {
        long now = System.nanoTime();
        sendingSinceNanos.forEach((to, since) -> reports().transferEnded(Step.SEND, to, false, now - since));
        sendingSinceNanos.clear();
    }

    private void beginReceiving() {
        receivingSinceNanos = System.nanoTime();
        reports().transferBegan(Step.RECEIVE, 0);
    }

    private void endReceiving(boolean complete) {
        if (receivingSinceNanos != 0) {
            reports().transferEnded(Step.RECEIVE, 0, complete, System.nanoTime() - receivingSinceNanos);
            receivingSinceNanos = 0;
        }
    }

    @Override
    public void release(SnapshotMeta unwanted) {
        tasks.add(() -> {
            StateCopy here = copy;
            if (here != null && here.snapshot().equals(unwanted)) {
                failSending();
                retained = true;
                retainedUntilNanos = System.nanoTime() + RETENTION_NANOS;
            }
        });
    }

    /**
     * Index above which the log must be kept so that a follower can resume with an unused copy. {@link Long#MAX_VALUE}
     * if there is none, or if the log is too long already.
     */
    public long retainedLogIndex() {
        StateCopy kept = copy;
        long index = kept != null && retained ? kept.snapshot().index() : Long.MAX_VALUE;
        return log.tailStart() <= index ? index : Long.MAX_VALUE;
    }

    private void dropCopy() throws IOException {
        StateCopy dropped = copy;
        copy = null;
        retained = false;
        if (dropped != null) {
            dropped.close();
        }
    }

    @Override
    public long received(SnapshotMeta snapshot) {
        if (!checkedEarlierPart) {
            // Data left by an earlier process can only be there before this process writes any.
            checkedEarlierPart = true;
            try {
                receiveProgress = new ReceiveProgress(snapshot, incoming.received(snapshot));
            } catch (IOException e) {
                LOG.warn("cannot read a partly received snapshot: {}", e.getMessage());
            }
        }
        ReceiveProgress here = receiveProgress;
        return here != null && here.snapshot().equals(snapshot) ? here.bytes() : 0;
    }

    @Override
    public void write(SnapshotMeta snapshot, long offset, byte[] bytes) {
        checkedEarlierPart = true;
        ReceiveProgress here = receiveProgress;
        if (here == null || !here.snapshot().equals(snapshot)) {
            receiveProgress = new ReceiveProgress(snapshot, 0);
        }
        tasks.add(() -> {
            try {
                if (offset == 0) {
                    incoming.discard(); // another snapshot, whose space may be needed
                } else if (waitingForSpace) {
                    return; // the first piece was not accepted
                }
                boolean hasSpace = DiskSpace.hasSpaceFor(directory.path(), snapshot.sizeBytes() - offset);
                if (offset == 0 && waitsForSpace(snapshot, hasSpace)) {
                    return;
                }
                if (!hasSpace) {
                    throw new IOException("the disk became full during the transfer");
                }
                if (offset == 0 || receivingSinceNanos == 0) {
                    beginReceiving();
                    LOG.info("receiving the snapshot at entry {}: {} bytes", snapshot.index(), snapshot.sizeBytes());
                }
                if (offset == 0) {
                    incoming.begin(snapshot);
                }
                incoming.write(offset, bytes);
            } catch (IOException e) {
                LOG.warn("cannot store the snapshot from the leader: {}", e.getMessage());
                endReceiving(false);
                receiveProgress = null;
                incoming.discard();
                reports().verified(snapshot, false);
                return;
            }
            counts.bytes(Step.RECEIVE, bytes.length);
            long through = offset + bytes.length;
            ReceiveProgress now = receiveProgress;
            if (now != null && now.snapshot().equals(snapshot) && through > now.bytes()) {
                receiveProgress = new ReceiveProgress(snapshot, through);
            }
            reports().written(snapshot, through);
        });
    }

    /** The leader repeats its offer, so only the first rejection is logged. */
    private boolean waitsForSpace(SnapshotMeta snapshot, boolean hasSpace) {
        if (!hasSpace && !waitingForSpace) {
            LOG.warn(
                    "not enough space on the disk of {} for a snapshot of {} bytes; the transfer starts when there is",
                    directory.path(),
                    snapshot.sizeBytes());
        }
        waitingForSpace = !hasSpace;
        return waitingForSpace;
    }

    @Override
    public void verify(SnapshotMeta snapshot) {
        tasks.add(() -> {
            boolean good = false;
            if (receivingSinceNanos == 0) {
                beginReceiving(); // an earlier process received everything
            }
            try {
                good = incoming.isComplete(snapshot);
                if (good) {
                    long began = System.nanoTime();
                    counts.done(Step.RECEIVE, receivingSinceNanos);
                    endReceiving(true);
                    openReceived(snapshot);
                    counts.bytes(Step.INSTALL, snapshot.sizeBytes());
                    counts.done(Step.INSTALL, began);
                } else {
                    LOG.warn("the received snapshot at entry {} is damaged", snapshot.index());
                }
            } catch (IndexTooLargeException e) {
                throw e; // every further copy would fail too
            } catch (IOException | RuntimeException e) {
                // The current state is unaffected and another copy may be good, so no other error is fatal.
                LOG.warn("cannot install the snapshot at entry {}: {}", snapshot.index(), e.getMessage());
                good = false;
            }
            endReceiving(false);
            receiveProgress = null;
            reports().verified(snapshot, good);
        });
    }

    /** Opens the received file as the next state file, reads it and verifies all checksums. */
    private void openReceived(SnapshotMeta snapshot) throws IOException {
        String name = log.nextStateFileName();
        var path = directory.path().resolve(name);
        incoming.moveTo(path);
        SqliteState file = null;
        try {
            file = SqliteState.open(path, log.cluster(), log.space(), log::durableIndex);
            ReplicatedState state = ReplicatedState.recover(file.image(), file, limits);
            if (state.applied() != snapshot.index()
                    || state.appliedTerm() != snapshot.term()
                    || !state.members().membership().equals(snapshot.membership())) {
                throw new DamagedFileException(path, "it is not the state at entry " + snapshot.index());
            }
            ready.put(snapshot, new Generation(file, state));
            log.registerSnapshotFile(snapshot, name);
        } catch (RuntimeException e) {
            if (file != null) {
                file.close();
            }
            StateFileNames.delete(path);
            throw e;
        }
    }

    /** Returns the state that replaces the current one. Call it when the switch in the log is durable. */
    public Generation takeVerified(SnapshotMeta snapshot) {
        Generation taken = ready.remove(snapshot);
        if (taken == null) {
            throw new IllegalStateException("there is no verified state for " + snapshot);
        }
        return taken;
    }

    /** Closes and deletes a replaced state file when its reads have ended. */
    public void deleteReplaced(SqliteState old) {
        tasks.add(() -> {
            try {
                old.closeAndDelete();
            } catch (IOException e) {
                // It is deleted at the next start.
                LOG.warn("cannot delete an old state file: {}", e.getMessage());
            }
        });
    }

    @Override
    public void discard(SnapshotMeta snapshot) {
        checkedEarlierPart = true;
        receiveProgress = null;
        tasks.add(() -> {
            endReceiving(false);
            Generation dropped = ready.remove(snapshot);
            log.forgetSnapshotFile(snapshot);
            if (dropped != null) {
                dropped.file().closeAndDelete();
            } else if (incoming.received(snapshot) > 0) {
                incoming.discard();
            }
        });
    }

    /** Progress of the snapshot that is being received, as text; null if there is none. Any thread. */
    public @Nullable String receiveProgress() {
        ReceiveProgress here = receiveProgress;
        return here == null ? null : here.toString();
    }

    /** Whether a completely received snapshot is being read and verified. Any thread. */
    public boolean isVerifying() {
        ReceiveProgress here = receiveProgress;
        return here != null && here.isComplete();
    }

    public SnapshotCounts counts() {
        return counts;
    }

    /**
     * Creates a copy of the state with everything applied so far. The caller closes it.
     *
     * @return fails with an {@link IOException} if the copy cannot be created or {@value #SAVES_MAX} others are pending
     */
    public CompletableFuture<StateCopy> save() {
        CompletableFuture<StateCopy> done = new CompletableFuture<>();
        if (saves.incrementAndGet() > SAVES_MAX || closing) {
            saves.decrementAndGet();
            return CompletableFuture.failedFuture(new IOException("too many pending copies of the state"));
        }
        long upTo = applied.getAsLong();
        tasks.add(() -> {
            try {
                done.complete(createCopy(upTo));
            } catch (IOException e) {
                done.completeExceptionally(e);
            } catch (RuntimeException e) {
                done.completeExceptionally(e);
                throw e;
            } finally {
                saves.decrementAndGet();
            }
        });
        return done;
    }

    /**
     * Replaces the state file with a compact copy; see {@link SqliteState#defragment}. If a defragmentation is running,
     * another one follows it, because the first may have missed recent deletes.
     */
    public CompletableFuture<@Nullable Void> defragment() {
        return current.get()
                .earlierDefragmentation()
                .thenCompose(earlier -> closing
                        ? CompletableFuture.failedFuture(new IOException("this member is stopping"))
                        : current.get().defragment(log));
    }

    /** Ends the thread. Call it before closing the log and the state. */
    @Override
    public void close() {
        closing = true;
        StateCopy.CopyTask task = copyTask;
        if (task != null) {
            task.abort();
        }
        thread.interrupt();
        Threads.join(thread);
        current.get().abortDefragmentation();
        try {
            dropCopy();
            incoming.closeChannel();
        } catch (IOException e) {
            LOG.warn("cannot delete a copy of the state: {}", e.getMessage());
        }
        ready.values().forEach(generation -> generation.file().close());
    }
}
