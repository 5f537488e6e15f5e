package dev.rollcall.registry.local;

import dev.rollcall.net.store.KeyMirror;
import dev.rollcall.registry.mirror.StoreSource;
import dev.rollcall.registry.model.InstanceOrigin;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.port.KeyValue.Change;
import dev.rollcall.registry.port.KeyValue.Compare;
import dev.rollcall.registry.port.KeyValue.Get;
import dev.rollcall.registry.port.KeyValue.Op;
import dev.rollcall.registry.port.KeyValue.Pair;
import dev.rollcall.registry.port.KeyValue.TxnResult;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the two store keys of one instance: a {@link KeyMirror} and the results of this agent's
 * transactions update them. After {@link #follow} it also tracks the keys of the previous id until {@link #forgetPreviousKeys}.
 * Confined to its loop.
 */
final class InstanceKeys {
    private final Registration.Shared shared;
    private final Runnable onChange;
    private final Runnable onListedAgain;
    private final Consumer<Throwable> onFailure;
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

        /** Returns a condition that is true if the key has not changed since the last read or watch event. */
        Compare unchanged() {
            return new Compare(key, pair == null ? 0 : pair.modRevision());
        }

        /** Whether the key has this value and lease; a null value means that the key does not exist. */
        boolean holds(@Nullable String value, long lease) {
            if (value == null || pair == null) {
                return value == null && pair == null;
            }
            return pair.value().equals(value) && pair.lease() == lease;
        }

        /** Whether the key is attached to this lease. */
        boolean isAttachedTo(long lease) {
            return pair != null && pair.lease() == lease;
        }

        private void set(long revision, @Nullable Pair newPair) {
            asOfRevision = revision;
            pair = newPair;
        }
    }

    /**
     * @param onListedAgain runs after each list but the first, so also after a restore of the store
     * @param onFailure receives the errors of the first list
     */
    InstanceKeys(
            Registration.Shared shared,
            String service,
            String id,
            Runnable onChange,
            Runnable onListedAgain,
            Consumer<Throwable> onFailure) {
        this.onFailure = onFailure;
        this.onListedAgain = onListedAgain;
        this.shared = shared;
        this.onChange = onChange;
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
        trackedKeys.add(instance);
        trackedKeys.add(endpoint);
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
                        ? KeyMirror.ofAuditedKeys(shared.loop(), source, new Changes(), this::listed)
                        : KeyMirror.ofKeys(shared.loop(), source, new Changes(), this::listed))
                .retryingIn(shared.retries());
        return mirror;
    }

    private final class Changes implements KeyMirror.Listener<Change> {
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
                onChange.run();
            }
        }

        @Override
        public void failed(Throwable cause) {
            if (!loaded) {
                onFailure.accept(cause);
            }
        }
    }

    /** Returns conditions that are true if no key has changed since the last read or watch event. */
    List<Compare> unchanged() {
        return trackedKeys().stream().map(TrackedKey::unchanged).toList();
    }

    /** Returns operations that read all keys, for the failure branch of a transaction. */
    List<Op> reads() {
        return trackedKeys().stream()
                .<Op>map(trackedKey -> new Get(trackedKey.key))
                .toList();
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
        for (TrackedKey trackedKey : trackedKeys()) {
            trackedKey.set(result.revision(), find(result.found(), trackedKey.key));
        }
    }

    /** Applies a successful write of this agent; a null value is a deletion. */
    void applyWrite(TrackedKey trackedKey, long revision, @Nullable String value, long lease) {
        if (revision > trackedKey.asOfRevision) {
            trackedKey.set(revision, value == null ? null : new Pair(trackedKey.key, value, revision, revision, lease));
        }
    }

    /** Applied even if the revision is lower than before: then the store has been restored. */
    private void listed(long revision, List<Change> found) {
        List<Pair> pairs = found.stream().map(Change::pair).toList();
        trackedKeys().forEach(trackedKey -> trackedKey.set(revision, find(pairs, trackedKey.key)));
        if (loaded) {
            onListedAgain.run();
        }
        loaded = true;
        onChange.run();
    }

    static @Nullable Pair find(List<Pair> pairs, String key) {
        return pairs.stream().filter(pair -> pair.key().equals(key)).findFirst().orElse(null);
    }
}
