package dev.rollcall.agent.adapters.dns;

import dev.rollcall.agent.adapters.dns.Forwarder.Outcome;
import dev.rollcall.agent.adapters.dns.resolve.DnsQuery;
import dev.rollcall.agent.adapters.dns.resolve.DnsResponse;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.DatagramPacket;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponseCode;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A query in flight to other name servers. It is sent over UDP, over TCP if the response is truncated, and then to the
 * next server. A query that prefers TCP is sent over UDP only to a server that does not accept or keep the connection.
 */
final class ForwardedQuery {
    static final int HEADER_BYTES = 12;
    private static final int RECURSION_DESIRED = 0x0100;
    /** AD and CD, which are forwarded to the name server. */
    static final int DNSSEC_FLAGS = 0x0030;

    private static final int TRUNCATED = 0x02;
    /** Response codes after which the next server is tried. */
    private static final Set<Integer> FAILURES = Set.of(
            DnsResponseCode.SERVFAIL.intValue(), DnsResponseCode.NOTIMP.intValue(), DnsResponseCode.REFUSED.intValue());

    private final EventLoop loop;
    private final Route route;
    private final DnsQuery query;
    private final boolean prefersTcp;
    private final int id;
    private final Consumer<InetSocketAddress> onTimeout;
    private final Outcome outcome;
    private int attempt;
    private @Nullable Channel channel;
    private @Nullable ScheduledFuture<?> timeout;
    /** Whether the current attempt has used UDP. */
    private boolean triedUdp;

    private boolean done;

    /**
     * The name servers of a query.
     *
     * @param random chooses the ids of queries
     * @param attempts number of attempts in all; they use the servers in turn
     * @param timeoutMs of each attempt
     */
    record Route(EventLoop loop, Random random, List<InetSocketAddress> servers, int attempts, int timeoutMs) {}

    /** @param onTimeout called with the server of each attempt that times out */
    ForwardedQuery(
            Route route, DnsQuery query, boolean prefersTcp, Consumer<InetSocketAddress> onTimeout, Outcome outcome) {
        this.loop = route.loop();
        this.route = route;
        this.query = query;
        this.prefersTcp = prefersTcp;
        this.id = route.random().nextInt(1 << 16);
        this.onTimeout = onTimeout;
        this.outcome = outcome;
    }

    /** Starts the next attempt. Must be called on the event loop. */
    void tryNext() {
        if (done) {
            return;
        }
        if (attempt == route.attempts()) {
            complete(null);
            return;
        }
        InetSocketAddress server = route.servers().get(attempt % route.servers().size());
        attempt++;
        triedUdp = false;
        connect(server, prefersTcp);
    }

    /** Continues without waiting for the timeout, because the server has rejected a packet or connection. */
    @SuppressWarnings("ReferenceEquality")
    private void rejected(Channel failed, InetSocketAddress server) {
        if (done || failed != channel || loop.isShuttingDown()) {
            return;
        }
        if (triedUdp) {
            tryNext();
        } else {
            connect(server, false);
        }
    }

    private void connect(InetSocketAddress server, boolean tcp) {
        endAttempt();
        triedUdp |= !tcp;
        Runnable timedOut = () -> {
            onTimeout.accept(server);
            tryNext();
        };
        timeout = loop.schedule(timedOut, route.timeoutMs(), TimeUnit.MILLISECONDS);
        Bootstrap bootstrap = new Bootstrap().group(loop).handler(new ChannelInitializer<Channel>() {
            @Override
            protected void initChannel(Channel opened) {
                if (tcp) {
                    opened.pipeline()
                            .addLast(new LengthFieldBasedFrameDecoder(DnsResponse.MAX_TCP_BYTES + 2, 0, 2, 0, 2));
                }
                opened.pipeline().addLast(new ResponseReader(server, tcp));
            }
        });
        if (tcp) {
            // A firewall may drop TCP, and the attempt must not time out before UDP was tried.
            int connectMs = triedUdp ? route.timeoutMs() : route.timeoutMs() / 2;
            bootstrap.channel(Sockets.stream()).option(ChannelOption.CONNECT_TIMEOUT_MILLIS, connectMs);
        } else {
            bootstrap.channelFactory(() -> Sockets.datagram(server.getAddress()));
        }
        ChannelFuture connecting = bootstrap.connect(server);
        channel = connecting.channel();
        connecting.addListener(connected -> {
            if (!connected.isSuccess()) {
                // Netty calls the listener on another thread if it cannot create the socket.
                loop.execute(() -> rejected(connecting.channel(), server));
            }
        });
    }

    private ByteBuf message(ByteBufAllocator allocator, boolean tcp) {
        DnsQuery.Edns edns = query.edns();
        int length = HEADER_BYTES + query.question().length + (edns == null ? 0 : 11);
        ByteBuf message = allocator.ioBuffer(length + 2);
        if (tcp) {
            message.writeShort(length);
        }
        message.writeShort(id).writeShort(RECURSION_DESIRED | (query.flags() & DNSSEC_FLAGS));
        message.writeShort(1).writeInt(0).writeShort(edns == null ? 0 : 1).writeBytes(query.question());
        if (edns != null) {
            // EDNS options are hop-by-hop (RFC 6891, section 6.2.6), so the client's options are not forwarded.
            message.writeByte(0).writeShort(DnsRecordType.OPT.intValue()).writeShort(DnsResponse.MAX_UDP_BYTES);
            message.writeShort(0).writeShort(edns.dnssecOk() ? 0x8000 : 0).writeShort(0);
        }
        return message;
    }

    private boolean isResponse(ByteBuf message) {
        int start = message.readerIndex();
        return message.readableBytes() >= HEADER_BYTES + query.question().length
                && message.getUnsignedShort(start) == id
                && message.getByte(start + 2) < 0
                && message.slice(start + HEADER_BYTES, query.question().length)
                        .equals(Unpooled.wrappedBuffer(query.question()));
    }

    private void complete(@Nullable ByteBuf response) {
        if (!done) {
            done = true;
            endAttempt();
            outcome.complete(response);
        }
    }

    private void endAttempt() {
        if (timeout != null) {
            timeout.cancel(false);
        }
        Channel ended = channel;
        if (ended != null) {
            // Not at once: after a datagram, epoll's channel reads its file descriptor again even if it is closed. By
            // then, the number can belong to another socket or to a pipe.
            loop.execute(() -> {
                var unused = ended.close();
            });
        }
    }

    /** Reads the messages of one server and ignores those that are not responses to this query. */
    private final class ResponseReader extends SimpleChannelInboundHandler<Object> {
        private final InetSocketAddress server;
        private final boolean tcp;

        ResponseReader(InetSocketAddress server, boolean tcp) {
            this.server = server;
            this.tcp = tcp;
        }

        @Override
        public void channelActive(ChannelHandlerContext context) {
            var unused = context.writeAndFlush(message(context.alloc(), tcp), context.voidPromise());
        }

        @Override
        @SuppressWarnings("ReferenceEquality")
        protected void channelRead0(ChannelHandlerContext context, Object received) {
            ByteBuf message = received instanceof DatagramPacket packet ? packet.content() : (ByteBuf) received;
            if (done || context.channel() != channel || !isResponse(message)) {
                return;
            }
            if (!tcp && (message.getByte(message.readerIndex() + 2) & TRUNCATED) != 0) {
                connect(server, true);
            } else if (attempt < route.servers().size()
                    && FAILURES.contains(message.getByte(message.readerIndex() + 3) & 0xF)) {
                tryNext();
            } else {
                complete(message);
            }
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            rejected(context.channel(), server);
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            rejected(context.channel(), server);
        }
    }
}
