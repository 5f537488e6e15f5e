package dev.rollcall.registry.mirror;

import dev.rollcall.registry.mirror.Fingerprint.Query;
import dev.rollcall.registry.port.KeyValue;
import dev.rollcall.registry.port.KeyValue.Range;
import dev.rollcall.registry.port.KeyValue.Sample;
import dev.rollcall.registry.port.KeyValue.Watch;
import dev.rollcall.registry.port.KeyValue.WatchHandler;
import io.vertx.core.Future;
import java.util.List;

/**
 * The keys that a {@link KeyMirror} follows: all with a prefix, a few single ones, or those of a lease.
 *
 * @param names the prefix or the single keys; none for a lease
 */
record Selection(Kind kind, List<String> names, long leaseId) {
    enum Kind {
        PREFIX,
        KEYS,
        LEASE
    }

    static Selection ofPrefix(String prefix) {
        return new Selection(Kind.PREFIX, List.of(prefix), 0);
    }

    static Selection ofKeys(List<String> keys) {
        return new Selection(Kind.KEYS, List.copyOf(keys), 0);
    }

    static Selection ofLease(long leaseId) {
        return new Selection(Kind.LEASE, List.of(), leaseId);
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
