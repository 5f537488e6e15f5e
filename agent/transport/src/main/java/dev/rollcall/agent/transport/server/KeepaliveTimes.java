package dev.rollcall.agent.transport.server;

/**
 * HTTP/2 keepalive policy of the server, in milliseconds.
 *
 * @param minTimeMs minimum interval of the pings of a client that has calls open; one that pings more often is disconnected
 * @param intervalMs time without a byte from the client after which the server sends a ping; 0 for never
 * @param timeoutMs time without a byte after that ping until the connection is closed
 */
public record KeepaliveTimes(long minTimeMs, long intervalMs, long timeoutMs) {
    public static final KeepaliveTimes DEFAULT = new KeepaliveTimes(5_000, 7_200_000, 20_000);
}
