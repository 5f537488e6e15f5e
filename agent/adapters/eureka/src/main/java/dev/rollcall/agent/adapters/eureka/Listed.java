package dev.rollcall.agent.adapters.eureka;

import dev.rollcall.registry.model.Rank;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Split;
import dev.rollcall.registry.model.Status;
import io.vertx.core.json.JsonObject;
import java.util.Map;

/**
 * An instance in a list of Eureka's API.
 *
 * @param status UP exactly if lookups give it traffic
 * @param weight for its metadata; 0 for none
 */
record Listed(ServiceInstance instance, EurekaStatus status, int weight, Action action) {

    /** What a client does with an instance of a delta. */
    enum Action {
        ADDED,
        MODIFIED,
        DELETED
    }

    /** Returns an instance that gets no traffic. As in Eureka, its own report of a failure outranks a drain. */
    static Listed withoutTraffic(ServiceInstance instance, Split split) {
        boolean hasReported = !instance.details().attributes().eurekaExtension().isEmpty();
        EurekaStatus status = hasReported ? InstanceInfo.of(instance).status() : EurekaStatus.UP;
        if (status == EurekaStatus.UP || status == EurekaStatus.OUT_OF_SERVICE) {
            boolean withdrawn = instance.status() == Status.DRAINING || Rank.of(instance, split) == Rank.WITHDRAWN;
            status = withdrawn
                    ? EurekaStatus.OUT_OF_SERVICE
                    : instance.status() == Status.STARTING ? EurekaStatus.STARTING : EurekaStatus.DOWN;
        }
        return new Listed(instance, status, 0, Action.ADDED);
    }

    String id() {
        return InstanceInfo.idOf(instance);
    }

    Listed as(Action next) {
        return new Listed(instance, status, weight, next);
    }

    /** @param ownNamesOnly see {@link Encoding} */
    InstanceInfo info(boolean ownNamesOnly) {
        InstanceInfo info = InstanceInfo.of(instance);
        InstanceInfo weighted = weight == 0 ? info : info.withMetadata(Map.of("weight", Integer.toString(weight)));
        return ownNamesOnly ? weighted.withoutForeignVips() : weighted;
    }

    JsonObject toJson(String application, boolean ownNamesOnly) {
        return info(ownNamesOnly)
                .toJson(application, status, instance.details().override().maintenance() != null, action.name());
    }
}
