package dev.rollcall.agent.transport.server;

import dev.rollcall.agent.transport.net.DecodeQueue;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * The connections of one event loop that wait for their TLS handshake. Each handshake takes milliseconds of processor time, so the
 * loop serves its other connections between them. The newest goes first: in a queue that is longer than the timeout of its clients,
 * the oldest would give up during their handshakes and return, and none would ever finish. Confined to its loop.
 */
final class HandshakeQueue {
    /** A waiting connection holds at most one TLS record, as it would in the TLS handler. */
    static final int MAX_HELD_BYTES = 16 << 10;

    /** The first byte of a ClientHello. Source: RFC 8446, 5.1. */
    static final byte HANDSHAKE_RECORD = 22;

    /** A pause as a multiple of the turn before it. Up to half of it goes to the second part of those handshakes, which does not wait. */
    static final int PAUSE_FACTOR = 4;

    private final BooleanSupplier requestsWait;
    private final Deque<ChannelHandlerContext> waiting = new ArrayDeque<>();
    private boolean scheduled;

    /** @param requestsWait whether the loop is behind with its requests, so that the handshakes pause after each turn */
    HandshakeQueue(BooleanSupplier requestsWait) {
        this.requestsWait = requestsWait;
    }

    /** Returns the handler that precedes the TLS handler of a new connection. It removes itself. */
    ChannelHandler newHandler() {
        return new Waiter();
    }

    private void schedule(EventExecutor loop, long delayNanos) {
        if (!scheduled && !waiting.isEmpty()) {
            scheduled = true;
            var unused = loop.schedule(() -> run(loop), delayNanos, TimeUnit.NANOSECONDS);
        }
    }

    private void run(EventExecutor loop) {
        long beganNanos = loop.ticker().nanoTime();
        try {
            while (!waiting.isEmpty() && loop.ticker().nanoTime() - beganNanos < DecodeQueue.TURN_NANOS) {
                ChannelHandlerContext newest = waiting.pop();
                if (newest.channel().isActive()) {
                    newest.pipeline().remove(newest.handler());
                }
            }
        } finally {
            scheduled = false;
            schedule(
                    loop,
                    requestsWait.getAsBoolean() ? PAUSE_FACTOR * (loop.ticker().nanoTime() - beganNanos) : 0);
        }
    }

    /** Keeps reading, so that the handshake of a client that has given up costs nothing. Its removal passes the bytes on. */
    private final class Waiter extends ByteToMessageDecoder {
        private boolean queued;

        @Override
        protected void decode(ChannelHandlerContext context, ByteBuf input, List<Object> output) {
            if (input.getByte(input.readerIndex()) != HANDSHAKE_RECORD || input.readableBytes() > MAX_HELD_BYTES) {
                context.pipeline().remove(this);
            } else if (!queued) {
                queued = true;
                waiting.push(context);
                schedule(context.executor(), 0);
            }
        }

        @Override
        protected void handlerRemoved0(ChannelHandlerContext context) {
            if (queued) {
                waiting.removeLastOccurrence(context);
            }
        }
    }
}
