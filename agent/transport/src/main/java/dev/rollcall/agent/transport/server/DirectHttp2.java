package dev.rollcall.agent.transport.server;

import dev.rollcall.agent.transport.http.message.Reply;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionEncoder;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2RemoteFlowController;
import io.netty.handler.codec.http2.ReadOnlyHttp2Headers;
import io.netty.util.AsciiString;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Sends the {@link DirectReplies} of a plain HTTP/2 connection, between Netty's decoder and the Vert.x server. It takes a request only if
 * the client's windows have room for any reply, so that its stream ends at once and holds no memory.
 */
final class DirectHttp2 extends Http2FrameListenerDecorator {
    /** One frame. */
    private static final int MAX_BODY_BYTES = 16 << 10;

    private final DirectReplies replies;
    private final Http2Connection connection;
    private final Http2ConnectionEncoder encoder;

    /** Further headers of this stream or an earlier one are trailers. */
    private int lastStream;

    private record Headers(Http2Headers all) implements DirectReplies.Headers {
        @Override
        public @Nullable String get(CharSequence name) {
            CharSequence value = all.get(lowerCase(name));
            return value == null ? null : value.toString();
        }

        @Override
        public List<String> getAll(CharSequence name) {
            List<CharSequence> values = all.getAll(lowerCase(name));
            return values.isEmpty()
                    ? List.of()
                    : values.stream().map(CharSequence::toString).toList();
        }

        @Override
        public boolean isHttp2() {
            return true;
        }
    }

    private DirectHttp2(Http2ConnectionHandler codec, DirectReplies replies) {
        super(codec.decoder().frameListener());
        this.replies = replies;
        this.connection = codec.connection();
        this.encoder = codec.encoder();
        this.lastStream = connection.remote().lastStreamCreated();
    }

    /** Adds a listener to a connection whose first request the Vert.x server has got. */
    static void addTo(ConnectionTimeouts connection, DirectReplies replies) {
        Http2ConnectionHandler codec = connection.pipeline().get(Http2ConnectionHandler.class);
        if (codec != null && !connection.isRestricted()) {
            codec.decoder().frameListener(new DirectHttp2(codec, replies));
        }
    }

    @Override
    public void onHeadersRead(
            ChannelHandlerContext context,
            int id,
            Http2Headers headers,
            int dependency,
            short weight,
            boolean exclusive,
            int padding,
            boolean last)
            throws Http2Exception {
        boolean complete = id > lastStream && last;
        lastStream = Math.max(lastStream, id);
        Reply reply = complete && isGet(headers) && hasWindow(id)
                ? replies.to(headers.path().toString(), new Headers(headers), MAX_BODY_BYTES)
                : null;
        if (reply == null) {
            super.onHeadersRead(context, id, headers, dependency, weight, exclusive, padding, last);
            return;
        }
        var unusedHead = encoder.writeHeaders(context, id, headersOf(reply), 0, false, context.newPromise());
        ByteBuf body = Unpooled.wrappedBuffer(DirectReplies.bodyOf(reply));
        var unusedBody = encoder.writeData(context, id, body, 0, true, context.newPromise());
        // The next request has to see the smaller window. The codec flushes when the read is complete.
        encoder.flowController().writePendingBytes();
    }

    private static boolean isGet(Http2Headers headers) {
        return HttpMethod.GET.asciiName().contentEquals(headers.method())
                && headers.path() != null
                && headers.scheme() != null
                && headers.authority() != null;
    }

    private boolean hasWindow(int id) {
        Http2RemoteFlowController windows = encoder.flowController();
        return windows.windowSize(connection.stream(id)) >= MAX_BODY_BYTES
                && windows.windowSize(connection.connectionStream()) >= MAX_BODY_BYTES;
    }

    private static Http2Headers headersOf(Reply reply) {
        List<CharSequence> given = reply.headers();
        AsciiString[] headers = new AsciiString[given.size()];
        for (int at = 0; at < headers.length; at += 2) {
            headers[at] = lowerCase(given.get(at));
            headers[at + 1] = AsciiString.of(given.get(at + 1));
        }
        return ReadOnlyHttp2Headers.serverHeaders(false, HttpResponseStatus.OK.codeAsText(), headers);
    }

    private static AsciiString lowerCase(CharSequence name) {
        return AsciiString.of(name).toLowerCase();
    }
}
