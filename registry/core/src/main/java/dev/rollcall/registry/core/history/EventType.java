package dev.rollcall.registry.core.history;

import dev.rollcall.registry.model.Status;
import java.util.Locale;

/** What happened to an instance. */
public enum EventType {
    REGISTERED,
    /** The status changed to {@link Status#STARTING}; the other statuses accordingly. */
    STARTING,
    PASSING,
    WARNING,
    CRITICAL,
    DRAINING,
    /** Something other than the status changed; the reason tells what. */
    CHANGED,
    /** Removed after draining, or deleted by a client of the store. */
    DEREGISTERED,
    /** Removed because its lease ended without draining: the agent was killed or lost contact with the store. */
    EXPIRED,
    /** An operator has confirmed that the suspects of the service are gone. The event has no instance. */
    CONFIRMED,
    /** An operator has set or ended the split of the service; the reason has the shares. The event has no instance. */
    SPLIT,
    /** An operator has changed the rule of failover, or the service has failed over or returned. The event has no instance. */
    FAILOVER,
    /** This site has a new name, or a link has changed. The name of the site takes the place of the instance. */
    SITE,
    /** An operator has set or ended the rule that keeps failing instances. The event has no instance. */
    PROTECT;

    private final String text = name().toLowerCase(Locale.ROOT);

    /** The name in the store and in JSON responses. */
    public String text() {
        return text;
    }

    /** Whether the instance does not exist afterwards. */
    boolean isRemoval() {
        return switch (this) {
            case DEREGISTERED, EXPIRED, CONFIRMED, SPLIT, FAILOVER, SITE, PROTECT -> true;
            default -> false;
        };
    }

    static EventType of(Status status) {
        return valueOf(status.name());
    }

    /** Returns how an instance was removed, given its last status. */
    static EventType removalAfter(Status last) {
        return last == Status.DRAINING ? DEREGISTERED : EXPIRED;
    }

    /** Parses {@link #text()}; throws an {@link IllegalArgumentException} if it is unknown. */
    static EventType parse(String text) {
        return valueOf(text.toUpperCase(Locale.ROOT));
    }
}
