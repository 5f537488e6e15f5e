package dev.rollcall.client.balance;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class BackoffTest {
    @Test
    void delaysDoubleUpToMaximumWithJitter() {
        for (int seed = 0; seed < 100; seed++) {
            Backoff backoff = new Backoff(100, 1_000, new SplittableRandom(seed));
            for (int round = 0; round < 2; round++) {
                for (long baseMs : new long[] {100, 200, 400, 800, 1_000, 1_000}) {
                    long delayMs = backoff.nextDelayMs();
                    assertTrue(delayMs > baseMs / 2 && delayMs <= baseMs, delayMs + " of " + baseMs);
                }
                backoff.reset();
            }
        }
    }
}
