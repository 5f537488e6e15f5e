package dev.rollcall.registry.core.liveness;

import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Put;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.InstanceUsers;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.util.List;

/**
 * Tells all agents that the lost instances of a service are gone, with the key {@code rollcall/instances/<service>}. The
 * watch that updates the endpoint tables delivers it. Agents ignore keys without an instance id if they do not know this
 * one.
 */
public final class LossConfirmation {
    /** Agents that list the instances later than this have no suspects left from before the confirmation. */
    private static final long LEASE_SECONDS = MassLossProtection.SUSPECT_MS / 1_000;

    private LossConfirmation() {}

    /**
     * Whether a service has instances or a history in the store. Other agents can then have suspects that this one has never seen. True
     * if the store does not tell.
     */
    public static Future<Boolean> isKnown(EventLoop loop, KeyValue store, String service) {
        Future<Boolean> known = hasKeys(store, InstanceRecord.INSTANCES + service)
                .compose(found -> found ? Future.succeededFuture(true) : hasKeys(store, "rollcall/history/" + service));
        return loop.timed(known.otherwise(true));
    }

    private static Future<Boolean> hasKeys(KeyValue store, String parent) {
        // '0' follows '/'.
        return store.range(new KeyValue.Range(parent + "/", parent + "0", 1, true, 0, false))
                .map(page -> !page.pairs().isEmpty());
    }

    /** Writes the key and returns its revision. */
    public static Future<Long> write(EventLoop loop, KeyValue store, String service, String user) {
        JsonObject json = JsonObject.of(
                "lossConfirmed", Instant.ofEpochMilli(loop.currentTimeMillis()).toString());
        String value = (user.isEmpty() ? json : json.put("user", InstanceUsers.truncated(user))).encode();
        return loop.timed(store.grant(LEASE_SECONDS)).compose(lease -> {
            Put write = new Put(InstanceRecord.INSTANCES + service, value, lease.leaseId());
            return loop.timed(store.txn(List.of(), List.of(write), List.of())).map(KeyValue.TxnResult::revision);
        });
    }
}
