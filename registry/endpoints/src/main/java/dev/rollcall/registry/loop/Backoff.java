package dev.rollcall.registry.loop;

import java.util.random.RandomGenerator;

/**
 * Exponential delays between attempts, with jitter.
 *
 * @deprecated use {@link dev.rollcall.net.Backoff}
 */
@Deprecated(since = "0.2.0")
public final class Backoff {
    private final dev.rollcall.net.Backoff delays;

    public Backoff(long firstMs, long capMs, RandomGenerator random) {
        this.delays = new dev.rollcall.net.Backoff(firstMs, capMs, random);
    }

    public long nextDelayMs() {
        return delays.nextDelayMs();
    }

    public void reset() {
        delays.reset();
    }
}
