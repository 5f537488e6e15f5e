package dev.rollcall.agent.transport.server;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves repeated GET requests of an HTTP/1.1 connection from the {@link ResponseCache}, between Netty's codec and the Vert.x server.
 *
 * <p>A response is cached only if its route allows that with {@link ClientConnections#cacheResponse}, and it is used only for a request
 * with the same URI and headers, from the same kind of client. That request would pass the same checks, so this class repeats none of them. In every other case the
 * request goes to the Vert.x server: also while that owes a response, so that responses keep their order, and at any limit of the client
 * port. Runs on the event loop of the connection.
 */
final class ResponseCacheHandler extends ChannelDuplexHandler {
    static final int MAX_KEY_LENGTH = 2 << 10;
    static final int MAX_BODY_BYTES = 16 << 10;

    /** They differ in each request, and no route reads them. */
    private static final Set<String> TRACING_HEADERS = Set.of(
            "traceparent", "tracestate", "x-request-id", "b3", "x-b3-traceid", "x-b3-spanid", "x-b3-parentspanid");

    /** A request with one of them needs more from the server than a response. */
    private static final List<CharSequence> UNCACHED_HEADERS = List.of(
            HttpHeaderNames.CONTENT_LENGTH,
            HttpHeaderNames.TRANSFER_ENCODING,
            HttpHeaderNames.EXPECT,
            HttpHeaderNames.UPGRADE);

    private final GrpcServer server;
    private final ConnectionTimeouts timeouts;
    private final EventLoopLimiter limiter;

    /** What is written here bypasses the encoder. */
    private final ChannelHandlerContext encoder;

    /** The start of each key: routes tell clients on this host, those with a certificate and all others apart. */
    private final char origin;

    /** Requests that the Vert.x server has got, and whose response it has not completed. */
    private int inFlight;

    /** Whether the connection is about to close, or its responses cannot be counted. */
    private boolean disabled;

    /** Whether the last request was served here, so that the Vert.x server must not get its end. */
    private boolean served;

    private boolean needsFlush;

    /** The request that the Vert.x server is serving; null if its response cannot be cached. */
    private @Nullable Miss miss;

    private static final class Miss {
        final String key;
        final HttpHeaders headers;

        /** Null unless the route allows caching. */
        @Nullable
        BooleanSupplier valid;

        Miss(String key, HttpHeaders headers) {
            this.key = key;
            this.headers = headers;
        }
    }

    private ResponseCacheHandler(
            GrpcServer server, ConnectionTimeouts timeouts, EventLoopLimiter limiter, ChannelHandlerContext encoder) {
        this.server = server;
        this.timeouts = timeouts;
        this.limiter = limiter;
        this.encoder = encoder;
        Channel channel = encoder.channel();
        this.origin = (char)
                ('0' + (ConnectionOrigin.isLocal(channel) ? 1 : 0) + (ConnectionOrigin.isCertified(channel) ? 2 : 0));
    }

    /** Adds a handler to a connection that has the codec of HTTP/1.1, before its first request is decoded. */
    static void addTo(
            ChannelPipeline pipeline, GrpcServer server, ConnectionTimeouts timeouts, EventLoopLimiter limiter) {
        ChannelHandlerContext encoder = pipeline.context(HttpResponseEncoder.class);
        if (encoder != null && !timeouts.isRestricted()) {
            pipeline.addAfter(encoder.name(), null, new ResponseCacheHandler(server, timeouts, limiter, encoder));
        }
    }

    /** Allows caching the response to the request that the Vert.x server is serving. */
    void cacheResponse(BooleanSupplier valid) {
        if (encoder.executor().inEventLoop()
                && miss != null
                && limiter.responses.admits(miss.key)
                && UNCACHED_HEADERS.stream().noneMatch(miss.headers::contains)) {
            miss.valid = valid;
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (message instanceof HttpRequest request) {
            served = serve(request);
            inFlight += served ? 0 : 1;
        }
        if (served) {
            served = !(message instanceof LastHttpContent);
            ReferenceCountUtil.release(message);
        } else {
            context.fireChannelRead(message);
        }
    }

    /** Returns whether the cache has served the request. */
    private boolean serve(HttpRequest request) {
        disabled |= !request.decoderResult().isSuccess() || !HttpUtil.isKeepAlive(request);
        String key = disabled || inFlight > 0 ? null : key(request);
        if (key == null) {
            return false;
        }
        // The Vert.x server sets a connection up with its first request.
        boolean ready = timeouts.hasHadRequest() && encoder.channel().isWritable() && limiter.isBelowResponseLimit();
        byte[] response = ready ? limiter.responses.get(server, key) : null;
        if (response == null) {
            miss = new Miss(key, request.headers());
            return false;
        }
        timeouts.callBegins();
        var unused = encoder.write(encoder.alloc().ioBuffer(response.length).writeBytes(response));
        timeouts.callEnds();
        needsFlush = true;
        return true;
    }

    /** Returns the URI and the headers of a request; null if its response is never cached. */
    private @Nullable String key(HttpRequest request) {
        if (!request.method().equals(HttpMethod.GET)
                || !request.protocolVersion().equals(HttpVersion.HTTP_1_1)) {
            return null;
        }
        StringBuilder key = new StringBuilder(128).append(origin).append(request.uri());
        for (Map.Entry<String, String> header : request.headers()) {
            String name = header.getKey();
            if (!TRACING_HEADERS.contains(name.toLowerCase(Locale.ROOT))) {
                key.append('\n').append(name).append(':').append(header.getValue());
            }
        }
        return key.length() <= MAX_KEY_LENGTH ? key.toString() : null;
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        if (needsFlush) {
            needsFlush = false;
            encoder.flush();
        }
        context.fireChannelReadComplete();
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        if (message instanceof HttpResponse response) {
            disabled |=
                    response.status().codeClass() == HttpStatusClass.INFORMATIONAL || !HttpUtil.isKeepAlive(response);
            if (miss != null && miss.valid != null && response instanceof FullHttpResponse full && isCacheable(full)) {
                limiter.responses.put(server, miss.key, encode(full), miss.valid);
            }
            miss = null;
        }
        if (message instanceof LastHttpContent) {
            inFlight--;
        }
        var unused = context.write(message, promise);
    }

    private static boolean isCacheable(FullHttpResponse response) {
        return response.status().equals(HttpResponseStatus.OK)
                && HttpUtil.isKeepAlive(response)
                && HttpUtil.isContentLengthSet(response)
                && response.content().readableBytes() <= MAX_BODY_BYTES;
    }

    private static byte[] encode(FullHttpResponse response) {
        StringBuilder text = new StringBuilder("HTTP/1.1 200 OK\r\n");
        for (Map.Entry<String, String> header : response.headers()) {
            text.append(header.getKey()).append(": ").append(header.getValue()).append("\r\n");
        }
        byte[] head = text.append("\r\n").toString().getBytes(StandardCharsets.ISO_8859_1);
        ByteBuf body = response.content();
        byte[] all = Arrays.copyOf(head, head.length + body.readableBytes());
        body.getBytes(body.readerIndex(), all, head.length, body.readableBytes());
        return all;
    }
}
