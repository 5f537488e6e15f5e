package dev.rollcall.registry.core.table;

import dev.rollcall.registry.core.liveness.LossConfirmation;
import dev.rollcall.registry.core.liveness.MassLossProtection;
import dev.rollcall.registry.core.liveness.SuspectKeeper;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import java.util.Map;

/** Adds and removes the lost instances that a table keeps as {@link Status#SUSPECT}. Thread-safe, except for {@link #addLosses}. */
public final class Suspects {
    /** Maximum time for which a lost instance is listed as a suspect. */
    public static final long MAX_SUSPECT_MS = MassLossProtection.SUSPECT_MS;

    private static final long CONFIRM_TIMEOUT_MS = 5_000;

    private final EndpointTable table;
    private final EventLoop loop;
    private final SuspectKeeper keeper;

    Suspects(EndpointTable table, SuspectKeeper keeper) {
        this.table = table;
        this.loop = table.loop;
        this.keeper = keeper;
    }

    /**
     * Removes the suspects of a service from the tables of all agents. Returns their number in this table, once the
     * store has recorded it. Writes nothing for a name without instances and history. Fails if the store is unavailable.
     *
     * @param user for the history; empty for none
     */
    public Future<Integer> confirmLosses(String service, String user, KeyValue writer) {
        return loop.call(() -> {
            ServiceView view = table.snapshot().service(service);
            Future<Boolean> known = view.instances().isEmpty()
                    ? LossConfirmation.isKnown(loop, table.store, service)
                    : Future.succeededFuture(true);
            return known.compose(exists ->
                            exists ? LossConfirmation.write(loop, writer, service, user) : Future.succeededFuture(0L))
                    .compose(revision -> {
                        if (table.snapshot().holdsAll()) {
                            return table.barrier().awaitRevision(revision, CONFIRM_TIMEOUT_MS);
                        }
                        keeper.confirmed(service);
                        return Future.succeededFuture();
                    })
                    .map(view.suspects());
        });
    }

    /**
     * Decides about instances that were lost before this table was loaded, as if it had listed them. Does nothing if the
     * service has endpoints, and leaves out those that are back with a status, which the history may not have yet.
     *
     * @param lost the instances, with the time since their loss in milliseconds
     */
    public void restoreLosses(String service, Map<ServiceInstance, Long> lost) {
        loop.run(() -> {
            if (table.snapshot().service(service).endpoints().isEmpty()) {
                addLosses(service, lost);
            }
        });
    }

    /** Like {@link #restoreLosses}, on the table's loop, and also for a service with endpoints. */
    public void addLosses(String service, Map<ServiceInstance, Long> lost) {
        keeper.add(service, lost);
    }
}
