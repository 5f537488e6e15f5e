package dev.rollcall.agent.transport.server;

import dev.rollcall.storage.api.GrpcStatus;
import io.netty.buffer.ByteBuf;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.GZIPInputStream;
import org.jspecify.annotations.Nullable;

/**
 * Assembles the request messages of one call from DATA frames: a compression flag, a length, the message. Source: gRPC over HTTP/2,
 * "Length-Prefixed-Message". The size limit holds before and after decompression.
 */
final class MessageDeframer {
    private static final int PREFIX_BYTES = 5;

    /** Space reserved for a message before its bytes have arrived. */
    private static final int INITIAL_BYTES = 64 << 10;

    private static final String IDENTITY = "identity";
    private static final String GZIP = "gzip";

    private final int maxBytes;
    private final int windowBytes;
    private final @Nullable String encoding;
    private final byte[] prefix = new byte[PREFIX_BYTES];
    private int prefixBytes;
    private int length;
    private byte @Nullable [] partial;
    private int partialBytes;

    /** A message that is refused. */
    static final class RefusedMessage extends RuntimeException {
        final transient GrpcStatus status;

        RefusedMessage(int code, String message) {
            super(message, null, false, false);
            status = new GrpcStatus(code, message);
        }
    }

    /**
     * @param windowBytes flow-control window of the stream
     * @param encoding the call's {@code grpc-encoding}; null if it has none
     */
    MessageDeframer(int maxBytes, int windowBytes, @Nullable String encoding) {
        this.windowBytes = windowBytes;
        this.maxBytes = maxBytes;
        this.encoding = encoding;
    }

    /** Whether messages of this {@code grpc-encoding} can be read. */
    static boolean isSupported(String encoding) {
        return encoding.equals(IDENTITY) || encoding.equals(GZIP);
    }

    /** Reads on; returns the next message, or null if it is not complete yet. Throws {@link RefusedMessage}. */
    byte @Nullable [] next(ByteBuf data) {
        if (prefixBytes < PREFIX_BYTES) {
            int more = Math.min(PREFIX_BYTES - prefixBytes, data.readableBytes());
            data.readBytes(prefix, prefixBytes, more);
            prefixBytes += more;
            if (prefixBytes < PREFIX_BYTES) {
                return null;
            }
            length = ByteBuffer.wrap(prefix).getInt(1);
            if (Integer.compareUnsigned(length, maxBytes) > 0) {
                throw new RefusedMessage(
                        GrpcStatus.RESOURCE_EXHAUSTED,
                        "grpc: received message larger than max (" + Integer.toUnsignedString(length) + " vs. "
                                + maxBytes + ")");
            }
        }
        byte[] message = readBody(data);
        if (message == null) {
            return null;
        }
        prefixBytes = 0;
        return prefix[0] == 0 ? message : decompress(message);
    }

    private byte @Nullable [] readBody(ByteBuf data) {
        byte[] part = partial;
        if (part == null && data.readableBytes() >= length) {
            byte[] whole = new byte[length];
            data.readBytes(whole);
            return whole;
        }
        if (part == null) {
            part = new byte[Math.min(length, Math.min(INITIAL_BYTES, windowBytes))];
        }
        int more = Math.min(length - partialBytes, data.readableBytes());
        if (partialBytes + more > part.length) {
            // A message that waits for memory must not take more than its window.
            int doubled = partialBytes + more > windowBytes ? part.length * 2 : Math.min(part.length * 2, windowBytes);
            part = Arrays.copyOf(part, Math.min(length, Math.max(doubled, partialBytes + more)));
        }
        data.readBytes(part, partialBytes, more);
        partialBytes += more;
        partial = part;
        if (partialBytes < length) {
            return null;
        }
        discard();
        return part;
    }

    private byte[] decompress(byte[] message) {
        if (!GZIP.equals(encoding)) {
            throw new RefusedMessage(GrpcStatus.INTERNAL, "grpc: compressed flag set with identity or empty encoding");
        }
        try (GZIPInputStream in = new GZIPInputStream(new ByteArrayInputStream(message))) {
            byte[] plain = in.readNBytes(maxBytes);
            if (in.read() >= 0) {
                throw new RefusedMessage(
                        GrpcStatus.RESOURCE_EXHAUSTED,
                        "grpc: received message after decompression larger than max " + maxBytes);
            }
            return plain;
        } catch (IOException e) {
            throw new RefusedMessage(
                    GrpcStatus.INTERNAL, "grpc: failed to decompress the received message: " + e.getMessage());
        }
    }

    /** Whether a message has begun that is not complete. */
    boolean isIncomplete() {
        return prefixBytes > 0;
    }

    /** Whether an incomplete message is larger than the window, and its memory is not allocated yet. */
    boolean isLarge() {
        return partial != null && length > windowBytes && partial.length < length;
    }

    int windowBytes() {
        return windowBytes;
    }

    /** Size of the current message. */
    int length() {
        return length;
    }

    /** The received part of an incomplete message. */
    int receivedBytes() {
        return partialBytes;
    }

    /** Allocates the memory of the whole incomplete message. */
    void allocate() {
        if (partial != null) {
            partial = Arrays.copyOf(partial, length);
        }
    }

    /** Memory held by a message that is not complete. */
    int heldBytes() {
        return partial == null ? 0 : partial.length;
    }

    /** Releases that memory. */
    void discard() {
        partial = null;
        partialBytes = 0;
    }
}
