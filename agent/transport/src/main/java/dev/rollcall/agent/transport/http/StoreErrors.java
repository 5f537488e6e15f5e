package dev.rollcall.agent.transport.http;

import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import org.jspecify.annotations.Nullable;

/** Maps errors of the store to HTTP statuses, for all routes but those of the JSON gateway, which has etcd's statuses. */
public final class StoreErrors {
    private StoreErrors() {}

    /** Returns the error of the store that a failure stands for; null if it has another cause. */
    public static @Nullable EtcdException of(@Nullable Throwable failure) {
        Throwable cause = failure;
        while (cause != null && !(cause instanceof EtcdException)) {
            cause = cause.getCause();
        }
        return (EtcdException) cause;
    }

    /** Returns the status for a failed call to the store. A failure without a response of the store is 503. */
    public static int status(Throwable failure) {
        EtcdException error = of(failure);
        if (error == null) {
            return 503;
        }
        EtcdError known = EtcdError.of(error);
        if (known == null) {
            // A call also ends with UNKNOWN if its HTTP/2 connection fails, or its response lacks a status.
            return error.code() == GrpcStatus.UNKNOWN ? 503 : statusOfCode(error.code());
        }
        return switch (known) {
            case USER_EMPTY, AUTH_FAILED, AUTH_OLD_REVISION, INVALID_AUTH_TOKEN -> 401;
            case REQUEST_TOO_LARGE -> 413;
            case NO_SPACE -> 507;
            // The agent has chosen the member and the revision, so another attempt can succeed.
            case TOO_MANY_REQUESTS, NOT_LEADER, NOT_SUPPORTED_FOR_LEARNER, COMPACTED, FUTURE_REVISION -> 503;
            default -> statusOfCode(known.code());
        };
    }

    private static int statusOfCode(int code) {
        return switch (code) {
            case GrpcStatus.UNAUTHENTICATED -> 401;
            case GrpcStatus.PERMISSION_DENIED -> 403;
            case GrpcStatus.CANCELLED,
                    GrpcStatus.DEADLINE_EXCEEDED,
                    GrpcStatus.RESOURCE_EXHAUSTED,
                    GrpcStatus.UNAVAILABLE -> 503;
            default -> 500;
        };
    }

    /** Whether the store has refused the user of a call. */
    public static boolean isDenied(Throwable failure) {
        int status = status(failure);
        return status == 401 || status == 403;
    }

    /**
     * Returns the response for a call that the agent has made as its own user. Credentials in the request would not help, so
     * it is never 401.
     *
     * @param what what has not happened
     */
    public static Problem problem(String what, Throwable failure) {
        String detail = what + ": " + failure.getMessage();
        return isDenied(failure)
                ? new Problem(403, detail + "; check --agent-user and --read-user of this agent, and their roles")
                : new Problem(status(failure), detail);
    }
}
