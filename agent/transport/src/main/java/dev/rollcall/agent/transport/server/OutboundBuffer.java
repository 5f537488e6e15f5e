package dev.rollcall.agent.transport.server;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.channel.WriteBufferWaterMark;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/*
 * Responses that wait for the same commit are written in one round of the event loop, and each is several small buffers. They are
 * copied into one buffer here and sent with one system call, after the tasks that are queued already. A single response is not
 * delayed, because the flush is then the next task.
 *
 * Write promises succeed at once. Netty's codec would otherwise handle a lost connection once for each pending write, and Vert.x then
 * notifies each open stream every time: with 20,000 streams that blocks the event loop for a minute.
 */

/**
 * Joins the writes of an HTTP/2 connection in each round of its event loop, and stops reading while the socket does not accept more. A
 * connection is closed after its last write is sent, or after {@value #CLOSE_TIMEOUT_MS} ms.
 */
final class OutboundBuffer extends ChannelDuplexHandler {
    private static final WriteBufferWaterMark WATER_MARKS = new WriteBufferWaterMark(256 << 10, 1 << 20);
    private static final int INITIAL_BYTES = 1 << 10;
    /** Larger buffers are not copied. */
    private static final int MAX_COPY_BYTES = 4 << 10;
    /** A joined buffer of this size is written before the end of the round. */
    private static final int MAX_BYTES = 64 << 10;

    private static final long CLOSE_TIMEOUT_MS = 2_000;

    private final EventLoopLimiter.Account account;
    private @Nullable ByteBuf joined;
    private @Nullable ChannelFuture lastWrite;
    private boolean flushQueued;

    /** @param account holds what the socket does not accept at once */
    OutboundBuffer(EventLoopLimiter.Account account) {
        this.account = account;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        context.channel().config().setWriteBufferWaterMark(WATER_MARKS);
        context.flush(); // earlier writes, whose flush would end here
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        ByteBuf buffer = (ByteBuf) message;
        if (buffer.readableBytes() > MAX_COPY_BYTES) {
            writeJoined(context);
            int bytes = buffer.readableBytes();
            hold(context.write(buffer), bytes);
        } else {
            if (joined == null) {
                joined = context.alloc().buffer(INITIAL_BYTES);
            }
            joined.writeBytes(buffer);
            buffer.release();
            if (joined.readableBytes() >= MAX_BYTES) {
                writeJoined(context);
            }
        }
        promise.trySuccess();
        if (!flushQueued) {
            flushQueued = true;
            context.executor().execute(() -> flushNow(context));
        }
    }

    /** {@link #write} has queued it. */
    @Override
    public void flush(ChannelHandlerContext context) {}

    private void flushNow(ChannelHandlerContext context) {
        flushQueued = false;
        ByteBuf out = joined;
        if (out == null) {
            context.flush();
        } else {
            joined = null;
            int bytes = out.capacity();
            hold(context.writeAndFlush(out), bytes);
        }
    }

    private void writeJoined(ChannelHandlerContext context) {
        ByteBuf out = joined;
        if (out != null) {
            joined = null;
            int bytes = out.capacity();
            hold(context.write(out), bytes);
        }
    }

    private void hold(ChannelFuture sent, int bytes) {
        if (sent.isDone()) {
            return;
        }
        lastWrite = sent;
        account.hold(bytes);
        sent.addListener(done -> account.release(bytes));
    }

    @Override
    public void close(ChannelHandlerContext context, ChannelPromise promise) {
        flushNow(context);
        if (lastWrite == null || lastWrite.isDone()) {
            closeNow(context, promise);
            return;
        }
        context.channel().config().setAutoRead(false);
        lastWrite.addListener(sent -> closeNow(context, promise));
        var unused =
                context.executor().schedule(() -> closeNow(context, promise), CLOSE_TIMEOUT_MS, TimeUnit.MILLISECONDS);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // the promise is the caller's
    private static void closeNow(ChannelHandlerContext context, ChannelPromise promise) {
        if (!promise.isDone()) {
            context.close(promise);
        }
    }

    @Override
    public void read(ChannelHandlerContext context) {
        if (context.channel().isWritable()) {
            context.read();
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        context.channel().config().setAutoRead(context.channel().isWritable());
        context.fireChannelWritabilityChanged();
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        if (joined != null) {
            joined.release();
            joined = null;
        }
    }
}
