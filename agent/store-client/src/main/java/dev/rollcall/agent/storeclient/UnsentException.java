package dev.rollcall.agent.storeclient;

/** A call that certainly had no effect, so that even a write can be retried at another endpoint. */
final class UnsentException extends RuntimeException {
    /** Whether this client has too many open calls. Otherwise the endpoint is unavailable. */
    final boolean overloaded;

    /** @param reason why the endpoint is unavailable, printed after its name */
    UnsentException(String reason) {
        this(reason, false);
    }

    UnsentException(String reason, boolean overloaded) {
        super(reason, null, false, false);
        this.overloaded = overloaded;
    }

    String reason() {
        return String.valueOf(getMessage());
    }
}
