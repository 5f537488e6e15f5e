package dev.rollcall.storage.sqlite;

import dev.rollcall.raft.core.Entry;
import dev.rollcall.raft.core.LogWrite;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Queue of tasks for the log thread, in order. Adding never blocks. Consensus keeps the amount of unpersisted data well
 * below {@link #BACKLOG_BYTES_MAX}, so exceeding that is an error.
 */
final class LogQueue {
    static final long BACKLOG_BYTES_MAX = 256L << 20;
    static final int WRITE_OVERHEAD_BYTES = 64;
    /** Time after which a queue without work counts as idle. */
    static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** A task for the log thread. */
    sealed interface Task {}

    record Group(List<LogWrite> writes, int entries, long bytes) implements Task {}

    record Load(long first, long lastInclusive, int maxBytes) implements Task {}

    /** A change of metadata in a transaction of its own. */
    record MetadataWrite(Runnable write, CompletableFuture<@Nullable Void> done) implements Task {}

    record FinishCheckpoint() implements Task {}

    /** Truncates the beginning of the log if there is no other work. */
    record TruncatePrefix() implements Task {}

    /** Releases memory, because the queue has been empty for a while. */
    record ReleaseMemory() implements Task {}

    private record Append(LogWrite write, long bytes) implements Task {}

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition work = lock.newCondition();
    private final ArrayDeque<Task> tasks = new ArrayDeque<>();
    private final GroupCommit policy = new GroupCommit();
    private final long idleNanos;
    private long waitingEntries;
    private long waitingBytes;
    private long nextSeq = 1;
    private boolean idle;
    private volatile boolean closed;

    /** @param idleNanos time after the last task until {@link ReleaseMemory} */
    LogQueue(long idleNanos) {
        this.idleNanos = idleNanos;
    }

    void append(LogWrite write) {
        long bytes = WRITE_OVERHEAD_BYTES;
        for (Entry entry : write.entries()) {
            bytes += entry.sizeBytes();
        }
        lock.lock();
        try {
            if (closed) {
                return;
            }
            if (write.seq() != nextSeq) {
                throw new IllegalStateException("write " + write.seq() + " out of order, expected " + nextSeq);
            }
            if (waitingBytes + bytes > BACKLOG_BYTES_MAX) {
                throw new IllegalStateException("too many unwritten bytes in the log queue: " + waitingBytes);
            }
            nextSeq++;
            tasks.add(new Append(write, bytes));
            waitingEntries += countOf(write);
            waitingBytes += bytes;
            // The log thread wakes up by itself when its delay ends. Before that only a full group is worth a thread
            // switch.
            if (tasks.size() == 1 || policy.enough(waitingEntries, waitingBytes)) {
                work.signal();
            }
        } finally {
            lock.unlock();
        }
    }

    /** Adds a task. Returns false if the queue is closed and the task will not run. */
    boolean offer(Task task) {
        lock.lock();
        try {
            if (closed) {
                return false;
            }
            tasks.add(task);
            work.signal();
            return true;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Waits for the next task, and for enough writes to share a commit. Returns null once the queue is closed and
     * empty.
     */
    @Nullable
    Task take() throws InterruptedException {
        lock.lock();
        try {
            while (true) {
                Task head = tasks.peek();
                if (head == null) {
                    if (closed) {
                        return null;
                    }
                    if (idle) {
                        work.await();
                    } else if (work.awaitNanos(idleNanos) <= 0 && tasks.isEmpty()) {
                        idle = true;
                        return new ReleaseMemory();
                    }
                } else if (!(head instanceof Append)) {
                    idle = false;
                    return tasks.remove();
                } else {
                    long delay = closed ? 0 : policy.delayNanos(waitingEntries, waitingBytes, System.nanoTime());
                    if (delay == 0) {
                        idle = false;
                        return takeGroup();
                    }
                    work.awaitNanos(delay);
                }
            }
        } finally {
            lock.unlock();
        }
    }

    private Group takeGroup() {
        List<LogWrite> writes = new ArrayList<>();
        int entries = 0;
        long bytes = 0;
        while (tasks.peek() instanceof Append next
                && policy.fits(entries, bytes, countOf(next.write()), next.bytes())) {
            tasks.remove();
            writes.add(next.write());
            entries += countOf(next.write());
            bytes += next.bytes();
        }
        waitingEntries -= entries;
        waitingBytes -= bytes;
        policy.started(entries, System.nanoTime());
        return new Group(writes, entries, bytes);
    }

    /** Whether the queue is empty. */
    boolean isEmpty() {
        lock.lock();
        try {
            return tasks.isEmpty();
        } finally {
            lock.unlock();
        }
    }

    /** Rejects new tasks. Tasks in the queue will still be taken. */
    void close() {
        lock.lock();
        try {
            closed = true;
            work.signal();
        } finally {
            lock.unlock();
        }
    }

    boolean isClosed() {
        return closed;
    }

    /** Rejects new tasks and removes those in the queue. */
    List<Task> closeAndDrain() {
        lock.lock();
        try {
            closed = true;
            List<Task> dropped = List.copyOf(tasks);
            tasks.clear();
            return dropped;
        } finally {
            lock.unlock();
        }
    }

    /** A write of hard state alone counts as one entry. */
    private static int countOf(LogWrite write) {
        return Math.max(1, write.entries().size());
    }
}
