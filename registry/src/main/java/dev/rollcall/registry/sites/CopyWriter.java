package dev.rollcall.registry.sites;

import dev.rollcall.net.GrpcStatus;
import dev.rollcall.net.store.KeyMirror;
import dev.rollcall.net.text.Sha256;
import dev.rollcall.registry.imports.ReconcileQueue;
import dev.rollcall.registry.loop.EventLoopExecutor;
import dev.rollcall.registry.mirror.StoreSource;
import dev.rollcall.registry.model.Instance;
import dev.rollcall.registry.model.InstanceOrigin;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.SiteCopy;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.port.KeyValue;
import dev.rollcall.registry.port.KeyValue.Change;
import dev.rollcall.registry.port.KeyValue.Compare;
import dev.rollcall.registry.port.KeyValue.Delete;
import dev.rollcall.registry.port.KeyValue.Op;
import dev.rollcall.registry.port.KeyValue.Pair;
import dev.rollcall.registry.port.KeyValue.Put;
import dev.rollcall.registry.port.KeyValueException;
import dev.rollcall.registry.table.EndpointTable;
import dev.rollcall.registry.table.ServiceView;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the stored copies of a site equal to its table. It writes only differences, and only when it has complete lists of both.
 * Confined to its loop.
 */
final class CopyWriter {
    /** etcd allows 128 operations. */
    private static final int BATCH = 100;

    private static final int BATCH_CHARACTERS = 128 << 10;
    private static final int COPY_BYTES = 130;
    private static final long PAUSE_MS = 5_000;
    private static final long HOUR_MS = 3_600_000;
    private final KeyValueException tooFast = new KeyValueException(
            GrpcStatus.RESOURCE_EXHAUSTED,
            "the site changes faster than this store may grow: find the instances that flap there, or copy fewer services");

    private final SiteImporters shared;
    private final EventLoopExecutor loop;
    private final String prefix;
    private final List<Compare> fence;
    private final Runnable onCaughtUp;
    private final ReconcileQueue queue;
    private final KeyMirror<Change> mirror;
    /** Since when each service may differ, oldest first. */
    private final Map<String, Long> pendingSinceMs = new LinkedHashMap<>();
    /** The services that the first pass has not reached. */
    private final Set<String> unvisited = new HashSet<>();

    private final Map<String, Integer> unreachable = new HashMap<>();
    /** The services that have lately written, while half of the allowance is used. The rest is left to quiet ones. */
    private final Set<String> paused = new HashSet<>();

    private @Nullable Copies stored;
    private @Nullable EndpointTable source;
    private Predicate<Instance> isReachable = instance -> true;
    private Mode mode = Mode.WAITING;
    private String problem = "";
    /** When the limit of the rate will have covered all writes so far. */
    private double coveredAtMs = Double.NEGATIVE_INFINITY;

    private enum Mode {
        WAITING,
        /** Copies that the source lacks were lost before its table could notice. */
        TAKING_OVER,
        FOLLOWING,
        REMOVING
    }

    /** @param of an instance of the source that is known to have this digest, so that it need not be encoded again */
    private record Copy(long digest, @Nullable Instance of) {}

    CopyWriter(SiteImporters shared, String site, List<Compare> fence, Runnable onCaughtUp) {
        this.shared = shared;
        this.loop = shared.loop;
        this.prefix = SiteCopy.prefix(site);
        this.fence = fence;
        this.onCaughtUp = onCaughtUp;
        this.queue = new ReconcileQueue(loop, this::reconcile, this::ended);
        StoreSource keys = StoreSource.ofPrefix(shared.store.untimed(), prefix);
        KeyMirror.Listener<Change> listener =
                (revision, changes) -> changed(Objects.requireNonNull(stored).apply(changes));
        this.mirror = KeyMirror.ofRange(loop, keys, listener, Copies::new);
        mirror.start();
    }

    /** Starts to copy a table that has its first list, unless that has been done. */
    void follow(EndpointTable table, Predicate<Instance> reachable) {
        if (source == null) {
            source = table;
            isReachable = reachable;
            mode = Mode.TAKING_OVER;
            reconcileAll();
        }
    }

    /** Deletes all copies, until {@link #follow} is called again. */
    void removeAll() {
        if (mode != Mode.REMOVING) {
            source = null;
            mode = Mode.REMOVING;
            reconcileAll();
        }
    }

