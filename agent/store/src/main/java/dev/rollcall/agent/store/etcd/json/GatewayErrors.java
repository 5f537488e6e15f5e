package dev.rollcall.agent.store.etcd.json;

import dev.rollcall.agent.transport.http.Bodies;
import dev.rollcall.agent.transport.http.RequestFailures;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.ext.web.RoutingContext;

/** Error responses of the gateway: a gRPC status as JSON. */
final class GatewayErrors {

    private GatewayErrors() {}

    /** Returns the error of a gRPC client whose deadline has passed. */
    static EtcdException deadlineExceeded() {
        return new EtcdException(GrpcStatus.DEADLINE_EXCEEDED, "context deadline exceeded");
    }

    /** Responds to a request that failed with an exception. */
    static void send(RoutingContext context, int maxBodyBytes) {
        if (context.failure() instanceof EtcdException error) {
            send(context, error.code(), error.text());
        } else {
            RequestFailures.respond(context, context.failure(), maxBodyBytes, GatewayErrors::sendHttp);
        }
    }

    /** Responds with the gRPC status that is closest to an HTTP status. */
    static void sendHttp(RoutingContext context, int httpStatus, String text) {
        int code = switch (httpStatus) {
            case 400 -> GrpcStatus.INVALID_ARGUMENT;
            case 403 -> GrpcStatus.PERMISSION_DENIED;
            case 408 -> GrpcStatus.DEADLINE_EXCEEDED;
            case 413, 503 -> GrpcStatus.RESOURCE_EXHAUSTED;
            default -> GrpcStatus.INTERNAL;
        };
        send(context, code, text);
    }

    static void send(RoutingContext context, int code, String text) {
        HttpServerResponse response = context.response();
        if (response.headWritten() || response.closed()) {
            return;
        }
        response.setStatusCode(httpStatus(code)).putHeader(HttpHeaders.CONTENT_TYPE, "application/json");
        if (code == GrpcStatus.UNAUTHENTICATED) {
            response.putHeader("WWW-Authenticate", text);
        }
        response.end(Bodies.of(context, JsonEncoder.status(code, text, null)));
    }

    /** Source: grpc-gateway, {@code runtime/errors.go}. */
    static int httpStatus(int code) {
        return switch (code) {
            case GrpcStatus.CANCELLED -> 499;
            case GrpcStatus.INVALID_ARGUMENT, GrpcStatus.FAILED_PRECONDITION, GrpcStatus.OUT_OF_RANGE -> 400;
            case GrpcStatus.DEADLINE_EXCEEDED -> 504;
            case GrpcStatus.NOT_FOUND -> 404;
            case GrpcStatus.ALREADY_EXISTS, GrpcStatus.ABORTED -> 409;
            case GrpcStatus.PERMISSION_DENIED -> 403;
            case GrpcStatus.RESOURCE_EXHAUSTED -> 429;
            case GrpcStatus.UNIMPLEMENTED -> 501;
            case GrpcStatus.UNAVAILABLE -> 503;
            case GrpcStatus.UNAUTHENTICATED -> 401;
            default -> 500;
        };
    }
}
