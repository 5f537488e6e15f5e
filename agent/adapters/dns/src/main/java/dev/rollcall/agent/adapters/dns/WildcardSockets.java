package dev.rollcall.agent.adapters.dns;

import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.socket.DatagramPacket;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens a UDP socket for each address of this host, beside a wildcard socket. The kernel chooses the source address of a
 * wildcard socket's responses, and a client ignores a response from another address than the one it queried.
 *
 * <p>With epoll, an IPv4 datagram tells its destination, so the first query opens the socket. Other addresses are found by
 * listing the interfaces. Confined to the event loop of the wildcard socket.
 */
final class WildcardSockets extends ChannelInboundHandlerAdapter {
    static final int MAX_SOCKETS = 64;

    private static final Logger LOG = LoggerFactory.getLogger(WildcardSockets.class);
    private static final int MAX_LISTED = 48;
    private static final int LIST_SECONDS = 2;

    private final boolean ipv6;
    private final Function<InetAddress, ChannelFuture> bind;
    /** In the order of their last lookup. */
    private final Map<InetAddress, ChannelFuture> sockets = new LinkedHashMap<>(16, 0.75f, true);

    WildcardSockets(InetAddress wildcard, Function<InetAddress, ChannelFuture> bind) {
        this.ipv6 = !(wildcard instanceof Inet4Address);
        this.bind = bind;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        if (Sockets.EPOLL) {
            context.channel().config().setOption(EpollChannelOption.IP_RECVORIGDSTADDR, true);
        }
        if (ipv6 || !Sockets.EPOLL) {
            var unused = context.executor().scheduleWithFixedDelay(this::openListed, 0, LIST_SECONDS, TimeUnit.SECONDS);
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        DatagramPacket query = (DatagramPacket) message;
        InetAddress queried = query.recipient().getAddress();
        if (queried.isAnyLocalAddress() || !(query.sender().getAddress() instanceof Inet4Address)) {
            context.fireChannelRead(query);
            return;
        }
        ChannelFuture socket = socketAt(queried);
        socket.addListener(bound -> {
            if (bound.isSuccess()) {
                socket.channel().pipeline().fireChannelRead(query).fireChannelReadComplete();
            } else {
                context.fireChannelRead(query).fireChannelReadComplete();
            }
        });
    }

    private void openListed() {
        try {
            NetworkInterface.networkInterfaces()
                    .flatMap(NetworkInterface::inetAddresses)
                    .filter(address -> address instanceof Inet4Address ? !Sockets.EPOLL : ipv6)
                    // A host has a link-local address for each of its containers.
                    .sorted(Comparator.comparing(InetAddress::isLinkLocalAddress))
                    .limit(MAX_LISTED)
                    .forEach(address -> {
                        var unused = socketAt(address);
                    });
        } catch (SocketException e) {
            LOG.debug("cannot list the addresses of this host for DNS: {}", e.getMessage());
        }
    }

    private ChannelFuture socketAt(InetAddress address) {
        ChannelFuture socket = sockets.get(address);
        // A new IPv6 address cannot be bound until the kernel has checked it for duplicates.
        if (socket == null || socket.cause() != null) {
            socket = bind.apply(address);
            sockets.put(address, socket);
        }
        if (sockets.size() > MAX_SOCKETS) {
            var oldest = sockets.values().iterator();
            oldest.next().addListener(ChannelFutureListener.CLOSE);
            oldest.remove();
        }
        return socket;
    }
}
