package dev.rollcall.agent.cli.migrate;

import dev.rollcall.client.syntax.PlainText;
import java.io.PrintWriter;
import java.util.concurrent.TimeUnit;

/** Prints warnings and progress on standard error. Thread-safe. */
public final class Messages {
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final PrintWriter err;
    private long printedAt = System.nanoTime();

    public Messages(PrintWriter err) {
        this.err = err;
    }

    synchronized void warn(String line) {
        err.println("rollcall: " + PlainText.escape(line));
    }

    /** Prints at most one line in two seconds. */
    synchronized void progress(String step, long done) {
        if (System.nanoTime() - printedAt >= INTERVAL_NANOS) {
            printedAt = System.nanoTime();
            err.println(step + ": " + done);
        }
    }
}
