package dev.rollcall.raft.codec;

import dev.rollcall.raft.core.Entry;
import dev.rollcall.raft.core.Membership;
import dev.rollcall.raft.core.Message;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;

/**
 * Binary codec for peer messages. All numbers are big-endian:
 * <pre>
 * message: version(1) type(1) from(8) to(8) term(8) body
 * entries: count(4), then for each: term(8) kind(1) length(4) data; the first has index prevIndex + 1
 * </pre>
 *
 * <p>The transport adds framing and checksums. The encoding is canonical: {@link #encode} reproduces exactly the bytes
 * that {@link #decode} accepts.
 */
public final class MessageCodec {
    /** Version of the format, the first byte of every message. */
    public static final byte VERSION = 1;
    /** Maximum size of one entry, in bytes. */
    public static final int MAX_ENTRY_BYTES = 128 << 20;
    /** Maximum size of one message, in bytes. Only an append with a single large entry gets close to it. */
    public static final int MAX_BYTES = MAX_ENTRY_BYTES + (64 << 10);

    static final int HEADER_BYTES = 2 + 3 * Long.BYTES;

    private MessageCodec() {}

    /**
     * Encodes a message.
     *
     * @throws IllegalArgumentException if it is larger than {@link #MAX_BYTES}
     */
    public static byte[] encode(Message message) {
        MessageWriter writer = new MessageWriter(sizeBound(message));
        writer.write(message);
        return writer.bytes();
    }

    /**
     * Decodes a message.
     *
     * @throws CodecException if the bytes are not exactly one message of this version
     */
    public static Message decode(byte[] bytes) throws CodecException {
        if (bytes.length < HEADER_BYTES || bytes.length > MAX_BYTES) {
            throw new CodecException("invalid message size: " + bytes.length + " bytes");
        }
        return new MessageReader(ByteBuffer.wrap(bytes)).read();
    }

    private static int sizeBound(Message message) {
        long size = HEADER_BYTES + 5L * Long.BYTES;
        if (message instanceof Message.AppendRequest append) {
            for (Entry entry : append.entries()) {
                size += MessageWriter.ENTRY_HEADER_BYTES + entry.data().length;
            }
        } else if (message instanceof Message.SnapshotChunk chunk) {
            size += chunk.data().length;
        } else if (message instanceof Message.SnapshotOffer offer) {
            Membership members = offer.snapshot().membership();
            for (Set<Long> ids : List.of(members.voters(), members.outgoing(), members.learners())) {
                size += Integer.BYTES + (long) ids.size() * Long.BYTES;
            }
        }
        if (size > MAX_BYTES) {
            throw new IllegalArgumentException("message has " + size + " bytes, the maximum is " + MAX_BYTES);
        }
        return (int) size;
    }
}
