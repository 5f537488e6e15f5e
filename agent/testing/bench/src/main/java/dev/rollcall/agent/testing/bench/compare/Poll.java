package dev.rollcall.agent.testing.bench.compare;

import dev.rollcall.agent.cli.CommandException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Waits for a server by repeating a test. */
record Poll(int timeoutSeconds, int pauseMs) {
    interface Condition<E extends Exception> {
        boolean isTrue() throws E, InterruptedException;
    }

    /** @param failure the message after the timeout */
    <E extends Exception> void until(Condition<E> condition, Supplier<String> failure) throws E, InterruptedException {
        long startNanos = System.nanoTime();
        while (!condition.isTrue()) {
            if (System.nanoTime() - startNanos > TimeUnit.SECONDS.toNanos(timeoutSeconds)) {
                throw new CommandException("after " + timeoutSeconds + " s, " + failure.get());
            }
            TimeUnit.MILLISECONDS.sleep(pauseMs);
        }
    }
}
