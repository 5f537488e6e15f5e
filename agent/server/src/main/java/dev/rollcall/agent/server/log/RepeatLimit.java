package dev.rollcall.agent.server.log;

import ch.qos.logback.classic.spi.ILoggingEvent;
import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/**
 * Rate limit for repeated log lines, so that a fault that affects many requests or retries does not flood the log.
 * Identical text is logged 3 times immediately and then once a minute; lines of the same statement with other values 20
 * times immediately and then every 15 seconds. Thread-safe.
 */
final class RepeatLimit {
    static final int TEXT_BURST = 3;
    static final int STATEMENT_BURST = 20;

    private static final long TEXT_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(60);
    private static final long STATEMENT_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(15);
    private static final int MAX_KEYS = 1_000;
    /** Libraries often format values, mostly numbers, into the message. */
    private static final Pattern NUMBERS = Pattern.compile("[0-9]+");

    /** A token bucket, and the number of lines rejected since the last accepted one. */
    private static final class Budget {
        private final int burst;
        private final long intervalNanos;
        /** Time at which the bucket is full again; never before the last use. */
        private long fullNanos;

        private long suppressed;

        Budget(int burst, long intervalNanos, long nowNanos) {
            this.burst = burst;
            this.intervalNanos = intervalNanos;
            this.fullNanos = nowNanos;
        }

        boolean allows(long nowNanos) {
            return fullNanos - nowNanos <= (burst - 1) * intervalNanos;
        }

        void use(long nowNanos) {
            fullNanos = (fullNanos - nowNanos > 0 ? fullNanos : nowNanos) + intervalNanos;
        }
    }

    private final Cache<String, Budget> texts = budgets();
    private final Cache<String, Budget> statements = budgets();
    private long suppressed;

    /**
     * Decides whether to log an event.
     *
     * @return -1 to suppress it, otherwise the number of events of the same statement suppressed before it
     */
    synchronized long admit(ILoggingEvent event, long nowNanos) {
        String pattern = NUMBERS.matcher(String.valueOf(event.getMessage())).replaceAll("0");
        Budget statement = statements.get(
                event.getLoggerName() + ' ' + pattern,
                key -> new Budget(STATEMENT_BURST, STATEMENT_INTERVAL_NANOS, nowNanos));
        String line = event.getLoggerName() + ' ' + event.getFormattedMessage();
        Budget text = texts.get(line, key -> new Budget(TEXT_BURST, TEXT_INTERVAL_NANOS, nowNanos));
        if (!statement.allows(nowNanos) || !text.allows(nowNanos)) {
            statement.suppressed++;
            suppressed++;
            return -1;
        }
        statement.use(nowNanos);
        text.use(nowNanos);
        long before = statement.suppressed;
        statement.suppressed = 0;
        return before;
    }

    private static Cache<String, Budget> budgets() {
        return Caffeine.newBuilder()
                .maximumSize(MAX_KEYS)
                .executor(Runnable::run)
                .build();
    }

    /** Returns the number of suppressed events. */
    synchronized long suppressed() {
        return suppressed;
    }
}
