package dev.rollcall.agent.server.log;

import ch.qos.logback.classic.spi.ILoggingEvent;
import java.util.LinkedHashMap;
import java.util.Map;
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

    /** Budgets by key; evicts the least recently used one. */
    private static final class Budgets extends LinkedHashMap<String, Budget> {
        Budgets() {
            super(16, 0.75f, true);
        }

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Budget> eldest) {
            return size() > MAX_KEYS;
        }
    }

    private final Budgets texts = new Budgets();
    private final Budgets statements = new Budgets();
    private long suppressed;

    /**
     * Decides whether to log an event.
     *
     * @return -1 to suppress it, otherwise the number of events of the same statement suppressed before it
     */
    synchronized long admit(ILoggingEvent event, long nowNanos) {
        String pattern = NUMBERS.matcher(String.valueOf(event.getMessage())).replaceAll("0");
        Budget statement = statements.computeIfAbsent(
                event.getLoggerName() + ' ' + pattern,
                key -> new Budget(STATEMENT_BURST, STATEMENT_INTERVAL_NANOS, nowNanos));
        String line = event.getLoggerName() + ' ' + event.getFormattedMessage();
        Budget text = texts.computeIfAbsent(line, key -> new Budget(TEXT_BURST, TEXT_INTERVAL_NANOS, nowNanos));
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

    /** Returns the number of suppressed events. */
    synchronized long suppressed() {
        return suppressed;
    }
}
