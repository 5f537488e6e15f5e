package dev.rollcall.agent.adapters.consul;

import dev.rollcall.agent.discovery.keyvalue.EtcdKeyValue;
import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.storeclient.KeyRange;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.mirror.KeyMirror;
import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import io.vertx.core.Context;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.ArrayList;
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
    private int allWaiters;
    /** Confined to {@link #loop}. */
    private final Map<Watched, RangeWatch> watches = new HashMap<>();

    /** The clients that have open watches. The watches of a client share one stream. Confined to {@link #loop}. */
    private final Map<Backend, Shared> clients = new HashMap<>();

    private record Shared(KeyValue store, Set<RangeWatch> watches) {}

    /** What a watch is for. Clients with different permissions have different backends. */
    private record Watched(Backend backend, List<KeyRange> keys) {}

    /** @param index revision after which a change ends the wait */
    private record Waiter(long index, Runnable changed) {}

    public RangeWatches(Vertx vertx) {
        this.vertx = vertx;
        this.loop = vertx.getOrCreateContext();
    }

    /**
     * Runs a task, on another thread, when the keys may have changed after a revision. Returns what cancels that.
     *
     * @param backend the store, with the permissions of the client
     * @param keys single keys or prefixes
     */
    public Runnable subscribe(Backend backend, List<KeyRange> keys, long index, Runnable changed) {
        Watched watched = new Watched(backend, keys);
        Waiter waiter = new Waiter(index, changed);
        Promise<RangeWatch> joined = Promise.promise();
        loop.runOnContext(v -> joined.complete(join(watched, waiter)));
        return () -> loop.runOnContext(v -> joined.future().onSuccess(watch -> watch.leave(waiter)));
    }

    private RangeWatch join(Watched watched, Waiter waiter) {
        allWaiters++;
        RangeWatch watch = watches.get(watched);
        if (watch == null || watch.ended || waiter.index() < watch.afterRevision) {
            // A watch that began too late serves its own queries until they end.
            Shared shared = clients.computeIfAbsent(
                    watched.backend(),
                    backend -> new Shared(new EtcdKeyValue(new EtcdClient(vertx, backend)), new HashSet<>()));
            watch = new RangeWatch(watched, shared.store(), waiter.index());
            shared.watches().add(watch);
            watches.put(watched, watch);
            watch.mirrors.forEach(KeyMirror::start);
        }
        watch.add(waiter);
        return watch;
    }

    /**
     * Watches key ranges and ends the {@link Waiter}s that wait for a change. Only the revision of the last change matters, not
     * the events. Confined to {@link #loop}.
     */
    private final class RangeWatch {
        private final Watched watched;
        private final List<KeyMirror> mirrors = new ArrayList<>();
        /** The watch reports all changes after this revision. */
        private final long afterRevision;

        private final Set<Waiter> waiters = new HashSet<>();
        private long lastChange;
        /** How many waiters the watch has had. */
        private long uses;

        private boolean ended;

        RangeWatch(Watched watched, KeyValue store, long afterRevision) {
            this.watched = watched;
            this.afterRevision = afterRevision;
            EventLoop tasks = new VertxEventLoop(loop);
            for (KeyRange range : watched.keys()) {
                String start = EtcdKeyValue.keyText(range.start());
                mirrors.add(
                        range.end().isEmpty()
                                ? KeyMirror.ofKeyChanges(tasks, store, start, new Changes(), afterRevision)
                                : KeyMirror.ofChanges(tasks, store, start, new Changes(), afterRevision));
            }
        }

        void add(Waiter waiter) {
            uses++;
            if (ended || lastChange > waiter.index()) {
                waiter.changed().run();
            } else {
                waiters.add(waiter);
            }
        }

        void leave(Waiter waiter) {
            allWaiters--;
            waiters.remove(waiter);
            if (!waiters.isEmpty()) {
                return;
            }
            if (ended || watches.get(watched) != this || watches.size() > allWaiters + MAX_IDLE) {
                close();
                return;
            }
            long usesBefore = uses;
            vertx.setTimer(IDLE_MS, id -> {
                if (waiters.isEmpty() && uses == usesBefore) {
                    close();
                }
            });
        }

        private void close() {
            end();
            watches.remove(watched, this);
            Shared shared = clients.get(watched.backend());
            if (shared != null && shared.watches.remove(this) && shared.watches.isEmpty()) {
                clients.remove(watched.backend());
            }
        }

        /** Cancels the watch and ends all waits as if there had been a change. */
        private void end() {
            if (!ended) {
                ended = true;
                mirrors.forEach(KeyMirror::close);
                List.copyOf(waiters).forEach(waiter -> waiter.changed().run());
            }
        }

        /** Ends the watch if it may have missed a change. The queries then read the keys and get them, or the error. */
        private final class Changes implements KeyMirror.Listener {
            private boolean begun;

            @Override
            public void changed(long revision, List<KeyValue.Change> changes) {
                if (changes.isEmpty()) {
                    return;
                }
                lastChange = Math.max(lastChange, revision);
                for (Waiter waiter : List.copyOf(waiters)) {
                    if (lastChange > waiter.index()) {
                        waiter.changed().run();
                    }
                }
            }

            @Override
            public void watching(boolean identified) {
                if (begun && !identified) {
                    end();
                }
                begun = true;
            }

            @Override
            public void lost(String reason) {
                end();
            }

            @Override
            public void failed(Throwable cause) {
                if (cause.getCause() instanceof EtcdException error
                        && error.code() != EtcdError.NO_LEADER.code()
                        && error.code() != EtcdError.TOO_MANY_REQUESTS.code()) {
                    end();
                }
            }
        }
    }
}
