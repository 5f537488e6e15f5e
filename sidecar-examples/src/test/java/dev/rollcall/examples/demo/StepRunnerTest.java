package dev.rollcall.examples.demo;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class StepRunnerTest {

    private static final Duration LIMIT = Duration.ofMinutes(1);

    private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
    private final StepRunner steps =
            new StepRunner(new Terminal(new PrintStream(printed, true, StandardCharsets.UTF_8)));

    @Test
    void pollsUntilConditionIsTrue() {
        AtomicInteger polls = new AtomicInteger();
        steps.await("third poll", LIMIT, () -> polls.incrementAndGet() == 3);
        assertEquals(3, polls.get());
        assertEquals(0, steps.lateSteps());
        assertTrue(printed.toString(StandardCharsets.UTF_8).startsWith("  ok "));
    }

    @Test
    void marksLateStepWithoutFailing() {
        steps.await("late", minutesAgo(2), LIMIT, () -> true);
        assertEquals(1, steps.lateSteps());
        assertTrue(printed.toString(StandardCharsets.UTF_8).startsWith("  LATE "));
    }

    @Test
    void failsAfterThreeTimesTheLimit() {
        StepRunner.DemoFailedException failure = assertThrows(
                StepRunner.DemoFailedException.class, () -> steps.await("never", minutesAgo(3), LIMIT, () -> false));
        assertEquals("not reached within 180.00 s: never", failure.getMessage());
    }

    @Test
    void givesAShortStepAMinute() {
        Duration limit = Duration.ofSeconds(1);
        StepRunner.DemoFailedException failure = assertThrows(
                StepRunner.DemoFailedException.class, () -> steps.await("never", minutesAgo(1), limit, () -> false));
        assertEquals("not reached within 60.00 s: never", failure.getMessage());
    }

    private static long minutesAgo(int minutes) {
        return System.nanoTime() - TimeUnit.MINUTES.toNanos(minutes);
    }
}
