package dev.rollcall.examples.demo;

import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Waits for expected states by polling, and prints how long each took and its time limit. A step beyond its limit is
 * marked as late and fails only beyond three times the limit and a minute, because the machine may be busy.
 */
final class StepRunner {

    private static final long POLL_INTERVAL_NANOS = 50_000_000;
    private static final int MAX_LIMIT_FACTOR = 3;
    private static final Duration MIN_PATIENCE = Duration.ofMinutes(1);

    private final Terminal screen;
    private int lateSteps;

    /** Thrown if the demo does not reach an expected state. */
    static final class DemoFailedException extends RuntimeException {

        DemoFailedException(String message) {
            super(message);
        }
    }

    StepRunner(Terminal screen) {
        this.screen = screen;
    }

    /** Returns the number of steps that exceeded their time limit. */
    int lateSteps() {
        return lateSteps;
    }

    /** Waits with a time limit that starts now; see {@link #await(String, long, Duration, BooleanSupplier)}. */
    void await(String what, Duration limit, BooleanSupplier reached) {
        await(what, System.nanoTime(), limit, reached);
    }

    /**
     * Polls until {@code reached} returns true.
     *
     * @param what the expected state, for the output
     * @param sinceNanos start of the time limit
     * @throws DemoFailedException after three times the limit, or after a minute if that is longer
     */
    void await(String what, long sinceNanos, Duration limit, BooleanSupplier reached) {
        long maxNanos = Math.max(limit.toNanos() * MAX_LIMIT_FACTOR, MIN_PATIENCE.toNanos());
        while (!reached.getAsBoolean()) {
            require(System.nanoTime() - sinceNanos < maxNanos, "not reached within " + seconds(maxNanos) + ": " + what);
            LockSupport.parkNanos(POLL_INTERVAL_NANOS);
        }
        long elapsedNanos = System.nanoTime() - sinceNanos;
        boolean inTime = elapsedNanos <= limit.toNanos();
        if (!inTime) {
            lateSteps++;
        }
        String times = "%7s of %6s".formatted(seconds(elapsedNanos), seconds(limit.toNanos()));
        screen.print((inTime ? "  ok   " : "  LATE ") + times + "  " + what);
    }

    /** Prints a condition that was checked. */
    void reportCheck(String what) {
        screen.print(String.format(Locale.ROOT, "  ok                      %s", what));
    }

    /** Throws {@link DemoFailedException} unless {@code holds} is true. */
    void require(boolean holds, String message) {
        if (!holds) {
            throw new DemoFailedException(message);
        }
    }

    /** Returns the value, or throws {@link DemoFailedException} if it is null. */
    <T> T requirePresent(@Nullable T value, String message) {
        if (value == null) {
            throw new DemoFailedException(message);
        }
        return value;
    }

    private static String seconds(long nanos) {
        return String.format(Locale.ROOT, "%.2f s", nanos / 1e9);
    }
}
