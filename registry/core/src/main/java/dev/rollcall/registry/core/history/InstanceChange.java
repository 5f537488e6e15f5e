package dev.rollcall.registry.core.history;

import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.Status;
import io.vertx.core.json.JsonObject;

/**
 * One change of an instance.
 *
 * @param revision store revision of the change
 * @param address as {@code host:port}
 * @param status after the change; for a removal the last one
 * @param agent the agent that registered the instance
 * @param reason one line; empty for none
 * @param user who has requested the change; empty if it is unknown, or follows from a check or a lease
 * @param name the service as registered; empty if that is its label, or too long
 * @param registeredId the same for the instance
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
        String user,
        String name,
        String registeredId) {
    /** Takes the place of the service in events of the whole site. Only a permission for all services covers this name. */
    public static final String SITES = "_sites";

    static final int MAX_TEXT_LENGTH = 256;

    public InstanceChange {
        reason = shortened(reason);
        name = name.length() > MAX_TEXT_LENGTH ? "" : name;
        registeredId = registeredId.length() > MAX_TEXT_LENGTH ? "" : registeredId;
    }

    static String shortened(String reason) {
        String line = reason.lines().findFirst().orElse("").strip();
        return line.length() > MAX_TEXT_LENGTH ? line.substring(0, MAX_TEXT_LENGTH) : line;
    }

    /** Returns the key of the instance's record. */
    String key() {
        return InstanceRecord.instanceKey(service, instance);
    }

    InstanceChange with(EventType newType, String newReason) {
        return with(revision, newType, newReason, user);
    }

    InstanceChange with(long at, EventType what, String why, String by) {
        return new InstanceChange(at, service, instance, address, what, status, agent, why, by, name, registeredId);
    }

    /** Adds the fields that the store and the API have in common. */
    public JsonObject addTo(JsonObject json) {
        JsonObject optional = JsonObject.of("reason", reason, "user", user, "name", name, "registeredId", registeredId);
        optional.getMap().values().removeIf(""::equals);
        return json.put("revision", revision)
                .put("service", service)
                .put("instance", instance)
                .put("address", address)
                .put("event", type.text())
                .put("status", status.text())
                .put("agent", agent)
                .mergeIn(optional);
    }
}
