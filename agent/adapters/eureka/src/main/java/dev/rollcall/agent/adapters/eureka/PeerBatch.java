package dev.rollcall.agent.adapters.eureka;

import dev.rollcall.agent.discovery.access.Permit;
import dev.rollcall.agent.discovery.catalog.DiscoveryErrors;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.registry.model.InvalidServiceException;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Applies one batch of the changes that a Eureka server sends to its peers. Confined to the event loop of its request. */
final class PeerBatch {

    /** Eureka sends up to 250. */
    private static final int MAX_ITEMS = 1_000;

    /** The changes of one instance share a lane, which keeps their order. */
    private static final int LANES = 32;

    private final EurekaWrites writes;
    private final Permit permit;

    PeerBatch(EurekaWrites writes, Permit permit) {
        this.writes = writes;
        this.permit = permit;
    }

    /** Returns the status of each item. Fails if one gets 503, because Eureka repeats only whole batches, and only after that status. */
    Future<JsonObject> apply(Fields batch) {
        batch.require("replicationList");
        List<Fields> items = batch.objects("replicationList", Fields::new);
        if (items.size() > MAX_ITEMS) {
            throw new InvalidServiceException("a batch has at most " + MAX_ITEMS + " items");
        }
        Map<Integer, Future<Integer>> lanes = new HashMap<>();
        List<Future<Integer>> statuses = new ArrayList<>();
        for (Fields item : items) {
            int lane = Math.floorMod(Objects.hashCode(item.source().getValue("id")), LANES);
            Future<Integer> status = lanes.getOrDefault(lane, Future.succeededFuture(0))
                    .compose(previous -> Future.succeededFuture()
                            .compose(start -> applyItem(item))
                            .map(200)
                            .recover(PeerBatch::statusOf));
            lanes.put(lane, status);
            statuses.add(status);
        }
        return Future.join(statuses)
                .map(all -> JsonObject.of(
                        "responseList",
                        new JsonArray(statuses.stream()
                                .map(status -> JsonObject.of("statusCode", status.result()))
                                .toList())));
    }

    private Future<Void> applyItem(Fields item) {
        item.require("action", "appName", "id");
        String app = item.text("appName");
        String id = item.text("id");
        long version = item.longNumber("lastDirtyTimestamp");
        return switch (item.text("action")) {
            case "Register" -> writes.register(permit, app, item.child("instanceInfo"), true, null);
            case "Heartbeat" -> writes.heartbeat(permit, app, id, version, null);
            case "Cancel" -> writes.cancel(permit, app, id, true);
            case "StatusUpdate" ->
                writes.override(permit, app, id, EurekaStatus.parse("status", item.text("status")), version);
            case "DeleteStatusOverride" ->
                writes.endOverride(permit, app, id, item.status("status", EurekaStatus.UNKNOWN), version);
            default -> throw new InvalidServiceException("the action is unknown");
        };
    }

    private static Future<Integer> statusOf(Throwable cause) {
        return DiscoveryErrors.ofChange(cause) instanceof RejectedException rejected && rejected.status() != 503
                ? Future.succeededFuture(rejected.status())
                : Future.failedFuture(cause);
    }
}
