package dev.rollcall.agent.transport.server;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;

/** Counts what an HTTP/1.1 client has not read yet as memory held for its connection. */
final class UnreadBytes extends ChannelOutboundHandlerAdapter {
    private final EventLoopLimiter.Account account;

    UnreadBytes(EventLoopLimiter.Account account) {
        this.account = account;
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        int bytes = message instanceof ByteBuf buffer ? buffer.readableBytes() : 0;
        if (bytes < EventLoopLimiter.SMALL_BYTES) {
            var unused = context.write(message, promise);
            return;
        }
        account.hold(bytes);
        context.write(message, promise.unvoid()).addListener(done -> account.release(bytes));
    }
}
