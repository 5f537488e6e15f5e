package dev.rollcall.agent.server.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import ch.qos.logback.core.spi.ContextAwareBase;
import dev.rollcall.agent.server.config.LogFormat;
import dev.rollcall.agent.server.config.LogLevel;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.slf4j.LoggerFactory;

/**
 * Configures the log output. Configured in code because parsing logback's XML would take a large part of an agent's start;
 * {@code -Dlogback.configurationFile} overrides it.
 */
public final class Logging extends ContextAwareBase implements Configurator {
    /** Libraries that log their lifecycle at info. */
    private static final List<String> VERBOSE_LIBRARIES =
            List.of("io.vertx", "io.netty", "io.micrometer", "io.fabric8");

    /** Called by logback through its service file. */
    public Logging() {}

    @Override
    public ExecutionStatus configure(LoggerContext context) {
        if (replaced()) {
            return ExecutionStatus.INVOKE_NEXT_IF_ANY;
        }
        configure(context, console(context, LogFormat.TEXT), LogLevel.INFO);
        return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
    }

    /**
     * Configures the log of an agent. From then on no thread blocks on a slow log reader.
     *
     * @param outputs {@code stderr}, {@code stdout} and files
     * @throws UncheckedIOException if a file cannot be opened; the message names it
     */
    public static void configure(List<String> outputs, LogFormat format, LogLevel level) {
        if (!replaced() && LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
            configure(context, ProcessLog.appender(encoder(context, format), outputs), level);
            ProcessLog.captureStandardStreams();
        }
    }

    /** A blocking appender, used by commands and by an agent until it has parsed its flags. */
    static Appender<ILoggingEvent> console(LoggerContext context, LogFormat format) {
        ConsoleAppender<ILoggingEvent> appender = new ConsoleAppender<>();
        appender.setTarget("System.err");
        appender.setEncoder(encoder(context, format));
        return appender;
    }

    static void configure(LoggerContext context, Appender<ILoggingEvent> appender, LogLevel level) {
        context.reset();
        appender.setContext(context);
        appender.setName("stderr");
        appender.start();
        ch.qos.logback.classic.Logger root = context.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
        root.addAppender(appender);
        root.setLevel(Level.valueOf(level.name()));
        for (String library : VERBOSE_LIBRARIES) {
            context.getLogger(library).setLevel(level == LogLevel.ERROR ? Level.ERROR : Level.WARN);
        }
        // Hazelcast warns about JVM options for networking and about features that are disabled on purpose.
        context.getLogger("com.hazelcast").setLevel(Level.ERROR);
        // Vert.x logs a broken connection as an error that names no peer, although the request on it fails too.
        context.getLogger("io.vertx.core.net.impl.ConnectionBase").setLevel(Level.OFF);
        // The SQLite driver logs a stack trace for each attempt to load its library. A failed start has one line.
        context.getLogger("org.sqlite").setLevel(level == LogLevel.DEBUG ? Level.ERROR : Level.OFF);
        // Netty logs a stack trace for each connection that is accepted during shutdown.
        context.getLogger("io.netty.bootstrap").setLevel(Level.ERROR);
    }

    private static Encoder<ILoggingEvent> encoder(LoggerContext context, LogFormat format) {
        LayoutWrappingEncoder<ILoggingEvent> encoder = new LayoutWrappingEncoder<>();
        encoder.setLayout(format == LogFormat.JSON ? new JsonLogLayout() : TextLog.layout(context));
        encoder.setCharset(StandardCharsets.UTF_8);
        encoder.setContext(context);
        encoder.start();
        return encoder;
    }

    private static boolean replaced() {
        return System.getProperty("logback.configurationFile") != null;
    }
}
