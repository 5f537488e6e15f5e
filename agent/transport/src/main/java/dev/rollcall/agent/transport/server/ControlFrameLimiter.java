package dev.rollcall.agent.transport.server;

import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import java.util.concurrent.TimeUnit;

/**
 * Limits the PING and SETTINGS frames of one client, since each requires a response, and enforces gRPC's keepalive policy. Source of
 * the policy: gRPC-Go, {@code internal/transport/http2_server.go}. Single-threaded.
 */
final class ControlFrameLimiter {
    /** Early pings that are tolerated. */
    private static final int MAX_STRIKES = 2;
    /** Minimum interval of the pings of a client without calls. */
    private static final long IDLE_INTERVAL_NANOS = TimeUnit.HOURS.toNanos(2);

    private final int maxPerSecond;
    private final long minIntervalNanos;
    private long secondBeganNanos = System.nanoTime();
    private int frames;
    private long lastPingNanos;
    private boolean pinged;
    private int strikes;

    ControlFrameLimiter(ConnectionLimits limits) {
        this.maxPerSecond = limits.maxControlFramesPerSecond();
        this.minIntervalNanos = TimeUnit.MILLISECONDS.toNanos(limits.keepalive().minTimeMs());
    }

    /**
     * Counts a SETTINGS or PING frame.
     *
     * @param cost 1, and more if its handling takes long
     * @throws Http2Exception if there are too many; closes the connection
     */
    void frame(int cost) throws Http2Exception {
        frames += cost;
        if (frames > maxPerSecond) {
            long now = System.nanoTime();
            if (now - secondBeganNanos < TimeUnit.SECONDS.toNanos(1)) {
                throw Http2Exception.connectionError(Http2Error.ENHANCE_YOUR_CALM, "too many control frames");
            }
            secondBeganNanos = now;
            frames = cost;
        }
    }

    /**
     * Checks the interval since the last ping.
     *
     * @param responded whether the server has sent headers or data since the last ping
     * @param callsOpen whether the client has calls open
     * @throws Http2Exception if the client pings too often; closes the connection
     */
    void ping(boolean responded, boolean callsOpen) throws Http2Exception {
        long now = System.nanoTime();
        boolean early = pinged && now - lastPingNanos < (callsOpen ? minIntervalNanos : IDLE_INTERVAL_NANOS);
        pinged = true;
        lastPingNanos = now;
        if (responded) {
            strikes = 0;
        } else if (early && ++strikes > MAX_STRIKES) {
            throw Http2Exception.connectionError(Http2Error.ENHANCE_YOUR_CALM, "too_many_pings");
        }
    }
}
