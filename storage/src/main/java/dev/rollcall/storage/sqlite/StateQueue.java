package dev.rollcall.storage.sqlite;

import dev.rollcall.storage.apply.StateBatch;
import dev.rollcall.storage.row.KvRow;
import dev.rollcall.storage.row.StateMeta;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Queue of sealed batches for the state writer. A batch is released only when all its entries are durable in the local
 * log. Otherwise the state file could contain changes that cannot be replayed.
 */
final class StateQueue {
    static final long BYTES_MAX = 64L << 20;
    static final int BATCHES_MAX = 16_384;
    static final int ENOUGH_ROWS = 2_000;
    private static final long ENOUGH_BYTES_MAX = 1 << 20;
    /**
     * A flush starts early, and is limited, at these fractions of the queue's limit, because its WAL has to fit on a
     * small disk.
     */
    private static final int ENOUGH_PART = 8;

    private static final int FLUSH_PART = 4;

    /** The log already makes writes durable, so more frequent flushes would only cost processor time. */
    private static final long FLUSH_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
    /**
     * How often to check whether the log has caught up. That is rarely necessary, and the log does not notify this
     * queue.
     */
    private static final long LOG_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    private static final int FLUSH_ROWS_MAX = 20_000;
    private static final int ROW_OVERHEAD_BYTES = 96;
    private static final int BATCH_OVERHEAD_BYTES = 256;

    private record Waiting(StateBatch batch, int rows, long bytes) {}

    private final LongSupplier durableIndex;
    private final long bytesMax;
    private final long enoughBytes;
    private final long flushBytesMax;
    private final long idleNanos;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition work = lock.newCondition();
    private final Condition notFull = lock.newCondition();
    private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
    private long waitingRows;
    private long bytes;
    private long takenBytes;
    private int takenBatches;
    private long lastFlushBegan = System.nanoTime() - FLUSH_NANOS;
    private long lastApplied;
    private Runnable onCongestion = () -> {};
    private boolean wakeUpRequested;
    private volatile boolean idle;
    private volatile boolean closed;
    private volatile boolean failed;

    /**
     * @param bytesMax most bytes in the queue; a larger batch must be alone in it
     * @param idleNanos time without a batch after which the queue is idle
     */
    StateQueue(LongSupplier durableIndex, long bytesMax, long idleNanos) {
        this.idleNanos = idleNanos;
        this.durableIndex = durableIndex;
        this.bytesMax = bytesMax;
        this.enoughBytes = Math.min(ENOUGH_BYTES_MAX, bytesMax / ENOUGH_PART);
        this.flushBytesMax = bytesMax / FLUSH_PART;
    }

    /** Sets the position of the state file. Call it before the first batch. */
    void startAfter(StateMeta inFile) {
        lastApplied = inFile.applied();
    }

    /**
     * Adds a batch. Blocks while the queue is full.
     *
     * @throws IllegalStateException if the batch does not follow the previous one, or the queue was closed
     */
    void put(StateBatch batch) {
        int rows = batch.rows().size();
        long size = BATCH_OVERHEAD_BYTES
                + (long) ROW_OVERHEAD_BYTES * (rows + batch.leases().size());
        for (KvRow row : batch.rows().written()) {
            size += row.key().length + row.value().length;
        }
        lock.lock();
        try {
            if (congested()) {
                onCongestion.run();
            }
            while (!closed && full(size)) {
                notFull.awaitUninterruptibly();
            }
            if (closed) {
                throw new IllegalStateException("the state writer has stopped");
            }
            if (batch.meta().applied() < lastApplied || batch.firstIndex() > lastApplied + 1) {
                throw new IllegalStateException("batch " + batch.firstIndex() + ".."
                        + batch.meta().applied() + " does not follow entry " + lastApplied);
            }
            lastApplied = batch.meta().applied();
            waiting.add(new Waiting(batch, rows, size));
            waitingRows += rows;
            bytes += size;
            if (waiting.size() == 1 || enough()) {
                work.signal();
            }
        } finally {
            lock.unlock();
        }
    }

