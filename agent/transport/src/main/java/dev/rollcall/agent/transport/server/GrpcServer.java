package dev.rollcall.agent.transport.server;

import dev.rollcall.agent.transport.http.message.DirectRoute;
import dev.rollcall.agent.transport.net.DecodeQueue;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.http.Http1ServerConfig;
import io.vertx.core.http.Http2ServerConfig;
import io.vertx.core.http.Http2Settings;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerConfig;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.WebSocketServerConfig;
import io.vertx.core.net.SocketAddress;
import io.vertx.core.net.TcpOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Serves gRPC, HTTP/1.1, plain HTTP/2 and WebSocket on the same port, at any number of addresses. Each event loop has a verticle of its
 * own that listens at all of them, since a server uses the event loop of the context that it was started from.
 */
public final class GrpcServer {
    /** How long plain HTTP requests may take to finish when the server closes. */
    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(1);
    /** When the system tests whether the client's host is still there: the times that Go sets for every connection. */
    private static final int TCP_KEEPALIVE_SECONDS = 15;

    private static final int TCP_KEEPALIVE_PROBES = 9;

    private static final int MAX_WEB_SOCKET_MESSAGE_BYTES = 64 << 10;

    private static final String OUTBOUND_BUFFER = "outbound-buffer";
    private static final String SENT_SETTINGS = "sent-settings";

    private static final AtomicInteger FREE_PORTS = new AtomicInteger(-1);

    /**
     * Where and how a server listens.
     *
     * @param addresses port 0 takes a free one
     * @param eventLoops that connections are spread over
     * @param tls null for plain text
     * @param direct is offered the GET requests before the handler of plain HTTP
     */
    public record Config(
            List<SocketAddress> addresses,
            int eventLoops,
            ConnectionLimits limits,
            @Nullable ServerTls tls,
            DirectRoute direct) {
        public Config {
            addresses = List.copyOf(addresses);
        }

        public Config(List<SocketAddress> addresses, int eventLoops, ConnectionLimits limits, @Nullable ServerTls tls) {
            this(addresses, eventLoops, limits, tls, DirectRoute.NONE);
        }
    }

    private final Vertx vertx;
    private final Config config;
    private final ClientConnections connections;
    private final @Nullable ReadinessGate gate;
    private final HttpRequestLimiter http;
    private final AcceptHandler acceptHandler;
    /** Has the context on which each event loop serves its gRPC connections. */
    private final ThreadLocal<DecodeQueue> turns;

    private final ThreadLocal<HandshakeQueue> handshakes;
    private final List<SocketAddress> addresses;
    private String deployment = "";

    private GrpcServer(
            Vertx vertx,
            Config config,
            ClientConnections connections,
            @Nullable ReadinessGate gate,
            Handler<HttpServerRequest> http) {
        this.vertx = vertx;
        this.config = config;
        this.connections = connections;
        this.gate = gate;
        this.http = new HttpRequestLimiter(connections, http, http2 -> DirectHttp2.addTo(http2, directReplies(http2)));
        this.turns = ThreadLocal.withInitial(() -> new DecodeQueue(vertx.getOrCreateContext()));
        this.handshakes = ThreadLocal.withInitial(() -> new HandshakeQueue(turns.get()::isBehind));
        this.acceptHandler = new AcceptHandler(connections, this::initialize);
        this.addresses = new CopyOnWriteArrayList<>(config.addresses());
    }

    /**
     * Listens.
     *
     * @param vertx made by {@link ServerTransport#vertx}
     * @param connections counts and limits them
     * @param gate opens when gRPC calls can be served. Until then gRPC clients are connected but get no HTTP/2 settings, as from an
     *     etcd that starts, so that they use other servers or wait; a call sent without waiting for settings is refused as not
     *     begun. Null for a server of plain HTTP alone
     * @param http serves every other request, on the event loop of its connection
     */
    public static Future<GrpcServer> listen(
            Vertx vertx,
            Config config,
            ClientConnections connections,
            @Nullable ReadinessGate gate,
            Handler<HttpServerRequest> http) {
        GrpcServer server = new GrpcServer(vertx, config, connections, gate, http);
        // A negative port is a free one too, but the same one wherever the same number is given.
        int freePort = FREE_PORTS.getAndAdd(-config.addresses().size());
        return vertx.deployVerticle(
                        () -> server.new Listener(freePort), new DeploymentOptions().setInstances(config.eventLoops()))
                .compose(deployment -> {
                    server.deployment = deployment;
                    return server.acceptHandler.isInstalled()
                            ? Future.succeededFuture(server)
                            : server.close().compose(v -> Future.failedFuture("vertx is not of ServerTransport"));
                });
    }

    /** Where it listens, with the actual ports. */
    public List<SocketAddress> addresses() {
        return List.copyOf(addresses);
    }

    /** Stops listening and closes every connection. Further calls do nothing. */
    public Future<Void> close() {
        return vertx.deploymentIDs().contains(deployment) ? vertx.undeploy(deployment) : Future.succeededFuture();
    }

