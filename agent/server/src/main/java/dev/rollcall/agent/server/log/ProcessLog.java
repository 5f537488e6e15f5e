package dev.rollcall.agent.server.log;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.encoder.Encoder;
import java.io.FileDescriptor;
import java.io.FileNotFoundException;
import java.io.FileOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Log outputs of this process. Code that exits the agent's JVM calls {@link #halt} or {@link System#exit}, so that the
 * last lines are written.
 */
public final class ProcessLog {
    /** Each has its own thread, so that a blocked output does not delay the others. */
    private static final Map<String, LogOutput> OUTPUTS = new ConcurrentHashMap<>();

    private static final LongAdder DROPPED = new LongAdder();

    private static final RecentLines RECENT = new RecentLines();

    private static volatile @Nullable RepeatLimit repeats;

    private ProcessLog() {}

    /**
     * Creates an appender that never blocks its caller. The first use of an output starts its writer thread.
     *
     * @param outputs {@code stderr}, {@code stdout} or files, which are appended to
     * @throws UncheckedIOException if a file cannot be opened; the message contains its name
     */
    public static synchronized Appender<ILoggingEvent> appender(Encoder<ILoggingEvent> encoder, List<String> outputs) {
        if (OUTPUTS.isEmpty()) {
            Runtime.getRuntime().addShutdownHook(new Thread(ProcessLog::flush, "log-flush"));
        }
        List<LogOutput> opened = new ArrayList<>();
        for (String output : outputs) {
            opened.add(OUTPUTS.computeIfAbsent(
                    output, name -> new LogOutput(encoder.getContext(), name, open(name), DROPPED)));
        }
        RepeatLimit limit = new RepeatLimit();
        repeats = limit;
        return new LogAppender(encoder, opened, limit, RECENT);
    }

    private static OutputStream open(String output) {
        try {
            return switch (output) {
                case "stderr" -> new FileOutputStream(FileDescriptor.err);
                case "stdout" -> new FileOutputStream(FileDescriptor.out);
                default -> new LogOutputFile(Path.of(output));
            };
        } catch (FileNotFoundException e) {
            throw new UncheckedIOException(e.getMessage(), e);
        }
    }

    /**
     * Redirects standard output, standard error and uncaught exceptions to the log. A thread that prints to a full pipe
     * would block, and with it every other thread that prints.
     */
    public static void captureStandardStreams() {
        System.setOut(new PrintStream(new LoggedOutputStream("stdout"), true, StandardCharsets.UTF_8));
        System.setErr(new PrintStream(new LoggedOutputStream("stderr"), true, StandardCharsets.UTF_8));
        Logger log = LoggerFactory.getLogger(ProcessLog.class);
        Thread.setDefaultUncaughtExceptionHandler(
                (thread, cause) -> log.error("thread {} ended with an uncaught exception", thread.getName(), cause));
    }

    /** Flushes the log and halts the JVM without shutdown hooks. The flush takes at most a second per output. */
    public static void halt(int exitCode) {
        try {
            flush();
        } finally {
            Runtime.getRuntime().halt(exitCode);
        }
    }

    /** Returns the latest lines, up to 128 KiB. */
    public static String recentLines() {
        return RECENT.text();
    }

    /** Returns the number of lines dropped because an output did not accept them. */
    public static long droppedLines() {
        return DROPPED.sum();
    }

    /** Returns the number of lines suppressed by {@link RepeatLimit}. */
    public static long repeatedLines() {
        RepeatLimit limit = repeats;
        return limit == null ? 0 : limit.suppressed();
    }

    static void flush() {
        OUTPUTS.values().forEach(LogOutput::flush);
    }
}
