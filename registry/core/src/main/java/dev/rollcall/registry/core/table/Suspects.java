package dev.rollcall.registry.core.table;

import dev.rollcall.registry.core.liveness.LossConfirmation;
import dev.rollcall.registry.core.liveness.MassLossProtection;
import dev.rollcall.registry.core.liveness.SuspectKeeper;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.table.records.StoredLists;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Adds and removes the lost instances that a table keeps as {@link Status#SUSPECT}. Thread-safe, except for {@link #addLosses}. */
public final class Suspects {
    /** Maximum time for which a lost instance is listed as a suspect. */
    public static final long MAX_SUSPECT_MS = MassLossProtection.SUSPECT_MS;

    private static final long CONFIRM_TIMEOUT_MS = 5_000;

    /** With the first list, it stays within the 5 s that resolvers wait. */
    private static final long RESTORE_MS = 3_000;

    private final EndpointTable table;
    private final EventLoop loop;
    private final SuspectKeeper keeper;
    private final Map<String, Future<?>> restoring = new ConcurrentHashMap<>();
    private volatile @Nullable Function<@Nullable String, Future<?>> source;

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
    public Future<Void> restoreLosses(String service, Map<ServiceInstance, Long> lost) {
        return loop.call(() -> {
            if (table.snapshot().service(service).endpoints().isEmpty()) {
                addLosses(service, lost);
            }
            return Future.succeededFuture();
        });
    }

    /**
     * Makes the first list of a service without endpoints wait for the suspects that other agents have. Call it before the start of the table.
     *
     * @param restore calls {@link #restoreLosses} for a service, or for all that the table holds if it gets null
     */
    public void restoreWith(Function<@Nullable String, Future<?>> restore) {
        source = restore;
    }

    /** Completes when the first lists of the table have their suspects. Never fails. */
    Future<?> restoreAll() {
        return source == null ? Future.succeededFuture() : limited(source.apply(null));
    }

    /** The table begins to hold a single service, which has no endpoints. */
    void firstListed(String service) {
        if (source != null && table.status().ready().succeeded() && !service.equals(StoredLists.DIRECTORY)) {
            Future<?> restored = limited(source.apply(service));
            restoring.put(service, restored);
            restored.onComplete(ended -> {
                restoring.remove(service, restored);
                table.resumeSubscribers();
            });
        }
    }

    private Future<?> limited(Future<?> restored) {
        return loop.withTimeout(RESTORE_MS, restored).otherwiseEmpty();
    }

    /** Whether a service may be empty only because its suspects are not known yet. */
    boolean isRestoring(String service) {
        return !restoring.isEmpty() && restoring.containsKey(service);
    }

    /** Completes when {@link #isRestoring} has ended. Call it on the table's loop. */
    Future<?> restored(String service) {
        return restoring.getOrDefault(service, Future.succeededFuture());
    }

    /** Like {@link #restoreLosses}, on the table's loop, and also for a service with endpoints. */
    public void addLosses(String service, Map<ServiceInstance, Long> lost) {
        keeper.add(service, lost);
    }
}
