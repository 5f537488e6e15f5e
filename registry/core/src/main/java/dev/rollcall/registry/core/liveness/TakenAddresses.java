package dev.rollcall.registry.core.liveness;

import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.store.mirror.KeyMirror;
import dev.rollcall.registry.core.table.records.StoredLists;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.platform.loop.EventLoop;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Removes the suspects of a table of single services whose address belongs to a service that the table does not hold. While there are
 * suspects, it lists and watches all records, and keeps none. Confined to the table's loop.
 */
final class TakenAddresses implements KeyMirror.Listener, KeyMirror.Load {
    /** A store cannot send all changes to each of many agents. After so many, the next list takes their place. */
    private static final int MAX_CHANGES = 2_000;
    /** An agent that returns writes all its instances at one address within this time. */
    private static final long RETURN_MS = 1_000;
    /** Leases expire one after the other, and each new suspect needs a list. */
    private static final long LIST_PAUSE_NANOS = 2_000_000_000L;

    private final KeyValue store;
    private final StoredLists lists;
    private final Runnable onChange;
    private final EventLoop loop;
    private final MassLossProtection protection;

    private @Nullable KeyMirror mirror;
    /** The revision at which the suspects appeared that no list has covered yet; 0 if there are none. */
    private long unlistedRevision;

    private long lossRevision;
    private long remainingChanges;
    private long listedNanos;
    private long dueMs;
    private boolean listing;

    TakenAddresses(EventLoop loop, KeyValue store, Corrections corrections, Runnable onChange) {
        this.loop = loop;
        this.store = store;
        this.lists = corrections.stored;
        this.protection = corrections.protection;
        this.onChange = onChange;
    }

    /** Called after each change of the table, and each second while it has losses. */
    void follow(boolean newSuspects) {
        if (lists.holdsAll() || !protection.hasSuspects()) {
            close();
            return;
        }
        if (unlistedRevision == 0 && (newSuspects || mirror == null)) {
            planList();
        }
        boolean rested = mirror == null || (!listing && loop.nanoTime() - listedNanos > LIST_PAUSE_NANOS);
        if (unlistedRevision != 0 && rested && loop.monotonicMs() >= dueMs) {
            lossRevision = unlistedRevision;
            close();
            listing = true;
            start(KeyMirror.ofRange(loop, store, InstanceRecord.INSTANCES, this, () -> this));
        } else if (mirror == null) {
            lossRevision = unlistedRevision;
            start(KeyMirror.ofChanges(loop, store, InstanceRecord.INSTANCES, this, lossRevision));
        }
    }

    private void planList() {
        unlistedRevision = lists.revision();
        dueMs = loop.monotonicMs() + loop.within(store.pacing().crowd().registryListMs());
    }

    private void start(KeyMirror next) {
        remainingChanges = MAX_CHANGES;
        mirror = next;
        next.start();
    }

    void close() {
        unlistedRevision = 0;
        listing = false;
        if (mirror != null) {
            mirror.close();
            mirror = null;
        }
    }

    @Override
    public void add(List<Change> page) {
        page.stream().filter(change -> !change.deleted()).forEach(change -> compare(change.pair()));
        onChange.run();
    }

    @Override
    public void complete(long revision) {
        listing = false;
        listedNanos = loop.nanoTime();
    }

    @Override
    public void changed(long revision, List<Change> changes) {
        add(changes);
        remainingChanges -= changes.size();
        if (remainingChanges < 0 && mirror != null) {
            mirror.close();
            if (unlistedRevision == 0) {
                planList();
            }
        }
    }

    private void compare(Pair pair) {
        ServiceInstance other = InstanceRecord.decodeOrNull(pair.key(), pair.value());
        if (other == null || lists.holds(other.service())) {
            return;
        }
        String address = other.hostPort();
        boolean ofSameAgent = protection.addressTaken(
                address, lost -> !lost.agent().id().equals(other.agent().id()), loop.monotonicMs());
        // An older record of the same agent has shared the port with the lost instance.
        if (ofSameAgent && pair.createRevision() > lossRevision) {
            loop.after(RETURN_MS, () -> {
                protection.addressTaken(address, lost -> !protection.isStored(lost), loop.monotonicMs());
                onChange.run();
            });
        }
    }
}
