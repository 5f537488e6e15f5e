package dev.rollcall.agent.transport.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.agent.transport.net.DecodeQueue;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.util.concurrent.MockTicker;
import io.netty.util.concurrent.Ticker;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Each embedded channel has a loop of its own, so the queue runs on that of the connection that waited first. */
class HandshakeQueueTest {
    private boolean requestsWait;
    private final HandshakeQueue queue = new HandshakeQueue(() -> requestsWait);
    private final MockTicker clock = Ticker.newMockTicker();
    private final List<String> served = new ArrayList<>();

    private EmbeddedChannel connect(String name, int firstByte) {
        SimpleChannelInboundHandler<ByteBuf> tls = new SimpleChannelInboundHandler<>() {
            @Override
            protected void channelRead0(ChannelHandlerContext context, ByteBuf input) {
                served.add(name + ":" + input.readableBytes());
                clock.advance(DecodeQueue.TURN_NANOS, TimeUnit.NANOSECONDS);
            }
        };
        EmbeddedChannel channel = EmbeddedChannel.builder()
                .ticker(clock)
                .handlers(queue.newHandler(), tls)
                .build();
        receive(channel, Unpooled.buffer().writeByte(firstByte));
        return channel;
    }

    /** Unlike writeInbound, runs no scheduled task. */
    private static void receive(EmbeddedChannel channel, ByteBuf input) {
        channel.pipeline().fireChannelRead(input);
    }

    @Test
    void newestGoesFirstAndTheLoopReadsBetweenHandshakes() {
        EmbeddedChannel first = connect("a", HandshakeQueue.HANDSHAKE_RECORD);
        connect("b", HandshakeQueue.HANDSHAKE_RECORD);
        first.runScheduledPendingTasks();
        assertEquals(List.of("b:1"), served);

        connect("c", HandshakeQueue.HANDSHAKE_RECORD);
        receive(first, Unpooled.buffer().writeZero(9));
        first.runScheduledPendingTasks();
        assertEquals(-1, first.runScheduledPendingTasks(), "nothing is left to run");
        assertEquals(List.of("b:1", "c:1", "a:10"), served);
    }

    @Test
    void handshakesPauseWhileRequestsWait() {
        requestsWait = true;
        EmbeddedChannel first = connect("a", HandshakeQueue.HANDSHAKE_RECORD);
        connect("b", HandshakeQueue.HANDSHAKE_RECORD);
        first.runScheduledPendingTasks();
        clock.advance(HandshakeQueue.PAUSE_FACTOR * DecodeQueue.TURN_NANOS - 1, TimeUnit.NANOSECONDS);
        first.runScheduledPendingTasks();
        assertEquals(List.of("b:1"), served);

        clock.advance(1, TimeUnit.NANOSECONDS);
        first.runScheduledPendingTasks();
        assertEquals(List.of("b:1", "a:1"), served);
    }

    @Test
    void clientThatHasGivenUpGetsNoHandshake() {
        EmbeddedChannel first = connect("a", HandshakeQueue.HANDSHAKE_RECORD);
        connect("b", HandshakeQueue.HANDSHAKE_RECORD).close().syncUninterruptibly();
        first.runScheduledPendingTasks();
        assertEquals(List.of("a:1"), served);
    }

    @Test
    void plainTextDoesNotWait() {
        connect("a", HandshakeQueue.HANDSHAKE_RECORD);
        connect("b", 'G');
        assertEquals(List.of("b:1"), served);
    }

    @Test
    void waitingConnectionHoldsAtMostOneRecord() {
        EmbeddedChannel first = connect("a", HandshakeQueue.HANDSHAKE_RECORD);
        EmbeddedChannel second = connect("b", HandshakeQueue.HANDSHAKE_RECORD);
        receive(second, Unpooled.buffer().writeZero(HandshakeQueue.MAX_HELD_BYTES));
        first.runScheduledPendingTasks();
        assertEquals(List.of("b:" + (HandshakeQueue.MAX_HELD_BYTES + 1), "a:1"), served);
    }
}
