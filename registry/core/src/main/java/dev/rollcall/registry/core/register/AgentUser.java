package dev.rollcall.registry.core.register;

/** The user of this agent, which changes when authentication is enabled or disabled. Confined to its loop. */
final class AgentUser {
    private String name = "";

    /** Returns whether anything has changed. */
    boolean set(String newName) {
        boolean changed = !name.equals(newName);
        name = newName;
        return changed;
    }

    /** Whether authentication is enabled. */
    boolean exists() {
        return !name.isEmpty();
    }

    /** Says why the store has denied the keys of a service, and what to do. */
    String denial(String service, Throwable cause) {
        return RegistrationRefusedException.denial(name, service, String.valueOf(cause.getMessage()));
    }

    /** Returns the name for a record: that of a request, else that of this agent; empty without authentication. */
    String or(String requester) {
        return requester.isEmpty() || name.isEmpty() ? name : requester;
    }
}
