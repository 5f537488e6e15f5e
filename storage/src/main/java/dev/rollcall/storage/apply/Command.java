package dev.rollcall.storage.apply;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * A command in the log: the data of a {@code NORMAL} entry or the context of a {@code CONFIG} entry. It consists of a
 * header and the encoded request.
 *
 * <p>Layout, big-endian: format (1 byte), kind (1), request id (8), origin member (8), auth revision (8),
 * proposing term (8), length of principal (2), principal (UTF-8), body. Format 2 has a stamp before the body: time (8), length
 * of the address (1), address (ASCII). Only a cluster with an authority has it, so the others can go back to 0.5.0.
 *
 * @param kind kind of the command
 * @param requestId assigned by the origin member; unique there for as long as a client waits
 * @param origin member that received the request
 * @param authRevision revision of the auth store that permitted the request, 0 while auth is disabled
 * @param term term of the leader that proposed the command; 0 before it reaches a leader
 * @param principal user name or fingerprint, empty while auth is disabled; at most 65,535 bytes
 * @param body encoded request; in a decoded command a view of the entry's bytes
 * @param stamp null if the command needs none
 */
public record Command(
        CommandKind kind,
        long requestId,
        long origin,
        long authRevision,
        long term,
        String principal,
        ByteString body,
        @Nullable Stamp stamp) {
    public static final int FORMAT = 1;

    private static final int STAMPED_FORMAT = 2;
    private static final int ADDRESS_MAX = 255;
    private static final int PRINCIPAL_BYTES_MAX = 0xffff;
    private static final int FIXED_BYTES = 1 + 1 + 8 + 8 + 8 + 8 + 2;

    /**
     * When and from where the origin member has received the request.
     *
     * @param timeMs milliseconds since 1970
     * @param address empty for a command of the member itself
     */
    public record Stamp(long timeMs, String address) {
        private byte[] encode() {
            byte[] text = address.substring(0, Math.min(address.length(), ADDRESS_MAX))
                    .getBytes(StandardCharsets.US_ASCII);
            return ByteBuffer.allocate(Long.BYTES + 1 + text.length)
                    .putLong(timeMs)
                    .put((byte) text.length)
                    .put(text)
                    .array();
        }

        private static Stamp decode(ByteBuffer in) {
            try {
                long timeMs = in.getLong();
                byte[] text = new byte[Byte.toUnsignedInt(in.get())];
                in.get(text);
                return new Stamp(timeMs, new String(text, StandardCharsets.US_ASCII));
            } catch (BufferUnderflowException e) {
                throw new IllegalArgumentException("the stamp of a command is truncated", e);
            }
        }
    }

    /** A command without a stamp. */
    public Command(
            CommandKind kind,
            long requestId,
            long origin,
            long authRevision,
            long term,
            String principal,
            ByteString body) {
        this(kind, requestId, origin, authRevision, term, principal, body, null);
    }

    /** Encodes the command. */
    public byte[] encode() {
        byte[] name = principal.getBytes(StandardCharsets.UTF_8);
        if (name.length > PRINCIPAL_BYTES_MAX) {
            throw new IllegalArgumentException("principal of " + name.length + " bytes");
        }
        byte[] stamped = stamp == null ? new byte[0] : stamp.encode();
        ByteBuffer out = ByteBuffer.allocate(FIXED_BYTES + name.length + stamped.length + body.size())
                .put((byte) (stamp == null ? FORMAT : STAMPED_FORMAT))
                .put((byte) kind.code())
                .putLong(requestId)
                .putLong(origin)
                .putLong(authRevision)
                .putLong(term)
                .putShort((short) name.length)
                .put(name)
                .put(stamped);
        body.copyTo(out);
        return out.array();
    }

    /**
     * Decodes a command.
     *
     * @throws IllegalArgumentException if the format or kind is unknown, or the data is truncated. A member that cannot
     *     decode a committed entry must stop, not skip it
     */
    public static Command decode(byte[] bytes) {
        if (bytes.length < FIXED_BYTES) {
            throw new IllegalArgumentException("command of " + bytes.length + " bytes is truncated");
        }
        ByteBuffer in = ByteBuffer.wrap(bytes);
        int format = in.get();
        int code = in.get();
        CommandKind kind = format == FORMAT || format == STAMPED_FORMAT ? CommandKind.of(code) : null;
        if (kind == null) {
            throw new IllegalArgumentException(
                    "command of format " + format + " and kind " + code + " requires a newer version of rollcall");
        }
        long requestId = in.getLong();
        long origin = in.getLong();
        long authRevision = in.getLong();
        long term = in.getLong();
        int nameLength = Short.toUnsignedInt(in.getShort());
        if (in.remaining() < nameLength) {
            throw new IllegalArgumentException("principal of " + nameLength + " bytes is truncated");
        }
        String principal = new String(bytes, in.position(), nameLength, StandardCharsets.UTF_8);
        in.position(in.position() + nameLength);
        Stamp stamp = format == STAMPED_FORMAT ? Stamp.decode(in) : null;
        int from = in.position();
        ByteString body = UnsafeByteOperations.unsafeWrap(bytes, from, bytes.length - from);
        return new Command(kind, requestId, origin, authRevision, term, principal, body, stamp);
    }

    /** A copy with the proposing leader's term. */
    public Command proposedIn(long leaderTerm) {
        return new Command(kind, requestId, origin, authRevision, leaderTerm, principal, body, stamp);
    }
}
