package dev.rollcall.agent.store.etcd.grpc;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.rollcall.agent.transport.server.ServerCall;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Ends calls with the status of an error. */
final class CallErrors {
    private static final Logger log = LoggerFactory.getLogger(CallErrors.class);

    private CallErrors() {}

    static GrpcStatus status(EtcdException error) {
        return new GrpcStatus(error.code(), error.text());
    }

    /**
     * Ends a call with whatever its backend failed with.
     *
     * @param unreadable precedes the reason if the request could not be parsed
     */
    static void close(ServerCall call, Throwable cause, String unreadable) {
        if (cause instanceof EtcdException error) {
            call.close(status(error));
        } else if (cause instanceof InvalidProtocolBufferException) {
            call.close(new GrpcStatus(GrpcStatus.INTERNAL, unreadable + cause.getMessage()));
        } else {
            log.error("a call of {} failed", call.remoteAddress(), cause);
            call.close(new GrpcStatus(
                    GrpcStatus.INTERNAL, "internal error: " + cause.getClass().getSimpleName()));
        }
    }
}
