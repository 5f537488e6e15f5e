package dev.rollcall.agent.server.log;

import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs each line printed to a standard stream as a warning. Synchronized by the enclosing {@link java.io.PrintStream}.
 */
final class LoggedOutputStream extends OutputStream {
    private static final int MAX_LINE_BYTES = 8 << 10;

    private final Logger log;
    private final ByteArrayOutputStream line = new ByteArrayOutputStream();

    /** @param logger name of the logger */
    LoggedOutputStream(String logger) {
        this.log = LoggerFactory.getLogger(logger);
    }

    @Override
    public void write(int value) {
        if (value != '\n') {
            line.write(value);
        }
        if (value == '\n' || line.size() >= MAX_LINE_BYTES) {
            String text = line.toString(StandardCharsets.UTF_8).stripTrailing();
            line.reset();
            if (!text.isEmpty()) {
                log.warn("{}", text);
            }
        }
    }
}
