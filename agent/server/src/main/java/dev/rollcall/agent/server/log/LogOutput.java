package dev.rollcall.agent.server.log;

import ch.qos.logback.core.Appender;
import ch.qos.logback.core.AsyncAppenderBase;
import ch.qos.logback.core.Context;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.LoggerFactory;

/**
 * One output of the log, with Logback's queue and thread. It never blocks its caller. A line is dropped and counted if the queue is
 * full, or if the output fails, as a closed pipe or a full disk does. A warning tells their number when the output has caught up.
 */
final class LogOutput extends AsyncAppenderBase<LogOutput.Line> {
    /** The last quarter is reserved for warnings and errors. A single line may exceed it. */
    static final int QUEUE_BYTES = 1 << 20;

    /** A shorter line counts as this long, so that the bytes alone limit the queue. */
    private static final int MIN_LINE_BYTES = 128;

    private static final long FLUSH_POLL_NANOS = 200_000;

    private final AtomicLong queuedBytes = new AtomicLong();
    private final AtomicLong unreported = new AtomicLong();
    private final LongAdder dropped;

    /** @param bytes with the line end */
    record Line(byte[] bytes, boolean important) {
        int weight() {
            return Math.max(bytes.length, MIN_LINE_BYTES);
        }
    }

    LogOutput(Context context, String name, OutputStream out, LongAdder dropped) {
        this.dropped = dropped;
        Appender<Line> writer = new Writer(out);
        writer.setName(name);
        writer.setContext(context);
        writer.start();
        setName(name);
        setContext(context);
        setQueueSize(QUEUE_BYTES / MIN_LINE_BYTES);
        setNeverBlock(true);
        addAppender(writer);
        start();
    }

    @Override
    protected void append(Line line) {
        if (queuedBytes.get() >= (line.important() ? QUEUE_BYTES : QUEUE_BYTES / 4 * 3)) {
            drop();
        } else {
            queuedBytes.addAndGet(line.weight());
            super.append(line);
        }
    }

    /** Waits up to a second for the queued lines. Logback's {@code stop} would also drop those that a stopping agent logs later. */
    void flush() {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(1);
        while (queuedBytes.get() > 0 && System.nanoTime() - deadline < 0) {
            LockSupport.parkNanos(FLUSH_POLL_NANOS);
        }
    }

    private void drop() {
        dropped.increment();
        unreported.incrementAndGet();
    }

    /** Logback's own appender for a stream stops for ever at its first error. */
    private final class Writer extends UnsynchronizedAppenderBase<Line> {
        private final OutputStream out;
        private boolean failed;

        Writer(OutputStream out) {
            this.out = out;
        }

        @Override
        protected void append(Line line) {
            try {
                if (failed) {
                    out.write('\n'); // the last line may be incomplete
                }
                out.write(line.bytes());
                failed = false;
            } catch (IOException e) {
                failed = true;
                drop();
            }
            if (queuedBytes.addAndGet(-line.weight()) == 0 && !failed && unreported.get() > 0) {
                LoggerFactory.getLogger(ProcessLog.class)
                        .warn(
                                "log: dropped {} lines because {} did not accept them in time",
                                unreported.getAndSet(0),
                                name);
            }
        }
    }
}
