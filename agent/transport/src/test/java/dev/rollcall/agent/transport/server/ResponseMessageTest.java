package dev.rollcall.agent.transport.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.DefaultHttp2Connection;
import io.netty.handler.codec.http2.DefaultHttp2ConnectionEncoder;
import io.netty.handler.codec.http2.DefaultHttp2FrameWriter;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ResponseMessageTest {
    /** After a missing part the client would misread the rest of the stream. */
    @Test
    void aFailedWriteIsAnErrorOfTheConnection() {
        ChannelHandler socket = new ChannelOutboundHandlerAdapter() {
            @Override
            public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
                ReferenceCountUtil.release(message);
                promise.setFailure(new IOException("no memory"));
            }
        };
        EmbeddedChannel channel = new EmbeddedChannel(socket, new ChannelInboundHandlerAdapter());
        ResponseMessage message = new ResponseMessage(
                held -> {},
                () -> {},
                new DefaultHttp2ConnectionEncoder(new DefaultHttp2Connection(true), new DefaultHttp2FrameWriter()),
                1,
                Unpooled.wrappedBuffer(new byte[ResponseMessage.PREFIX_BYTES + 10]));
        message.write(channel.pipeline().lastContext(), 5);
        assertThrows(IOException.class, channel::checkException);
    }

    /** The flow controller refuses a message for a stream that the client has closed, before it is known that the message has to wait. */
    @Test
    void aMessageForAClosedStreamHoldsNoMemory() {
        AtomicInteger heldBytes = new AtomicInteger();
        EmbeddedChannel channel = new EmbeddedChannel(new ChannelInboundHandlerAdapter());
        for (boolean waits : new boolean[] {false, true}) {
            ResponseMessage message = new ResponseMessage(
                    heldBytes::addAndGet,
                    () -> {},
                    new DefaultHttp2ConnectionEncoder(new DefaultHttp2Connection(true), new DefaultHttp2FrameWriter()),
                    1,
                    Unpooled.wrappedBuffer(new byte[ResponseMessage.PREFIX_BYTES + 10]));
            if (waits) {
                message.hold();
                assertEquals(ResponseMessage.PREFIX_BYTES + 10, heldBytes.get());
            }
            message.error(channel.pipeline().lastContext(), new IOException("the stream is closed"));
            message.hold();
            assertEquals(0, heldBytes.get());
        }
    }

    /** Clients may ping for each frame that they receive, to measure the bandwidth. */
    @Test
    void eachFrameOfALargeMessageIsReported() {
        AtomicInteger frames = new AtomicInteger();
        EmbeddedChannel channel = new EmbeddedChannel(new ChannelInboundHandlerAdapter());
        ResponseMessage message = new ResponseMessage(
                held -> {},
                frames::incrementAndGet,
                new DefaultHttp2ConnectionEncoder(new DefaultHttp2Connection(true), new DefaultHttp2FrameWriter()),
                1,
                Unpooled.wrappedBuffer(new byte[ResponseMessage.PREFIX_BYTES + 10]));
        for (int i = 1; i <= 3; i++) {
            message.write(channel.pipeline().lastContext(), 5);
            assertEquals(i, frames.get());
        }
        channel.flush();
        channel.releaseOutbound();
    }
}
