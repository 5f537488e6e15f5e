package dev.rollcall.agent.client;

import dev.rollcall.net.GrpcStatus;
import dev.rollcall.storage.api.EtcdException;

/** A call that certainly had no effect, so that even a write can be retried at another endpoint. */
final class UnsentException extends RuntimeException {

    private final EtcdException status;

    /**
     * Creates an exception with the status UNAVAILABLE.
     *
     * @param reason short reason, printed after the endpoint's name
     */
    UnsentException(String reason) {
        this(reason, new EtcdException(GrpcStatus.UNAVAILABLE, "rollcall: " + reason));
    }

    /**
     * Creates an exception.
     *
     * @param status the error for the caller if no other endpoint is available
     */
    UnsentException(String reason, EtcdException status) {
        super(reason, null, false, false);
        this.status = status;
    }

    String reason() {
        return String.valueOf(getMessage());
    }

    EtcdException status() {
        return status;
    }
}
