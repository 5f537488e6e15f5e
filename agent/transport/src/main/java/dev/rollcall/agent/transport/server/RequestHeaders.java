package dev.rollcall.agent.transport.server;

import dev.rollcall.storage.api.GrpcStatus;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.AsciiString;
import org.jspecify.annotations.Nullable;

/** Reads and checks what gRPC requires of a request's headers. Source: gRPC over HTTP/2, "Requests". */
final class RequestHeaders {
    static final String GRPC = "application/grpc";

    static final AsciiString CONTENT_TYPE = AsciiString.cached("content-type");
    private static final AsciiString ENCODING = AsciiString.cached("grpc-encoding");
    private static final AsciiString TIMEOUT = AsciiString.cached("grpc-timeout");
    private static final AsciiString POST = AsciiString.cached("POST");
    private static final int NOT_FOUND = 404;
    private static final int METHOD_NOT_ALLOWED = 405;
    private static final int UNSUPPORTED_MEDIA_TYPE = 415;

    private RequestHeaders() {}

    static boolean isGrpc(Http2Headers headers) {
        CharSequence type = headers.get(CONTENT_TYPE);
        return type != null && AsciiString.regionMatches(type, false, 0, GRPC, 0, GRPC.length());
    }

    /** The response that refuses this request; null if it is a valid call. */
    static @Nullable Http2Headers refusal(Http2Headers headers) {
        if (!isGrpc(headers)) {
            return GrpcHeaders.http(UNSUPPORTED_MEDIA_TYPE);
        }
        if (!AsciiString.contentEquals(POST, headers.method())) {
            return GrpcHeaders.http(METHOD_NOT_ALLOWED);
        }
        CharSequence path = headers.path();
        if (path == null || path.length() == 0 || AsciiString.of(path).lastIndexOf("/") <= 0) {
            return GrpcHeaders.http(NOT_FOUND);
        }
        String encoding = encoding(headers);
        if (encoding != null && !MessageDeframer.isSupported(encoding)) {
            String message = "grpc: Decompressor is not installed for grpc-encoding \"" + encoding + "\"";
            return GrpcHeaders.trailers(new GrpcStatus(GrpcStatus.UNIMPLEMENTED, message), true);
        }
        CharSequence timeout = headers.get(TIMEOUT);
        return timeout != null && GrpcTimeout.parseMs(timeout) < 0
                ? GrpcHeaders.trailers(GrpcTimeout.refusal(timeout), true)
                : null;
    }

    static @Nullable String encoding(Http2Headers headers) {
        CharSequence encoding = headers.get(ENCODING);
        return encoding == null ? null : encoding.toString();
    }

    /** In milliseconds; 0 for none. */
    static long timeoutMs(Http2Headers headers) {
        return GrpcTimeout.parseMs(headers.get(TIMEOUT));
    }
}
