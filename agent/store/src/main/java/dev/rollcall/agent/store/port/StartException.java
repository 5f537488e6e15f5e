package dev.rollcall.agent.store.port;

/**
 * Thrown if the agent cannot start with its configuration. The message is one line and tells the operator what to do.
 */
public class StartException extends RuntimeException {
    public StartException(String message) {
        super(message);
    }

    public StartException(String message, Throwable cause) {
        super(message, cause);
    }
}
