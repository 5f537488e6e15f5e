package dev.rollcall.registry.core.imports.keys;

import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.store.KeyValueException;
import dev.rollcall.registry.core.store.mirror.KeyMirror;
import dev.rollcall.registry.model.Footprint;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.KeyBudget;
import dev.rollcall.registry.model.KeyRule;
import dev.rollcall.registry.model.PublishedKey;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.platform.loop.EventLoop;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Holds the keys below the prefixes of all rules within one limit, at which the largest prefix gives way. Confined to its loop. */
final class FollowedPrefixes {
    private static final int ENTRY_BYTES = 300;

    private final EventLoop loop;
    private final KeyValue store;
    private final KeyBudget budget;

    /** By the owner of their keys in the budget. */
    private final Map<String, Prefix> prefixes = new HashMap<>();

    private long opened;

    /**
     * A key.
     *
     * @param instance null if the value cannot be read
     * @param published see {@link PublishedKey}
     */
    record Entry(
            String key,
            long createRevision,
            long modRevision,
            @Nullable ServiceInstance instance,
            boolean published) {}

    /** Called on the loop. */
    interface Listener {
        void changed(Prefix prefix, @Nullable Entry before, @Nullable Entry after);

        /** The first list is complete. */
        void listed(Prefix prefix);
    }

    FollowedPrefixes(EventLoop loop, KeyValue store, long maxBytes) {
        this.loop = loop;
        this.store = store;
        this.budget = new KeyBudget(maxBytes);
    }

    /** Thread-safe. */
    long bytes() {
        return budget.bytes();
    }

    Prefix open(KeyRule rule, Listener listener) {
        Prefix prefix = new Prefix(rule, listener);
        prefixes.put(prefix.owner, prefix);
        prefix.mirror.start();
        return prefix;
    }

    /** Offers free space to the keys that are left out. */
    void review() {
        if (budget.hasSpaceAgain()) {
            budget.forgetEvictions();
            prefixes.values().stream().filter(one -> one.overflows).forEach(one -> one.mirror.relist());
        }
    }

    /** The keys of one rule. */
    final class Prefix {
        final KeyRule rule;
        final Map<String, Entry> entries = new HashMap<>();

        /** Why keys are no instances, by key. */
        final NavigableMap<String, String> skipped = new TreeMap<>();

        private final String owner = ++opened + "/";
        private final Listener listener;
        private final KeyMirror mirror;
        private boolean listed;
        private boolean overflows;

        private Prefix(KeyRule rule, Listener listener) {
            this.rule = rule;
            this.listener = listener;
            this.mirror = KeyMirror.ofRange(
                    loop, store, rule.prefix(), (revision, changes) -> changes.forEach(this::apply), Listing::new);
        }

        private final class Listing implements KeyMirror.Load {
            private final Set<String> gone = new HashSet<>(entries.keySet());

            Listing() {
                overflows = false;
            }

            @Override
            public void add(List<Change> page) {
                for (Change change : page) {
                    gone.remove(change.pair().key());
                    apply(change);
                }
            }

            @Override
            public void complete(long revision) {
                gone.forEach(Prefix.this::remove);
                listed = true;
                listener.listed(Prefix.this);
            }
        }

        private void apply(Change change) {
            Pair pair = change.pair();
            String key = pair.key();
            if (change.deleted()) {
                remove(key);
                return;
            }
            boolean published = PublishedKey.matches(key, pair.value(), pair.lease());
            ServiceInstance instance = null;
            skipped.remove(key);
            try {
                instance = published && !rule.publishes() ? null : rule.instanceOf(key, pair.value());
            } catch (InvalidServiceException invalid) {
                if (!rule.publishes()) {
                    skipped.put(key, String.valueOf(invalid.getMessage()));
                }
            }
            Entry entry = new Entry(key, pair.createRevision(), pair.modRevision(), instance, published);
            listener.changed(this, entries.put(key, entry), entry);
            // The importer holds the record too.
            long bytes = ENTRY_BYTES + 2 * Footprint.of(key) + (instance == null ? 0 : 2 * instance.heapBytes());
            for (String evicted : budget.put(inBudget(key), bytes)) {
                String other = KeyBudget.ownerOf(evicted);
                Prefix giving = Objects.requireNonNull(prefixes.get(other));
                giving.overflows = true;
                giving.remove(evicted.substring(giving.inBudget("").length()));
            }
        }

        private String inBudget(String key) {
            return "//" + owner + key;
        }

        private void remove(String key) {
            budget.remove(inBudget(key));
            skipped.remove(key);
            Entry before = entries.remove(key);
            if (before != null) {
                listener.changed(this, before, null);
            }
        }

        boolean isListed() {
            return listed;
        }

        /** Returns why keys may be missing; empty if none is, or if the store is merely away. */
        String problem() {
            if (mirror.failure() instanceof KeyValueException refused && refused.isDenied()) {
                return "the user of the agent may not read the prefix: repeat the command as root, or grant it to that user";
            }
            return overflows ? "some keys are left out for lack of memory: give the agent more" : "";
        }

        void close() {
            mirror.close();
            List.copyOf(entries.keySet()).forEach(this::remove);
            prefixes.remove(owner);
        }
    }
}
