package dev.rollcall.registry.core.imports.sites;

import dev.rollcall.registry.core.imports.ReconcileQueue;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.core.store.KeyValue.Compare;
import dev.rollcall.registry.core.store.KeyValue.Delete;
import dev.rollcall.registry.core.store.KeyValue.Op;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.store.KeyValue.Put;
import dev.rollcall.registry.core.store.KeyValueException;
import dev.rollcall.registry.core.store.mirror.KeyMirror;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.core.table.StandaloneTable;
import dev.rollcall.registry.model.InstanceOrigin;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.SiteCopy;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.files.Sha256;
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
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the stored copies of a site equal to its table. It writes only differences, and only when it has complete lists of both.
 * Confined to its loop.
 *
 * <pre>
 * any open state                  -- follow         --> TakingOver
 * TakingOver                      -- finishTakeover --> Following
 * Waiting, TakingOver, Following  -- removeAll      --> Removing
 * any state                       -- close          --> Closed
 * </pre>
 */
final class CopyWriter {
    /** etcd allows 128 operations. */
    private static final int BATCH = 100;

    private static final int BATCH_CHARACTERS = 128 << 10;
    private static final int COPY_BYTES = 130;
    private final KeyValueException tooFast = new KeyValueException(
            GrpcStatus.RESOURCE_EXHAUSTED,
            "the site changes faster than this store may grow: find the instances that flap there, or copy fewer services");

    private final SiteImporters shared;
    private final EventLoop loop;
    private final String prefix;
    private final List<Compare> fence;
    private final Runnable onCaughtUp;
    private final ReconcileQueue queue;
    private final KeyMirror mirror;
    private final WriteAllowance allowance;
    /** Since when each service may differ, oldest first. */
    private final Map<String, Long> pendingSinceMs = new LinkedHashMap<>();

    private final Map<String, Integer> unreachable = new HashMap<>();

    private State state = new Waiting();
    /** Null until the mirror has its first list. No service is queued before that, in any state. */
    private @Nullable Copies stored;
    /** The last failure of a write, until no service is pending. */
    private Optional<LinkProblem> problem = Optional.empty();

    private sealed interface State {}

    /** The site has not been listed, so the copies of the previous importer stay. */
    private record Waiting() implements State {}

    /**
     * The first pass over all services. Copies that the source lacks were lost before its table could notice.
     *
     * @param unvisited the services that the pass has not stored; filled when the stored copies are listed
     */
    private record TakingOver(Source source, Set<String> unvisited) implements State {}

    /** Each service has been copied once. */
    private record Following(Source source) implements State {}

    /** The link has expired, so all copies are deleted. */
    private record Removing() implements State {}

    private record Closed() implements State {}

    /**
     * @param table has its first list
     * @param isReachable whether this site can use the address of an instance
     * @param isVerified whether the table holds the site of the link, and not another cluster at its addresses
     */
    record Source(StandaloneTable table, Predicate<ServiceInstance> isReachable, BooleanSupplier isVerified) {}

    /**
     * @param writes make the copies of a service equal to the source
     * @param dead only remove the copies that must get no traffic, which a full store still accepts
     */
    private record Difference(List<Op> writes, List<Op> dead) {}

    /** @param of an instance of the source that is known to have this digest, so that it need not be encoded again */
    private record Copy(long digest, @Nullable ServiceInstance of) {}

    CopyWriter(SiteImporters shared, String site, List<Compare> fence, Runnable onCaughtUp) {
        this.shared = shared;
        this.loop = shared.loop;
        this.prefix = SiteCopy.prefix(site);
        this.fence = fence;
        this.onCaughtUp = onCaughtUp;
        this.allowance = new WriteAllowance(loop, shared::bytesPerHour, service -> changed(Set.of(service)));
        this.queue = new ReconcileQueue(loop, this::reconcile, this::ended);
        KeyMirror.Listener listener =
                (revision, changes) -> changed(Objects.requireNonNull(stored).apply(changes));
        this.mirror = KeyMirror.ofRange(loop, shared.store.untimed(), prefix, listener, Copies::new);
        mirror.start();
    }

    /** Starts to copy a source, unless that has been done. */
    void follow(Source source) {
        if (!(state instanceof Closed)
                && source().filter(known -> known.table().equals(source.table()))
                        .isEmpty()) {
            state = new TakingOver(source, new HashSet<>());
            reconcileAll();
        }
    }

