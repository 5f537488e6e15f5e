package dev.rollcall.registry.table;

import dev.rollcall.registry.model.Instance;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.port.KeyValue.Pair;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Reports changes of records to {@link MassLossProtection} and adds the suspects to the lists of stored instances.
 *
 * <p>A deleted record counts as a loss if its instance received traffic and the record had a lease. Agents write {@code
 * draining} before they deregister an instance. A record without a lease cannot expire, so its deletion was intended.
 * So is the end of a handover.
 *
 * <p>Confined to one thread, except for {@link #lookedUp}.
 */
final class LossTracker {
    /** A service counts as used for this time after a lookup. */
    static final long LOOKUP_MEMORY_MS = 60_000;

    private final MassLossProtection protection;
    private final Doubts doubts;
    private final LongSupplier clockMs;
    /** Stored instances of each service whose view has suspects or doubts. */
    private final Map<String, List<Instance>> storedOfProtected = new HashMap<>();
    /** Instances whose deletion would be no loss. */
    private final Set<Instance> neverLost =
            new TreeSet<>(Comparator.comparing(Instance::service).thenComparing(Instance::id));
    /** Services with losses for which {@link #decide} has not been called. */
    private final Set<String> undecided = new HashSet<>();
    /** When each protected service was last looked up. */
    private final Map<String, Long> lookups = new ConcurrentHashMap<>();

    /** @param clockMs monotonic clock */
    LossTracker(MassLossProtection protection, Doubts doubts, LongSupplier clockMs) {
        this.doubts = doubts;
        this.protection = protection;
        this.clockMs = clockMs;
    }

    static boolean canBeLost(Pair record) {
        return record.lease() != 0 && !InstanceRecord.isHandedOver(record.value());
    }

    void written(Instance instance, boolean canBeLost) {
        neverLost.remove(instance);
        if (!canBeLost) {
            neverLost.add(instance);
        }
        protection.registered(instance, clockMs.getAsLong());
    }

    /** @param mayKeep false if the instance must not become a suspect */
    void deleted(Instance last, boolean mayKeep) {
        boolean expires = !neverLost.remove(last);
        if (expires && mayKeep && last.isEndpoint()) {
            protection.lost(last, clockMs.getAsLong());
            undecided.add(last.service());
        }
    }

    /**
     * Decides about the services that have lost instances.
     *
     * @param stored returns the stored instances of a service
     */
    void decide(Function<String, Map<String, Instance>> stored) {
        for (String service : undecided) {
            long endpoints = stored.apply(service).values().stream()
                    .filter(Instance::isEndpoint)
                    .count();
            protection.decide(service, (int) endpoints, clockMs.getAsLong());
        }
        undecided.clear();
    }

    /** Returns the stored instances of a service, given the instances in its view. */
    List<Instance> stored(ServiceView view) {
        return storedOfProtected.getOrDefault(view.name(), view.instances());
    }

    /** Returns the stored instances and the suspects with their doubts, sorted by id. */
    List<Instance> preview(String service, SortedMap<String, Instance> stored) {
        List<Instance> suspects = protection.suspects(service);
        SortedMap<String, Instance> all = suspects.isEmpty() ? stored : new TreeMap<>(stored);
        suspects.forEach(suspect -> all.put(suspect.id(), suspect));
        return doubts.mark(service, List.copyOf(all.values()));
    }

    /** Like {@link #preview}, for the next view of the service. */
    List<Instance> withSuspects(String service, SortedMap<String, Instance> stored) {
        List<Instance> listed = preview(service, stored);
        List<Instance> instances = List.copyOf(stored.values());
        if (listed.equals(instances)) {
            storedOfProtected.remove(service);
            lookups.remove(service);
        } else {
            storedOfProtected.put(service, instances);
        }
        return listed;
    }

    /** Records that a protected service was looked up. Thread-safe. */
    void lookedUp(String service) {
        lookups.put(service, clockMs.getAsLong());
    }

    /** Whether a protected service was looked up within the last minute. */
    boolean isLookedUp(String service) {
        Long lastMs = lookups.get(service);
        return lastMs != null && clockMs.getAsLong() - lastMs < LOOKUP_MEMORY_MS;
    }
}
