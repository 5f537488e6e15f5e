package dev.rollcall.agent.adapters.consul;

/** An operation on keys or sessions is refused. The message is Consul's text where it has one. */
public final class RefusedOperation extends RuntimeException {
    private final Kind kind;

    /** Why an operation is refused. */
    public enum Kind {
        /** The request is malformed. */
        INVALID,
        /** A health check of the session is missing or critical. */
        FAILED_CHECK,
        /** The user lacks a permission. */
        DENIED,
        /** Another attempt can succeed. */
        BUSY
    }

    RefusedOperation(Kind kind, String text) {
        super(text, null, false, false);
        this.kind = kind;
    }

    public Kind kind() {
        return kind;
    }
}
