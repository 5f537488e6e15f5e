package dev.rollcall.registry.core.register;

import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.core.store.KeyValue.Compare;
import dev.rollcall.registry.core.store.KeyValue.Get;
import dev.rollcall.registry.core.store.KeyValue.LeaseState;
import dev.rollcall.registry.core.store.KeyValue.Op;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.store.KeyValue.Put;
import dev.rollcall.registry.core.store.KeyValue.TxnResult;
import dev.rollcall.registry.core.store.mirror.KeyMirror;
import dev.rollcall.registry.model.InstanceRecord;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the two store keys of one instance: a {@link KeyMirror} or the {@link LeaseWatches}, and the results of this agent's
 * transactions update them. After {@link #follow} it also tracks the keys of the previous id until {@link #forgetPreviousKeys}.
 * Confined to its loop.
 */
final class InstanceKeys implements KeyMirror.Listener {
    private final OwnedInstance.Shared shared;
    private final InstanceReconciler reconciler;
    private final List<TrackedKey> previousKeys = new ArrayList<>();
    private TrackedKey instance;
    private TrackedKey endpoint;
    private Knowledge knowledge = Knowledge.NONE;
    private boolean closed;
    private @Nullable KeyMirror mirror;

    /** The lease whose watch replaces the mirror; 0 for none. */
    private long watchedBy;

    /** What is known about the keys. */
    private enum Knowledge {
        /** They have not been read since the start, the last change of id, or a sign of a restore. */
        NONE,
        /** They are taken to be absent, until the first transaction shows it. */
        ASSUMED,
        READ
    }

    /** A key with its value at a revision. */
    static final class TrackedKey {
        private final String key;

        /** Returns what is held of a value. It has to tell values apart. */
        private final UnaryOperator<String> held;

        private long asOfRevision;
        private @Nullable Pair pair;

        /** The last change that the watch of a lease has delivered since a list began. It may be newer than the list. */
        private @Nullable Change duringList;

        private TrackedKey(String key, UnaryOperator<String> held) {
            this.key = key;
            this.held = held;
        }

        String key() {
            return key;
        }

        @Nullable
        Pair pair() {
            return pair;
        }

        /** Returns the revision of its last change, 0 if it does not exist. */
        long revision() {
            return pair == null ? 0 : pair.modRevision();
        }

        /** Adds a put or the deletion of this key, unless it would change nothing. */
        void addWrite(List<Op> writes, Op write) {
            boolean differs = write instanceof Put put
                    ? pair == null || !pair.value().equals(held.apply(put.value())) || pair.lease() != put.lease()
                    : pair != null;
            if (differs) {
                writes.add(write);
            }
        }

        /** Whether the key is attached to this lease. */
        boolean isAttachedTo(long lease) {
            return pair != null && pair.lease() == lease;
        }

        /** Applies a put or the deletion of this key, which this agent has written. */
        void applyWrite(long revision, Op write) {
            if (revision > asOfRevision) {
                set(
                        revision,
                        write instanceof Put put ? new Pair(key, put.value(), revision, revision, put.lease()) : null);
            }
        }

        /** Returns false if the change is of another key, or known. */
        private boolean apply(Change change) {
            Pair changed = change.pair();
            boolean isNew = changed.key().equals(key) && changed.modRevision() > asOfRevision;
            if (isNew) {
                set(changed.modRevision(), change.deleted() ? null : changed);
            }
            return isNew;
        }

        private void set(long revision, @Nullable Pair newPair) {
            asOfRevision = revision;
            pair = newPair == null
                    ? null
                    : new Pair(
                            key,
                            held.apply(newPair.value()),
                            newPair.createRevision(),
                            newPair.modRevision(),
                            newPair.lease());
        }
    }

    InstanceKeys(OwnedInstance.Shared shared, String service, String id, InstanceReconciler reconciler) {
        this.shared = shared;
        this.reconciler = reconciler;
        this.instance = new TrackedKey(InstanceRecord.instanceKey(service, id), UnaryOperator.identity());
        this.endpoint = new TrackedKey(InstanceRecord.endpointKey(service, id), InstanceKeys::checksumsOf);
    }

    /** The value of an endpoint key is only compared, and would be a third of the memory of a large registration. */
    private static String checksumsOf(String value) {
        CRC32 checksum = new CRC32();
        checksum.update(value.getBytes(StandardCharsets.UTF_8));
        return checksum.getValue() + "/" + value.hashCode();
    }

    TrackedKey instance() {
        return instance;
    }

    TrackedKey endpoint() {
        return endpoint;
    }

    /** Returns the keys of previous ids of this instance; empty if its id has not changed. */
    List<TrackedKey> previousKeys() {
        return List.copyOf(previousKeys);
    }

    private List<TrackedKey> trackedKeys() {
        List<TrackedKey> trackedKeys = new ArrayList<>(previousKeys);
        Collections.addAll(trackedKeys, instance, endpoint);
        return trackedKeys;
    }

    /** Returns the names of all tracked keys. */
    List<String> names() {
        return trackedKeys().stream().map(TrackedKey::key).toList();
    }

    /** Whether the keys that are known to be attached to a lease are exactly those among {@code attached}. */
    boolean agreeWith(long lease, Set<String> attached) {
        return trackedKeys().stream()
                .allMatch(tracked -> tracked.isAttachedTo(lease) == attached.contains(tracked.key));
    }

    /** See {@link SharedLease.Holder#digest}. */
    long digest(long lease) {
        return trackedKeys().stream()
                .filter(tracked -> tracked.isAttachedTo(lease))
                .mapToLong(tracked -> LeaseState.digestOf(tracked.revision()))
                .sum();
    }

    /** Whether the store has no record of this instance, neither under the current nor a previous id. */
    boolean recordDeleted() {
        return instance.pair == null && previousKeys.stream().allMatch(trackedKey -> trackedKey.pair == null);
    }

    /**
     * Switches to the keys of a new id, and keeps tracking the current ones as {@link #previousKeys}. Before the first read
     * the current ones are only replaced. Returns false if the id is the same.
     */
    boolean follow(String service, String id) {
        String instanceKey = InstanceRecord.instanceKey(service, id);
        if (instance.key.equals(instanceKey)) {
            return false;
        }
        String endpointKey = InstanceRecord.endpointKey(service, id);
        boolean started = mirror != null || watchedBy != 0 || isAssumed();
        shared.leases().watches.unsubscribe(this);
        if (started) {
            previousKeys.addAll(List.of(instance, endpoint));
            previousKeys.removeIf(
                    trackedKey -> trackedKey.key.equals(instanceKey) || trackedKey.key.equals(endpointKey));
        }
        instance = new TrackedKey(instanceKey, UnaryOperator.identity());
        endpoint = new TrackedKey(endpointKey, InstanceKeys::checksumsOf);
        knowledge = Knowledge.NONE;
        if (started) {
            refresh();
        }
        return true;
    }

    /** Stops tracking the keys of previous ids, which have been deleted. */
    void forgetPreviousKeys() {
        previousKeys.clear();
    }

    /** Whether enough is known for a write. */
    boolean loaded() {
        return knowledge != Knowledge.NONE;
    }

    boolean isAssumed() {
        return knowledge == Knowledge.ASSUMED;
    }

    /** Starts without a read, for an instance that is probably new. The conditions of a write show whether it is. */
    void assumeAbsent() {
        knowledge = Knowledge.ASSUMED;
        shared.leases().watches.subscribe(this);
    }

    /** Chooses how the keys are watched after a transaction at this revision, which has written or read them. */
    void confirm(long revision) {
        boolean withoutMirror = isAssumed() || watchedBy != 0;
        knowledge = isAssumed() ? Knowledge.READ : knowledge;
        if (!closed && !useLeaseWatch(revision) && withoutMirror) {
            KeyMirror created = newMirror();
            shared.watchStarts().add(() -> {
                if (created == mirror && !closed) {
                    created.startAfter(revision);
                }
            });
        }
    }

    /** Returns false if the keys, which are known as of this revision, need a mirror. */
    private boolean useLeaseWatch(long revision) {
        long lease = commonLease();
        if (!loaded() || !shared.leases().watches.covers(this, lease, revision)) {
            return false;
        }
        stopWatching();
        watchedBy = lease;
        return true;
    }

    /** Returns the lease of the record, or 0 if an existing key has another one. */
    private long commonLease() {
        long lease = instance.pair == null ? 0 : instance.pair.lease();
        return previousKeys.isEmpty() && (endpoint.pair == null || endpoint.isAttachedTo(lease)) ? lease : 0;
    }

    void refreshIfWatchedBy(long lease) {
        if (watchedBy == lease) {
            refresh();
        }
    }

    void close() {
        closed = true;
        shared.leases().watches.unsubscribe(this);
        stopWatching();
    }

    private void stopWatching() {
        if (mirror != null) {
            mirror.close();
        }
        mirror = null;
        watchedBy = 0;
        trackedKeys().forEach(tracked -> tracked.duringList = null);
    }

    /** Reads all keys, and watches them. */
    void refresh() {
        if (!closed) {
            knowledge = isAssumed() ? Knowledge.NONE : knowledge;
            shared.leases().watches.subscribe(this);
            newMirror().start();
        }
    }

    private KeyMirror newMirror() {
        stopWatching();
        List<String> names = names();
        // The steps that follow a read usually put the keys on a lease that is watched anyway.
        mirror = KeyMirror.ofKeys(shared.loop(), shared.store(), names, this, this::listed)
                .readWith(() -> shared.batches().read(names))
                .openWatchesWith(reconciler::whenIdle);
        return mirror;
    }

    @Override
    public void changed(long revision, List<Change> changes) {
        boolean changed = false;
        for (Change change : changes) {
            for (TrackedKey trackedKey : trackedKeys()) {
                changed |= trackedKey.apply(change);
            }
        }
        if (watchedBy != 0 && watchedBy != commonLease()) {
            refresh();
        }
        if (changed) {
            reconciler.keysChanged();
        }
    }

    /** Receives changes of the two current keys from the watch of any lease. */
    void changedOnLease(long revision, List<Change> changes) {
        if (mirror != null) {
            changes.forEach(
                    change -> (change.pair().key().equals(instance.key) ? instance : endpoint).duringList = change);
        }
        changed(revision, changes);
    }

    @Override
    public void failed(Throwable cause) {
        // The next list may come from a restored store.
        trackedKeys().forEach(tracked -> tracked.duringList = null);
        if (!loaded()) {
            reconciler.noteRefusal(cause);
        }
    }

    /** Returns conditions that are true if no key has changed since the last read or watch event. */
    List<Compare> unchanged() {
        return trackedKeys().stream()
                .map(one -> new Compare(one.key, one.revision()))
                .toList();
    }

    /** Returns operations that read all keys, for the failure branch of a transaction. */
    List<Op> reads() {
        return names().stream().<Op>map(Get::new).toList();
    }

    /**
     * Applies the result of {@link #reads}. If a key is known at a later revision, the store may have been restored, so all
     * are listed again before the next write.
     */
    void applyReads(TxnResult result) {
        if (isKnownAfter(result.revision())) {
            knowledge = Knowledge.NONE;
            refresh();
            return;
        }
        setAll(result.revision(), result.found());
    }

    /** Whether any key is known as of a later revision. */
    boolean isKnownAfter(long revision) {
        return trackedKeys().stream().anyMatch(trackedKey -> trackedKey.asOfRevision > revision);
    }

    /** Applied even if the revision is lower than before: then the store has been restored. */
    private void listed(long revision, List<Change> found) {
        setAll(revision, found.stream().map(Change::pair).toList());
        for (TrackedKey tracked : trackedKeys()) {
            if (tracked.duringList != null) {
                tracked.apply(tracked.duringList);
                tracked.duringList = null;
            }
        }
        if (loaded()) {
            reconciler.listedAgain();
        }
        knowledge = Knowledge.READ;
        useLeaseWatch(revision);
        reconciler.reconcile();
    }

    private void setAll(long revision, List<Pair> found) {
        Map<String, Pair> byKey = found.stream().collect(Collectors.toMap(Pair::key, pair -> pair, (one, same) -> one));
        trackedKeys().forEach(tracked -> tracked.set(revision, byKey.get(tracked.key)));
    }
}
