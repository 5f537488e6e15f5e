package dev.rollcall.registry.resolver;

import java.text.MessageFormat;
import java.util.ResourceBundle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Passes the messages of the client, which has only the JDK's logging, to SLF4J. */
record Slf4jLogger(Logger log) implements System.Logger {
    Slf4jLogger(Class<?> owner) {
        this(LoggerFactory.getLogger(owner));
    }

    @Override
    public String getName() {
        return log.getName();
    }

    @Override
    public boolean isLoggable(Level level) {
        return level.compareTo(Level.DEBUG) > 0 || log.isDebugEnabled();
    }

    @Override
    public void log(Level level, @Nullable ResourceBundle bundle, String text, @Nullable Throwable failure) {
        switch (level) {
            case WARNING, ERROR -> log.warn(text, failure);
            case INFO -> log.info(text, failure);
            default -> log.debug(text, failure);
        }
    }

    @Override
    public void log(Level level, @Nullable ResourceBundle bundle, String text, Object @Nullable ... parameters) {
        log(level, bundle, parameters == null ? text : MessageFormat.format(text, parameters), (Throwable) null);
    }
}
