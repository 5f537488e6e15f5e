package dev.rollcall.registry.resolver;

/** The agent has refused a registration, or could not be reached. The message has the reason. */
public final class RegistrationException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final int httpStatus;
    private final boolean refusal;

    RegistrationException(dev.rollcall.client.RegistrationException cause) {
        super(cause.getMessage() + options(cause));
        this.httpStatus = cause.httpStatus();
        this.refusal = cause.isRefusal();
    }

    private static String options(dev.rollcall.client.RegistrationException cause) {
        return switch (cause.httpStatus()) {
            case 0 -> cause.isRefusal() ? " in RollcallOptions.withCaFile and withCertificate" : "";
            case 401, 403 -> " with RollcallOptions.withToken";
            default -> "";
        };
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
