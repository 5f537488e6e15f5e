package dev.rollcall.agent.call;

import io.vertx.core.buffer.Buffer;

/**
 * Converts between arrays and buffers.
 *
 * @deprecated messages are arrays; {@link Buffer} has its own conversions
 */
@Deprecated(since = "0.2.0")
public final class Bytes {
    private Bytes() {}

    public static Buffer buffer(byte[] bytes) {
        return Buffer.buffer(bytes);
    }

    public static byte[] of(Buffer buffer) {
        return buffer.getBytes();
    }
}
