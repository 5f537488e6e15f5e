package dev.rollcall.agent.adapters.dns;

import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollDatagramChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.DatagramChannel;
import io.netty.channel.socket.ServerSocketChannel;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.SocketProtocolFamily;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.Inet4Address;
import java.net.InetAddress;

/**
 * Creates sockets with the native epoll transport if available, which reads and writes many datagrams per system call.
 */
final class Sockets {
    static final boolean EPOLL = Epoll.isAvailable();

    private Sockets() {}

    /** Creates a dedicated event loop, so that a flood of queries does not block the event loops of the client port. */
    static EventLoopGroup loop() {
        return new MultiThreadIoEventLoopGroup(
                1,
                new DefaultThreadFactory("rollcall-dns", true),
                EPOLL ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
    }

    /**
     * Creates a socket of the same address family as the address. An IPv6 socket would interpret 0.0.0.0 as all IPv6
     * addresses.
     */
    static DatagramChannel datagram(InetAddress address) {
        return EPOLL ? new EpollDatagramChannel(family(address)) : new NioDatagramChannel(family(address));
    }

    static ServerSocketChannel server(InetAddress address) {
        return EPOLL ? new EpollServerSocketChannel(family(address)) : new NioServerSocketChannel();
    }

    static Class<? extends SocketChannel> stream() {
        return EPOLL ? EpollSocketChannel.class : NioSocketChannel.class;
    }

    private static SocketProtocolFamily family(InetAddress address) {
        return address instanceof Inet4Address ? SocketProtocolFamily.INET : SocketProtocolFamily.INET6;
    }
}
