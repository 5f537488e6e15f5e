package dev.rollcall.registry.core.register;

/** An instance is not written, because the store is full, denies the user of the agent, or is that of another site. */
public final class RegistrationRefusedException extends RuntimeException {
    private final String reason;
    private final boolean denied;

    /** @param instance service and id */
    public RegistrationRefusedException(String instance, String reason, boolean denied) {
        super("the store refuses " + instance + ": " + reason, null, false, false);
        this.reason = reason;
        this.denied = denied;
    }

    /**
     * Returns the reason for a service that the user of an agent may not write.
     *
     * @param error as the store has reported it
     */
    public static String denial(String user, String service, String error) {
        return error.endsWith("permission denied")
                ? "the user of this agent, " + user + ", may not write the service " + service
                        + ": use an agent of that service, or run 'rollcall auth grant-service " + service + " --for "
                        + user + "'"
                : error.contains("this key is")
                        ? "the store refuses this host (" + error + ")"
                        : "this agent cannot log in (" + error + "): check --agent-user and --agent-password-file";
    }

    /** Returns the message without the instance. */
    public String reason() {
        return reason;
    }

    /** Whether a permission is missing, rather than room. */
    public boolean isDenied() {
        return denied;
    }
}
