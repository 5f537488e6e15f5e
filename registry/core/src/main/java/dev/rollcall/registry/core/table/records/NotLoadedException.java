package dev.rollcall.registry.core.table.records;

/** A list is not in memory, and the store has not delivered it. */
public final class NotLoadedException extends RuntimeException {
    public NotLoadedException() {
        super("this agent has not loaded the services yet: try again", null, false, false);
    }

    /** @param list what was to be read */
    public NotLoadedException(String list, Throwable cause) {
        this(list, String.valueOf(cause.getMessage()));
    }

    public NotLoadedException(String list, String reason) {
        super("this agent cannot load " + list + " (" + reason + "): try again", null, false, false);
    }
}
