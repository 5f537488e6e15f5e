package dev.rollcall.agent.transport.channel;

import dev.rollcall.agent.transport.tls.TlsCredentials;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.vertx.core.transport.Transport;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Opens connections and owns their event loops. Uses a native transport if one is on the class path. */
public final class GrpcClient implements AutoCloseable {
    private final EventLoopGroup eventLoops;
    private final ChannelFactory<? extends Channel> channels;
    private final @Nullable TlsCredentials tls;

    public GrpcClient(int threads) {
        this(threads, null);
    }

    /** @param tls certificates for endpoints with TLS; null if there are none */
    public GrpcClient(int threads, @Nullable TlsCredentials tls) {
        this.tls = tls;
        Transport system = Transport.nativeTransport();
        var transport = (system != null && system.available() ? system : Transport.NIO).implementation();
        channels = transport.channelFactory(false);
        eventLoops = new MultiThreadIoEventLoopGroup(
                threads, new DefaultThreadFactory("grpc-client", true), transport.ioHandlerFactory());
    }

    /** Opens a connection; completes when the server's SETTINGS frame has arrived. The caller sets the timeout. */
    public CompletableFuture<GrpcChannel> connect(GrpcTarget endpoint) {
        return connect(endpoint, (channel, ready) -> new GrpcChannel(channel, endpoint.authority(), ready, null));
    }

    /** Opens a connection that never sends WINDOW_UPDATE, so that responses beyond this stream window wait in the server. */
    public CompletableFuture<GrpcChannel> connectWithFixedWindow(GrpcTarget endpoint, int windowBytes) {
        return connect(
                endpoint, (channel, ready) -> new GrpcChannel(channel, endpoint.authority(), ready, windowBytes));
    }

    /** @param protocol runs on the event loop before the first read; adds its handlers and completes the future */
    public <T> CompletableFuture<T> connect(GrpcTarget endpoint, BiConsumer<Channel, CompletableFuture<T>> protocol) {
        CompletableFuture<T> ready = new CompletableFuture<>();
        InetSocketAddress address = new InetSocketAddress(endpoint.host(), endpoint.port());
        Channel channel = channels.newChannel();
        var connected = eventLoops.register(channel).channel().newPromise().addListener(attempt -> {
            try {
                attempt.sync();
                if (endpoint.tls()) {
                    TlsCredentials credentials = Objects.requireNonNull(tls, "endpoints with https need --cacert");
                    channel.pipeline()
                            .addLast(new SslHandler(credentials.clientEngine(endpoint.host(), endpoint.port())));
                }
                protocol.accept(channel, ready);
            } catch (Exception e) {
                ready.completeExceptionally(e);
                var unused = channel.close();
            }
        });
        var unused = channel.connect(address, connected);
        return ready;
    }

    @Override
    public void close() {
        eventLoops.shutdownGracefully(0, 2, TimeUnit.SECONDS).syncUninterruptibly();
    }
}
