package dev.rollcall.registry.core.checks;

/** Thrown if a probe cannot run because of a fault in the agent or its environment. The message says why. */
final class LocalFailureException extends Exception {
    private static final long serialVersionUID = 1;

    LocalFailureException(String message) {
        super(message);
    }
}
