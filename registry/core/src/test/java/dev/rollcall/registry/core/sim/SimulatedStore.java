package dev.rollcall.registry.core.sim;

import dev.rollcall.registry.core.fixture.InMemoryKeyValue;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The in-memory store, with leases that expire and a record of when it had which instances. */
final class SimulatedStore {
    private static final long LEASE_SCAN_MS = 500;

    final InMemoryKeyValue keys;
    /** They run after each change of the content. */
    final List<Runnable> observers = new ArrayList<>();

    /** They get the notices about missing agents. */
    final List<BiConsumer<List<String>, Boolean>> noticeListeners = new ArrayList<>();

    private final Events events;
    private final Map<Long, Long> ttlMs = new HashMap<>();
    private final Map<Long, Long> deadlinesMs = new HashMap<>();
    /** When the store last had the content with a {@link #digest}. */
    private final Map<Long, Long> contentEndedMs = new HashMap<>();

    private Map<Pair, ServiceInstance> decoded = new HashMap<>();
    private SortedMap<String, ServiceInstance> instances = new TreeMap<>();
    private Set<Long> digests = digests(List.of());
    private long observedRevision;
    private long changedMs;
    private boolean down;
    private long restoredMs;
    /** The revision of the last restored backup. */
    private long restoredRevision;

    SimulatedStore(Vertx vertx, Events events) {
        this.keys = new InMemoryKeyValue(vertx, () -> Runnable::run);
        this.events = events;
        keys.setLeaseClock(lease ->
                Math.max(1, (deadlinesMs.getOrDefault(lease, events.nowMs()) - events.nowMs()) / 1_000));
        expireLeases();
    }

    /** Identifies a set of instances. A suspect can hide the record of a starting instance, so both are left out. */
    static long digest(Stream<ServiceInstance> instances) {
        return instances
                .filter(instance -> instance.status() != Status.SUSPECT && instance.status() != Status.STARTING)
                .mapToLong(instance -> {
                    long hash = String.join(
                                    " ",
                                    instance.service(),
                                    instance.id(),
                                    instance.hostPort(),
                                    instance.status().text(),
                                    instance.agent().id(),
                                    Long.toString(instance.agent().epoch()))
                            .hashCode();
                    return hash * hash * 0x9E3779B97F4A7C15L + hash;
                })
                .sum();
    }

    /** Identifies the instances of one service among these, also if it has none. */
    static long digest(String service, Collection<ServiceInstance> instances) {
        return service.hashCode()
                + digest(
                        instances.stream().filter(instance -> instance.service().equals(service)));
    }

    private static Set<Long> digests(Collection<ServiceInstance> instances) {
        return Stream.concat(
                        Stream.of(digest(instances.stream())),
                        World.SERVICES.stream().map(service -> digest(service, instances)))
                .collect(Collectors.toSet());
    }

    static @Nullable ServiceInstance decode(String key, String value) {
        try {
            return key.startsWith(InstanceRecord.INSTANCES) ? InstanceRecord.decode(key, value) : null;
        } catch (InvalidServiceException junk) {
            return null;
        }
    }

    /** The valid records, by key. */
    SortedMap<String, ServiceInstance> instances() {
        return instances;
    }

    /** Returns the time since the store had a content; 0 if it has it, {@link Long#MAX_VALUE} if it never had. */
    long msSince(long content) {
        Long endedMs = contentEndedMs.get(content);
        return digests.contains(content) ? 0 : endedMs == null ? Long.MAX_VALUE : events.nowMs() - endedMs;
    }

    /** Whether a backup that goes beyond a revision was restored within a time. */
    boolean hasRestoredBeyond(long revision, long withinMs) {
        return revision < restoredRevision && events.nowMs() - restoredMs <= withinMs;
    }

    boolean isEndpoint(String key) {
        ServiceInstance instance = instances.get(key);
        return instance != null && instance.isEndpoint();
    }

    long msSinceChange() {
        return events.nowMs() - changedMs;
    }

    boolean isDown() {
        return down;
    }

    /** A store that comes back gives each lease its full TTL, as a new leader does. */
    void setDown(boolean isDown) {
        down = isDown;
        keys.down(isDown);
        deadlinesMs.clear();
    }

    void restore(Runnable backup) {
        keys.restore(backup);
        restoredMs = events.nowMs();
        restoredRevision = keys.revision();
        deadlinesMs.clear();
        observedRevision = -1;
        observe();
    }

    /** Tells the tables that the agent of these instances is missing, or has returned. */
    void announce(List<String> instanceKeys, boolean missing) {
        if (!down) {
            noticeListeners.forEach(listener -> listener.accept(instanceKeys, missing));
        }
    }

    void granted(long lease, long ttlSeconds) {
        ttlMs.put(lease, ttlSeconds * 1_000);
        renewed(lease);
    }

    void renewed(long lease) {
        deadlinesMs.put(lease, events.nowMs() + ttlMs.getOrDefault(lease, 0L));
    }

    /** Takes note of a change of the content. */
    void observe() {
        if (down || keys.revision() == observedRevision) {
            return;
        }
        observedRevision = keys.revision();
        Map<Pair, ServiceInstance> before = decoded;
        decoded = new HashMap<>();
        instances = new TreeMap<>();
        for (Pair pair : keys.list(InstanceRecord.INSTANCES).result().pairs()) {
            ServiceInstance instance = before.containsKey(pair) ? before.get(pair) : decode(pair.key(), pair.value());
            if (instance != null) {
                decoded.put(pair, instance);
                instances.put(pair.key(), instance);
            }
        }
        if (decoded.keySet().equals(before.keySet())) {
            return;
        }
        changedMs = events.nowMs();
        digests.forEach(digest -> contentEndedMs.put(digest, events.nowMs()));
        digests = digests(instances.values());
        observers.forEach(Runnable::run);
    }

    private void expireLeases() {
        for (long lease : down ? List.<Long>of() : keys.leases()) {
            Long deadlineMs = deadlinesMs.get(lease);
            if (deadlineMs == null) {
                renewed(lease);
            } else if (deadlineMs <= events.nowMs()) {
                keys.expire(lease);
                observe();
            }
        }
        events.after(LEASE_SCAN_MS, this::expireLeases);
    }
}
