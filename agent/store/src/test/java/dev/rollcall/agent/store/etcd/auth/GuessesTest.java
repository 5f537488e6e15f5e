package dev.rollcall.agent.store.etcd.auth;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.storage.api.EtcdException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class GuessesTest {
    private final AtomicLong nanos = new AtomicLong();
    private final Guesses guesses = new Guesses(nanos::get);

    @Test
    void refusesEvenARightGuessOfOneAddressForAMinute() {
        for (int i = 0; i < Guesses.PER_MINUTE; i++) {
            assertTrue(guesses.attempt("10.0.0.1", () -> true));
            assertFalse(guesses.attempt("10.0.0.1", () -> false));
        }
        assertThrows(EtcdException.class, () -> guesses.attempt("10.0.0.1", () -> true));
        assertTrue(guesses.attempt("10.0.0.2", () -> true));
        nanos.addAndGet(TimeUnit.MINUTES.toNanos(1));
        assertTrue(guesses.attempt("10.0.0.1", () -> true));
    }
}