    private void finishTakeover() {
        if (state instanceof TakingOver pass && pass.unvisited().isEmpty()) {
            state = new Following(pass.source());
            onCaughtUp.run();
        }
    }

    /** Deletes all copies, until {@link #follow} is called again. */
    void removeAll() {
        if (!(state instanceof Removing || state instanceof Closed)) {
            state = new Removing();
            reconcileAll();
        }
    }

    void close() {
        state = new Closed();
        mirror.close();
    }

    void changed(Set<String> services) {
        if (isWriting()) {
            for (String service : services) {
                pendingSinceMs.putIfAbsent(service, loop.monotonicMs());
                queue.add(service);
            }
        }
    }

    private boolean isWriting() {
        return stored != null && !(state instanceof Waiting || state instanceof Closed);
    }

    private Optional<Source> source() {
        if (state instanceof TakingOver pass) {
            return Optional.of(pass.source());
        }
        return state instanceof Following following ? Optional.of(following.source()) : Optional.empty();
    }

    /** Whether each service has been copied once. */
    boolean hasCaughtUp() {
        return state instanceof Following;
    }

    /** Returns the age of the oldest change that is not stored. */
    long backlogMs() {
        return pendingSinceMs.isEmpty()
                ? 0
                : loop.monotonicMs() - pendingSinceMs.values().iterator().next();
    }

    Optional<LinkProblem> problem() {
        return problem;
    }

    int instances() {
        return stored == null ? 0 : stored.instances;
    }

    /** Returns the number of instances that are left out for their address. */
    int unreachable() {
        return unreachable.values().stream().mapToInt(Integer::intValue).sum();
    }

    List<String> slowed() {
        return allowance.slowed();
    }

    long heapBytes() {
        return (long) COPY_BYTES * instances();
    }

    private void reconcileAll() {
        if (stored == null) {
            return;
        }
        Set<String> services = new HashSet<>(stored.services.keySet());
        source().ifPresent(source ->
                source.table().all().snapshot().services().forEach(view -> services.add(view.name())));
        if (state instanceof TakingOver pass) {
            pass.unvisited().addAll(services);
            // A site without services has no write that would end the pass.
            loop.run(this::finishTakeover);
        }
        changed(services);
    }

    private void ended(String service, String failure) {
        if (!failure.isEmpty()) {
            problem = Optional.of(new LinkProblem(LinkProblem.Kind.UNWRITABLE, failure));
            return;
        }
        pendingSinceMs.remove(service);
        if (pendingSinceMs.isEmpty()) {
            problem = Optional.empty();
        }
        if (state instanceof TakingOver pass && pass.unvisited().remove(service)) {
            finishTakeover();
        }
    }

    private Future<Void> reconcile(String service) {
        return state instanceof TakingOver pass && pass.unvisited().contains(service)
                ? recoverLosses(pass.source().table(), service).compose(recovered -> write(service))
                : write(service);
    }

    private Map<String, Copy> copiesOf(String service) {
        return Objects.requireNonNull(stored).services.getOrDefault(service, Map.of());
    }

    /** Gives the table the copies whose source has vanished, so that a mass loss stays protected under a new importer. */
    private Future<?> recoverLosses(StandaloneTable table, String service) {
        Set<String> missing = new HashSet<>(copiesOf(service).keySet());
        table.all().snapshot().service(service).instances().stream()
                .filter(one -> one.status() != Status.STARTING)
                .forEach(one -> missing.remove(one.id()));
        if (missing.isEmpty() || table.all().snapshot().isIncomplete(service)) {
            return Future.succeededFuture();
        }
        Map<ServiceInstance, Long> lost = new LinkedHashMap<>();
        var range = new KeyValue.Range(prefix + service + "/", prefix + service + "0", BATCH, false, 0, false);
        Consumer<Pair> collect = pair -> {
            ServiceInstance copy = InstanceRecord.decodeOrNull(
                    InstanceRecord.INSTANCES + pair.key().substring(prefix.length()), pair.value());
            if (copy != null
                    && missing.contains(copy.id())
                    && copy.isEndpoint()
                    && copy.details().origin() == InstanceOrigin.AGENT) {
                lost.put(copy, 0L);
            }
        };
        return shared.store
                .read(range, collect)
                .onSuccess(read -> table.suspects().addLosses(service, lost));
    }

