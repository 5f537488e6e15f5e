package dev.rollcall.agent.server.log;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.LayoutBase;
import dev.rollcall.client.syntax.PlainText;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.slf4j.event.KeyValuePair;

/**
 * Encodes an event as one line of text: time with offset, level, logger, message and key-value pairs. A stack trace follows
 * on further lines. Logback's {@code PatternLayout} would load about a hundred classes at each start.
 */
final class TextLogLayout extends LayoutBase<ILoggingEvent> {
    private static final Pattern LINE_BREAKS = Pattern.compile("[\\r\\n]+");
    private static final int LEVEL_WIDTH = 5;

    private final DateTimeFormatter time = DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSSXXX", Locale.ROOT)
            .withZone(ZoneId.systemDefault());

    @Override
    public String doLayout(ILoggingEvent event) {
        StringBuilder line = new StringBuilder();
        time.formatTo(event.getInstant(), line);
        String level = event.getLevel().toString();
        line.append(' ').append(level).append(" ".repeat(1 + LEVEL_WIDTH - level.length()));
        String logger = event.getLoggerName();
        line.append(logger, logger.lastIndexOf('.') + 1, logger.length()).append(": ");
        line.append(oneLine(event.getFormattedMessage()));
        for (KeyValuePair pair : pairs(event)) {
            line.append(' ').append(pair.key).append('=').append(oneLine(pair.value));
        }
        line.append('\n');
        if (event.getThrowableProxy() != null) {
            appendStackTrace(line, ThrowableProxyUtil.asString(event.getThrowableProxy()));
        }
        return line.toString();
    }

    static List<KeyValuePair> pairs(ILoggingEvent event) {
        return event.getKeyValuePairs() == null ? List.of() : event.getKeyValuePairs();
    }

    /** Further lines of a message are indented, so that they cannot pass for log lines. */
    private static void appendStackTrace(StringBuilder text, String trace) {
        List<String> lines = trace.lines().toList();
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            text.append(i == 0 || line.startsWith("Caused by: ") ? "" : "\t")
                    .append(PlainText.escape(line.stripLeading()))
                    .append('\n');
        }
    }

    private static String oneLine(Object text) {
        return PlainText.escape(LINE_BREAKS.matcher(String.valueOf(text)).replaceAll(" "));
    }
}
