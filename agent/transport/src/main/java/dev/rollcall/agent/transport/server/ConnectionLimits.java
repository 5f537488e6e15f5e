package dev.rollcall.agent.transport.server;

import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Settings;

/**
 * Limits of one connection.
 *
 * @param maxStreams open at once; HTTP/2 refuses more, and the client may retry them
 * @param maxControlFramesPerSecond RST_STREAM frames, and PING and SETTINGS frames, until the connection is closed. Not 0: that would
 *     disable the protection against rapid resets
 * @param firstRequestMs until a new connection has sent its first request, or the settings of HTTP/2
 * @param keepalive the ping policy of HTTP/2
 */
public record ConnectionLimits(
        int maxStreams, int maxControlFramesPerSecond, long firstRequestMs, KeepaliveTimes keepalive) {
    /** Largest header list of a request, counted as HTTP/2 does, and longest request line of HTTP/1.1. */
    static final int MAX_HEADER_BYTES = 16 << 10;
    /** Largest receive window of a stream. */
    static final int STREAM_WINDOW_BYTES = 1 << 20;
    /** Receive window of a connection. So large that requests that wait for memory cannot block the other streams. */
    static final int CONNECTION_WINDOW_BYTES = 1 << 30;

    public static final ConnectionLimits DEFAULT = new ConnectionLimits(20_000, 10_000, 30_000, KeepaliveTimes.DEFAULT);

    public ConnectionLimits {
        if (maxStreams < 1 || maxControlFramesPerSecond < 1 || firstRequestMs < 1) {
            throw new IllegalArgumentException("limits of a connection must be positive");
        }
    }

    /** Receive window of a stream of plain HTTP/2. With less than HTTP/2's default, a request that began earlier could stall. */
    static int plainWindowBytes(int streamWindowBytes) {
        return Math.max(streamWindowBytes, Http2CodecUtil.DEFAULT_WINDOW_SIZE);
    }

    /** The HTTP/2 settings that announce these limits to the client. */
    Http2Settings http2Settings(int streamWindowBytes) {
        return new Http2Settings()
                .maxConcurrentStreams(maxStreams)
                .initialWindowSize(streamWindowBytes)
                .maxHeaderListSize(MAX_HEADER_BYTES);
    }
}
