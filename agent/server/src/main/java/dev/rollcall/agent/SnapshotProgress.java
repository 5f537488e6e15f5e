package dev.rollcall.agent;

import dev.rollcall.storage.etcd.Progress;
import java.io.Flushable;
import java.io.IOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Prints the progress of a snapshot command once a second. After SIGINT or SIGTERM it aborts the command, and delays the exit
 * until the command has deleted its files.
 */
final class SnapshotProgress implements Progress, AutoCloseable {
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long CLEANUP_SECONDS = 60;

    private final Appendable err;
    private final CountDownLatch closed = new CountDownLatch(1);
    private final Thread hook = new Thread(this::abort, "snapshot-abort");
    private volatile boolean aborted;
    private long printedAt = System.nanoTime();

    SnapshotProgress(Appendable err) {
        this.err = err;
        Runtime.getRuntime().addShutdownHook(hook);
    }

    @Override
    public void report(String step, long done, long total) throws IOException {
        if (aborted) {
            throw new IOException("interrupted; nothing was changed");
        }
        long now = System.nanoTime();
        if (now - printedAt >= INTERVAL_NANOS) {
            printedAt = now;
            err.append(step + ": " + done * 100 / Math.max(1, total) + "%\n");
            flush();
        }
    }

    private void abort() {
        aborted = true;
        try {
            if (!closed.await(CLEANUP_SECONDS, TimeUnit.SECONDS)) {
                err.append("rollcall: interrupted before the temporary files were deleted\n");
                flush();
            }
        } catch (InterruptedException | IOException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void flush() throws IOException {
        if (err instanceof Flushable stream) {
            stream.flush();
        }
    }

    @Override
    public void close() throws IOException {
        try {
            flush();
        } finally {
            closed.countDown();
        }
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException exiting) {
            // The hook is running, and ends now.
        }
    }
}
