package dev.rollcall.agent.server.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollDomainDatagramChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.unix.DomainDatagramPacket;
import io.netty.channel.unix.DomainSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SystemdNotifierTest {
    @Test
    void sendsStates(@TempDir Path directory) throws Exception {
        assumeTrue(Epoll.isAvailable(), "Netty's epoll transport is not available: use Linux on x86-64");
        BlockingQueue<String> received = new LinkedBlockingQueue<>();
        MultiThreadIoEventLoopGroup group = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
        String socket = directory.resolve("notify").toString();
        try {
            new Bootstrap()
                    .group(group)
                    .channel(EpollDomainDatagramChannel.class)
                    .handler(new SimpleChannelInboundHandler<DomainDatagramPacket>() {
                        @Override
                        protected void channelRead0(ChannelHandlerContext context, DomainDatagramPacket packet) {
                            received.add(packet.content().toString(StandardCharsets.UTF_8));
                        }
                    })
                    .bind(new DomainSocketAddress(socket))
                    .sync();
            try (SystemdNotifier systemd = SystemdNotifier.to(socket)) {
                systemd.starting(1_500);
                assertEquals("EXTEND_TIMEOUT_USEC=1500000", received.poll(30, TimeUnit.SECONDS));
                systemd.ready();
                assertEquals("READY=1", received.poll(30, TimeUnit.SECONDS));
                systemd.stopping();
                assertEquals("STOPPING=1", received.poll(30, TimeUnit.SECONDS));
            }
        } finally {
            var unused = group.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        }
    }

    @Test
    void ignoresMissingSystemd(@TempDir Path directory) {
        for (SystemdNotifier systemd : List.of(
                SystemdNotifier.to(null),
                SystemdNotifier.to(directory.resolve("none").toString()))) {
            systemd.ready();
            systemd.close();
        }
    }
}
