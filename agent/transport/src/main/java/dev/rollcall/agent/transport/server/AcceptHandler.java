package dev.rollcall.agent.transport.server;

import dev.rollcall.agent.transport.server.ClientConnections.Admission;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler.Sharable;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.MaxMessagesRecvByteBufAllocator;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/**
 * Admits accepted connections, in the pipeline of the server channel, and initializes them before Vert.x does. Pauses while there
 * is no room, and closes what it cannot admit before it accepts the next, so that a burst takes no more file descriptors than the limit allows.
 */
@Sharable
final class AcceptHandler extends ChannelInboundHandlerAdapter {
    private static final long PAUSE_MS = 2;
    private static final int ACCEPTS_PER_READ = 16;

    private final ClientConnections connections;
    private final BiConsumer<Channel, Admission> initializer;
    private volatile boolean installed;

    /** @param initializer adds handlers to an admitted connection; on its event loop */
    AcceptHandler(ClientConnections connections, BiConsumer<Channel, Admission> initializer) {
        this.connections = connections;
        this.initializer = initializer;
    }

    /** Whether it is in the pipeline of a server channel. */
    boolean isInstalled() {
        return installed;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext added) {
        installed = true;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        Channel accepted = (Channel) message;
        Admission admission = connections.admit();
        // The NIO transport accepts a whole batch before this handler can pause it.
        if (context.channel().config().getRecvByteBufAllocator() instanceof MaxMessagesRecvByteBufAllocator batch) {
            batch.maxMessagesPerRead(connections.open() + ACCEPTS_PER_READ < connections.max() ? ACCEPTS_PER_READ : 1);
        }
        if (context.channel().config().isAutoRead()) {
            pauseIfCrowded(context);
        }
        if (admission == Admission.REFUSED) {
            accepted.unsafe().closeForcibly(); // it has no event loop yet
            return;
        }
        accepted.closeFuture().addListener(closed -> connections.closed(admission));
        accepted.pipeline().addLast(new ChannelInitializer<>() {
            @Override
            protected void initChannel(Channel channel) {
                initializer.accept(channel, admission);
            }
        });
        context.fireChannelRead(message);
    }

    private void pauseIfCrowded(ChannelHandlerContext context) {
        boolean crowded = connections.isCrowded() && context.channel().isOpen();
        context.channel().config().setAutoRead(!crowded);
        if (crowded) {
            var unused = context.executor().schedule(() -> pauseIfCrowded(context), PAUSE_MS, TimeUnit.MILLISECONDS);
        }
    }
}
