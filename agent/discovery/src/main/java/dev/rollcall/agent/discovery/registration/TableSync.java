package dev.rollcall.agent.discovery.registration;

import dev.rollcall.registry.core.register.LocalInstances;
import dev.rollcall.registry.core.register.LocalService;
import dev.rollcall.registry.core.register.UnknownServiceException;
import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.core.table.ReadBarrier;
import dev.rollcall.registry.core.table.records.Freshness;
import dev.rollcall.registry.model.ServiceInstance;
import io.vertx.core.Future;
import java.util.function.Function;

/**
 * Waits until this agent's table shows a change of its own services, because clients expect to read what they
 * have written.
 */
record TableSync(LocalInstances instances, Lookup table, ReadBarrier barrier) {
    /** The change itself does not depend on the store, which may be slow. */
    static final long MAX_WAIT_MS = 2_000;

    /**
     * Completes when lookups show the current state of a local instance, after two seconds, or at once if the store is
     * unavailable. Never fails.
     */
    Future<Void> await(String service, String id) {
        if (!isCurrent()) {
            return Future.succeededFuture();
        }
        return instances
                .awaitWritten(service, id, MAX_WAIT_MS)
                .compose(
                        revision -> awaitRevision(service, revision),
                        cause -> cause instanceof UnknownServiceException
                                ? awaitGone(service, id)
                                : Future.succeededFuture());
    }

    /** Changes an instance and waits like {@link #await}. Returns the instance as it was found. */
    Future<ServiceInstance> change(Future<ServiceInstance> target, Function<ServiceInstance, Future<Void>> change) {
        return target.compose(one -> change.apply(one)
                .compose(done -> await(one.service(), one.id()))
                .map(one));
    }

    /** Like {@link #await}, for all local instances. */
    Future<Void> awaitAll() {
        return instances
                .list()
                .compose(all -> Future.join(all.stream()
                        .map(LocalService::instance)
                        .map(service -> await(service.service(), service.id()))
                        .toList()))
                .mapEmpty();
    }

    /** Whether the store is available, so that a change is worth waiting for. */
    boolean isCurrent() {
        return table.freshness() == Freshness.CURRENT;
    }

    /** Completes when lookups of a service show a revision, or after two seconds. Never fails. */
    Future<Void> awaitRevision(String service, long revision) {
        return barrier.awaitRevision(service, revision, MAX_WAIT_MS).otherwiseEmpty();
    }

    /** The end of a lease has no revision that this agent knows. */
    private Future<Void> awaitGone(String service, String id) {
        return barrier.awaitAbsence(service, id, MAX_WAIT_MS).otherwiseEmpty();
    }
}
