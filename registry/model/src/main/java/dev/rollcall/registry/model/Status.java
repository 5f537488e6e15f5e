package dev.rollcall.registry.model;

import java.util.Locale;

/** Health status of an instance. */
public enum Status {
    /** Registered; no check has passed yet. */
    STARTING,
    /** Healthy. */
    PASSING,
    /** Healthy, but a check returned a warning. */
    WARNING,
    /** A check fails. */
    CRITICAL,
    /** Shutting down: completes open requests, takes no new ones. */
    DRAINING,
    /**
     * Lost its registration together with most instances of its service, and probably still runs. Exists only in
     * endpoint tables, never in the store.
     */
    SUSPECT;

    private final String text = name().toLowerCase(Locale.ROOT);

    /** The name in records and JSON responses. */
    public String text() {
        return text;
    }

    /** Whether an instance with this status may receive traffic. */
    public boolean getsTraffic() {
        return this == PASSING || this == WARNING || this == SUSPECT;
    }

    /** Parses the status of a record. {@link #SUSPECT} is not valid there. */
    public static Status parse(String text) {
        for (Status status : values()) {
            if (status != SUSPECT && status.text.equals(text)) {
                return status;
            }
        }
        throw new InvalidServiceException(
                "status '" + text + "' is unknown: use starting, passing, warning, critical or draining");
    }
}
