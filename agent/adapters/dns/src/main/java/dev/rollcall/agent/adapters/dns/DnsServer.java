package dev.rollcall.agent.adapters.dns;

import dev.rollcall.agent.adapters.dns.resolve.DnsQuery;
import dev.rollcall.agent.adapters.dns.resolve.DnsResolver;
import dev.rollcall.agent.adapters.dns.resolve.DnsZone;
import dev.rollcall.agent.discovery.access.Gate;
import dev.rollcall.agent.discovery.catalog.names.NameCatalog;
import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.agent.transport.net.ListenerSet;
import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.platform.heap.HeapShares;
import dev.rollcall.registry.platform.metrics.Metrics;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.handler.flow.FlowControlHandler;
import io.netty.handler.timeout.IdleStateHandler;
import io.netty.util.NetUtil;
import io.vertx.core.Future;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** DNS server of an agent: its UDP and TCP listeners, and the service behind them and behind {@code /dns-query}. */
public final class DnsServer {
    private static final Logger LOG = LoggerFactory.getLogger(DnsServer.class);

    private static final int MAX_CONNECTIONS = 256;
    /** Maximum memory of a connection: unsent responses and the next query. */
    private static final int CONNECTION_BYTES = 160 << 10;

    private static final int IDLE_SECONDS = 10;
    /** Longer datagrams are truncated and then rejected as malformed. */
    private static final int DATAGRAM_BYTES = 1_500;

    private static final int DATAGRAMS_READ_AT_ONCE = 16;
    private static final int PRIVILEGED_PORTS = 1_024;

    private final DnsConfig config;
    private final DnsZone zone;
    private final DnsService service;
    private final TcpConnections connections;
    private final @Nullable EventLoopGroup loop;
    private final ListenerSet<HostPort> listeners = new ListenerSet<>(this::listen);
    /** Listen addresses, except wildcards. */
    private final List<String> ownAddresses;

    public DnsServer(DnsConfig config, Metrics metrics) {
        DnsMetrics counts = new DnsMetrics(metrics);
        boolean idle = config.listen().isEmpty()
                && config.recursors().isEmpty()
                && config.fallbacks().isEmpty();
        this.config = config;
        this.loop = idle ? null : Sockets.loop();
        this.zone = new DnsZone(config.domain(), config.balance());
        Forwarder forwarder = forwarder("--dns-recursor", config.recursors(), counts);
        Forwarder fallback = forwarder("--dns-fallback", config.fallbacks(), counts);
        this.service = new DnsService(zone, forwarder, fallback, counts);
        this.connections = new TcpConnections(maxConnections(), metrics);
        metrics.gauge(
                        "rollcall_dns_forwards_pending",
                        () -> (forwarder == null ? 0 : forwarder.pending())
                                + (fallback == null ? 0 : fallback.pending()))
                .help("DNS queries for other zones that wait for a name server.");
        this.ownAddresses = config.listen().stream()
                .map(listen -> new InetSocketAddress(listen.host(), listen.port()).getAddress())
                .filter(address -> address != null && !address.isAnyLocalAddress())
                .map(NetUtil::toAddressString)
                .toList();
        zone.setServerAddresses(ownAddresses);
        setHostAddress(null);
    }

    private @Nullable Forwarder forwarder(String flag, List<HostPort> servers, DnsMetrics counts) {
        return loop == null || servers.isEmpty()
                ? null
                : new Forwarder(loop.next(), flag, servers, Forwarder.ATTEMPT_TIMEOUT_MS, counts);
    }

    /** Returns the maximum number of file descriptors. */
    public static long files(DnsConfig config) {
        return (config.listen().isEmpty() ? 0 : maxConnections() + (long) WildcardSockets.MAX_SOCKETS)
                + (config.recursors().isEmpty() ? 0 : Forwarder.MAX_PENDING)
                + (config.fallbacks().isEmpty() ? 0 : Forwarder.MAX_PENDING);
    }

    private static int maxConnections() {
        return (int) Math.min(MAX_CONNECTIONS, HeapShares.ofThisProcess().dnsConnectionBytes() / CONNECTION_BYTES);
    }

    /**
     * Starts to resolve service names from an endpoint table and returns the resolver. Before that, queries for these
     * names get SERVFAIL.
     *
     * @return the resolver of all services
     */
    public DnsResolver serve(Lookup lookup, NameCatalog catalog, DnsAccess access) {
        DnsResolver resolver = new DnsResolver(zone, lookup, catalog, config.ttlSeconds());
        service.serve(resolver, lookup::directory, access);
        return resolver;
    }

    /** Returns the route {@code /dns-query}. */
    public DnsHttpRoute httpRoute(Gate gate) {
        return new DnsHttpRoute(service, gate);
    }

