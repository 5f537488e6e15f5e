package dev.rollcall.registry.core.register;

import java.util.Locale;

/** State of a registration. */
public enum RegistrationState {
    /** The store contains the current state of the instance. */
    REGISTERED,
    /** The instance is not in the store yet; the agent keeps trying. */
    WAITING,
    /** Another agent has registered the same id; retried when that record changes or is deleted. */
    CONFLICT;

    /** The name in JSON responses. */
    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }
}
