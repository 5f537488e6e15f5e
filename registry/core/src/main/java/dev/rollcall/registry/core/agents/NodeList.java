package dev.rollcall.registry.core.agents;

import dev.rollcall.registry.core.agents.Nodes.Agent;
import dev.rollcall.registry.core.agents.Nodes.Host;
import dev.rollcall.registry.core.agents.Nodes.Server;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.core.store.mirror.KeyMirror;
import dev.rollcall.registry.core.table.TableSubscription;
import dev.rollcall.registry.model.NodeState;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The hosts of the cluster: agents, members without a record, and external nodes. It follows their keys only while it is used, so
 * that other agents have no cost. Thread-safe.
 */
public final class NodeList {
    /** Longer than any blocking query. */
    private static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(12);

    private static final long WAIT_MS = 2_000;

    private final EventLoop loop;
    private final KeyValue store;
    private final ServerList members;
    private final Supplier<Host> self;
    private final BooleanSupplier outdated;
    private final long maxBytes;
    private final Set<Runnable> listeners = ConcurrentHashMap.newKeySet();
    private @Nullable Following following;
    private long changes;
    private volatile @Nullable Nodes current;
    private volatile long usedNanos;

    /**
     * @param self returns this agent, whose record can be seconds behind; on any thread
     * @param outdated whether the store has no quorum
     * @param maxBytes limit of the memory
     */
    public NodeList(
            EventLoop loop,
            KeyValue store,
            ServerList members,
            Supplier<Host> self,
            BooleanSupplier outdated,
            long maxBytes) {
        this.loop = loop;
        this.store = store;
        this.members = members;
        this.self = self;
        this.outdated = outdated;
        this.maxBytes = maxBytes;
    }

    /** Returns the members alone, without following any key. Never fails. */
    public Future<List<Server>> servers() {
        Future<List<Server>> known = members.get();
        return known.isComplete() ? known : loop.call(() -> known);
    }

    /** Returns the hosts, as the same object while nothing changes. If the keys cannot be read, it lacks theirs. Never fails. */
    public Future<Nodes> read() {
        usedNanos = loop.nanoTime();
        Nodes known = current;
        return known != null ? Future.succeededFuture(known) : loop.call(this::load);
    }

    private Future<Nodes> load() {
        Following running = following == null ? new Following() : following;
        following = running;
        return running.loaded.map(loaded -> {
            Nodes built = current == null ? running.build() : current;
            current = built;
            return built;
        });
    }

    /** The listener runs on any thread, after each change of the result of {@link #read}. */
    public TableSubscription subscribe(Runnable listener) {
        listeners.add(listener);
        return () -> listeners.remove(listener);
    }

    /** Tells that this agent has another state or address. */
    public void selfChanged() {
        current = null;
        loop.run(this::changed);
    }

    /** Completes when {@link #read} shows a write of an external node, or after two seconds. */
    public Future<Void> awaitExternal(long revision) {
        return loop.call(() -> following == null ? Future.succeededFuture() : following.external.await(revision));
    }

    /** Returns the keys of the records with the name of a host, if their agent has vanished or is not that host. */
    public Future<List<String>> obsoleteKeys(Host host) {
        usedNanos = loop.nanoTime();
        return loop.call(
                () -> load().map(nodes -> following == null ? List.of() : following.agents.hosts.obsoleteKeys(host)));
    }

    private void changed() {
        changes++;
        current = null;
        listeners.forEach(Runnable::run);
    }

    /** The mirrors and the member list, from the first use until none is left. */
    private final class Following {
        final Range agents = new Range(AgentRecord.PREFIX);
        final Range external = new Range(ExternalNode.PREFIX);
        final Future<?> loaded;
        List<Server> servers = List.of();