    void changed(Set<String> services) {
        for (String service : mode == Mode.WAITING || stored == null ? Set.<String>of() : services) {
            pendingSinceMs.putIfAbsent(service, loop.monotonicMs());
            queue.add(service);
        }
    }

    /** Whether each service has been copied once. */
    boolean hasCaughtUp() {
        return mode == Mode.FOLLOWING;
    }

    /** Returns the age of the oldest change that is not stored. */
    long backlogMs() {
        return pendingSinceMs.isEmpty()
                ? 0
                : loop.monotonicMs() - pendingSinceMs.values().iterator().next();
    }

    String problem() {
        return problem;
    }

    int instances() {
        return stored == null ? 0 : stored.instances;
    }

    /** Returns the number of instances that are left out for their address. */
    int unreachable() {
        return unreachable.values().stream().mapToInt(Integer::intValue).sum();
    }

    long heapBytes() {
        return (long) COPY_BYTES * instances();
    }

    void close() {
        mode = Mode.WAITING;
        mirror.close();
    }

    private void reconcileAll() {
        if (stored != null) {
            // The empty name ends the pass of a site without services.
            unvisited.add("");
            unvisited.addAll(stored.services.keySet());
            if (source != null) {
                source.snapshot().services().forEach(view -> unvisited.add(view.name()));
            }
            changed(unvisited);
        }
    }

    private void ended(String service, String failure) {
        if (!failure.isEmpty()) {
            problem = "cannot store the copies: " + failure;
            return;
        }
        pendingSinceMs.remove(service);
        problem = pendingSinceMs.isEmpty() ? "" : problem;
        if (unvisited.remove(service) && unvisited.isEmpty() && mode == Mode.TAKING_OVER) {
            mode = Mode.FOLLOWING;
            onCaughtUp.run();
        }
    }

    private Future<Void> reconcile(String service) {
        EndpointTable table = source;
        boolean first = mode == Mode.TAKING_OVER && unvisited.contains(service);
        return table != null && first ? findLosses(table, service).compose(found -> write(service)) : write(service);
    }

    private Map<String, Copy> copiesOf(String service) {
        return Objects.requireNonNull(stored).services.getOrDefault(service, Map.of());
    }

    /** Gives the table the copies whose source has vanished, so that a mass loss stays protected under a new importer. */
    private Future<?> findLosses(EndpointTable table, String service) {
        Set<String> missing = new HashSet<>(copiesOf(service).keySet());
        table.snapshot().service(service).instances().stream()
                .filter(one -> one.status() != Status.STARTING)
                .forEach(one -> missing.remove(one.id()));
        if (missing.isEmpty() || table.snapshot().isIncomplete(service)) {
            return Future.succeededFuture();
        }
        Map<Instance, Long> lost = new LinkedHashMap<>();
        var range = new KeyValue.Range(prefix + service + "/", prefix + service + "0", BATCH, false, 0, false);
        Consumer<Pair> collect = pair -> {
            Instance copy = InstanceRecord.decodeOrNull(
                    InstanceRecord.INSTANCES + pair.key().substring(prefix.length()), pair.value());
            if (copy != null
                    && missing.contains(copy.id())
                    && copy.isEndpoint()
                    && copy.details().origin() == InstanceOrigin.AGENT) {
                lost.put(copy, 0L);
            }
        };
        return shared.store.read(range, collect).onSuccess(read -> table.addLosses(service, lost));
    }

