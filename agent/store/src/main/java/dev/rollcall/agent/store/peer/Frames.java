package dev.rollcall.agent.store.peer;

import dev.rollcall.agent.store.peer.message.FrameType;
import dev.rollcall.raft.codec.MessageCodec;
import io.vertx.core.Handler;
import io.vertx.core.buffer.Buffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.IntSupplier;
import java.util.zip.CRC32C;

/**
 * Encodes and decodes the frames of peer connections: payload length (4 bytes, big-endian), type (1), CRC32C of type
 * and payload (4), payload. The checksum is needed because the one of TCP misses about one damaged segment in 65,000.
 *
 * <p>Payloads above the frame limit are sent in pieces, so that urgent frames can go in between.
 *
 * <p>As a handler, this class takes received bytes and passes complete frames to {@code onFrame}. After invalid data it
 * calls {@code onError} once and ignores the rest; the connection must be closed.
 */
final class Frames implements Handler<Buffer> {
    static final int HEADER_BYTES = 9;
    static final int MAX_PAYLOAD_BYTES = 1 << 20;
    /** Limit of a payload in pieces. The largest consensus message and the largest forwarded command fit. */
    static final int MAX_MESSAGE_BYTES = MessageCodec.MAX_BYTES;

    private static final int PIECE_HEADER_BYTES = 2;

    private final BiConsumer<FrameType, Buffer> onFrame;
    private final Handler<String> onError;
    private final IntSupplier maxPayloadBytes;
    private Buffer pending = Buffer.buffer();
    private Buffer pieces = Buffer.buffer();
    private boolean failed;

    Frames(BiConsumer<FrameType, Buffer> onFrame, Handler<String> onError) {
        this(onFrame, onError, () -> MAX_PAYLOAD_BYTES);
    }

    /** @param maxPayloadBytes current limit, read for each frame: it is lower before the handshake */
    Frames(BiConsumer<FrameType, Buffer> onFrame, Handler<String> onError, IntSupplier maxPayloadBytes) {
        this.onFrame = onFrame;
        this.onError = onError;
        this.maxPayloadBytes = maxPayloadBytes;
    }

    /** Encodes one frame. */
    static Buffer of(FrameType type, byte[] payload) {
        if (payload.length > MAX_PAYLOAD_BYTES) {
            throw new IllegalArgumentException("payload of " + payload.length + " bytes is above " + MAX_PAYLOAD_BYTES);
        }
        return Buffer.buffer(HEADER_BYTES + payload.length)
                .appendInt(payload.length)
                .appendByte((byte) type.code())
                .appendInt(crc(type.code(), payload))
                .appendBytes(payload);
    }

    /** Encodes a payload as one frame or, above the limit, as several pieces. */
    static List<Buffer> split(FrameType type, byte[] payload) {
        if (payload.length <= MAX_PAYLOAD_BYTES) {
            return List.of(of(type, payload));
        }
        List<Buffer> pieces = new ArrayList<>();
        int length = MAX_PAYLOAD_BYTES - PIECE_HEADER_BYTES;
        for (int at = 0; at < payload.length; at += length) {
            int end = Math.min(payload.length, at + length);
            byte[] piece = new byte[PIECE_HEADER_BYTES + end - at];
            piece[0] = (byte) type.code();
            piece[1] = (byte) (end == payload.length ? 1 : 0);
            System.arraycopy(payload, at, piece, PIECE_HEADER_BYTES, end - at);
            pieces.add(of(FrameType.PIECE, piece));
        }
        return pieces;
    }

    @Override
    public void handle(Buffer received) {
        if (failed) {
            return;
        }
        Buffer in = pending.length() == 0 ? received : pending.appendBuffer(received);
        int at = 0;
        while (!failed && in.length() - at >= HEADER_BYTES) {
            int length = in.getInt(at);
            if (length < 0 || length > maxPayloadBytes.getAsInt()) {
                fail("frame length " + Integer.toUnsignedString(length) + " is above the limit");
                return;
            }
            if (in.length() - at - HEADER_BYTES < length) {
                break;
            }
            frame(in.getByte(at + 4), in.getInt(at + 5), in.getBuffer(at + HEADER_BYTES, at + HEADER_BYTES + length));
            at += HEADER_BYTES + length;
        }
        // A long frame arrives in many buffers. Avoid copying the pending data for each of them.
        pending = at == 0 ? in : in.getBuffer(at, in.length());
    }

    private void frame(int code, int crc, Buffer payload) {
        FrameType type = FrameType.of(code);
        if (type == null) {
            fail("unknown type of frame: " + code);
        } else if (crc != crc(code, payload.getBytes())) {
            fail("wrong checksum in a frame of type " + type);
        } else if (type == FrameType.PIECE) {
            piece(payload);
        } else {
            onFrame.accept(type, payload);
        }
    }

    private void piece(Buffer payload) {
        FrameType wholeType = payload.length() < PIECE_HEADER_BYTES ? null : FrameType.of(payload.getByte(0));
        if (wholeType == null || wholeType == FrameType.PIECE || maxPayloadBytes.getAsInt() < MAX_PAYLOAD_BYTES) {
            fail("invalid piece of a frame");
            return;
        }
        if (pieces.length() + (long) payload.length() > MAX_MESSAGE_BYTES) {
            fail("pieces of a frame of type " + wholeType + " are above " + MAX_MESSAGE_BYTES + " bytes");
            return;
        }
        pieces.appendBuffer(payload, PIECE_HEADER_BYTES, payload.length() - PIECE_HEADER_BYTES);
        if (payload.getByte(1) == 1) {
            Buffer all = pieces;
            pieces = Buffer.buffer();
            onFrame.accept(wholeType, all);
        }
    }

    private void fail(String what) {
        failed = true;
        onError.handle(what);
    }

    private static int crc(int code, byte[] payload) {
        CRC32C crc = new CRC32C();
        crc.update(code);
        crc.update(payload, 0, payload.length);
        return (int) crc.getValue();
    }
}
