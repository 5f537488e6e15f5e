package dev.rollcall.agent.discovery.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class ToleratedRequestsTest {
    private Instant now = Instant.EPOCH;
    private final ToleratedRequests tolerated = new ToleratedRequests(() -> now);

    @Test
    void keepsARepeatedWarningOnceAndForADay() {
        tolerated.add("a\nb", "first");
        tolerated.add("a\nb", "second");
        assertEquals(1, tolerated.toJson().size());
        assertEquals("second", tolerated.toJson().getJsonObject(0).getString("client"));
        assertFalse(tolerated.toJson().getJsonObject(0).getString("warning").contains("\n"));
        now = now.plus(Duration.ofHours(25));
        assertEquals(0, tolerated.toJson().size());
    }

    @Test
    void limitsTheNewWarningsOfAMinute() {
        for (int i = 0; i < 1_000; i++) {
            tolerated.add(i + "x".repeat(10_000), "client");
        }
        assertEquals(ToleratedRequests.MAX_WARNINGS, tolerated.toJson().size());
        assertTrue(tolerated.toJson().encode().length() < 16_000);
        now = now.plusSeconds(61);
        tolerated.add("later", "client");
        assertTrue(tolerated.toJson().encode().contains("later"));
    }
}
