package dev.rollcall.agent.server.log;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;

/**
 * Writes log lines to a channel on a daemon thread. {@link #offer} never blocks: while the channel accepts nothing, up to
 * {@link #QUEUE_BYTES} of lines are queued, and further lines are dropped and counted. Lines that the channel fails to write
 * (the reader has exited, the disk is full) are dropped and counted as well. The next line that is written is followed by a
 * report of how many are missing.
 */
final class LogWriter {
    /**
     * Maximum size of queued lines; the last quarter is reserved for warnings and errors. A single line may exceed it.
     */
    static final long QUEUE_BYTES = 1 << 20;

    private static final int CHUNK_BYTES = 8 << 10;
    private static final long FLUSH_LIMIT_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long REPORT_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long NON_BLOCKING_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final WritableByteChannel channel;
    private final LongConsumer reportDropped;
    private final Deque<byte[]> queue = new ArrayDeque<>();
    private long queuedBytes;
    /** Numbers of accepted lines and of lines written or dropped by the thread. */
    private long accepted;

    private long finished;
    private long progressNanos = System.nanoTime();
    private long dropped;
    private long reported;
    private long reportedNanos = System.nanoTime() - REPORT_INTERVAL_NANOS;
    /** Whether the last write failed in the middle of a line. Confined to the writer thread. */
    private boolean incompleteLine;

    private LogWriter(WritableByteChannel channel, LongConsumer reportDropped) {
        this.channel = channel;
        this.reportDropped = reportDropped;
    }

    /**
     * Starts the thread.
     *
     * @param reportDropped logs how many lines were dropped since the last report; called on the writer thread
     */
    static LogWriter start(WritableByteChannel channel, LongConsumer reportDropped) {
        LogWriter writer = new LogWriter(channel, reportDropped);
        Thread thread = new Thread(writer::run, "log-writer");
        thread.setDaemon(true);
        thread.start();
        return writer;
    }

    /**
     * Queues a line, or drops it if the queue is full.
     *
     * @param important whether the line may use the part of the queue reserved for warnings and errors
     * @param line the encoded line including its line end
     */
    synchronized void offer(boolean important, byte[] line) {
        if (queuedBytes >= (important ? QUEUE_BYTES : QUEUE_BYTES / 4 * 3)) {
            dropped++;
            return;
        }
        if (accepted == finished) {
            progressNanos = System.nanoTime();
        }
        queue.add(line);
        queuedBytes += line.length;
        accepted++;
        notifyAll();
    }

    /** Returns the number of dropped lines. */
    synchronized long dropped() {
        return dropped;
    }

    /**
     * Waits up to a second until all accepted lines are written. Returns earlier if the channel has accepted nothing
     * for a second, so that a full pipe does not delay the process exit.
     *
     * @return whether all lines were written
     */
    synchronized boolean flush() {
        long last = accepted;
        long startNanos = System.nanoTime();
        boolean interrupted = false;
        while (finished < last) {
            long now = System.nanoTime();
            long leftNanos = FLUSH_LIMIT_NANOS - Math.max(now - startNanos, now - progressNanos);
            if (leftNanos <= 0) {
                break;
            }
            try {
                TimeUnit.NANOSECONDS.timedWait(this, leftNanos);
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        return finished >= last;
    }

    private void run() {
        while (true) {
            byte[] line = next();
            long unreported = finish(line, write(line));
            if (unreported > 0) {
                reportDropped.accept(unreported);
            }
        }
    }

    private synchronized byte[] next() {
        while (queue.isEmpty()) {
            try {
                wait();
            } catch (InterruptedException e) {
                // No code interrupts this thread, and logging depends on it.
            }
        }
        return queue.remove();
    }

    private boolean write(byte[] line) {
        int at = 0;
        try {
            if (incompleteLine) {
                writeChunk(new byte[] {'\n'}, 0);
                incompleteLine = false;
            }
            while (at < line.length) {
                at += writeChunk(line, at);
            }
            return true;
        } catch (IOException e) {
            incompleteLine |= at > 0;
            return false;
        }
    }

    private int writeChunk(byte[] line, int at) throws IOException {
        while (true) {
            int count = channel.write(ByteBuffer.wrap(line, at, Math.min(CHUNK_BYTES, line.length - at)));
            if (count > 0) {
                return count;
            }
            // The pipe is full, and another process that shares it has made it non-blocking.
            LockSupport.parkNanos(NON_BLOCKING_RETRY_NANOS);
        }
    }

    /** @return number of dropped lines to report now, 0 for none */
    private synchronized long finish(byte[] line, boolean written) {
        long now = System.nanoTime();
        queuedBytes -= line.length;
        finished++;
        progressNanos = now;
        notifyAll();
        if (!written) {
            dropped++;
            return 0;
        }
        long unreported = dropped - reported;
        // Otherwise a slow reader would get a report after every line.
        if (unreported == 0 || (!queue.isEmpty() && now - reportedNanos < REPORT_INTERVAL_NANOS)) {
            return 0;
        }
        reported = dropped;
        reportedNanos = now;
        return unreported;
    }
}
