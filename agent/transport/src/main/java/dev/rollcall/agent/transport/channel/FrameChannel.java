package dev.rollcall.agent.transport.channel;

import static io.netty.handler.codec.http2.Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE;
import static io.netty.handler.codec.http2.Http2CodecUtil.FRAME_HEADER_LENGTH;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.http2.DefaultHttp2FrameReader;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameAdapter;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2HeadersDecoder;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The client side of an HTTP/2 connection, frame by frame. It does not check the frames that it writes, and acknowledges nothing. Frames
 * are flushed once per round of the event loop, on which all methods are called.
 */
public final class FrameChannel {
    private final Channel channel;
    private final DefaultHttp2HeadersEncoder encoder = new DefaultHttp2HeadersEncoder();
    private final ByteBuf headerBlock = Unpooled.buffer();
    private @Nullable ByteBuf out;

    /** Receives the frames of a connection. Buffers are valid until the method returns. */
    public static class Listener extends Http2FrameAdapter {
        /** Receives every frame as it was sent, after the method for its type. */
        public void onFrame(int type, int flags, int stream, ByteBuf payload) {}

        /** @param cause an I/O or protocol error; null if either side closed the connection */
        public void onClose(@Nullable Throwable cause) {}

        @Override
        public final void onHeadersRead(
                ChannelHandlerContext context,
                int id,
                Http2Headers headers,
                int dependency,
                short weight,
                boolean exclusive,
                int padding,
                boolean last)
                throws Http2Exception {
            onHeadersRead(context, id, headers, padding, last);
        }
    }

    /** Sends the preface on a connected channel, with this initial window size of streams. */
    public FrameChannel(Channel channel, int windowBytes, Http2HeadersDecoder headersDecoder, Listener listener) {
        this.channel = channel;
        channel.pipeline().addLast(new Decoder(new DefaultHttp2FrameReader(headersDecoder), listener));
        out().writeBytes(Http2CodecUtil.connectionPrefaceBuf());
        writeSetting(Http2CodecUtil.SETTINGS_INITIAL_WINDOW_SIZE, windowBytes);
    }

    /** Writes a frame header, and returns the buffer to which the caller appends the payload. */
    public ByteBuf write(int length, int type, int flags, int stream) {
        return out().writeMedium(length).writeByte(type).writeByte(flags).writeInt(stream);
    }

    /** Writes a SETTINGS frame with one setting. */
    public void writeSetting(char key, int value) {
        write(Http2CodecUtil.SETTING_ENTRY_LENGTH, Http2FrameTypes.SETTINGS, 0, 0)
                .writeChar(key)
                .writeInt(value);
    }

    /** Writes a HEADERS frame, and CONTINUATION frames if necessary. */
    public void writeHeaders(int stream, Http2Headers headers) {
        ByteBuf block = encode(headers);
        for (int type = Http2FrameTypes.HEADERS; block.isReadable(); type = Http2FrameTypes.CONTINUATION) {
            int length = Math.min(block.readableBytes(), DEFAULT_MAX_FRAME_SIZE);
            int flags = length == block.readableBytes() ? Http2Flags.END_HEADERS : 0;
            write(length, type, flags, stream).writeBytes(block, length);
        }
    }

    /** Encodes a header block, which is valid until the next one. Blocks have to be sent in the order of their encoding. */
    public ByteBuf encode(Http2Headers headers) {
        try {
            encoder.encodeHeaders(1, headers, headerBlock.clear());
        } catch (Http2Exception e) {
            throw new IllegalArgumentException(e);
        }
        return headerBlock;
    }

    /** Applies the server's SETTINGS_HEADER_TABLE_SIZE. */
    void maxHeaderTableSize(long bytes) throws Http2Exception {
        encoder.maxHeaderTableSize(bytes);
    }

    private void flush() {
        ByteBuf full = out;
        out = null;
        if (full != null) {
            var unused = channel.writeAndFlush(full);
        }
    }

    private ByteBuf out() {
        if (out == null) {
            out = channel.alloc().ioBuffer(DEFAULT_MAX_FRAME_SIZE);
            channel.eventLoop().execute(this::flush);
        }
        return out;
    }

    private final class Decoder extends ByteToMessageDecoder {
        private final DefaultHttp2FrameReader reader;
        private final Listener listener;
        private @Nullable Throwable failure;

        Decoder(DefaultHttp2FrameReader reader, Listener listener) {
            this.reader = reader;
            this.listener = listener;
        }

        @Override
        protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) throws Http2Exception {
            int at = in.readerIndex();
            int length = in.isReadable(FRAME_HEADER_LENGTH) ? in.getUnsignedMedium(at) : 0;
            if (length > reader.maxFrameSize()) {
                reader.readFrame(context, in, listener); // rejects the frame without waiting for its payload
            } else if (in.isReadable(FRAME_HEADER_LENGTH + length)) {
                reader.readFrame(context, in.readSlice(FRAME_HEADER_LENGTH + length), listener);
                ByteBuf payload = in.slice(at + FRAME_HEADER_LENGTH, length);
                listener.onFrame(in.getUnsignedByte(at + 3), in.getUnsignedByte(at + 4), in.getInt(at + 5), payload);
            }
        }

        @Override
        public void channelReadComplete(ChannelHandlerContext context) {
            flush();
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            listener.onClose(failure);
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            failure = cause;
            var unused = context.close();
        }
    }
}
