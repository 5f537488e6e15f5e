package dev.rollcall.agent.adapters.consul.http.request;

import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.registry.platform.settings.GoDuration;
import io.vertx.ext.web.RoutingContext;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Parameters {@code index} and {@code wait} of a blocking query, which responds when the index of the data exceeds
 * {@code index}, or after {@code wait}.
 *
 * @param index last index that the client has seen; 0 for an immediate response
 * @param waitMs 1 to {@link #MAX_WAIT_MS}
 */
public record BlockingParameters(long index, long waitMs) {
    static final long DEFAULT_WAIT_MS = 5 * 60_000;
    static final long MAX_WAIT_MS = 10 * 60_000;
    /** Queries that were opened together end at different times within this part of the wait time. */
    private static final int JITTER_PART = 16;

    /** @throws RejectedException if the parameters of the request are invalid */
    public static BlockingParameters parse(RoutingContext context) {
        String wait = context.request().getParam("wait", "");
        Duration duration = wait.isEmpty() ? Duration.ZERO : GoDuration.parse(wait);
        if (duration == null) {
            throw new RejectedException(
                    400, "Invalid wait time: use a number with a unit, for example wait=30s or wait=5m");
        }
        long waitMs = duration.isZero() ? DEFAULT_WAIT_MS : Math.max(1, Math.min(duration.toMillis(), MAX_WAIT_MS));
        String index = context.request().getParam("index", "");
        try {
            return new BlockingParameters(index.isEmpty() ? 0 : Long.parseUnsignedLong(index), waitMs);
        } catch (NumberFormatException invalid) {
            throw new RejectedException(400, "Invalid index: use the value of X-Consul-Index of the last response");
        }
    }

    /** Whether the request waits for a change. */
    public boolean isBlocking() {
        return index != 0;
    }

    /** Returns the wait time with random jitter. */
    public long timeoutMs() {
        return waitMs + ThreadLocalRandom.current().nextLong(waitMs / JITTER_PART + 1);
    }
}
