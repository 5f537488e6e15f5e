package dev.rollcall.agent.consul;

import dev.rollcall.agent.call.Backend;
import dev.rollcall.agent.client.EtcdClient;
import dev.rollcall.agent.client.KeyRange;
import dev.rollcall.agent.store.ContextLoop;
import io.vertx.core.Context;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Tells blocking queries of changes in the store. Queries for the same keys share one {@link RangeWatch}, which stays open
 * until the next query of the client, so that it misses no change and needs no compacted revisions. Thread-safe.
 */
public final class RangeWatches {
    /** Limit of watches without a waiting query. */
    private static final int MAX_IDLE = 500;
    /** Time in which a client sends its next query. */
    private static final long IDLE_MS = 10_000;

    private final Vertx vertx;
    private final Context loop;
    /** Confined to {@link #loop}. */
    private int waiters;
    /** Confined to {@link #loop}. */
    private final Map<Watched, RangeWatch> watches = new HashMap<>();

    /** The clients that have open watches. The watches of a client share one stream. Confined to {@link #loop}. */
    private final Map<Backend, Shared> clients = new HashMap<>();

    private record Shared(EtcdClient client, Set<RangeWatch> watches) {}

    /** What a watch is for. Clients with different permissions have different backends. */
    private record Watched(Backend backend, List<KeyRange> keys) {}

    public RangeWatches(Vertx vertx) {
        this.vertx = vertx;
        this.loop = vertx.getOrCreateContext();
    }

    /**
     * Runs a task, on another thread, when the keys may have changed after a revision. Returns what cancels that.
     *
     * @param backend the store, with the permissions of the client
     */
    public Runnable subscribe(Backend backend, List<KeyRange> keys, long index, Runnable changed) {
        Watched watched = new Watched(backend, keys);
        RangeWatch.Waiter waiter = new RangeWatch.Waiter(index, changed);
        Promise<RangeWatch> joined = Promise.promise();
        loop.runOnContext(v -> joined.complete(join(watched, waiter)));
        return () -> loop.runOnContext(v -> joined.future().onSuccess(watch -> leave(watched, watch, waiter)));
    }

    private RangeWatch join(Watched watched, RangeWatch.Waiter waiter) {
        waiters++;
        RangeWatch watch = watches.get(watched);
        if (watch == null || !watch.covers(waiter.index())) {
            // A watch that began too late serves its own queries until they end.
            Shared shared = clients.computeIfAbsent(
                    watched.backend(), backend -> new Shared(new EtcdClient(vertx, backend), new HashSet<>()));
            watch = new RangeWatch(new ContextLoop(loop), shared.client(), watched.keys(), waiter.index() + 1);
            shared.watches().add(watch);
            watches.put(watched, watch);
            watch.open();
        }
        watch.add(waiter);
        return watch;
    }

    private void leave(Watched watched, RangeWatch watch, RangeWatch.Waiter waiter) {
        waiters--;
        watch.remove(waiter);
        if (!watch.isIdle()) {
            return;
        }
        if (watch.isEnded() || watches.get(watched) != watch || watches.size() > waiters + MAX_IDLE) {
            close(watched, watch);
            return;
        }
        long uses = watch.uses();
        vertx.setTimer(IDLE_MS, id -> {
            if (watch.isIdle() && watch.uses() == uses) {
                close(watched, watch);
            }
        });
    }

    private void close(Watched watched, RangeWatch watch) {
        watch.close();
        watches.remove(watched, watch);
        Shared shared = clients.get(watched.backend());
        if (shared != null && shared.watches().remove(watch) && shared.watches().isEmpty()) {
            clients.remove(watched.backend());
        }
    }
}