    /** Whether there is enough data to flush before the interval has passed. */
    private boolean enough() {
        return waitingRows >= ENOUGH_ROWS || bytes - takenBytes >= enoughBytes;
    }

    /** Whether all batches were taken. */
    boolean isEmpty() {
        lock.lock();
        try {
            return waiting.isEmpty();
        } finally {
            lock.unlock();
        }
    }

    /** Whether the queue is more than half full, so that a large batch may have to wait. */
    boolean isCongested() {
        lock.lock();
        try {
            return congested();
        } finally {
            lock.unlock();
        }
    }

    private boolean congested() {
        return closed || bytes > bytesMax / 2 || waiting.size() > BATCHES_MAX / 2;
    }

    /** Sets the action to run when the queue becomes congested. It replaces the previous action. */
    void onCongestion(Runnable action) {
        lock.lock();
        try {
            onCongestion = action;
            if (congested()) {
                action.run();
            }
        } finally {
            lock.unlock();
        }
    }

    boolean closed() {
        return closed;
    }

    private boolean full(long more) {
        int batches = waiting.size() + takenBatches;
        return batches > 0 && (bytes + more > bytesMax || batches >= BATCHES_MAX);
    }

    /**
     * Waits for the next batches to flush together. Returns an empty list after {@link #wakeUp} and when the queue
     * becomes idle, and null once the queue is closed and no batch may be flushed.
     */
    @Nullable
    List<StateBatch> take() throws InterruptedException {
        lock.lock();
        try {
            while (true) {
                if (failed) {
                    return null;
                }
                if (wakeUpRequested) {
                    wakeUpRequested = false;
                    return List.of();
                }
                long now = System.nanoTime();
                long waitNanos = lastFlushBegan + FLUSH_NANOS - now;
                if (waiting.isEmpty()) {
                    if (closed) {
                        return null;
                    }
                    if (idle) {
                        work.await();
                    } else if (work.awaitNanos(idleNanos) <= 0 && waiting.isEmpty()) {
                        idle = true;
                        return List.of();
                    }
                } else if (waitNanos > 0 && !enough() && !closed && !full(0)) {
                    work.awaitNanos(waitNanos);
                } else if (waiting.element().batch().meta().applied() <= durableIndex.getAsLong()) {
                    lastFlushBegan = now;
                    idle = false;
                    return takeDurable(durableIndex.getAsLong());
                } else if (closed) {
                    return null;
                } else {
                    work.awaitNanos(LOG_POLL_NANOS);
                }
            }
        } finally {
            lock.unlock();
        }
    }

    private List<StateBatch> takeDurable(long durable) {
        List<StateBatch> taken = new ArrayList<>();
        long rows = 0;
        for (Waiting next = waiting.peek(); next != null; next = waiting.peek()) {
            boolean fits = rows + next.rows() <= FLUSH_ROWS_MAX && takenBytes + next.bytes() <= flushBytesMax;
            if (next.batch().meta().applied() > durable || (!fits && !taken.isEmpty())) {
                break;
            }
            waiting.remove();
            taken.add(next.batch());
            rows += next.rows();
            takenBytes += next.bytes();
        }
        waitingRows -= rows;
        takenBatches = taken.size();
        return taken;
    }

    /** Whether there has been no batch for a while. */
    boolean isIdle() {
        return idle;
    }

    /** Removes the batches last taken from the queue's size, because they are flushed. */
    void flushed() {
        lock.lock();
        try {
            bytes -= takenBytes;
            takenBytes = 0;
            takenBatches = 0;
            notFull.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /** Makes {@link #take} return an empty list soon. */
    void wakeUp() {
        lock.lock();
        try {
            wakeUpRequested = true;
            work.signal();
        } finally {
            lock.unlock();
        }
    }

    /** Rejects new batches. Batches that are durable in the log will still be taken. */
    void close() {
        lock.lock();
        try {
            closed = true;
            onCongestion.run();
            work.signal();
            notFull.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /** Rejects new batches and drops the others. */
    void fail() {
        failed = true;
        close();
    }
}
