package dev.rollcall.agent.adapters.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.agent.adapters.dns.resolve.DnsBalance;
import dev.rollcall.agent.adapters.dns.resolve.DnsResolver;
import dev.rollcall.agent.adapters.dns.resolve.DnsZone;
import dev.rollcall.agent.discovery.catalog.names.NameCatalog;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.client.fixture.FreePorts;
import dev.rollcall.registry.core.table.EndpointListener;
import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.core.table.TableSubscription;
import dev.rollcall.registry.core.table.records.Freshness;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.platform.metrics.Metrics;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.DataInputStream;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Lists that are not in memory arrive on another thread than that of the sockets. */
class LateAnswerTest {
    private static final int TIMEOUT_MS = 20_000;
    private static final int NXDOMAIN = 3;
    private static final InetAddress HOST = InetAddress.getLoopbackAddress();
    /** Query for web.service.rollcall., type A. */
    private static final byte[] QUERY = ByteBufUtil.decodeHexDump(
            "123401000001000000000000" + "03776562" + "0773657276696365" + "08726f6c6c63616c6c00" + "00010001");

    private final LateLists lists = new LateLists();
    private final int port = FreePorts.next();

    @Test
    void sendsDatagramWhoseListArrivesWhileTheSocketIsRead() throws Exception {
        DnsZone zone = new DnsZone("rollcall", DnsBalance.ROUND_ROBIN);
        DnsService service = new DnsService(zone, null, null, new DnsMetrics(new Metrics()));
        service.serve(new DnsResolver(zone, lists, lists, 0), lists::directory, DnsAccess.OPEN);
        ChannelInboundHandlerAdapter arrival = new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext context, Object query) {
                context.fireChannelRead(query);
                CompletableFuture.runAsync(lists::deliver).join();
            }
        };
        EventLoopGroup loop = Sockets.loop();
        try (DatagramSocket client = new DatagramSocket()) {
            new Bootstrap()
                    .group(loop)
                    .channelFactory(() -> Sockets.datagram(HOST))
                    .handler(new ChannelInitializer<>() {
                        @Override
                        protected void initChannel(Channel socket) {
                            socket.pipeline().addLast(arrival, new UdpHandler(service));
                        }
                    })
                    .bind(HOST, port)
                    .sync();
            client.setSoTimeout(TIMEOUT_MS);
            client.send(new DatagramPacket(QUERY, QUERY.length, HOST, port));
            DatagramPacket response = new DatagramPacket(new byte[512], 512);
            client.receive(response);
            assertEquals(NXDOMAIN, response.getData()[3] & 0xF);
        } finally {
            loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync();
        }
    }

    @Test
    void answersMoreQueriesOfAConnectionThanMayWait() throws Exception {
        List<HostPort> listen = List.of(new HostPort(HOST.getHostAddress(), port));
        DnsServer server = new DnsServer(
                new DnsConfig(listen, "rollcall", 0, List.of(), DnsBalance.ROUND_ROBIN, List.of()), new Metrics());
        server.serve(lists, lists, DnsAccess.OPEN);
        Await.value(server.open());
        int count = 20 * TcpHandler.MAX_FORWARDED;
        try (Socket client = new Socket(HOST, port)) {
            client.setSoTimeout(TIMEOUT_MS);
            for (int i = 0; i < count; i++) {
                client.getOutputStream().write(new byte[] {0, (byte) QUERY.length});
                client.getOutputStream().write(QUERY);
            }
            DataInputStream responses = new DataInputStream(client.getInputStream());
            for (int i = 0; i < count; i++) {
                lists.deliver();
                byte[] response = responses.readNBytes(responses.readUnsignedShort());
                assertEquals(NXDOMAIN, response[3] & 0xF);
            }
        } finally {
            Await.value(server.close());
        }
    }

    /** Each list is empty, and arrives when the test delivers it. */
    private static final class LateLists implements Lookup, NameCatalog {
        private final BlockingQueue<Runnable> requested = new LinkedBlockingQueue<>();

        void deliver() {
            Await.until("a list is requested", () -> !requested.isEmpty());
            requested.remove().run();
        }

        @Override
        public Future<Found> find(String service) {
            Promise<Found> list = Promise.promise();
            requested.add(() -> list.complete(new Found(ServiceView.of(service, 0, List.of()), version(), false)));
            return list.future();
        }

        @Override
        public TableSubscription subscribe(String service, EndpointListener listener) {
            return () -> {};
        }

        @Override
        public Future<Found> inspect(String service) {
            return find(service);
        }

        @Override
        public TableSubscription observe(String service, EndpointListener listener) {
            return subscribe(service, listener);
        }

        @Override
        public Lookup site(String name) {
            return this;
        }

        @Override
        public SiteDirectory directory() {
            return SiteDirectory.of(SiteDirectory.DEFAULT_NAME);
        }

        @Override
        public Version version() {
            return new Version(0, 1, 1);
        }

        @Override
        public long ageMs() {
            return 0;
        }

        @Override
        public Freshness freshness() {
            return Freshness.CURRENT;
        }

        @Override
        public Future<Void> confirm() {
            return Future.succeededFuture();
        }

        @Override
        public Future<List<ServiceInstance>> at(String address) {
            return Future.succeededFuture(List.of());
        }

        @Override
        public Future<Boolean> hasTag(String tag) {
            return Future.succeededFuture(false);
        }
    }
}
