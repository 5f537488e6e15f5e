package dev.rollcall.agent.transport.server;

import dev.rollcall.agent.transport.http.message.Reply;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.EncoderException;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpConstants;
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
import io.netty.handler.codec.http.ReadOnlyHttpHeaders;
import io.netty.util.ReferenceCountUtil;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Sends the {@link DirectReplies} of an HTTP/1.1 connection, between Netty's codec and the Vert.x server. That server gets the first
 * request, with which it sets the connection up, and every request while it owes a response, so that responses keep their order.
 */
final class DirectHttp1 extends ChannelDuplexHandler {
    /** As much as one part of a paced response. */
    static final int MAX_BODY_BYTES = 64 << 10;

    private final DirectReplies replies;
    private final ConnectionTimeouts connection;
    private final Heads heads = new Heads();

    /** What is written here bypasses the connection's encoder. */
    private final ChannelHandlerContext encoder;

    /** Requests that the Vert.x server has got, and whose response it has not completed. */
    private int inFlight;

    /** Whether the connection is about to close, or its responses cannot be counted. */
    private boolean disabled;

    /** Whether the last request was served here, so that the Vert.x server must not get its end. */
    private boolean served;

    private boolean needsFlush;
    private boolean flushQueued;

    private record Headers(HttpHeaders all) implements DirectReplies.Headers {
        @Override
        public @Nullable String get(CharSequence name) {
            return all.get(name);
        }

        @Override
        public List<String> getAll(CharSequence name) {
            return all.getAll(name);
        }

        @Override
        public boolean isHttp2() {
            return false;
        }
    }

    /** Netty's encoder writes a head and a body as two buffers. This puts them into one. */
    private static final class Heads extends HttpResponseEncoder {
        private static final int USUAL_HEAD_BYTES = 320;

        ByteBuf withBody(ByteBufAllocator allocator, Reply reply) {
            HttpHeaders headers = new ReadOnlyHttpHeaders(false, reply.headers().toArray(new CharSequence[0]));
            byte[] body = DirectReplies.bodyOf(reply);
            ByteBuf out = allocator.ioBuffer(USUAL_HEAD_BYTES + body.length);
            try {
                encodeInitialLine(out, new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK, headers));
            } catch (Exception e) {
                throw new EncoderException(e);
            }
            encodeHeaders(headers, out);
            return out.writeByte(HttpConstants.CR).writeByte(HttpConstants.LF).writeBytes(body);
        }
    }

    private DirectHttp1(DirectReplies replies, ConnectionTimeouts connection, ChannelHandlerContext encoder) {
        this.encoder = encoder;
        this.replies = replies;
        this.connection = connection;
    }

    /** Adds a handler to a connection that has the codec of HTTP/1.1, before its first request is decoded. */
    static void addTo(ConnectionTimeouts connection, DirectReplies replies) {
        ChannelPipeline pipeline = connection.pipeline();
        ChannelHandlerContext encoder = pipeline.context(HttpResponseEncoder.class);
        if (encoder != null && !connection.isRestricted()) {
            pipeline.addAfter(encoder.name(), null, new DirectHttp1(replies, connection, encoder));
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

    private boolean serve(HttpRequest request) {
        disabled |= !request.decoderResult().isSuccess() || !HttpUtil.isKeepAlive(request);
        boolean offered = !disabled
                && inFlight == 0
                && connection.hasHadRequest()
                && request.method().equals(HttpMethod.GET)
                && request.protocolVersion().equals(HttpVersion.HTTP_1_1)
                && request.headers().getAll(HttpHeaderNames.HOST).size() == 1;
        Reply reply = offered ? replies.to(request.uri(), new Headers(request.headers()), MAX_BODY_BYTES) : null;
        if (reply == null) {
            return false;
        }
        var unused = encoder.write(heads.withBody(encoder.alloc(), reply));
        needsFlush = true;
        return true;
    }

    /**
     * Flushes after the event loop has read its other connections, which takes a quarter less time for each lookup under load. A further
     * read before that may be the end of the client's input, after which the channel closes at once.
     */
    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        if (flushQueued) {
            flushReplies();
        } else if (needsFlush) {
            flushQueued = true;
            context.executor().execute(this::flushReplies);
        }
        context.fireChannelReadComplete();
    }

    private void flushReplies() {
        needsFlush = false;
        flushQueued = false;
        encoder.flush();
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        if (message instanceof HttpResponse response) {
            disabled |=
                    response.status().codeClass() == HttpStatusClass.INFORMATIONAL || !HttpUtil.isKeepAlive(response);
        }
        if (message instanceof LastHttpContent) {
            inFlight--;
        }
        var unused = context.write(message, promise);
    }
}
