package dev.rollcall.agent.server.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import ch.qos.logback.core.encoder.Encoder;
import java.util.List;

/**
 * Logback appender that passes lines to {@link LogOutput}s. Lines of level {@code info} and above are subject to {@link
 * RepeatLimit}. Encodes on the caller's thread, because arguments may change afterwards.
 */
final class LogAppender extends UnsynchronizedAppenderBase<ILoggingEvent> {
    private final Encoder<ILoggingEvent> encoder;
    private final List<LogOutput> outputs;
    private final RepeatLimit repeats;
    private final RecentLines recent;

    LogAppender(Encoder<ILoggingEvent> encoder, List<LogOutput> outputs, RepeatLimit repeats, RecentLines recent) {
        this.encoder = encoder;
        this.outputs = List.copyOf(outputs);
        this.repeats = repeats;
        this.recent = recent;
    }

    @Override
    protected void append(ILoggingEvent event) {
        if (event.getLevel().isGreaterOrEqual(Level.INFO)) {
            long suppressed = repeats.admit(event, System.nanoTime());
            if (suppressed < 0) {
                return;
            }
            if (suppressed > 0) {
                write(suppressionNotice(event, suppressed));
            }
        }
        write(event);
    }

    private void write(ILoggingEvent event) {
        boolean important = event.getLevel().isGreaterOrEqual(Level.WARN);
        byte[] line = encoder.encode(event);
        recent.add(line);
        MonitorRoute.send(event);
        for (LogOutput output : outputs) {
            output.doAppend(new LogOutput.Line(line, important));
        }
    }

    private ILoggingEvent suppressionNotice(ILoggingEvent next, long count) {
        Logger logger = ((LoggerContext) getContext()).getLogger(next.getLoggerName());
        String text = "{} lines similar to the next one were suppressed";
        return new LoggingEvent(LogAppender.class.getName(), logger, next.getLevel(), text, null, new Object[] {count});
    }
}
