package dev.rollcall.registry.core.register.heartbeat;

import dev.rollcall.registry.core.register.OverrideChange;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.model.InstanceOverride;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.InstanceUsers;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.model.Liveness;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The record of an instance that sends heartbeats. No agent keeps its definition, so the record also has the values that an override or a
 * closed port hides, in the field {@code heartbeat}. Readers of instances ignore that field.
 *
 * @param reported the instance as its process has registered it
 * @param portClosed whether an agent has seen its process end, and no heartbeat has arrived since
 * @param aliases further names of its service, see {@link Aliases}
 */
record HeartbeatRecord(ServiceInstance reported, InstanceOverride override, boolean portClosed, List<String> aliases) {

    private static final String FIELD = "heartbeat";

    /** Returns null for any other record, also an invalid one. */
    static @Nullable HeartbeatRecord decode(Pair pair) {
        if (pair.lease() == 0 || !pair.value().contains(FIELD)) {
            return null;
        }
        try {
            ServiceInstance listed = InstanceRecord.decode(pair.key(), pair.value());
            JsonReader own = new JsonReader(new JsonObject(pair.value())).child(FIELD);
            ServiceInstance reported = listed.toBuilder()
                    .status(Status.parse(own.text("status")))
                    .weight(own.number("weight"))
                    .tags(own.texts("tags"))
                    .details(listed.details()
                            .withOverride(InstanceOverride.NONE)
                            .withReason(own.text("reason"))
                            .withLiveness(listed.liveness().withPortOpen(own.flag("portOpen"))))
                    .build();
            List<String> aliases = own.texts("aliases").stream()
                    .limit(HeartbeatInstances.MAX_ALIASES)
                    .toList();
            return new HeartbeatRecord(reported, listed.details().override(), own.flag("portClosed"), aliases);
        } catch (InvalidServiceException foreign) {
            return null;
        }
    }

    /** @param note the reason of the record if it has no other one */
    String encode(String note) {
        JsonObject own = new JsonObject()
                .put("status", reported.status().text())
                .put("reason", reported.details().reason())
                .put("weight", reported.weight())
                .put("tags", new JsonArray(reported.tags()))
                .put("portClosed", portClosed);
        if (reported.liveness().portOpen()) {
            own.put("portOpen", true);
        }
        if (!aliases.isEmpty()) {
            own.put("aliases", new JsonArray(aliases));
        }
        JsonObject record = InstanceRecord.encode(listed()).put(FIELD, own);
        return (note.isEmpty() || record.containsKey("reason") ? record : record.put("reason", note)).encode();
    }

    /** Returns the instance as lookups show it. */
    ServiceInstance listed() {
        ServiceInstance own = override.isEmpty() ? reported : override.applyTo(reported);
        String drain = override.maintenance();
        if (drain != null) {
            return withStatus(own, Status.DRAINING, drain);
        }
        return portClosed && own.isEndpoint()
                ? withStatus(own, Status.CRITICAL, "its port accepts no connections")
                : own;
    }

    private static ServiceInstance withStatus(ServiceInstance instance, Status status, String reason) {
        return instance.withStatus(status)
                .withDetails(instance.details()
                        .withReason(reason)
                        .withLiveness(instance.liveness().withPortOpen(false)));
    }

    /** Returns the record after the end of its process. */
    HeartbeatRecord ended() {
        return new HeartbeatRecord(
                reported.withLiveness(reported.liveness().withPortOpen(false)), override, true, aliases);
    }

    /** Returns the record after a sign of life. It has no owner with a timer, so its overrides also end here. */
    HeartbeatRecord alive(Instant now) {
        return new HeartbeatRecord(reported, override.at(now), false, aliases);
    }

    /** Returns the record with a new registration, which keeps the override and the user who has set it. */
    HeartbeatRecord registered(ServiceInstance next) {
        InstanceUsers users = InstanceUsers.of(next.details().users().registration(), users().drain());
        // A process that has served and now reports a failure is still there.
        boolean served = !portClosed
                && next.hostPort().equals(reported.hostPort())
                && (reported.status().getsTraffic() || reported.liveness().portOpen());
        Liveness liveness =
                next.liveness().withPortOpen(served && next.status() == Status.CRITICAL && next.port() != 0);
        return new HeartbeatRecord(
                next.withDetails(next.details().withUsers(users).withLiveness(liveness)),
                override,
                portClosed,
                aliases);
    }

    HeartbeatRecord withAliases(List<String> names) {
        return new HeartbeatRecord(reported, override, portClosed, names);
    }

    /** Returns the record with a status that an operator has set, which no rule of protection may overrule. */
    HeartbeatRecord with(StatusRule.Decision decision) {
        if (decision.reported().equals(reported)) {
            return with(decision.change());
        }
        HeartbeatRecord changed = with(decision.change());
        ServiceInstance next = decision.reported();
        return new HeartbeatRecord(
                next.withDetails(next.details().withUsers(changed.users())), changed.override, portClosed, aliases);
    }

    boolean isDrained() {
        return override.maintenance() != null;
    }

    /** As for the instance of an agent, the end of a drain also ends one that the process has reported. */
    HeartbeatRecord with(OverrideChange change) {
        InstanceOverride changed = override.change(change.set(), change.ended());
        if (change.ended().contains(InstanceOverride.Part.DRAIN) && reported.status() == Status.DRAINING) {
            return new HeartbeatRecord(
                    withStatus(drainedBy(change.user()), Status.PASSING, ""), changed, portClosed, aliases);
        }
        boolean drainChanges = !Objects.equals(changed.maintenance(), override.maintenance());
        return new HeartbeatRecord(drainChanges ? drainedBy(change.user()) : reported, changed, portClosed, aliases);
    }

    /** Returns the last record of an instance. One that vanishes while it has traffic would count as lost. */
    HeartbeatRecord deregistered(String user) {
        ServiceInstance leaving = withStatus(drainedBy(user), Status.DRAINING, "deregistration requested");
        return new HeartbeatRecord(leaving, InstanceOverride.NONE, false, aliases);
    }

    private ServiceInstance drainedBy(String user) {
        return reported.withDetails(reported.details().withUsers(InstanceUsers.of(users().registration(), user)));
    }

    private InstanceUsers users() {
        return reported.details().users();
    }
}