    /**
     * Sets the address of this host, which is used for the name of this name server.
     *
     * @param address null while it is unknown
     */
    public void setHostAddress(@Nullable String address) {
        if (ownAddresses.isEmpty()) {
            String host = address != null ? address : HostAddress.primary().orElse("127.0.0.1");
            zone.setServerAddresses(List.of(host));
        }
    }

    /** Opens the listeners. Fails with a message for the operator if an address cannot be used. */
    public Future<Void> open() {
        return listeners.update(config.listen());
    }

    /**
     * Like {@link #open}, on a host whose addresses change. Each call applies the changes since the last one.
     *
     * @param listenHosts returns where to listen for a host of {@code --dns-listen}
     * @param current returns the address that has replaced an address, else that address
     */
    public Future<Void> follow(Function<String, List<String>> listenHosts, UnaryOperator<String> current) {
        if (!ownAddresses.isEmpty()) {
            zone.setServerAddresses(ownAddresses.stream().map(current).toList());
        }
        return listeners.update(config.listen().stream()
                .flatMap(
                        given -> listenHosts.apply(given.host()).stream().map(host -> new HostPort(host, given.port())))
                .toList());
    }

    private Future<ListenerSet.Open> listen(HostPort listen) {
        InetSocketAddress address = new InetSocketAddress(listen.host(), listen.port());
        String failure = "cannot listen for DNS at " + listen + ": ";
        if (address.isUnresolved()) {
            return Future.failedFuture(
                    new IOException(failure + "cannot resolve the host name; choose another --dns-listen"));
        }
        // Bind TCP first: it always fails if the port is in use, whereas UDP ports can be shared with another process.
        ChannelFuture tcp = bindTcp(address);
        return completion(tcp)
                .compose(v -> {
                    ChannelFuture udp = bindUdp(address);
                    ListenerSet.Open both = () -> Future.join(
                            completion(tcp.channel().close()),
                            completion(udp.channel().close()));
                    return completion(udp)
                            .onFailure(e -> completion(tcp.channel().close()))
                            .map(both);
                })
                .onSuccess(v -> LOG.info("serving DNS on {} over UDP and TCP (--dns-listen)", listen))
                .recover(e -> Future.failedFuture(
                        new IOException(failure + e.getMessage() + "; " + remedy(listen.port()), e)));
    }

    private static String remedy(int port) {
        String another = "choose another --dns-listen";
        return port >= PRIVILEGED_PORTS
                ? another
                : another + ", or allow ports below " + PRIVILEGED_PORTS
                        + ": CAP_NET_BIND_SERVICE (AmbientCapabilities= in a systemd unit)";
    }

    private ChannelFuture bindUdp(InetSocketAddress address) {
        InetAddress host = address.getAddress();
        int readBytes = DATAGRAM_BYTES * (Sockets.EPOLL ? DATAGRAMS_READ_AT_ONCE : 1);
        Function<InetAddress, ChannelFuture> bindOwn = own -> bindUdp(new InetSocketAddress(own, address.getPort()));
        Bootstrap bootstrap = new Bootstrap()
                .group(loop)
                .channelFactory(() -> Sockets.datagram(host))
                .option(ChannelOption.SO_REUSEADDR, true)
                .option(ChannelOption.RECVBUF_ALLOCATOR, new FixedRecvByteBufAllocator(readBytes))
                .handler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel socket) {
                        if (host.isAnyLocalAddress()) {
                            socket.pipeline().addLast(new WildcardSockets(host, bindOwn));
                        }
                        socket.pipeline().addLast(new UdpHandler(service));
                    }
                });
        if (Sockets.EPOLL) {
            bootstrap.option(EpollChannelOption.MAX_DATAGRAM_PAYLOAD_SIZE, DATAGRAM_BYTES);
        }
        return bootstrap.bind(address);
    }

    private ChannelFuture bindTcp(InetSocketAddress address) {
        return new ServerBootstrap()
                .group(loop)
                .channelFactory(() -> Sockets.server(address.getAddress()))
                .option(ChannelOption.SO_REUSEADDR, true)
                .childOption(ChannelOption.AUTO_READ, false)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel connection) {
                        connection
                                .pipeline()
                                .addLast(new IdleStateHandler(0, 0, IDLE_SECONDS, TimeUnit.SECONDS))
                                .addLast(new LengthFieldBasedFrameDecoder(DnsQuery.MAX_BYTES + 2, 0, 2, 0, 2))
                                .addLast(new FlowControlHandler())
                                .addLast(new TcpHandler(service, connections));
                    }
                })
                .bind(address);
    }

    /** Closes the listeners and every connection. */
    public Future<Void> close() {
        return loop == null
                ? Future.succeededFuture()
                : completion(loop.shutdownGracefully(0, 1, TimeUnit.SECONDS)).otherwiseEmpty();
    }

    private static Future<Void> completion(io.netty.util.concurrent.Future<?> operation) {
        return Future.future(ended -> operation.addListener(done -> ended.complete(null, done.cause())));
    }
}