    /** Endpoints come first, so that no list is empty in between. If the store takes no more, dead instances still leave. */
    private Future<Void> write(String service) {
        if (mode == Mode.WAITING) {
            return Future.succeededFuture();
        }
        ServiceView view = source == null
                ? ServiceView.of(service, 0, List.of())
                : source.snapshot().service(service);
        Map<String, Copy> copies = copiesOf(service);
        List<Instance> wanted = view.instances().stream()
                .filter(isReachable)
                .sorted(Comparator.comparing(one -> !one.isEndpoint()))
                .toList();
        unreachable.put(service, view.instances().size() - wanted.size());
        unreachable.remove(service, 0);
        String keys = prefix + service + "/";
        Set<String> gone = new TreeSet<>(copies.keySet());
        List<Op> writes = new ArrayList<>();
        List<Op> dead = new ArrayList<>();
        if (view.exists() && !view.rules().split().isEmpty()) {
            ServiceRules split = ServiceRules.NONE.withSplit(view.rules().split(), "");
            String rules = split.encode().encode();
            gone.remove(ServiceRules.ID);
            if (!new Copy(digest(rules), null).equals(copies.get(ServiceRules.ID))) {
                writes.add(new Put(keys + ServiceRules.ID, rules, 0));
            }
        }
        for (Instance instance : wanted) {
            boolean exists = gone.remove(instance.id());
            if (!isStored(instance, copies)) {
                writes.add(new Put(keys + instance.id(), SiteCopy.encode(instance), 0));
                if (exists && !instance.isEndpoint()) {
                    dead.add(new Delete(keys + instance.id()));
                }
            }
        }
        gone.forEach(id -> writes.add(new Delete(keys + id)));
        gone.forEach(id -> dead.add(new Delete(keys + id)));
        boolean sparing = !writes.isEmpty() && isAheadBy(HOUR_MS / 4);
        boolean waits = sparing && !paused.add(service);
        if (sparing && !waits) {
            loop.after(PAUSE_MS, () -> paused.remove(service));
        }
        return (waits ? Future.<Void>failedFuture(tooFast) : send(writes)).recover(cause -> {
            boolean full = !waits && cause instanceof KeyValueException refused && refused.isFull();
            return send(full ? dead : List.of()).compose(deleted -> Future.failedFuture(cause));
        });
    }

    private static boolean isStored(Instance instance, Map<String, Copy> copies) {
        Copy copy = copies.get(instance.id());
        if (copy == null || !(instance.equals(copy.of()) || copy.digest() == digest(SiteCopy.encode(instance)))) {
            return false;
        }
        copies.put(instance.id(), new Copy(copy.digest(), instance));
        return true;
    }

    private static long digest(String value) {
        return ByteBuffer.wrap(Sha256.create().digest(value.getBytes(StandardCharsets.UTF_8)))
                .getLong();
    }

    private boolean isAheadBy(long ms) {
        return coveredAtMs > (double) (loop.monotonicMs() + ms);
    }

    private Future<Void> send(List<Op> writes) {
        return Future.future(done -> sendFrom(0, writes, done));
    }

    private void sendFrom(int first, List<Op> writes, Promise<Void> done) {
        List<Op> batch = new ArrayList<>();
        long size = 0;
        for (int at = first; at < writes.size() && batch.size() < BATCH && size < BATCH_CHARACTERS; at++) {
            batch.add(writes.get(at));
            size += writes.get(at) instanceof Put put
                    ? put.key().length() + put.value().length()
                    : 0;
        }
        double costMs = (double) size * HOUR_MS / (double) shared.bytesPerHour();
        if (batch.isEmpty()) {
            done.complete();
        } else if (size > 0 && isAheadBy(HOUR_MS / 2)) {
            // A site may use the writes of half an hour in advance.
            done.fail(tooFast);
        } else {
            shared.store.txn(fence, batch).onFailure(done::fail).onSuccess(result -> {
                if (result.succeeded()) {
                    coveredAtMs = Math.max(coveredAtMs, (double) loop.monotonicMs()) + costMs;
                    sendFrom(first + batch.size(), writes, done);
                } else {
                    done.fail(new ReconcileQueue.Outdated());
                }
            });
        }
    }

    /** The stored copies by service and id. */
    private final class Copies implements KeyMirror.Load<Change> {
        final Map<String, Map<String, Copy>> services = new HashMap<>();
        int instances;

        /** Returns the affected services. */
        Set<String> apply(List<Change> changes) {
            Set<String> affected = new HashSet<>();
            for (Change change : changes) {
                Pair pair = change.pair();
                String[] name = pair.key().substring(prefix.length()).split("/", 2);
                if (name.length == 2) {
                    Map<String, Copy> copies = services.computeIfAbsent(name[0], service -> new TreeMap<>());
                    int before = copies.size();
                    Copy copy = change.deleted() ? null : new Copy(digest(pair.value()), null);
                    copies.compute(name[1], (id, old) -> copy);
                    instances += name[1].equals(ServiceRules.ID) ? 0 : copies.size() - before;
                    services.remove(name[0], Map.of());
                    affected.add(name[0]);
                }
            }
            return affected;
        }

        @Override
        public void add(List<Change> page) {
            apply(page);
        }

        @Override
        public void complete(long revision) {
            stored = this;
            reconcileAll();
        }
    }
}
