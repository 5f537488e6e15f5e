package dev.rollcall.agent.storeclient;

import dev.rollcall.agent.transport.tls.TlsCredentials;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import io.netty.channel.ConnectTimeoutException;
import io.netty.handler.codec.http2.Http2Exception;
import io.vertx.core.MultiMap;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpClosedException;
import io.vertx.core.http.StreamResetException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Converts transport errors to gRPC statuses. */
final class TransportErrors {
    /** The {@link #reason} if no process listens at the port. */
    static final String REFUSED = "Connection refused";

    private static final int REFUSED_STREAM = 7;
    private static final int HTTP_OK = 200;
    private static final String STATUS = "grpc-status";

    private TransportErrors() {}

    /** The error of a response that is not one of gRPC; null if it is. Source: grpc-go, {@code internal/transport/http2_client.go}. */
    static @Nullable EtcdException notGrpc(HttpClientResponse response) {
        int code = response.statusCode();
        if (code != HTTP_OK) {
            return new EtcdException(
                    io.vertx.grpc.common.GrpcStatus.fromHttpStatusCode(code).code,
                    "unexpected HTTP status code received from server: " + code + " (" + response.statusMessage()
                            + ")");
        }
        String type = response.getHeader("content-type");
        return type != null && type.startsWith("application/grpc")
                ? null
                : new EtcdException(GrpcStatus.UNKNOWN, "unexpected content-type received from server: " + type);
    }

    /** The status of a completed response; null if it is OK. Keeps the server's message unchanged. */
    static @Nullable EtcdException status(HttpClientResponse response) {
        MultiMap from = response.headers().contains(STATUS) ? response.headers() : response.trailers();
        String code = from.get(STATUS);
        if ("0".equals(code)) {
            return null;
        }
        String message = from.get("grpc-message");
        return new EtcdException(
                code != null && code.matches("\\d{1,9}") ? Integer.parseInt(code) : GrpcStatus.UNKNOWN,
                message == null ? "" : StatusMessage.decode(message));
    }

    /** Whether the server refused the stream without processing it (RFC 9113, section 8.7). */
    static boolean isRefused(Throwable cause) {
        return cause instanceof StreamResetException reset && reset.getCode() == REFUSED_STREAM;
    }

    /** Whether the connection or the stream broke, rather than an invalid response. */
    static boolean isBroken(Throwable cause) {
        return cause instanceof HttpClosedException
                || cause instanceof StreamResetException
                || cause instanceof Http2Exception // also for a request that was not completely sent
                || cause instanceof IOException;
    }

    /** Whether {@link #reason} explains why there is no connection: no program accepted it, or TLS failed. */
    static boolean isKnown(Throwable cause) {
        return cause instanceof SSLException
                || cause instanceof ConnectException
                || cause instanceof NoRouteToHostException
                || cause instanceof UnknownHostException;
    }

    /** A short, readable reason. */
    static String reason(Throwable cause) {
        if (cause instanceof SSLException) {
            return "TLS: " + TlsCredentials.failureReason(cause);
        }
        if (cause instanceof ConnectTimeoutException) {
            return "connection timed out";
        }
        if (cause instanceof NoRouteToHostException) {
            return "no route to host"; // its message is null and the address
        }
        String message = cause.getMessage();
        if (message != null && message.contains("Connection refused")) {
            // Netty's message also contains the system call and the address, which the caller prints anyway.
            return REFUSED;
        }
        return message == null ? cause.getClass().getSimpleName() : message;
    }
}
