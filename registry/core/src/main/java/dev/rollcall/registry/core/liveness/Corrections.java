package dev.rollcall.registry.core.liveness;

import dev.rollcall.registry.core.liveness.ServiceLosses.Loss;
import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.core.table.records.RecordListener;
import dev.rollcall.registry.core.table.records.SortedInstances;
import dev.rollcall.registry.core.table.records.StoredLists;
import dev.rollcall.registry.model.ServiceInstance;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns the stored lists of one table into {@link CorrectedList}s. It adds the suspects of {@link MassLossProtection}, and marks the
 * {@link UnconfirmedRecords}. Has no I/O, and is confined to one thread.
 *
 * <p>A deleted record counts as a loss if its instance received traffic and the record could expire. Agents write {@code draining}
 * before they deregister an instance.
 */
public final class Corrections implements RecordListener {
    private static final Logger LOG = LoggerFactory.getLogger(Corrections.class);

    final StoredLists stored;
    final MassLossProtection protection;
    final UnconfirmedRecords unconfirmed;
    private final LongSupplier clockMs;

    /** The stored instances that cannot expire. */
    private final Set<ServiceInstance> lasting =
            new TreeSet<>(Comparator.comparing(ServiceInstance::service).thenComparing(ServiceInstance::id));

    /** The services that have lost instances in the current update. */
    private final Set<String> undecided = new HashSet<>();

    /** Gets the events of each update, after their losses are counted. */
    Consumer<List<Change>> onEvents = events -> {};

    private boolean reappeared;

    /** @param clockMs monotonic clock */
    public Corrections(StoredLists stored, MassLossProtection protection, LongSupplier clockMs) {
        this.stored = stored;
        this.protection = protection;
        this.unconfirmed = new UnconfirmedRecords(stored);
        this.clockMs = clockMs;
    }

    public CorrectedList listOf(String service) {
        return new CorrectedList(unconfirmed.mark(service, withSuspects(service)), stored.rules(service));
    }

    /** Returns the stored instances and the suspects of a service, sorted by id. */
    List<ServiceInstance> withSuspects(String service) {
        List<ServiceInstance> suspects = protection.suspects(service);
        if (suspects.isEmpty()) {
            return stored.instances(service);
        }
        SortedInstances all = new SortedInstances(stored.instances(service));
        suspects.forEach(all::put);
        return all.toList();
    }

    public UnconfirmedRecords unconfirmed() {
        return unconfirmed;
    }

    /** Returns the services whose suspects have changed since the last call. */
    public Set<String> takeChanged() {
        return protection.takeChanged();
    }

    /** The table no longer holds a service. */
    public void forget(String service) {
        protection.forget(service);
        unconfirmed.mark(service, List.of());
    }

    @Override
    public void written(ServiceInstance instance, boolean canExpire) {
        lasting.remove(instance);
        if (!canExpire) {
            lasting.add(instance);
        }
        unconfirmed.written(instance);
        protection.registered(instance, clockMs.getAsLong());
    }

    @Override
    public void reappeared(ServiceInstance instance) {
        Loss loss = protection.find(instance.service(), instance.id());
        if (protection.isEnabled() && (loss == null || !loss.suspect)) {
            unconfirmed.presumeDead(instance, clockMs.getAsLong());
            reappeared = true;
        }
    }

    /** Returns whether a record has {@link #reappeared} since the last call. */
    public boolean takeReappeared() {
        boolean taken = reappeared;
        reappeared = false;
        return taken;
    }

    @Override
    public void replaced(ServiceInstance last) {
        unconfirmed.replaced(last);
        protection.unregistered(last);
    }

    @Override
    public void allReplaced() {
        unconfirmed.allReplaced();
        protection.allUnregistered();
    }

    @Override
    public void removed(ServiceInstance last, boolean deleted) {
        boolean canExpire = !lasting.remove(last);
        if (canExpire && deleted && last.isEndpoint() && makeRoomForLoss(last)) {
            protection.lost(unconfirmed.withLastFailure(last), clockMs.getAsLong());
            undecided.add(last.service());
        }
    }

    /** Finds memory to keep an instance that has lost its record, or returns false. Large ones get a quarter of it. */
    boolean makeRoomForLoss(ServiceInstance instance) {
        long size = instance.heapBytes();
        long limit = size > StoredLists.LARGE_BYTES ? stored.maxBytes() / 4 : stored.maxBytes();
        boolean fits =
                protection.giveWay(instance.service(), size, () -> keptBytes() + size <= Math.min(limit, roomBytes()));
        if (!fits && keptBytes() > 0) {
            LOG.warn(
                    "{}/{} is removed without protection: lost instances take {} bytes, and have no more room",
                    instance.service(),
                    instance.id(),
                    keptBytes());
        }
        return fits;
    }

    /** Lost instances get the memory that the records leave free, and an eighth of the table in any case. */
    private long roomBytes() {
        return Math.max(stored.maxBytes() / 8, stored.spareBytes());
    }

    @Override
    public void loading() {
        protection.shrinkTo(roomBytes());
    }

    @Override
    public void lossConfirmed(String service) {
        protection.confirmed(service);
    }

    @Override
    public void updated(List<Change> events) {
        protection.shrinkTo(roomBytes());
        undecided.forEach(service -> decide(service, clockMs.getAsLong()));
        undecided.clear();
        onEvents.accept(events);
    }

    /** Decides whether the instances that a service has lost become suspects. */
    void decide(String service, long lostMs) {
        long endpoints = stored.instances(service).stream()
                .filter(ServiceInstance::isEndpoint)
                // More endpoints than losses decide nothing else.
                .limit(protection.losses(service))
                .count();
        protection.decide(service, (int) endpoints, lostMs);
    }

    /** Returns the memory of the lost instances. */
    public long keptBytes() {
        return protection.bytes();
    }
}
