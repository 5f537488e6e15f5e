package dev.rollcall.registry.model;

/** Thrown for an invalid service definition or instance record. The message is one line and says how to correct it. */
public final class InvalidServiceException extends RuntimeException {
    public InvalidServiceException(String message) {
        super(message, null, false, false);
    }
}
