package dev.rollcall.registry.core.table.records;

import dev.rollcall.registry.model.BudgetShares;
import dev.rollcall.registry.model.Footprint;
import dev.rollcall.registry.model.ServiceInstance;
import java.util.Comparator;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Counts the memory of the stored instances in a table, and decides which are left out. In a full table, the largest service
 * gives way (see {@link BudgetShares}), and then large instances give way to ordinary ones. Otherwise instances stay in the order of
 * their arrival. Confined to one thread.
 */
final class TableSpace {
    /** An instance with three tags, three metadata pairs and a check takes a fifth of this. */
    static final int LARGE_BYTES = 8 << 10;

    /** Any ordinary instance fits into this much, with all its shared texts. */
    private static final int AMPLE_BYTES = 16 * LARGE_BYTES;

    private final TreeSet<Large> large = new TreeSet<>(Comparator.comparingLong(Large::bytes)
            .thenComparing(entry -> entry.instance().service())
            .thenComparing(entry -> entry.instance().id()));
    private final SharedTexts texts = new SharedTexts();
    private final BudgetShares shares = new BudgetShares();
    /** Without the shared texts. */
    private long ownBytes;

    private long largeBytes;
    private int ordinaryInstances;
    private Omissions omissions = Omissions.NONE;
    private int maxNamed = Omissions.MAX_SERVICES;
    private long omittedBytes;
    /** Free memory after the last omission. */
    private long insufficientBytes;

    private record Large(long bytes, ServiceInstance instance) {}

    long bytes() {
        return ownBytes + texts.bytes();
    }

    BudgetShares shares() {
        return shares;
    }

    long ordinaryBytes() {
        return bytes() - largeBytes;
    }

    int ordinaryInstances() {
        return ordinaryInstances;
    }

    /** Returns an equal instance that shares its texts with those in the table. Large ones share none. */
    ServiceInstance share(ServiceInstance instance) {
        return isLarge(instance.heapBytes()) ? instance : texts.share(instance);
    }

    /** Returns the memory that an instance would add. */
    long sizeOf(ServiceInstance instance) {
        return sizeOf(instance, instance.heapBytes());
    }

    private long sizeOf(ServiceInstance instance, long heapBytes) {
        return isLarge(heapBytes) ? heapBytes : Footprint.ofSharing(instance) + texts.missingBytes(instance);
    }

    private static boolean isLarge(long heapBytes) {
        return heapBytes > LARGE_BYTES;
    }

    Omissions omissions() {
        return omissions;
    }

    /**
     * Adds a result of {@link #share}, or leaves it out and returns false.
     *
     * @param limit of all instances
     * @param lastOf returns the instance with the highest id among those of a service that were added
     * @param displaced receives the instances that are left out instead
     */
    boolean add(
            ServiceInstance instance,
            long limit,
            Function<String, ServiceInstance> lastOf,
            Consumer<ServiceInstance> displaced) {
        // Measuring reads all texts, and a large instance can displace thousands of others.
        long heapBytes = instance.heapBytes();
        long size = limit - bytes() > AMPLE_BYTES ? heapBytes : sizeOf(instance, heapBytes);
        while (bytes() + size > limit) {
            ServiceInstance other = givingWayTo(instance, heapBytes, lastOf);
            if (other == null) {
                omit(instance, limit - bytes());
                return false;
            }
            remove(other);
            size = sizeOf(instance, heapBytes);
            omit(other, limit - bytes() - size);
            displaced.accept(other);
        }
        shares.add(instance.service(), heapBytes);
        if (!isLarge(heapBytes)) {
            ownBytes += Footprint.ofSharing(instance);
            ordinaryInstances++;
            texts.add(instance);
        } else {
            ownBytes += size;
            largeBytes += size;
            large.add(new Large(size, instance));
        }
        return true;
    }

    private @Nullable ServiceInstance givingWayTo(
            ServiceInstance instance, long heapBytes, Function<String, ServiceInstance> lastOf) {
        String service = shares.givingWayTo(instance.service(), heapBytes);
        if (service != null) {
            return lastOf.apply(service);
        }
        if (isLarge(heapBytes) || large.isEmpty()) {
            return null;
        }
        ServiceInstance other = large.last().instance();
        return shares.largest() == null || isLargest(other.service()) ? other : null;
    }

    /** Whether a service is the one that gives way, or of that family. */
    boolean isLargest(String service) {
        BudgetShares.Largest largest = shares.largest();
        return largest != null && largest.includes(service);
    }

    void remove(ServiceInstance instance) {
        long size = instance.heapBytes();
        shares.add(instance.service(), -size);
        if (!isLarge(size)) {
            ownBytes -= Footprint.ofSharing(instance);
            ordinaryInstances--;
            texts.remove(instance);
        } else {
            ownBytes -= size;
            largeBytes -= size;
            large.remove(new Large(size, instance));
        }
    }

    /** @param freeBytes free memory with which a new list would leave it out again */
    void omit(ServiceInstance instance, long freeBytes) {
        omissions = omissions.with(instance.service(), 1, maxNamed);
        omittedBytes += sizeOf(instance);
        insufficientBytes = freeBytes;
    }

    /** Forgets all omissions, and names the service of each further one, because each is listed alone from now on. */
    void listByService() {
        omissions = Omissions.NONE;
        omittedBytes = 0;
        maxNamed = Integer.MAX_VALUE;
    }

    /** Replaces the omissions of a service with those of its list. */
    void listed(String service, TableSpace list, long limit) {
        if (omissions.concern(service)) {
            omittedBytes -= omittedBytes / omissions.services().size();
            omissions = omissions.without(service);
        }
        if (!list.omissions.isEmpty()) {
            omissions = omissions.with(service, list.omissions.count(), maxNamed);
            omittedBytes += list.omittedBytes;
            insufficientBytes = Math.max(0, limit - bytes() - list.bytes());
        }
    }

    /** An existing record that the table does not hold was replaced or deleted. */
    void missingRecordEnded(String service) {
        if (omissions.concern(service)) {
            omittedBytes -= omittedBytes / Math.max(1, omissions.count());
            omissions = omissions.with(service, -1, maxNamed);
        }
    }

    /** Whether a new list would be complete, or hold much more. */
    boolean isListUseful(long limit) {
        long free = limit - bytes();
        return !omissions.isEmpty()
                && (omissions.count() <= 0 || (free > insufficientBytes && free >= Math.min(omittedBytes, limit / 8)));
    }
}
