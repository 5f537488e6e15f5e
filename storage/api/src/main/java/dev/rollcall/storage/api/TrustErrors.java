package dev.rollcall.storage.api;

import org.jspecify.annotations.Nullable;

/** The refusals of the Trust service on which callers act. */
public final class TrustErrors {
    private static final String REVOKED = "rollcall: this key is revoked";
    private static final String UNKNOWN = "rollcall: this key is not enrolled";

    private TrustErrors() {}

    public static EtcdException revoked() {
        return new EtcdException(GrpcStatus.UNAUTHENTICATED, REVOKED + ": join with a new invitation");
    }

    public static EtcdException unknownKey() {
        return new EtcdException(
                GrpcStatus.UNAUTHENTICATED,
                UNKNOWN + ", as after a restore from an older snapshot: join with a new invitation");
    }

    public static EtcdException noAuthority() {
        return refusal("this cluster has no authority of its own: it was not founded with --init");
    }

    /** Returns an error that a repetition does not change. */
    public static EtcdException refusal(String reason) {
        return new EtcdException(GrpcStatus.FAILED_PRECONDITION, "rollcall: " + reason);
    }

    /** Whether a repetition would fail in the same way. */
    public static boolean isRefusal(@Nullable Throwable failure) {
        return failure instanceof EtcdException error
                && !EtcdError.NOT_SUPPORTED_FOR_LEARNER.matches(error)
                && (error.code() == GrpcStatus.FAILED_PRECONDITION || error.code() == GrpcStatus.UNAUTHENTICATED);
    }

    public static boolean isRevoked(@Nullable Throwable failure) {
        return failure instanceof EtcdException error && error.text().startsWith(REVOKED);
    }

    public static boolean isUnknownKey(@Nullable Throwable failure) {
        return failure instanceof EtcdException error && error.text().startsWith(UNKNOWN);
    }

    public static EtcdException nameTaken(String name) {
        return new EtcdException(GrpcStatus.ALREADY_EXISTS, "rollcall: another host has the name " + name);
    }

    public static EtcdException unknownInvitation() {
        return refusal("this invitation is unknown: it was revoked, has expired long ago, or a restore has voided it;"
                + " get a new one with 'rollcall invite'");
    }
}
