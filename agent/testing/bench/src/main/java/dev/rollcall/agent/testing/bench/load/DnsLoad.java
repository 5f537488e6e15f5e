package dev.rollcall.agent.testing.bench.load;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollDatagramChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.DatagramPacket;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.handler.codec.dns.DefaultDnsQuestion;
import io.netty.handler.codec.dns.DnsQuestion;
import io.netty.handler.codec.dns.DnsRecordEncoder;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/** Queries a DNS server for one name over UDP. A query without a response within a second counts as lost and is sent again. */
public final class DnsLoad implements AutoCloseable {
    private static final int HEADER_BYTES = 12;
    private static final long LOST_AFTER_MS = 1_000;
    private static final long MAX_NANOS = TimeUnit.SECONDS.toNanos(60);
    private static final int DIGITS = 3;
    private static final int SOCKETS = 4;

    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(
            1,
            new DefaultThreadFactory("bench-dns", true),
            Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
    private final List<Client> clients = new ArrayList<>();

    /**
     * The result of a run.
     *
     * @param failed responses with an error or without answers
     */
    public record Result(long responses, long failed, double seconds, Histogram latencies) {
        public double perSecond() {
            return responses / seconds;
        }

        public double percentileMs(double percentile) {
            return latencies.getValueAtPercentile(percentile) / 1e6;
        }
    }

    /** @param inFlight queries in flight, spread over a few sockets */
    public DnsLoad(InetSocketAddress server, String name, DnsRecordType type, int inFlight) {
        DnsQuestion question = new DefaultDnsQuestion(name, type);
        int sockets = Math.min(SOCKETS, inFlight);
        for (int i = 0; i < sockets; i++) {
            int share = inFlight / sockets + (i < inFlight % sockets ? 1 : 0);
            Client client = new Client(question, share);
            client.channel = new Bootstrap()
                    .group(loop)
                    .channel(Epoll.isAvailable() ? EpollDatagramChannel.class : NioDatagramChannel.class)
                    .option(ChannelOption.RECVBUF_ALLOCATOR, new FixedRecvByteBufAllocator(2_048))
                    .handler(client)
                    .connect(server)
                    .syncUninterruptibly()
                    .channel();
            clients.add(client);
        }
    }

    /** Loads the server for some seconds. */
    public Result run(double seconds) throws InterruptedException {
        long startNanos = System.nanoTime();
        clients.forEach(client -> loop.execute(client::start));
        Thread.sleep((long) (seconds * 1_000));
        Histogram all = new Histogram(MAX_NANOS, DIGITS);
        long failed = 0;
        for (Client client : clients) {
            loop.submit(client::stop).sync();
            all.add(client.latency);
            failed += client.failed;
        }
        return new Result(all.getTotalCount(), failed, (System.nanoTime() - startNanos) / 1e9, all);
    }

    @Override
    public void close() {
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }

    private static final class Client extends SimpleChannelInboundHandler<DatagramPacket> {
        private final DnsQuestion question;
        private final long[] sentNanos;
        private Channel channel;
        private Histogram latency = new Histogram(MAX_NANOS, DIGITS);
        private long failed;
        private boolean running;

        @SuppressWarnings("NullAway.Init")
        Client(DnsQuestion question, int inFlight) {
            this.question = question;
            this.sentNanos = new long[inFlight];
        }

        void start() {
            latency = new Histogram(MAX_NANOS, DIGITS);
            failed = 0;
            running = true;
            for (int id = 0; id < sentNanos.length; id++) {
                send(id);
            }
            channel.flush();
            resendLost();
        }

        void stop() {
            running = false;
        }

        private void resendLost() {
            if (!running) {
                return;
            }
            long now = System.nanoTime();
            for (int id = 0; id < sentNanos.length; id++) {
                if (now - sentNanos[id] > TimeUnit.MILLISECONDS.toNanos(LOST_AFTER_MS)) {
                    send(id);
                }
            }
            channel.flush();
            var unused = channel.eventLoop().schedule(this::resendLost, LOST_AFTER_MS, TimeUnit.MILLISECONDS);
        }

        private void send(int id) {
            ByteBuf message = channel.alloc().ioBuffer(64).writeShort(id).writeShort(0x0100);
            message.writeShort(1).writeShort(0).writeInt(0);
            try {
                DnsRecordEncoder.DEFAULT.encodeQuestion(question, message);
            } catch (Exception e) {
                throw new IllegalStateException("cannot encode " + question, e);
            }
            sentNanos[id] = System.nanoTime();
            var unused = channel.write(message, channel.voidPromise());
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, DatagramPacket packet) {
            ByteBuf response = packet.content();
            int id = response.readableBytes() < HEADER_BYTES ? sentNanos.length : response.readUnsignedShort();
            if (!running || id >= sentNanos.length) {
                return;
            }
            latency.recordValue(Math.min(MAX_NANOS, System.nanoTime() - sentNanos[id]));
            int code = response.readUnsignedShort() & 0xF;
            if (code != 0 || response.getUnsignedShort(response.readerIndex() + 2) == 0) {
                failed++;
            }
            send(id);
        }

        @Override
        public void channelReadComplete(ChannelHandlerContext context) {
            context.flush();
        }

        /** The server's port is not open yet: the query is lost. */
        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            context.flush();
        }
    }
}