    private Future<Void> write(String service) {
        if (!isWriting()) {
            return Future.succeededFuture();
        }
        if (source().filter(source -> !source.isVerified().getAsBoolean()).isPresent()) {
            return Future.failedFuture(new ReconcileQueue.Outdated());
        }
        ServiceView view = source().map(
                        source -> source.table().all().snapshot().service(service))
                .orElseGet(() -> ServiceView.of(service, 0, List.of()));
        // Endpoints come first, so that no list is empty in between.
        List<ServiceInstance> wanted = source().stream()
                .flatMap(source -> view.instances().stream().filter(source.isReachable()))
                .sorted(Comparator.comparing(one -> !one.isEndpoint()))
                .toList();
        unreachable.put(service, view.instances().size() - wanted.size());
        unreachable.remove(service, 0);
        markStored(wanted, copiesOf(service));
        Difference difference = compare(service, view, wanted);
        return difference.writes().isEmpty() ? Future.succeededFuture() : store(service, difference);
    }

    /** Sets {@link Copy#of} in the copies that equal their instance. */
    private static void markStored(List<ServiceInstance> instances, Map<String, Copy> copies) {
        for (ServiceInstance instance : instances) {
            Copy copy = copies.get(instance.id());
            if (copy != null && (instance.equals(copy.of()) || copy.digest() == digest(SiteCopy.encode(instance)))) {
                copies.put(instance.id(), new Copy(copy.digest(), instance));
            }
        }
    }

    /** @param wanted instances that have passed {@link #markStored} */
    private Difference compare(String service, ServiceView view, List<ServiceInstance> wanted) {
        Map<String, Copy> copies = copiesOf(service);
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
        for (ServiceInstance instance : wanted) {
            gone.remove(instance.id());
            Copy copy = copies.get(instance.id());
            if (copy == null || !instance.equals(copy.of())) {
                writes.add(new Put(keys + instance.id(), SiteCopy.encode(instance), 0));
                if (copy != null && !instance.isEndpoint()) {
                    dead.add(new Delete(keys + instance.id()));
                }
            }
        }
        gone.forEach(id -> writes.add(new Delete(keys + id)));
        gone.forEach(id -> dead.add(new Delete(keys + id)));
        return new Difference(writes, dead);
    }

    private Future<Void> store(String service, Difference difference) {
        if (allowance.isPaused(service)) {
            // The end of the pause queues the service again. Until then it is no backlog of the link.
            return send(difference.dead());
        }
        long bytes = difference.writes().stream().mapToLong(CopyWriter::sizeOf).sum();
        return send(difference.writes())
                .onSuccess(sent -> allowance.pauseIfLow(service, bytes))
                .recover(cause -> {
                    boolean full = cause instanceof KeyValueException refused && refused.isFull();
                    return send(full ? difference.dead() : List.of()).compose(deleted -> Future.failedFuture(cause));
                });
    }

    private static long sizeOf(Op write) {
        return write instanceof Put put
                ? (long) put.key().length() + put.value().length()
                : 0;
    }

    private static long digest(String value) {
        return ByteBuffer.wrap(Sha256.create().digest(value.getBytes(StandardCharsets.UTF_8)))
                .getLong();
    }

    private Future<Void> send(List<Op> writes) {
        return Future.future(done -> sendFrom(0, writes, done));
    }

    private void sendFrom(int first, List<Op> writes, Promise<Void> done) {
        List<Op> batch = new ArrayList<>();
        long size = 0;
        for (int at = first; at < writes.size() && batch.size() < BATCH && size < BATCH_CHARACTERS; at++) {
            batch.add(writes.get(at));
            size += sizeOf(writes.get(at));
        }
        long bytes = size;
        if (batch.isEmpty()) {
            done.complete();
        } else if (bytes > 0 && allowance.isExhausted()) {
            done.fail(tooFast);
        } else {
            shared.store.txn(fence, batch).onFailure(done::fail).onSuccess(result -> {
                if (result.succeeded()) {
                    allowance.spend(bytes);
                    sendFrom(first + batch.size(), writes, done);
                } else {
                    done.fail(new ReconcileQueue.Outdated());
                }
            });
        }
    }

    /** The stored copies by service and id. */
    private final class Copies implements KeyMirror.Load {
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
