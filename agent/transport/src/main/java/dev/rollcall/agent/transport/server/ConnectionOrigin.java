package dev.rollcall.agent.transport.server;

import dev.rollcall.agent.transport.net.ReachedUrl;
import dev.rollcall.agent.transport.tls.CertificateNames;
import io.netty.channel.Channel;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.handler.ssl.SslHandler;
import io.vertx.core.net.SocketAddress;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/** What a connection tells about its client, beside the headers of its requests. */
final class ConnectionOrigin {
    private ConnectionOrigin() {}

    /** Whether it comes from the loopback interface or a unix socket. */
    static boolean isLocal(Channel channel) {
        return channel.remoteAddress() instanceof InetSocketAddress inet
                ? inet.getAddress().isLoopbackAddress()
                : channel.localAddress() instanceof DomainSocketAddress;
    }

    /** See {@link ReachedUrl}. */
    static String reachedUrl(Channel channel, @Nullable CharSequence authority) {
        var local = channel.localAddress() instanceof InetSocketAddress inet
                ? SocketAddress.inetSocketAddress(inet)
                : SocketAddress.domainSocketAddress(String.valueOf(channel.localAddress()));
        return ReachedUrl.of(channel.pipeline().get(SslHandler.class) != null, local, authority);
    }

    /** Whether the client has presented a verified certificate. Call it after the handshake. */
    static boolean isCertified(Channel channel) {
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        return tls != null && CertificateNames.isCertified(tls.engine().getSession());
    }
}
