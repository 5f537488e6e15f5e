package dev.rollcall.client;

/** The agent has refused a registration, or could not be reached. The message has the reason. */
public final class RegistrationException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final int httpStatus;
    private final boolean refusal;

    RegistrationException(String message, int httpStatus, boolean refusal) {
        super(message);
        this.httpStatus = httpStatus;
        this.refusal = refusal;
    }

    /** Returns the status of the agent's response; 0 if there was none. */
    public int httpStatus() {
        return httpStatus;
    }

    /** Whether a retry cannot succeed until the service, its credentials or the registry change. */
    public boolean isRefusal() {
        return refusal;
    }
}
