package dev.rollcall.agent.server.snapshot;

import dev.rollcall.registry.platform.process.Interruption;
import dev.rollcall.storage.etcd.ReadProgress;
import java.io.IOException;
import java.io.PrintStream;
import java.util.concurrent.TimeUnit;

/**
 * Prints the progress of a snapshot command once a second. After SIGINT or SIGTERM it aborts the command, and delays the exit
 * until the command has deleted its files.
 */
final class SnapshotProgress implements ReadProgress, AutoCloseable {
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final PrintStream err;
    private final Interruption interruption;
    private volatile boolean aborted;
    private long printedAt = System.nanoTime();

    SnapshotProgress(PrintStream err) {
        this.err = err;
        this.interruption = new Interruption(() -> aborted = true);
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
            err.flush();
        }
    }

    @Override
    public void close() {
        err.flush();
        interruption.close();
    }
}
