package dev.rollcall.agent.storeclient;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class RoundTripTest {
    private long nowMs = 1_000_000;
    private final RoundTrip roundTrip = new RoundTrip(() -> TimeUnit.MILLISECONDS.toNanos(nowMs), 2_000);

    private long patienceAfter(long durationMs) {
        roundTrip.ended(TimeUnit.MILLISECONDS.toNanos(nowMs - durationMs));
        return roundTrip.patienceMs();
    }

    @Test
    void isPatientUntilTheFirstResponseAndThenAsLongAsTheEndpointIsSlow() {
        assertEquals(2_000, roundTrip.patienceMs());
        assertEquals(3, patienceAfter(1));
        assertEquals(4_000, patienceAfter(9_000));
        nowMs += RoundTrip.VALID_MS;
        assertEquals(0, roundTrip.patienceMs());
    }
}
