package dev.rollcall.registry.core.register;

/** Thrown if a change of an instance that another agent owns, or none, is not possible now. The message says what to do. */
public final class RequestFailedException extends RuntimeException {
    private final Kind kind;

    /** Why the request has failed. */
    public enum Kind {
        /** There is no such instance. */
        UNKNOWN,
        /** The instance is of another kind, or its record was replaced. */
        CONFLICT,
        /** Another attempt can succeed. */
        UNAVAILABLE
    }

    public RequestFailedException(Kind kind, String message) {
        super(message, null, false, false);
        this.kind = kind;
    }

    public Kind kind() {
        return kind;
    }
}
