package dev.rollcall.agent.http.gateway;

import dev.rollcall.agent.base.GrpcStatus;
import dev.rollcall.agent.call.CallContext;
import dev.rollcall.agent.grpc.GrpcTimeout;
import dev.rollcall.storage.api.EtcdException;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import org.jspecify.annotations.Nullable;

/**
 * Reads the metadata of a call from HTTP headers. Sources: grpc-gateway, {@code runtime/context.go}, and
 * grpc-websocket-proxy. The common name of a client certificate is ignored, as in etcd.
 */
final class GatewayMetadata {
    private static final String PREFIX = "Grpc-Metadata-";
    private static final String BEARER = "Bearer ";
    /** Browsers cannot set the Authorization header of a WebSocket, so they send the token as a second protocol. */
    private static final String BEARER_PROTOCOL = "Bearer,";

    private GatewayMetadata() {}

    /** @throws EtcdException if the timeout is malformed */
    static CallContext of(HttpServerRequest request) {
        String timeout = request.getHeader("Grpc-Timeout");
        long timeoutMs = GrpcTimeout.parseMs(timeout);
        if (timeoutMs < 0) {
            throw new EtcdException(GrpcStatus.INVALID_ARGUMENT, "invalid grpc-timeout: " + timeout);
        }
        return new CallContext(
                "true".equals(request.getHeader(PREFIX + CallContext.REQUIRE_LEADER_KEY)),
                token(request),
                timeoutMs,
                String.valueOf(request.remoteAddress()));
    }

    private static @Nullable String token(HttpServerRequest request) {
        String protocols = request.getHeader("Sec-WebSocket-Protocol");
        if (protocols != null && protocols.startsWith(BEARER_PROTOCOL)) {
            return protocols.substring(BEARER_PROTOCOL.length()).trim();
        }
        String token = request.getHeader(PREFIX + CallContext.TOKEN_KEY);
        if (token == null) {
            token = request.getHeader(HttpHeaders.AUTHORIZATION);
        }
        return token != null && token.startsWith(BEARER) ? token.substring(BEARER.length()) : token;
    }
}
