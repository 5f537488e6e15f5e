package dev.rollcall.agent.transport.server;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2FrameTypes;

/**
 * Drops the first SETTINGS frames of the connection's codec: its own settings, and the acknowledgements of the client's. {@link
 * ProtocolDetector} has sent the same frames before, and some clients treat a second acknowledgement as an error.
 */
final class SentSettingsFilter extends ChannelOutboundHandlerAdapter {
    private int framesLeft;

    /** @param frames that were sent; at least 1 */
    SentSettingsFilter(int frames) {
        framesLeft = frames;
    }

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // the promise is the caller's
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        if (message instanceof ByteBuf frame && isSettings(frame)) {
            frame.release();
            promise.trySuccess();
            if (--framesLeft == 0) {
                context.pipeline().remove(this);
            }
        } else {
            context.write(message, promise);
        }
    }

    /** Netty's codec writes a SETTINGS frame in a buffer of its own. */
    private static boolean isSettings(ByteBuf frame) {
        int at = frame.readerIndex();
        return frame.readableBytes() >= Http2CodecUtil.FRAME_HEADER_LENGTH
                && frame.readableBytes() == Http2CodecUtil.FRAME_HEADER_LENGTH + frame.getUnsignedMedium(at)
                && frame.getByte(at + 3) == Http2FrameTypes.SETTINGS;
    }
}
