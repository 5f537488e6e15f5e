package dev.rollcall.agent.transport.server;

import dev.rollcall.agent.transport.tls.CertificateNames;
import io.netty.channel.Channel;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.handler.ssl.SslHandler;
import java.net.InetSocketAddress;

/** What a connection tells about its client, beside the headers of its requests. */
final class ConnectionOrigin {
    private ConnectionOrigin() {}

    /** Whether it comes from the loopback interface or a unix socket. */
    static boolean isLocal(Channel channel) {
        return channel.remoteAddress() instanceof InetSocketAddress inet
                ? inet.getAddress().isLoopbackAddress()
                : channel.localAddress() instanceof DomainSocketAddress;
    }

    /** Whether the client has presented a verified certificate. Call it after the handshake. */
    static boolean isCertified(Channel channel) {
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        return tls != null && CertificateNames.isCertified(tls.engine().getSession());
    }
}
