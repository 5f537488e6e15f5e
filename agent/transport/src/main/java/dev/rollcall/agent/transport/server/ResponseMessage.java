package dev.rollcall.agent.transport.server;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2ConnectionEncoder;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2RemoteFlowController;
import java.nio.ByteBuffer;
import java.util.function.IntConsumer;

/** A response message, or a part of one, in HTTP/2 flow control. Counts as held memory while it waits for a window or for the socket. */
final class ResponseMessage implements Http2RemoteFlowController.FlowControlled {
    /** A flag for compression and the length. */
    static final int PREFIX_BYTES = Byte.BYTES + Integer.BYTES;
    /** Larger messages are not copied. */
    static final int MAX_COPY_BYTES = 4 << 10;

    private static final Http2Flags NO_FLAGS = new Http2Flags();

    private final IntConsumer hold;
    private final Http2ConnectionEncoder encoder;
    private final int streamId;
    private final ByteBuf data;
    /** Memory of the message. It is released as a whole, after the last part is written. */
    private final int heldBytes;

    private final Runnable sent;
    private int size;
    private boolean held;

    /**
     * @param hold is told how much memory waits for the client, and negative numbers when it is released
     * @param sent is called for each frame
     */
    ResponseMessage(IntConsumer hold, Runnable sent, Http2ConnectionEncoder encoder, int streamId, ByteBuf data) {
        this.hold = hold;
        this.sent = sent;
        this.encoder = encoder;
        this.streamId = streamId;
        this.heldBytes = data.readableBytes();
        this.size = heldBytes;
        this.data = data;
    }

    /** The prefix of an uncompressed message of this size. */
    static byte[] prefix(int bytes) {
        return ByteBuffer.allocate(PREFIX_BYTES).put((byte) 0).putInt(bytes).array();
    }

    /** A complete DATA frame with a small message. */
    static ByteBuf frame(int streamId, byte[] message) {
        int bytes = PREFIX_BYTES + message.length;
        ByteBuf frame = Unpooled.wrappedBuffer(new byte[Http2CodecUtil.FRAME_HEADER_LENGTH + bytes])
                .clear();
        Http2CodecUtil.writeFrameHeader(frame, bytes, Http2FrameTypes.DATA, NO_FLAGS, streamId);
        return frame.writeByte(0).writeInt(message.length).writeBytes(message);
    }

    /** It could not be sent at once. */
    void hold() {
        if (size > 0 && !held) {
            held = true;
            hold.accept(heldBytes);
        }
    }

    private void release() {
        if (held) {
            held = false;
            hold.accept(-heldBytes);
        }
    }

    @Override
    public int size() {
        return size;
    }

    @Override
    public void write(ChannelHandlerContext context, int allowedBytes) {
        int bytes = Math.min(size, allowedBytes);
        if (bytes == 0) {
            return;
        }
        size -= bytes;
        sent.run();
        ByteBuf part = size == 0 ? data : data.readRetainedSlice(bytes);
        // A failure closes the connection, because the client would misread the rest of the stream.
        ChannelPromise written = context.newPromise().addListener(ChannelFutureListener.FIRE_EXCEPTION_ON_FAILURE);
        var unused = encoder.frameWriter().writeData(context, streamId, part, 0, false, written);
        if (size == 0) {
            release();
        }
    }

    @Override
    public void writeComplete() {}

    /** The stream was closed before. */
    @Override
    public void error(ChannelHandlerContext context, Throwable cause) {
        if (size > 0) {
            release();
            size = 0;
            data.release();
        }
    }

    @Override
    public boolean merge(ChannelHandlerContext context, Http2RemoteFlowController.FlowControlled next) {
        return false;
    }
}
