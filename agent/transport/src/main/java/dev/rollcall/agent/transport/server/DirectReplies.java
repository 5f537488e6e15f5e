package dev.rollcall.agent.transport.server;

import dev.rollcall.agent.transport.http.message.DirectRoute;
import dev.rollcall.agent.transport.http.message.Reply;
import dev.rollcall.agent.transport.http.message.RequestHead;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.NetUtil;
import io.vertx.core.MultiMap;
import io.vertx.core.buffer.Buffer;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Objects;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Offers the GET requests of one connection to a {@link DirectRoute}, for {@link DirectHttp1} and {@link DirectHttp2}. At any limit of
 * the client port they go to the Vert.x server, which has the back-pressure. Confined to the event loop of the connection.
 */
final class DirectReplies {
    private static final Logger LOG = LoggerFactory.getLogger(DirectReplies.class);
    private static final MultiMap NO_PARAMETERS =
            MultiMap.caseInsensitiveMultiMap().copy(false);

    private final DirectRoute route;
    private final ConnectionTimeouts connection;
    private final EventLoopLimiter limiter;
    private final Channel channel;
    private final boolean local;
    private final String address;
    private final @Nullable SSLSession session;
    private final boolean certified;

    /** The headers of a request, as its codec has them. */
    interface Headers {
        @Nullable
        String get(CharSequence name);

        List<String> getAll(CharSequence name);

        boolean isHttp2();
    }

    /** Call it after the handshake of TLS. */
    DirectReplies(DirectRoute route, ConnectionTimeouts connection, EventLoopLimiter limiter) {
        this.route = route;
        this.connection = connection;
        this.limiter = limiter;
        this.channel = connection.pipeline().channel();
        this.local = ConnectionOrigin.isLocal(channel);
        this.address = channel.remoteAddress() instanceof InetSocketAddress inet
                ? NetUtil.toSocketAddressString(inet)
                : String.valueOf(channel.remoteAddress());
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        this.session = tls == null ? null : tls.engine().getSession();
        this.certified = ConnectionOrigin.isCertified(channel);
    }

    /**
     * Returns the reply to a GET request, with a whole body and its length. The caller has to send it. Null for the Vert.x server.
     *
     * @param maxBodyBytes that server paces longer bodies
     */
    @Nullable
    Reply to(String uri, Headers headers, int maxBodyBytes) {
        int pathEnd = endOfPlainPath(uri);
        if (pathEnd < 0 || !needsOnlyResponse(headers) || !channel.isWritable() || !limiter.isBelowResponseLimit()) {
            return null;
        }
        Reply reply;
        try {
            reply = route.reply(new Head(uri, pathEnd, headers));
        } catch (RuntimeException refusal) {
            LOG.trace("a request is left to the router", refusal);
            return null;
        }
        Buffer body = reply == null ? null : reply.whole();
        if (reply == null || body == null || body.length() > maxBodyBytes) {
            return null;
        }
        connection.callBegins();
        connection.callEnds();
        limiter.countDirectReply();
        return reply.with(HttpHeaderNames.CONTENT_LENGTH, Integer.toString(body.length()))
                .with(HttpHeaderNames.DATE, HttpDate.now());
    }

    /** Returns the body of a reply of {@link #to}. */
    static byte[] bodyOf(Reply reply) {
        return Objects.requireNonNull(reply.whole()).getBytes();
    }

    /** Returns where the path ends; -1 if the router might read it otherwise than it is written. */
    private static int endOfPlainPath(String uri) {
        char previous = 0;
        for (int at = 0; at < uri.length(); at++) {
            char next = uri.charAt(at);
            if (next == '?') {
                return uri.indexOf(';', at) < 0 && uri.indexOf('#', at) < 0 ? at : -1;
            }
            boolean inName = (next >= 'a' && next <= 'z')
                    || (next >= 'A' && next <= 'Z')
                    || (next >= '0' && next <= '9')
                    || next == '-'
                    || next == '_';
            if (!inName && (previous == '/' || "/.:@".indexOf(next) < 0)) {
                return -1;
            }
            previous = next;
        }
        return uri.length();
    }

    private static boolean needsOnlyResponse(Headers headers) {
        String length = headers.get(HttpHeaderNames.CONTENT_LENGTH);
        String type = headers.get(HttpHeaderNames.CONTENT_TYPE);
        return (length == null || length.equals("0"))
                && (type == null || !type.startsWith(RequestHeaders.GRPC))
                && headers.get(HttpHeaderNames.TRANSFER_ENCODING) == null
                && headers.get(HttpHeaderNames.EXPECT) == null
                && headers.get(HttpHeaderNames.UPGRADE) == null;
    }

    private final class Head implements RequestHead {
        private final String uri;
        private final String path;
        private final Headers headers;
        private @Nullable MultiMap params;

        Head(String uri, int pathEnd, Headers headers) {
            this.uri = uri;
            this.path = uri.substring(0, pathEnd);
            this.headers = headers;
            this.params = pathEnd == uri.length() ? NO_PARAMETERS : null;
        }

        @Override
        public String path() {
            return path;
        }

        @Override
        public MultiMap params() {
            if (params == null) {
                MultiMap decoded = MultiMap.caseInsensitiveMultiMap();
                new QueryStringDecoder(uri).parameters().forEach(decoded::add);
                params = decoded;
            }
            return params;
        }

        @Override
        public @Nullable String header(CharSequence name) {
            return headers.get(name);
        }

        @Override
        public List<String> headers(CharSequence name) {
            return headers.getAll(name);
        }

        @Override
        public boolean isHttp2() {
            return headers.isHttp2();
        }

        @Override
        public boolean isLocal() {
            return local;
        }

        @Override
        public String address() {
            return address;
        }

        @Override
        public @Nullable SSLSession session() {
            return session;
        }

        @Override
        public boolean hasCertificate() {
            return certified;
        }
    }
}
