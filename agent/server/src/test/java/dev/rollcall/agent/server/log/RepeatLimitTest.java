package dev.rollcall.agent.server.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class RepeatLimitTest {
    private final LoggerContext context = new LoggerContext();
    private final RepeatLimit limit = new RepeatLimit();
    private long nowNanos = Long.MAX_VALUE - 5;

    @Test
    void limitsIdenticalTextToOnceAMinuteAfterBurst() {
        assertEquals(RepeatLimit.TEXT_BURST, admitted(100, "no response from {}", "n1"));
        assertEquals(1, admitted(1, "no response from {}", "n2"));
        for (int minute = 0; minute < 10; minute++) {
            nowNanos += TimeUnit.MINUTES.toNanos(1);
            assertEquals(1, admitted(100, "no response from {}", "n1"));
        }
    }

    @Test
    void limitsStatementToFourTimesAMinuteAfterBurst() {
        int written = 0;
        for (int i = 0; i < 600; i++) {
            written += admitted(1, "a connection of {} failed", "10.0.0.7:" + i);
            nowNanos += TimeUnit.MILLISECONDS.toNanos(100);
        }
        assertEquals(RepeatLimit.STATEMENT_BURST + 3, written);
        assertEquals(600 - written, limit.suppressed());
        nowNanos += TimeUnit.MINUTES.toNanos(10);
        long before = limit.admit(event("a connection of {} failed", "10.0.0.8:1"), nowNanos);
        assertEquals(0, limit.admit(event("a connection of {} failed", "10.0.0.8:2"), nowNanos));
        assertEquals(149, before);
    }

    @Test
    void ignoresNumbersInFormattedMessages() {
        int written = 0;
        for (int i = 0; i < 100; i++) {
            written += admitted(1, "Thread eventloop-1 has been blocked for " + i + " ms", "");
        }
        assertEquals(RepeatLimit.STATEMENT_BURST, written);
    }

    private int admitted(int times, String message, Object argument) {
        int admitted = 0;
        for (int i = 0; i < times; i++) {
            admitted += limit.admit(event(message, argument), nowNanos) < 0 ? 0 : 1;
        }
        return admitted;
    }

    private LoggingEvent event(String message, Object argument) {
        return new LoggingEvent(
                "here", context.getLogger("Requests"), Level.WARN, message, null, new Object[] {argument});
    }
}
