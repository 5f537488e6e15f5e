package dev.rollcall.agent.adapters.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.adapters.dns.resolve.DnsQuery;
import dev.rollcall.agent.transport.http.LoggedLines;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.platform.metrics.Metrics;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.DatagramPacket;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Forwards to name servers on the same event loop, with short timeouts. */
class ForwarderTest {
    private static final int TIMEOUT_MS = 100;
    private static final int LONG_TIMEOUT_MS = 20_000;
    /** Query for www.example., type A. */
    private static final DnsQuery QUERY = read(Unpooled.wrappedBuffer(
            ByteBufUtil.decodeHexDump("123401000001000000000000" + "03777777076578616d706c6500" + "00010001")));

    private final EventLoopGroup loop = Sockets.loop();
    private final DnsMetrics metrics = new DnsMetrics(new Metrics());

    @AfterEach
    void close() {
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }

    @Test
    void loopThroughAnotherServerEndsAndIsLogged() throws Exception {
        List<String> names = new CopyOnWriteArrayList<>();
        CompletableFuture<Forwarder> agent = new CompletableFuture<>();
        HostPort other = server((context, packet) -> {
            DnsQuery query = read(packet.content());
            names.add(query.name());
            agent.join().forward(query, false, response -> {});
        });
        Forwarder forwarder = new Forwarder(loop.next(), "--dns-recursor", List.of(other), TIMEOUT_MS, metrics);
        agent.complete(forwarder);
        try (LoggedLines log = new LoggedLines(LoopProbes.class)) {
            assertFalse(isAnswered(forwarder));
            Await.until("the loop is logged", () -> !log.lines().isEmpty());
            assertTrue(
                    log.lines()
                            .get(0)
                            .startsWith("DNS forwarding loop: the name server " + other
                                    + " sends queries for www.example. back to this agent"),
                    log.lines()::toString);
            Await.until("no query is in flight", () -> forwarder.pending() == 0);
            assertTrue(names.size() <= 4, () -> "three attempts and a probe, but " + names);
        }
    }

    /** A slow server in a loop repeats the query when the original has ended. */
    @Test
    void queryThatHasTimedOutIsHeldBackForSomeTime() throws Exception {
        List<String> names = new CopyOnWriteArrayList<>();
        HostPort silent =
                server((context, packet) -> names.add(read(packet.content()).name()));
        Forwarder forwarder = new Forwarder(loop.next(), "--dns-recursor", List.of(silent), TIMEOUT_MS, metrics);
        CompletableFuture<Integer> pendingAfterRepeat = new CompletableFuture<>();
        forwarder.forward(QUERY, false, response -> {
            forwarder.forward(QUERY, false, again -> {});
            loop.execute(() -> pendingAfterRepeat.complete(forwarder.pending()));
        });
        assertEquals(0, pendingAfterRepeat.get(LONG_TIMEOUT_MS, TimeUnit.MILLISECONDS));
        Await.until("the query is forwarded again", () -> {
            forwarder.forward(QUERY, false, response -> {});
            return names.stream().filter(QUERY.name()::equals).count() > 3;
        });
    }

    @Test
    void refusedQueryNeverCountsAsPending() throws Exception {
        HostPort silent = server((context, packet) -> {});
        Forwarder forwarder = new Forwarder(loop.next(), "--dns-recursor", List.of(silent), LONG_TIMEOUT_MS, metrics);
        // On the event loop, so that no query ends meanwhile.
        var flood = loop.submit(() -> {
            for (int i = 0; i < 2_000_000; i++) {
                forwarder.forward(QUERY, false, response -> {});
            }
            return forwarder.pending();
        });
        while (!flood.isDone()) {
            assertTrue(forwarder.pending() <= Forwarder.MAX_PENDING);
        }
        assertEquals(Forwarder.MAX_PENDING, flood.get());
    }

    @Test
    void triesEveryServer() throws Exception {
        List<HostPort> servers = new ArrayList<>();
        for (int code : new int[] {2, 2, 2, 0}) {
            servers.add(server((context, packet) -> {
                ByteBuf response = packet.content().copy().setShort(2, 0x8180 | code);
                var unused = context.writeAndFlush(new DatagramPacket(response, packet.sender()));
            }));
        }
        assertTrue(isAnswered(new Forwarder(loop.next(), "--dns-recursor", servers, LONG_TIMEOUT_MS, metrics)));
    }

    /** The number of a closed socket goes to the next one that the process opens, such as the connection of an HTTP client. */
    @Test
    void readsNothingFromSocketsThatOpenAtTheEndOfAQuery() throws Exception {
        HostPort server = server((context, packet) -> {
            ByteBuf response = packet.content().copy().setShort(2, 0x8180);
            var unused = context.writeAndFlush(new DatagramPacket(response, packet.sender()));
        });
        List<DatagramChannel> others = new CopyOnWriteArrayList<>();
        CompletableFuture<Void> ended = new CompletableFuture<>();
        new Forwarder(loop.next(), "--dns-recursor", List.of(server), LONG_TIMEOUT_MS, metrics)
                .forward(QUERY, false, response -> {
                    for (int i = 0; i < 16; i++) {
                        others.add(socketWithDatagram());
                    }
                    loop.execute(() -> ended.complete(null));
                });
        ended.get(LONG_TIMEOUT_MS, TimeUnit.MILLISECONDS);
        for (DatagramChannel other : others) {
            try (other) {
                Await.until("the socket still has its datagram", () -> other.read(ByteBuffer.allocate(1)) == 1);
            }
        }
    }

    private static DatagramChannel socketWithDatagram() {
        try {
            DatagramChannel socket =
                    DatagramChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            socket.configureBlocking(false);
            socket.connect(socket.getLocalAddress()).write(ByteBuffer.allocate(1));
            return socket;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static boolean isAnswered(Forwarder forwarder) throws Exception {
        CompletableFuture<Boolean> answered = new CompletableFuture<>();
        forwarder.forward(QUERY, false, response -> answered.complete(response != null));
        return answered.get(LONG_TIMEOUT_MS, TimeUnit.MILLISECONDS);
    }

    private static DnsQuery read(ByteBuf message) {
        return Objects.requireNonNull(DnsQuery.read(message));
    }

    private HostPort server(BiConsumer<ChannelHandlerContext, DatagramPacket> handler) {
        InetAddress host = InetAddress.getLoopbackAddress();
        InetSocketAddress address = (InetSocketAddress) new Bootstrap()
                .group(loop)
                .channelFactory(() -> Sockets.datagram(host))
                .handler(new SimpleChannelInboundHandler<DatagramPacket>() {
                    @Override
                    protected void channelRead0(ChannelHandlerContext context, DatagramPacket packet) {
                        handler.accept(context, packet);
                    }
                })
                .bind(host, 0)
                .syncUninterruptibly()
                .channel()
                .localAddress();
        return new HostPort(host.getHostAddress(), address.getPort());
    }
}
