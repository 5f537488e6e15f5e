package dev.rollcall.registry.local;

import dev.rollcall.net.store.KeyMirror;
import dev.rollcall.registry.mirror.StoreSource;
import dev.rollcall.registry.model.InstanceOrigin;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.port.KeyValue.Change;
import dev.rollcall.registry.port.KeyValue.Compare;
import dev.rollcall.registry.port.KeyValue.Delete;
import dev.rollcall.registry.port.KeyValue.Get;
import dev.rollcall.registry.port.KeyValue.Op;
import dev.rollcall.registry.port.KeyValue.Pair;
import dev.rollcall.registry.port.KeyValue.Put;
import dev.rollcall.registry.port.KeyValue.TxnResult;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the two store keys of one instance: a {@link KeyMirror} and the results of this agent's
 * transactions update them. After {@link #follow} it also tracks the keys of the previous id until {@link #forgetPreviousKeys}.
 * Confined to its loop.
 */
final class InstanceKeys implements KeyMirror.Listener<Change> {
    private final Registration.Shared shared;
    private final InstanceReconciler reconciler;
    private final List<TrackedKey> previousKeys = new ArrayList<>();
    private TrackedKey instance;
    private TrackedKey endpoint;
    private boolean loaded;
    /** Whether the keys are taken to be absent, until the first transaction shows it. */
    private boolean assumed;

    private boolean closed;
    private @Nullable KeyMirror<Change> mirror;

    /** A key with its value at a revision. */
    static final class TrackedKey {
        private final String key;
        private long asOfRevision;
        private @Nullable Pair pair;

        private TrackedKey(String key) {
            this.key = key;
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

        /** Adds the write that gives the key this value and lease, unless it has them. A null value deletes it. */
        void addWrite(List<Op> writes, @Nullable String value, long lease) {
            if (pair == null ? value != null : !pair.value().equals(value) || pair.lease() != lease) {
                writes.add(value == null ? new Delete(key) : new Put(key, value, lease));
            }
        }

        /** Whether the key is attached to this lease. */
        boolean isAttachedTo(long lease) {
            return pair != null && pair.lease() == lease;
        }

        /** Applies a successful write of this agent; a null value is a deletion. */
        void applyWrite(long revision, @Nullable String value, long lease) {
            if (revision > asOfRevision) {
                set(revision, value == null ? null : new Pair(key, value, revision, revision, lease));
            }
        }

        private void set(long revision, @Nullable Pair newPair) {
            asOfRevision = revision;
            pair = newPair;
        }
    }

    InstanceKeys(Registration.Shared shared, String service, String id, InstanceReconciler reconciler) {
        this.shared = shared;
        this.reconciler = reconciler;
        this.instance = new TrackedKey(InstanceRecord.instanceKey(service, id));
        this.endpoint = new TrackedKey(InstanceRecord.endpointKey(service, id));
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
        boolean started = mirror != null || assumed;
        if (started) {
            previousKeys.addAll(List.of(instance, endpoint));
            previousKeys.removeIf(
                    trackedKey -> trackedKey.key.equals(instanceKey) || trackedKey.key.equals(endpointKey));
        }
        instance = new TrackedKey(instanceKey);
        endpoint = new TrackedKey(endpointKey);
        loaded = false;
        if (started) {
            refresh();
        }
        return true;
    }

    /** Stops tracking the keys of previous ids, which have been deleted. */
    void forgetPreviousKeys() {
        previousKeys.clear();
    }

    /** Whether the keys have been read since the start, the last change of id, or a sign of a restore. */
    boolean loaded() {
        return loaded;
    }

    boolean isAssumed() {
        return assumed;
    }

    /** Starts without a read, for an instance that is probably new. The conditions of a write show whether it is. */
    void assumeAbsent() {
        loaded = true;
        assumed = true;
    }

    /** Watches the keys, if a transaction at this revision has just replaced the assumption. */
    void confirm(long revision) {
        if (assumed && !closed) {
            KeyMirror<Change> created = newMirror();
            shared.watchStarts().add(() -> {
                if (created == mirror && !closed) {
                    created.startAfter(revision);
                }
            });
        }
    }

    void close() {
        closed = true;
        if (mirror != null) {
            mirror.close();
        }
    }

    /** Reads all keys immediately, and watches them. */
    void refresh() {
        if (!closed) {
            loaded &= !assumed;
            newMirror().start();
        }
    }

    private KeyMirror<Change> newMirror() {
        if (mirror != null) {
            mirror.close();
        }
        assumed = false;
        StoreSource source = StoreSource.ofKeys(shared.store(), names());
        // The audit of a lease finds the changes that the watch has missed.
        mirror = (shared.origin() == InstanceOrigin.AGENT
                        ? KeyMirror.ofAuditedKeys(shared.loop(), source, this, this::listed)
                        : KeyMirror.ofKeys(shared.loop(), source, this, this::listed))
                .retryingIn(shared.retries());
        return mirror;
    }

    @Override
    public void changed(long revision, List<Change> changes) {
        boolean changed = false;
        for (Change change : changes) {
            Pair pair = change.pair();
            for (TrackedKey trackedKey : trackedKeys()) {
                if (pair.key().equals(trackedKey.key) && pair.modRevision() > trackedKey.asOfRevision) {
                    trackedKey.set(pair.modRevision(), change.deleted() ? null : pair);
                    changed = true;
                }
            }
        }
        if (changed) {
            reconciler.reconcile();
        }
    }

    @Override
    public void failed(Throwable cause) {
        if (!loaded) {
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
        if (trackedKeys().stream().anyMatch(trackedKey -> trackedKey.asOfRevision > result.revision())) {
            loaded = false;
            refresh();
            return;
        }
        setAll(result.revision(), result.found());
    }

    /** Applied even if the revision is lower than before: then the store has been restored. */
    private void listed(long revision, List<Change> found) {
        setAll(revision, found.stream().map(Change::pair).toList());
        if (loaded) {
            reconciler.listedAgain();
        }
        loaded = true;
        reconciler.reconcile();
    }

    private void setAll(long revision, List<Pair> found) {
        Map<String, Pair> byKey = found.stream().collect(Collectors.toMap(Pair::key, pair -> pair, (one, same) -> one));
        trackedKeys().forEach(tracked -> tracked.set(revision, byKey.get(tracked.key)));
    }
}
