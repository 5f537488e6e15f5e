package dev.rollcall.registry.core.store;

import dev.rollcall.storage.api.GrpcStatus;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Thrown if the store rejects or cannot serve a call of {@link KeyValue}. */
public final class KeyValueException extends RuntimeException {
    private final int code;

    /**
     * @param code gRPC status code
     * @param message error message of the store
     */
    public KeyValueException(int code, String message) {
        this(code, message, null);
    }

    /** @param cause the error as the client of the store reports it */
    public KeyValueException(int code, String message, @Nullable Throwable cause) {
        super(message, cause, false, false);
        this.code = code;
    }

    /** Returns the gRPC status code, for example 5 (NOT_FOUND) or 14 (UNAVAILABLE). */
    public int code() {
        return code;
    }

    /** Whether the requested revision is compacted, or higher than the current one because the store was restored. */
    public boolean isCompacted() {
        return code == GrpcStatus.OUT_OF_RANGE;
    }

    /** Whether the lease of the call does not exist. */
    public boolean isLeaseNotFound() {
        return code == GrpcStatus.NOT_FOUND;
    }

    /** Whether the store has no room for a write, so that it had no effect. */
    public boolean isFull() {
        return code == GrpcStatus.RESOURCE_EXHAUSTED;
    }

    /** Whether the store has refused the user of the call, so that it had no effect. */
    public boolean isDenied() {
        return code == GrpcStatus.PERMISSION_DENIED;
    }

    /** Whether a call has failed because the store was unavailable or did not respond, so that its outcome is unknown. */
    public static boolean isOutage(Throwable cause) {
        return cause instanceof TimeoutException
                || (cause instanceof KeyValueException error
                        && (error.code == GrpcStatus.UNAVAILABLE || error.code == GrpcStatus.DEADLINE_EXCEEDED));
    }

    /** Whether the store is etcd, and the call needs one of our additions to its API. */
    public boolean isUnimplemented() {
        return code == GrpcStatus.UNIMPLEMENTED;
    }
}
