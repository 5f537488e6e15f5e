package dev.rollcall.registry.core.store.mirror;

import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Range;
import dev.rollcall.registry.core.store.KeyValue.Sample;
import dev.rollcall.registry.core.store.KeyValue.Watch;
import dev.rollcall.registry.core.store.KeyValue.WatchHandler;
import dev.rollcall.registry.core.store.mirror.Fingerprint.Query;
import io.vertx.core.Future;
import java.util.List;

/**
 * The keys that a {@link KeyMirror} follows: all with a prefix, a few single ones, or those of a lease.
 *
 * @param names the prefix or the single keys; none for a lease
 */
record FollowedKeys(Kind kind, List<String> names, long leaseId) {
    enum Kind {
        PREFIX,
        KEYS,
        LEASE
    }

    static FollowedKeys ofPrefix(String prefix) {
        return new FollowedKeys(Kind.PREFIX, List.of(prefix), 0);
    }

    static FollowedKeys ofKeys(List<String> keys) {
        return new FollowedKeys(Kind.KEYS, List.copyOf(keys), 0);
    }

    static FollowedKeys ofLease(long leaseId) {
        return new FollowedKeys(Kind.LEASE, List.of(), leaseId);
    }

    List<Watch> watch(KeyValue store, long fromRevision, WatchHandler handler) {
        return switch (kind) {
            case PREFIX -> List.of(store.watch(names.get(0), fromRevision, handler));
            case KEYS ->
                names.stream()
                        .map(key -> store.watchKey(key, fromRevision, handler))
                        .toList();
            case LEASE -> List.of(store.watchLease(leaseId, fromRevision, handler));
        };
    }

    /** The sample of a lease has no keys, like its list. */
    Future<Sample> sample(KeyValue store, Query query) {
        if (kind == Kind.LEASE) {
            return store.leaseState(leaseId).map(state -> new Sample(state.storeId(), state.revision(), 0, List.of()));
        }
        String key = query.key();
        String from = key == null || key.isEmpty() ? names.get(0) : key;
        String to = key == null ? MovedPrefix.endOf(from) : from + '\0';
        return store.sample(new Range(from, to, query.limit(), false, query.revision(), false), query.minModRevision());
    }
}
