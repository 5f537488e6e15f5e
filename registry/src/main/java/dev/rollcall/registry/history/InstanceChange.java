package dev.rollcall.registry.history;

import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.Status;

/**
 * One change of an instance.
 *
 * @param revision store revision of the change
 * @param address as {@code host:port}
 * @param status after the change; for a removal the last one
 * @param agent the agent that registered the instance
 * @param reason one line; empty for none
 * @param user who has requested the change; empty if it is unknown, or follows from a check or a lease
 */
public record InstanceChange(
        long revision,
        String service,
        String instance,
        String address,
        EventType type,
        Status status,
        String agent,
        String reason,
        String user) {
    /** Creates a change that no user has requested. */
    public InstanceChange(
            long revision,
            String service,
            String instance,
            String address,
            EventType type,
            Status status,
            String agent,
            String reason) {
        this(revision, service, instance, address, type, status, agent, reason, "");
    }

    private static final int MAX_REASON_LENGTH = 256;

    public InstanceChange {
        reason = shortened(reason);
    }

    static String shortened(String reason) {
        String line = reason.lines().findFirst().orElse("").strip();
        return line.length() > MAX_REASON_LENGTH ? line.substring(0, MAX_REASON_LENGTH) : line;
    }

    /** Returns the key of the instance's record. */
    String key() {
        return InstanceRecord.instanceKey(service, instance);
    }

    InstanceChange with(EventType newType, String newReason) {
        return new InstanceChange(revision, service, instance, address, newType, status, agent, newReason, user);
    }
}