    /** Puts the handlers of this package before those of the Vert.x server; on the event loop of the connection. */
    private void initialize(Channel channel, ClientConnections.Admission admission) {
        ConnectionTimeouts timeouts = new ConnectionTimeouts(config.limits(), connections.limiter());
        ChannelPipeline pipeline = channel.pipeline();
        if (admission == ClientConnections.Admission.PROBE) {
            ProbeConnection probes = new ProbeConnection(connections, timeouts);
            timeouts.restrictTo(probes);
            pipeline.addLast(probes);
        }
        ServerTls tls = config.tls();
        if (tls != null) {
            pipeline.addLast(handshakes.get().newHandler());
            tls.addTo(pipeline);
        }
        pipeline.addLast(timeouts);
        var settings = config.limits().http2Settings(connections.limiter().streamWindowBytes());
        pipeline.addLast(new ProtocolDetector(
                settings,
                gate,
                timeouts,
                (detector, sent) -> addGrpcHandlers(detector, sent, timeouts),
                () -> DirectHttp1.addTo(timeouts, directReplies(timeouts))));
        connections.opened(channel, timeouts);
    }

    private DirectReplies directReplies(ConnectionTimeouts connection) {
        return new DirectReplies(config.direct(), connection, connections.limiter());
    }

    private void addGrpcHandlers(ChannelHandlerContext detector, int sentSettings, ConnectionTimeouts timeouts) {
        if (gate == null) {
            return;
        }
        ChannelPipeline pipeline = detector.pipeline();
        ServerTls tls = config.tls();
        String commonName = tls == null ? null : tls.userName(pipeline);
        GrpcConnection connection = GrpcConnection.create(new GrpcConnection.Parts(
                config.limits(), turns.get(), gate, connections.limiter(), timeouts, commonName));
        String last = OUTBOUND_BUFFER;
        pipeline.addAfter(detector.name(), last, new OutboundBuffer(timeouts.account()));
        if (sentSettings > 0) {
            pipeline.addAfter(last, SENT_SETTINGS, new SentSettingsFilter(sentSettings));
            last = SENT_SETTINGS;
        }
        pipeline.addAfter(last, null, connection); // sends its settings at once
        connections.serves(detector.channel(), connection);
    }

    /** TLS ends in front of the Vert.x server, which takes every connection for plain text. */
    private HttpServerConfig httpConfig() {
        ConnectionLimits limits = config.limits();
        HttpServerConfig http = new HttpServerConfig()
                .setHttp1Config(
                        // A filter is part of the URL.
                        new Http1ServerConfig().setMaxInitialLineLength(ConnectionLimits.MAX_HEADER_BYTES))
                .setHttp2Config(new Http2ServerConfig()
                        // Bodies are short: the window that a connection has anyway suffices for all its streams.
                        .setConnectionWindowSize(Http2CodecUtil.DEFAULT_WINDOW_SIZE)
                        .setInitialSettings(new Http2Settings()
                                .setMaxConcurrentStreams(limits.maxStreams())
                                .setInitialWindowSize(ConnectionLimits.plainWindowBytes(
                                        connections.limiter().streamWindowBytes()))
                                .setMaxHeaderListSize(ConnectionLimits.MAX_HEADER_BYTES))
                        .setRstFloodMaxRstFramePerWindow(limits.maxControlFramesPerSecond())
                        .setRstFloodWindowDuration(Duration.ofSeconds(1)));
        http.setWebSocketConfig(new WebSocketServerConfig()
                // Its state would take more memory than the connection.
                .setUsePerMessageCompression(false)
                .setUsePerFrameCompression(false)
                // Incomplete messages count as part of their connection.
                .setMaxFrameSize(MAX_WEB_SOCKET_MESSAGE_BYTES)
                .setMaxMessageSize(MAX_WEB_SOCKET_MESSAGE_BYTES)
                // Browsers send a token as the second protocol.
                .addWebSocketSubProtocol("Bearer"));
        http.getTcpConfig()
                .getTransportConfig()
                .setSoKeepAlive(true)
                .setOption(TcpOption.KEEPIDLE, TCP_KEEPALIVE_SECONDS)
                .setOption(TcpOption.KEEPINTVL, TCP_KEEPALIVE_SECONDS)
                .setOption(TcpOption.KEEPCNT, TCP_KEEPALIVE_PROBES);
        return http;
    }

    /** Listens on one event loop. */
    private final class Listener extends VerticleBase {
        private final int freePort;
        private final List<HttpServer> servers = new ArrayList<>();

        Listener(int freePort) {
            this.freePort = freePort;
        }

        @Override
        public Future<?> start() {
            context.put(ServerTransport.ACCEPT_HANDLER, acceptHandler);
            context.put(ClientConnections.class, connections);
            List<Future<HttpServer>> listening = new ArrayList<>();
            for (int i = 0; i < config.addresses().size(); i++) {
                listening.add(listenAt(i));
            }
            return Future.all(listening);
        }

        private Future<HttpServer> listenAt(int index) {
            SocketAddress address = config.addresses().get(index);
            HttpServer server = vertx.createHttpServer(httpConfig());
            servers.add(server.connectionHandler(connections::openedHttp).requestHandler(request -> {
                request.response().putHeader(HttpHeaderNames.DATE, HttpDate.now());
                http.handle(request);
            }));
            if (address.isDomainSocket()) {
                return server.listen(address);
            }
            var listening =
                    address.port() != 0 ? server.listen(address) : server.listen(freePort - index, address.host());
            return listening.onSuccess(
                    bound -> addresses.set(index, SocketAddress.inetSocketAddress(bound.actualPort(), address.host())));
        }

        /** Plain HTTP requests that are being served are finished. */
        @Override
        public Future<?> stop() {
            return Future.join(servers.stream()
                    .map(server -> server.shutdown(SHUTDOWN_TIMEOUT))
                    .toList());
        }
    }
}
