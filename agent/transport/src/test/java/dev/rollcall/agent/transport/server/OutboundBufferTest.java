package dev.rollcall.agent.transport.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests {@link OutboundBuffer} in front of a socket that accepts writes when the test says so. */
class OutboundBufferTest {
    private final TestServer server = new TestServer();
    private final Socket socket = new Socket();
    private final EmbeddedChannel channel =
            new EmbeddedChannel(socket, new OutboundBuffer(server.memory().ofThisEventLoop().new Account(() -> {})));

    @AfterEach
    void close() {
        channel.finishAndReleaseAll();
        server.close();
    }

    private static final class Socket extends ChannelOutboundHandlerAdapter {
        private final List<Integer> writes = new ArrayList<>();
        private final List<ChannelPromise> pending = new ArrayList<>();
        private int flushes;

        @Override
        public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
            ByteBuf buffer = (ByteBuf) message;
            writes.add(buffer.readableBytes());
            buffer.release();
            pending.add(promise);
        }

        @Override
        public void flush(ChannelHandlerContext context) {
            flushes++;
        }

        void accept() {
            pending.forEach(ChannelPromise::setSuccess);
            pending.clear();
        }
    }

    private void write(int bytes) {
        // The pipeline runs no tasks, unlike the channel.
        assertTrue(channel.pipeline()
                .writeAndFlush(Unpooled.wrappedBuffer(new byte[bytes]))
                .isSuccess());
    }

    @Test
    void writesOfOneRoundAreFlushedTogether() {
        int before = socket.flushes;
        for (int i = 0; i < 100; i++) {
            write(20);
        }
        assertEquals(List.of(), socket.writes);
        channel.runPendingTasks();
        assertEquals(List.of(2_000), socket.writes);
        assertEquals(1, socket.flushes - before);
    }

    @Test
    void largeWritesKeepTheirOrder() {
        write(20);
        write(10_000);
        write(30);
        channel.runPendingTasks();
        assertEquals(List.of(20, 10_000, 30), socket.writes);
    }

    @Test
    void theConnectionIsClosedAfterItsLastWriteIsSent() {
        write(20);
        ChannelFuture closed = channel.close();
        assertEquals(List.of(20), socket.writes);
        assertFalse(closed.isDone());
        socket.accept();
        assertTrue(closed.isSuccess());
    }

    /** It holds the whole buffer in which writes are joined. */
    @Test
    void aSmallUnsentWriteCountsAsItsBuffer() {
        write(1);
        channel.runPendingTasks();
        assertTrue(server.memory().heldBytes() > 1_000);
        socket.accept();
        assertEquals(0, server.memory().heldBytes());
    }

    @Test
    void unsentWritesCountAsHeldMemory() {
        write(10_000);
        channel.runPendingTasks();
        assertEquals(10_000, server.memory().heldBytes());
        socket.accept();
        assertEquals(0, server.memory().heldBytes());
    }
}
