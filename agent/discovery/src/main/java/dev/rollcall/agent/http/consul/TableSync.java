package dev.rollcall.agent.http.consul;

import dev.rollcall.registry.Registry;
import dev.rollcall.registry.local.LocalService;
import dev.rollcall.registry.local.LocalServices;
import dev.rollcall.registry.local.RegistrationState;
import dev.rollcall.registry.model.Instance;
import dev.rollcall.registry.table.Lookup;
import dev.rollcall.registry.table.Subscription;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Waits until this agent's table shows a change of its own services, because clients of Consul expect to read what they
 * have written.
 */
final class TableSync {
    /** The change itself does not depend on the store, which may be slow. */
    private static final long MAX_WAIT_MS = 2_000;

    private final LocalServices services;
    private final Lookup table;

    TableSync(Registry registry) {
        this.services = registry.services();
        this.table = registry.table();
    }

    /**
     * Completes when the table shows the current state of a local instance, after two seconds, or at once if the store is
     * unavailable. Never fails.
     */
    Future<Void> await(String service, String id) {
        return isShown(service, id).compose(shown -> {
            if (shown || table.isOutdated()) {
                return Future.succeededFuture();
            }
            Promise<Void> change = Promise.promise();
            Subscription subscription = table.subscribe(
                    service,
                    (view, reset) -> isShown(service, id).onSuccess(now -> {
                        if (now) {
                            change.tryComplete();
                        }
                    }));
            return change.future()
                    .timeout(MAX_WAIT_MS, TimeUnit.MILLISECONDS)
                    .otherwiseEmpty()
                    .onComplete(ended -> subscription.close());
        });
    }

    private Future<Boolean> isShown(String service, String id) {
        return services.find(service, id)
                .compose(local -> table.find(service)
                        .map(found -> found.view().instances())
                        .otherwise(List.of())
                        .map(listed -> isShown(local, id, listed)));
    }

    /** @param listed sorted by id */
    private static boolean isShown(Optional<LocalService> local, String id, List<Instance> listed) {
        if (local.isEmpty()) {
            return listed.stream().noneMatch(instance -> instance.id().equals(id));
        }
        LocalService service = local.get();
        int at = Collections.binarySearch(listed, service.instance(), Comparator.comparing(Instance::id));
        return !service.addressKnown()
                || service.state() == RegistrationState.CONFLICT
                || (at >= 0 && listed.get(at).equals(service.instance()));
    }
}
