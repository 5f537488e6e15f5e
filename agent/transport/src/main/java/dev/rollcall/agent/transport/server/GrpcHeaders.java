package dev.rollcall.agent.transport.server;

import dev.rollcall.storage.api.GrpcStatus;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.ReadOnlyHttp2Headers;
import io.netty.util.AsciiString;
import org.jspecify.annotations.Nullable;

/** Headers and trailers of responses. Source: gRPC over HTTP/2, "Responses". */
final class GrpcHeaders {
    private static final AsciiString HTTP_OK = AsciiString.cached("200");
    private static final AsciiString CONTENT_TYPE = AsciiString.cached("content-type");
    private static final AsciiString GRPC = AsciiString.cached("application/grpc");
    private static final AsciiString STATUS = AsciiString.cached("grpc-status");
    private static final AsciiString MESSAGE = AsciiString.cached("grpc-message");

    /** Precede the first message. */
    static final Http2Headers INITIAL = ReadOnlyHttp2Headers.serverHeaders(false, HTTP_OK, CONTENT_TYPE, GRPC);

    private static final Http2Headers OK = ReadOnlyHttp2Headers.trailers(false, STATUS, AsciiString.cached("0"));

    private static final byte[] INITIAL_FRAME = frame(INITIAL, new Http2Flags().endOfHeaders(true));
    private static final byte[] OK_FRAME =
            frame(OK, new Http2Flags().endOfHeaders(true).endOfStream(true));
    /** Position of the stream identifier in a frame. */
    private static final int STREAM_ID = 5;

    private GrpcHeaders() {}

    /** Encodes a HEADERS frame that is valid on each connection, because it does not use the dynamic table (RFC 7541, 6.2.2). */
    private static byte[] frame(Http2Headers headers, Http2Flags flags) {
        DefaultHttp2HeadersEncoder encoder = new DefaultHttp2HeadersEncoder();
        ByteBuf block = Unpooled.buffer();
        ByteBuf frame = Unpooled.buffer();
        try {
            encoder.maxHeaderTableSize(0);
            encoder.encodeHeaders(1, headers, block); // begins with the new size of the table
            encoder.encodeHeaders(1, headers, block.clear());
        } catch (Http2Exception e) {
            throw new IllegalStateException(e);
        }
        Http2CodecUtil.writeFrameHeader(frame, block.readableBytes(), Http2FrameTypes.HEADERS, flags, 0);
        return ByteBufUtil.getBytes(frame.writeBytes(block));
    }

    /** The HEADERS frame of headers that most calls have, encoded already; null for others. */
    @SuppressWarnings("ReferenceEquality")
    static @Nullable ByteBuf encoded(Http2Headers headers, int streamId) {
        byte[] frame = headers == INITIAL ? INITIAL_FRAME : headers == OK ? OK_FRAME : null;
        return frame == null ? null : Unpooled.wrappedBuffer(frame.clone()).setInt(STREAM_ID, streamId);
    }

    /** @param alone whether no headers were sent, so that these are headers and trailers in one */
    static Http2Headers trailers(GrpcStatus status, boolean alone) {
        if (!alone && status.code() == 0) {
            return OK;
        }
        Http2Headers trailers = new DefaultHttp2Headers(false);
        if (alone) {
            trailers.status(HTTP_OK).add(CONTENT_TYPE, GRPC);
        }
        trailers.addInt(STATUS, status.code());
        return status.message().isEmpty() ? trailers : trailers.add(MESSAGE, status.encodedMessage());
    }

    /** The response to a request that is not a gRPC call. */
    static Http2Headers http(int status) {
        return new DefaultHttp2Headers(false).status(Integer.toString(status));
    }
}