        Following() {
            Future<?> listed = outdated.getAsBoolean()
                    ? Future.succeededFuture()
                    : Future.all(agents.tried.future(), external.tried.future());
            loaded = Future.join(loop.withTimeout(WAIT_MS, listed), update(members.get()))
                    .otherwiseEmpty();
            loop.after(ServerList.REFRESH_MS, this::tick);
        }

        private Future<?> update(Future<List<Server>> read) {
            return loop.withTimeout(2 * WAIT_MS, read).onSuccess(list -> {
                if (!list.equals(servers)) {
                    servers = list;
                    changed();
                }
            });
        }

        private void tick() {
            if (loop.nanoTime() - usedNanos > IDLE_NANOS) {
                agents.mirror.close();
                external.mirror.close();
                following = null;
                changed();
            } else {
                Stream.of(agents, external)
                        .filter(range -> range.hosts.hasSpaceAgain())
                        .forEach(range -> range.mirror.relist());
                update(members.refresh()).onComplete(done -> loop.after(ServerList.REFRESH_MS, this::tick));
            }
        }

        Nodes build() {
            NavigableMap<String, Host> byName = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
            Map<String, Host> withoutAgent = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
            external.hosts.addTo(withoutAgent, loop.currentTimeMillis(), name -> false);
            for (Server server : servers) {
                Agent agent = server.responds() ? Agent.ALIVE : Agent.VANISHED;
                Host member = new Host(server.name(), server.address(), agent, NodeState.NONE, 0);
                byName.put(server.name(), agents.hosts.describe(member, loop.currentTimeMillis()));
            }
            agents.hosts.addTo(byName, loop.currentTimeMillis(), withoutAgent::containsKey);
            Host own = self.get();
            long revision = byName.getOrDefault(own.name(), own).revision();
            byName.put(own.name(), new Host(own.name(), own.address(), own.agent(), own.state(), revision));
            withoutAgent.forEach(byName::putIfAbsent);
            long changedAt = Math.max(agents.changedAt, external.changedAt);
            boolean incomplete = agents.hosts.isFull() || external.hosts.isFull();
            return new Nodes(Collections.unmodifiableSortedMap(byName), servers, changedAt, changes, incomplete);
        }
    }

    private record Waiter(long revision, Promise<Void> shown) {}

    /** The hosts below one prefix. */
    private final class Range implements KeyMirror.Listener {
        /** Completes after the first list, or its failure. */
        final Promise<Void> tried = Promise.promise();

        final List<Waiter> waiters = new ArrayList<>();
        final KeyMirror mirror;
        StoredHosts hosts = new StoredHosts(maxBytes / 2);
        long revision;
        long changedAt;

        Range(String prefix) {
            mirror = KeyMirror.ofRange(loop, store, prefix, this, Listed::new);
            mirror.start();
        }

        @Override
        public void changed(long at, List<Change> batch) {
            reached(at, hosts.apply(batch));
        }

        @Override
        public void failed(Throwable cause) {
            tried.tryComplete();
        }

        private void reached(long at, boolean differs) {
            revision = at;
            if (differs) {
                changedAt = at;
                NodeList.this.changed();
            }
            List.copyOf(waiters).stream()
                    .filter(waiter -> waiter.revision() <= at)
                    .forEach(waiter -> waiter.shown().tryComplete());
        }

        Future<Void> await(long written) {
            if (written <= revision) {
                return Future.succeededFuture();
            }
            Waiter waiter = new Waiter(written, Promise.promise());
            waiters.add(waiter);
            return loop.withTimeout(WAIT_MS, waiter.shown().future())
                    .otherwiseEmpty()
                    .onComplete(done -> waiters.remove(waiter));
        }

        private final class Listed implements KeyMirror.Load {
            private final StoredHosts listed = new StoredHosts(maxBytes / 2);

            @Override
            public void add(List<Change> page) {
                listed.apply(page);
            }

            @Override
            public void complete(long at) {
                hosts = listed;
                reached(at, true);
                tried.tryComplete();
            }
        }
    }
}
