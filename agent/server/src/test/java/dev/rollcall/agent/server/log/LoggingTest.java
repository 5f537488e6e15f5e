package dev.rollcall.agent.server.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.LoggerContext;
import dev.rollcall.agent.server.config.LogFormat;
import dev.rollcall.agent.server.config.LogLevel;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

class LoggingTest {
    private final PrintStream before = System.err;
    private final ByteArrayOutputStream lines = new ByteArrayOutputStream();

    @AfterEach
    void restore() {
        System.setErr(before);
        configure(LogFormat.TEXT, LogLevel.INFO);
    }

    @Test
    void formatsText() {
        List<String> logged = log(LogFormat.TEXT, LogLevel.INFO);
        assertEquals(2, logged.size());
        assertTrue(
                logged.get(0)
                        .matches(
                                "\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d\\.\\d{3}(Z|[+-]\\d\\d:\\d\\d) INFO  LoggingTest: ready term=3"));
        // Line breaks in a message are replaced.
        assertTrue(logged.get(1).endsWith("WARN  LoggingTest: two lines"));
    }

    @Test
    void stackTraceFollowsText() {
        List<String> logged = log(LogFormat.TEXT, LogLevel.DEBUG);
        assertTrue(logged.get(2).endsWith(" DEBUG LoggingTest: detail"));
        assertEquals("java.lang.IllegalStateException: why", logged.get(3));
        assertTrue(logged.get(4).startsWith("\tat " + LoggingTest.class.getName()));
    }

    @Test
    void formatsJson() {
        List<String> logged = log(LogFormat.JSON, LogLevel.DEBUG);
        assertEquals(3, logged.size());
        JsonObject ready = new JsonObject(logged.get(0));
        assertEquals("info", ready.getString("level"));
        assertEquals("ready", ready.getString("msg"));
        assertEquals("3", ready.getString("term"));
        assertTrue(ready.getString("ts").endsWith("Z"));
        assertEquals("two\nlines", new JsonObject(logged.get(1)).getString("msg"));
        assertTrue(new JsonObject(logged.get(2)).getString("error").contains("IllegalStateException: why"));
    }

    @ParameterizedTest
    @EnumSource(LogFormat.class)
    void textOfUsersStaysText(LogFormat format) {
        String text = "a\u001b[2J\u009b\u202e\u2028\u007fü\nforged";
        System.setErr(new PrintStream(lines, true, StandardCharsets.UTF_8));
        configure(format, LogLevel.INFO);
        LoggerFactory.getLogger(LoggingTest.class)
                .atWarn()
                .addKeyValue("key", text)
                .setCause(new IllegalStateException(text, new IllegalArgumentException(text)))
                .log(text);
        String logged = lines.toString(StandardCharsets.UTF_8);
        assertTrue(logged.matches("[ -~ü\n\t]+"), logged);
        assertFalse(logged.contains("\nforged"), logged);
        if (format == LogFormat.JSON) {
            assertEquals(text, new JsonObject(logged).getString("msg"));
        } else {
            assertTrue(logged.contains("a\\u001b[2J\\u009b\\u202e\\u2028\\u007fü forged key=a"), logged);
        }
    }

    @Test
    void limitsLogLevelOfLibraries() {
        System.setErr(new PrintStream(lines, true, StandardCharsets.UTF_8));
        configure(LogFormat.TEXT, LogLevel.DEBUG);
        assertFalse(LoggerFactory.getLogger("io.vertx.core").isInfoEnabled());
        assertFalse(LoggerFactory.getLogger("io.netty.util").isDebugEnabled());
    }

    @Test
    void brokenConnectionIsNoErrorInADebugLog() {
        System.setErr(new PrintStream(lines, true, StandardCharsets.UTF_8));
        configure(LogFormat.TEXT, LogLevel.DEBUG);

        LoggerFactory.getLogger("io.vertx.core.net.impl.ConnectionBase").error("Connection reset");

        assertEquals("", lines.toString(StandardCharsets.UTF_8));
    }

    private static void configure(LogFormat format, LogLevel level) {
        LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
        Logging.configure(context, Logging.console(context, format), level);
    }

    private List<String> log(LogFormat format, LogLevel level) {
        System.setErr(new PrintStream(lines, true, StandardCharsets.UTF_8));
        configure(format, level);
        Logger logger = LoggerFactory.getLogger(LoggingTest.class);
        logger.atInfo().addKeyValue("term", 3).log("ready");
        logger.warn("two\nlines");
        logger.debug("detail", new IllegalStateException("why"));
        return lines.toString(StandardCharsets.UTF_8).lines().toList();
    }
}
