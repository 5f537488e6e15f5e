package dev.rollcall.agent.adapters.dns;

import dev.rollcall.agent.adapters.dns.DnsService.ResponseHandler;
import dev.rollcall.agent.adapters.dns.resolve.DnsQuery;
import dev.rollcall.agent.adapters.dns.resolve.DnsResponse;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.timeout.IdleStateEvent;
import java.io.IOException;
import java.net.InetSocketAddress;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the queries of one TCP connection, which may be pipelined (RFC 7766). The next query is read only while the
 * client reads responses and few queries are being forwarded.
 */
final class TcpHandler extends SimpleChannelInboundHandler<ByteBuf> {
    static final int MAX_FORWARDED = 16;
    private static final Logger LOG = LoggerFactory.getLogger(TcpHandler.class);
    private static final int INITIAL_RESPONSE_BYTES = 512;
    private static final int LENGTH_BYTES = 2;

    private final DnsService service;
    private final TcpConnections connections;
    private int inFlight;
    private boolean readPending;

    TcpHandler(DnsService service, TcpConnections connections) {
        this.service = service;
        this.connections = connections;
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        connections.opened(context.channel());
        readNext(context);
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        connections.closed(context.channel());
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, ByteBuf message) {
        readPending = false;
        connections.active(context.channel());
        DnsQuery query = DnsQuery.read(message);
        if (query == null) {
            service.dropped();
            connections.evict(context.channel());
            return;
        }
        inFlight++;
        ByteBuf out = context.alloc().ioBuffer(INITIAL_RESPONSE_BYTES).writeZero(LENGTH_BYTES);
        ResponseHandler reply = (response, ttl) -> send(context, response);
        InetSocketAddress client = (InetSocketAddress) context.channel().remoteAddress();
        service.handle(query, client, DnsResponse.MAX_TCP_BYTES, out, ResponseHandler.on(context.executor(), reply));
        readNext(context);
    }

    private void send(ChannelHandlerContext context, ByteBuf response) {
        inFlight--;
        response.setShort(response.readerIndex(), response.readableBytes() - LENGTH_BYTES);
        var unused = context.writeAndFlush(response, context.voidPromise());
        readNext(context);
    }

    /** Reads the next query in a new task. It may already be buffered, and would otherwise be handled recursively. */
    private void readNext(ChannelHandlerContext context) {
        if (!readPending && inFlight < MAX_FORWARDED && context.channel().isWritable()) {
            readPending = true;
            context.executor().execute(context::read);
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        readNext(context);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof IdleStateEvent) {
            connections.evict(context.channel());
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (cause instanceof IOException || cause instanceof TooLongFrameException) {
            LOG.debug("DNS over TCP: {}", cause.toString());
        } else {
            LOG.error("DNS over TCP: cannot process a query", cause);
        }
        var unused = context.close();
    }
}
