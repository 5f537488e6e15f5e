package dev.rollcall.agent.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class OutageLogTest {
    private static final Map<String, String> NOTHING = Map.of();
    private static final Map<String, String> STORE = Map.of("store", "refused");

    private final OutageLog log = new OutageLog();
    private final List<String> lines = new ArrayList<>();
    private long nowNanos = Long.MAX_VALUE - 5;

    @Test
    void logsStartReminderPerMinuteAndEnd() {
        advance(30, NOTHING);
        advance(200, STORE);
        advance(700, NOTHING);
        assertEquals(
                List.of(
                        "outage started: store: refused",
                        "outage continues: store, for 1 min 2 s: refused",
                        "outage continues: store, for 2 min 2 s: refused",
                        "outage continues: store, for 3 min 2 s: refused",
                        "outage ended: store, for 3 min 20 s"),
                lines);
    }

    @Test
    void combinesOngoingOutagesInOneLine() {
        advance(90, Map.of("member n2", "refused", "member n3", "silent"));
        assertEquals(3, lines.size(), lines::toString);
        assertEquals(
                "outage continues: member n2, for 1 min 2 s: refused; member n3, for 1 min 2 s: silent", lines.get(2));
    }

    @Test
    void ignoresShortInterruptions() {
        for (int i = 0; i < 100; i++) {
            advance(1, STORE);
            advance(10, NOTHING);
        }
        assertEquals(List.of(), lines);
    }

    @Test
    void reportsFlappingAsOneOutage() {
        for (int i = 0; i < 60; i++) {
            advance(5, STORE);
            advance(5, NOTHING);
        }
        advance(100, NOTHING);
        assertTrue(lines.size() <= 2 + 10 + 3, lines::toString);
        assertEquals("outage ended: store, 59 times in 9 min 45 s", lines.get(lines.size() - 1));
    }

    @Test
    void doesNotRemindOfSubjectThatIsBack() {
        advance(5, STORE);
        advance(5, NOTHING);
        advance(24, STORE);
        lines.clear();
        advance(100, NOTHING);
        assertEquals(List.of("outage ended: store, for 24 s"), lines);
    }

    /** Advances the time with these subjects unavailable. */
    private void advance(int seconds, Map<String, String> unavailable) {
        for (int i = 0; i < seconds; i++) {
            log.update(nowNanos, unavailable).forEach(line -> lines.add(line.text()));
            nowNanos += TimeUnit.SECONDS.toNanos(1);
        }
    }
}
