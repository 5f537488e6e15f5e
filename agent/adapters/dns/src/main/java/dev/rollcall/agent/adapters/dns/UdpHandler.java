package dev.rollcall.agent.adapters.dns;

import dev.rollcall.agent.adapters.dns.DnsService.ResponseHandler;
import dev.rollcall.agent.adapters.dns.resolve.DnsQuery;
import dev.rollcall.agent.adapters.dns.resolve.DnsResponse;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.DatagramPacket;
import java.io.IOException;
import java.net.InetSocketAddress;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the queries of one UDP socket. Responses are dropped if the socket buffer is full, like packets lost in the
 * network.
 */
final class UdpHandler extends SimpleChannelInboundHandler<DatagramPacket> {
    private static final Logger LOG = LoggerFactory.getLogger(UdpHandler.class);

    private final DnsService service;
    private boolean reading;

    UdpHandler(DnsService service) {
        this.service = service;
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, DatagramPacket packet) {
        reading = true;
        InetSocketAddress client = packet.sender();
        DnsQuery query = client.getPort() == 0 ? null : DnsQuery.read(packet.content());
        if (query == null) {
            service.dropped();
            return;
        }
        int limit = DnsResponse.udpLimit(query);
        ResponseHandler reply = (response, ttl) -> send(context, response, client);
        service.handle(
                query, client, limit, context.alloc().ioBuffer(limit), ResponseHandler.on(context.executor(), reply));
    }

    private void send(ChannelHandlerContext context, ByteBuf response, InetSocketAddress client) {
        if (!context.channel().isWritable()) {
            response.release();
            service.dropped();
            return;
        }
        var unused = context.write(new DatagramPacket(response, client), context.voidPromise());
        if (!reading) {
            context.flush();
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        reading = false;
        context.flush();
    }

    /** An unreachable client does not affect the others. */
    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (cause instanceof IOException) {
            LOG.debug("DNS over UDP: {}", cause.toString());
        } else {
            LOG.error("DNS over UDP: cannot process a query", cause);
        }
    }
}
