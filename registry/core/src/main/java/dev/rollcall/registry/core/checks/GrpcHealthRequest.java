package dev.rollcall.registry.core.checks;

import com.google.protobuf.Int32Value;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.StringValue;
import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.storage.api.GrpcStatus;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientConnection;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import org.jspecify.annotations.Nullable;

/**
 * Calls {@code grpc.health.v1.Health/Check}, whose messages have the layout of a {@link StringValue} and an {@link Int32Value}. The gRPC
 * client of Vert.x would log a stack trace for a response of another protocol, and never complete the call.
 */
final class GrpcHealthRequest {
    private static final int MAX_RESPONSE = 1_024;
    private static final int FRAME_HEADER = 5;
    private static final int SERVING = 1;
    private static final String[] STATUSES = {"UNKNOWN", "SERVING", "NOT_SERVING", "SERVICE_UNKNOWN"};

    private GrpcHealthRequest() {}

    /** @param service name in the request, empty for the whole server */
    static Future<CheckResult> send(HttpClientConnection connection, String service) {
        RequestOptions options = new RequestOptions()
                .setMethod(HttpMethod.POST)
                .setURI("/grpc.health.v1.Health/Check")
                .putHeader(HttpHeaders.CONTENT_TYPE, "application/grpc")
                .putHeader("te", "trailers")
                .putHeader(HttpHeaders.USER_AGENT, "Rollcall-Check");
        return connection.request(options).compose(request -> {
            request.exceptionHandler(ignored -> {});
            return request.send(message(service)).compose(GrpcHealthRequest::read);
        });
    }

    /** Encodes {@code HealthCheckRequest{service}} in a gRPC frame. */
    private static Buffer message(String service) {
        byte[] message = StringValue.of(service).toByteArray();
        return Buffer.buffer().appendByte((byte) 0).appendInt(message.length).appendBytes(message);
    }

    private static Future<CheckResult> read(HttpClientResponse response) {
        Promise<CheckResult> result = Promise.promise();
        Buffer body = Buffer.buffer();
        response.exceptionHandler(result::tryFail);
        response.handler(part -> {
            if (body.length() + part.length() > MAX_RESPONSE) {
                result.tryComplete(new CheckResult(Outcome.FAIL, "the response is not one of gRPC's health service"));
            } else {
                body.appendBuffer(part);
            }
        });
        response.endHandler(ignored -> {
            String status = response.getHeader("grpc-status");
            result.tryComplete(
                    result(response.statusCode(), status == null ? response.getTrailer("grpc-status") : status, body));
        });
        return result.future();
    }

    private static CheckResult result(int httpStatus, @Nullable String grpcStatus, Buffer body) {
        if (grpcStatus == null) {
            return new CheckResult(Outcome.FAIL, "no gRPC response (HTTP " + httpStatus + ")");
        }
        return switch (grpcStatus.matches("\\d{1,2}") ? Integer.parseInt(grpcStatus) : GrpcStatus.UNKNOWN) {
            case 0 -> {
                int status = servingStatus(body);
                String name = status >= 0 && status < STATUSES.length ? STATUSES[status] : "status " + status;
                yield new CheckResult(status == SERVING ? Outcome.PASS : Outcome.FAIL, name);
            }
            case GrpcStatus.NOT_FOUND -> new CheckResult(Outcome.FAIL, "the server does not know the service");
            case GrpcStatus.UNIMPLEMENTED ->
                new CheckResult(Outcome.FAIL, "the server does not implement grpc.health.v1.Health");
            default -> new CheckResult(Outcome.FAIL, "gRPC status " + grpcStatus);
        };
    }

    /** Decodes {@code HealthCheckResponse{status}} from a gRPC frame; a missing field is 0. */
    private static int servingStatus(Buffer body) {
        try {
            return Int32Value.parseFrom(body.getBytes(Math.min(FRAME_HEADER, body.length()), body.length()))
                    .getValue();
        } catch (InvalidProtocolBufferException e) {
            return 0;
        }
    }
}
