package dev.rollcall.agent.server.log;

import ch.qos.logback.classic.PatternLayout;
import ch.qos.logback.classic.pattern.ThrowableProxyConverter;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Context;
import ch.qos.logback.core.Layout;
import ch.qos.logback.core.pattern.CompositeConverter;
import dev.rollcall.client.syntax.PlainText;
import java.util.regex.Pattern;

/** The text format of the log. What callers have sent can neither control a terminal nor pass for a line of the log. */
final class TextLog {
    private static final String PATTERN =
            "%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level %logger{0}: %oneLine(%msg %kvp{NONE}){}\n%indented";

    private static final Pattern LINE_BREAKS = Pattern.compile("[\\r\\n]+");

    private TextLog() {}

    static Layout<ILoggingEvent> layout(Context context) {
        PatternLayout layout = new PatternLayout();
        layout.getInstanceConverterMap().put("oneLine", OneLine::new);
        layout.getInstanceConverterMap().put("indented", IndentedTrace::new);
        layout.setPattern(PATTERN);
        layout.setContext(context);
        layout.start();
        return layout;
    }

    private static final class OneLine extends CompositeConverter<ILoggingEvent> {
        @Override
        protected String transform(ILoggingEvent event, String text) {
            return PlainText.escape(LINE_BREAKS.matcher(text).replaceAll(" ")).stripTrailing();
        }
    }

    private static final class IndentedTrace extends ThrowableProxyConverter {
        @Override
        public String convert(ILoggingEvent event) {
            StringBuilder trace = new StringBuilder();
            super.convert(event)
                    .lines()
                    .forEach(line -> trace.append(trace.isEmpty() || line.startsWith("Caused by: ") ? "" : "\t")
                            .append(PlainText.escape(line.stripLeading()))
                            .append('\n'));
            return trace.toString();
        }
    }
}
