package dev.rollcall.agent.transport.server;

import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ServerChannel;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.transport.Transport;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import org.jspecify.annotations.Nullable;

/**
 * A Vert.x transport that lets a server intercept connections before Vert.x handles them. The handler stored in the
 * listening context becomes the first one in the server channel's pipeline.
 */
public final class ServerTransport implements Transport {
    /** Key of that handler in {@link Context#put}; it has to be sharable. */
    static final Object ACCEPT_HANDLER = new Object();

    private static final String SERVER_CHANNEL_FACTORY = "serverChannelFactory";

    private final Transport transport;

    private ServerTransport(Transport transport) {
        this.transport = transport;
    }

    /** Creates the Vert.x instance for a {@link GrpcServer}. */
    public static Vertx vertx(VertxOptions options) {
        Transport system = options.getPreferNativeTransport() ? Transport.nativeTransport() : null;
        return Vertx.builder()
                .with(options)
                .withTransport(new ServerTransport(system != null && system.available() ? system : NIO))
                .build();
    }

    @Override
    public String name() {
        return transport.name();
    }

    @Override
    public boolean available() {
        return transport.available();
    }

    @Override
    public @Nullable Throwable unavailabilityCause() {
        return transport.unavailabilityCause();
    }

    /** A proxy, for only one of the many methods does something of its own. */
    @Override
    public io.vertx.core.spi.transport.Transport implementation() {
        io.vertx.core.spi.transport.Transport spi = transport.implementation();
        return (io.vertx.core.spi.transport.Transport) Proxy.newProxyInstance(
                spi.getClass().getClassLoader(),
                new Class<?>[] {io.vertx.core.spi.transport.Transport.class},
                (proxy, method, arguments) -> {
                    try {
                        return method.getName().equals(SERVER_CHANNEL_FACTORY)
                                ? withAcceptHandler(spi.serverChannelFactory((boolean) arguments[0]))
                                : method.invoke(spi, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    private static ChannelFactory<ServerChannel> withAcceptHandler(ChannelFactory<? extends ServerChannel> factory) {
        Context listening = Vertx.currentContext();
        ChannelHandler handler = listening == null ? null : listening.get(ACCEPT_HANDLER);
        return () -> {
            ServerChannel channel = factory.newChannel();
            if (handler != null) {
                channel.pipeline().addLast(handler);
            }
            return channel;
        };
    }
}
