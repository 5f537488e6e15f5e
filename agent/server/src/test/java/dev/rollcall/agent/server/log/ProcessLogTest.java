package dev.rollcall.agent.server.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.Appender;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ProcessLogTest {
    private final LoggerContext context = new LoggerContext();

    @Test
    void failedOutputDoesNotAffectOthers(@TempDir Path directory) throws Exception {
        Path old = Files.writeString(directory.resolve("old.log"), "before\n");
        Path fresh = directory.resolve("new.log");
        Appender<ILoggingEvent> appender =
                ProcessLog.appender(encoder(), List.of(old.toString(), "/dev/full", fresh.toString()));
        appender.start();
        long dropped = ProcessLog.droppedLines();
        appender.doAppend(new LoggingEvent("", context.getLogger("x"), Level.INFO, "one", null, new Object[0]));
        appender.doAppend(new LoggingEvent("", context.getLogger("x"), Level.INFO, "two", null, new Object[0]));
        ProcessLog.flush();
        assertEquals("before\none\ntwo\n", Files.readString(old));
        assertEquals("one\ntwo\n", Files.readString(fresh));
        assertEquals(dropped + 2, ProcessLog.droppedLines());

        // An agent stops, and logs that, while the shutdown hook of the log runs.
        appender.doAppend(new LoggingEvent("", context.getLogger("x"), Level.INFO, "stopped", null, new Object[0]));
        ProcessLog.flush();
        assertEquals("one\ntwo\nstopped\n", Files.readString(fresh));
    }

    @Test
    void followsRotatedFile(@TempDir Path directory) throws Exception {
        Path file = directory.resolve("agent.log");
        try (LogOutputFile log = new LogOutputFile(file)) {
            log.write("one line\n".getBytes(StandardCharsets.UTF_8));
            Path rotated = Files.move(file, directory.resolve("agent.log.1"));
            log.write("two\n".getBytes(StandardCharsets.UTF_8));
            assertEquals("one line\n", Files.readString(rotated));
            assertEquals("two\n", Files.readString(file));
        }
    }

    private PatternLayoutEncoder encoder() {
        PatternLayoutEncoder encoder = new PatternLayoutEncoder();
        encoder.setContext(context);
        encoder.setPattern("%msg%n");
        encoder.start();
        return encoder;
    }
}
