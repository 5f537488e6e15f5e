package dev.rollcall.agent.transport.server;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.OptionalSslHandler;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.nio.channels.ClosedChannelException;
import java.security.cert.CertificateException;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How a server terminates TLS.
 *
 * @param context for a new connection; its protocols have to include h2 for gRPC
 * @param plainText whether the same port also serves clients without TLS
 * @param ofCluster whether clients are known by their keys, whatever their certificates say. Programs on this host need no TLS
 * @param userName returns whom the client certificate of a session stands for; null for no one
 * @param revocations gets each new session and the task that closes its connection; returns the task to run after the close
 * @param handshakeTimeoutMs time after which a connection without a complete handshake is closed
 */
public record ServerTls(
        Supplier<SslContext> context,
        boolean plainText,
        boolean ofCluster,
        Function<SSLSession, @Nullable String> userName,
        BiFunction<SSLSession, Runnable, Runnable> revocations,
        long handshakeTimeoutMs) {
    /** The timeout of etcd. */
    public static final long HANDSHAKE_TIMEOUT_MS = 10_000;

    private static final Logger log = LoggerFactory.getLogger(ServerTls.class);

    /** Adds the handlers to a new connection. */
    void addTo(ChannelPipeline pipeline) {
        SslContext current = context.get();
        ChannelHandler handler = plainText || (ofCluster && ConnectionOrigin.isLocal(pipeline.channel()))
                ? new OptionalSslHandler(current) {
                    @Override
                    protected SslHandler newSslHandler(ChannelHandlerContext added, SslContext used) {
                        return handler(used, added.channel());
                    }
                }
                : handler(current, pipeline.channel());
        pipeline.addLast(handler, new FailureHandler());
    }

    private SslHandler handler(SslContext context, Channel channel) {
        SslHandler handler = context.newHandler(channel.alloc());
        handler.setHandshakeTimeoutMillis(handshakeTimeoutMs);
        var unused = handler.handshakeFuture().addListener(handshake -> {
            if (handshake.isSuccess()) {
                Runnable forget = revocations.apply(handler.engine().getSession(), () -> {
                    var unusedClose = channel.close();
                });
                var unusedListener = channel.closeFuture().addListener(closed -> forget.run());
            }
        });
        return handler;
    }

    /** Name of the user of a connection, after its handshake; null without a client certificate. */
    @Nullable
    String userName(ChannelPipeline pipeline) {
        SslHandler handler = pipeline.get(SslHandler.class);
        return handler == null ? null : userName.apply(handler.engine().getSession());
    }

    /** Logs why a handshake failed; the TLS handler closes the connection. Not in the pipeline after the handshake. */
    private static final class FailureHandler extends ChannelInboundHandlerAdapter {
        @Override
        public void userEventTriggered(ChannelHandlerContext added, Object event) {
            if (event instanceof SslHandshakeCompletionEvent handshake) {
                if (handshake.isSuccess()) {
                    added.pipeline().remove(this);
                } else if (!(handshake.cause() instanceof ClosedChannelException)) { // the end of a TCP health check
                    log.warn(
                            "rejected connection on client endpoint from {}: {}",
                            added.channel().remoteAddress(),
                            reason(handshake.cause()));
                }
            }
            added.fireUserEventTriggered(event);
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext added, Throwable cause) {
            if (added.pipeline().get(SslHandler.class) == null) {
                added.fireExceptionCaught(cause); // a client without TLS
                return;
            }
            log.debug("closing the connection of {}: {}", added.channel().remoteAddress(), reason(cause));
            var unused = added.close();
        }

        /** Netty's message for a request without TLS contains the request, which can have a password. */
        private static String reason(Throwable failure) {
            for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
                if (cause instanceof NotSslRecordException) {
                    return "the client does not use TLS: it has to use https://";
                }
                if (cause instanceof CertificateException) {
                    return String.valueOf(cause.getMessage());
                }
            }
            return String.valueOf(failure.getMessage());
        }
    }
}
