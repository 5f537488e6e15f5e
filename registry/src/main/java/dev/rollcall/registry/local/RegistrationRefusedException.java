package dev.rollcall.registry.local;

/** The store has refused the record of an instance. The message says why, and what to do. */
public final class RegistrationRefusedException extends RuntimeException {
    RegistrationRefusedException(String instance, String reason) {
        super("the store refuses " + instance + ": " + reason, null, false, false);
    }
}
