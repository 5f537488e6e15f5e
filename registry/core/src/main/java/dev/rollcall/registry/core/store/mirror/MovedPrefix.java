package dev.rollcall.registry.core.store.mirror;

import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.core.store.KeyValue.Compare;
import dev.rollcall.registry.core.store.KeyValue.Get;
import dev.rollcall.registry.core.store.KeyValue.Op;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.store.Pacing;
import io.vertx.core.Future;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.Stream;

/**
 * A read-only view of a store, in which the keys with one prefix have another. Other keys are unchanged.
 *
 * @param shown the prefix that callers use; both end with an ASCII character
 */
public record MovedPrefix(KeyValue store, String shown, String stored) implements KeyValue {
    private String inStore(String key) {
        if (key.startsWith(shown)) {
            return stored + key.substring(shown.length());
        }
        return key.equals(endOf(shown)) ? endOf(stored) : key;
    }

    private Range inStore(Range range) {
        String from = inStore(range.from());
        String to = inStore(range.to());
        return new Range(from, to, range.limit(), range.keysOnly(), range.revision(), range.serializable());
    }

    static String endOf(String prefix) {
        int last = prefix.length() - 1;
        return prefix.substring(0, last) + (char) (prefix.charAt(last) + 1);
    }

    private String show(String key) {
        return key.startsWith(stored) ? shown + key.substring(stored.length()) : key;
    }

    private Pair show(Pair pair) {
        return new Pair(show(pair.key()), pair.value(), pair.createRevision(), pair.modRevision(), pair.lease());
    }

    private List<Pair> show(List<Pair> pairs) {
        return pairs.stream().map(this::show).toList();
    }

    @Override
    public Future<Scan> scan(String prefix, boolean stale, Consumer<List<Pair>> pages) {
        return store.scan(inStore(prefix), stale, page -> pages.accept(show(page)));
    }

    @Override
    public Future<Sample> sample(Range range, long minModRevision) {
        return store.sample(inStore(range), minModRevision)
                .map(read -> new Sample(read.storeId(), read.revision(), read.keys(), show(read.pairs())));
    }

    @Override
    public Future<Page> range(Range range) {
        return store.range(inStore(range)).map(page -> new Page(page.revision(), show(page.pairs()), page.more()));
    }

    @Override
    public Future<TxnResult> txn(List<Compare> compares, List<Op> success, List<Op> failure) {
        if (!compares.isEmpty() || !success.stream().allMatch(Get.class::isInstance)) {
            return readOnly();
        }
        List<Op> reads = success.stream()
                .<Op>map(op -> new Get(inStore(((Get) op).key())))
                .toList();
        return store.txn(compares, reads, List.of())
                .map(read -> new TxnResult(true, read.revision(), show(read.found())));
    }

    @Override
    public Watch watch(String prefix, long fromRevision, WatchHandler handler) {
        return store.watch(inStore(prefix), fromRevision, shownTo(handler));
    }

    @Override
    public Watch watchKey(String key, long fromRevision, WatchHandler handler) {
        return store.watchKey(inStore(key), fromRevision, shownTo(handler));
    }

    @Override
    public Watch watchLease(long leaseId, long fromRevision, WatchHandler handler) {
        return store.watchLease(leaseId, fromRevision, shownTo(handler));
    }

    private WatchHandler shownTo(WatchHandler handler) {
        return new WatchHandler() {
            @Override
            public void changes(long revision, List<Change> changes) {
                Stream<Change> moved = changes.stream().map(one -> new Change(show(one.pair()), one.deleted()));
                handler.changes(revision, moved.toList());
            }

            @Override
            public void compacted(long compactRevision) {
                handler.compacted(compactRevision);
            }

            @Override
            public void closed(Throwable cause) {
                handler.closed(cause);
            }
        };
    }

    @Override
    public Future<Long> remainingSeconds(long leaseId) {
        return store.remainingSeconds(leaseId);
    }

    @Override
    public Future<List<String>> leaseKeys(long leaseId) {
        return store.leaseKeys(leaseId)
                .map(keys -> keys.stream().map(this::show).toList());
    }

    @Override
    public Future<LeaseState> leaseState(long leaseId) {
        return store.leaseState(leaseId);
    }

    @Override
    public Future<Grant> grant(long ttlSeconds) {
        return readOnly();
    }

    @Override
    public Future<Grant> grantForClient(long ttlSeconds) {
        return readOnly();
    }

    @Override
    public Future<Long> renew(long leaseId) {
        return readOnly();
    }

    @Override
    public Future<Void> revoke(long leaseId) {
        return readOnly();
    }

    @Override
    public Pacing pacing() {
        return store.pacing();
    }

    /** Never calls the listener. A store has only one, which belongs to the reader of its own keys. */
    @Override
    public void onConfirmed(LongConsumer listener) {}

    /** Never calls the listener, like {@link #onConfirmed}. */
    @Override
    public void onMissingAgents(BiConsumer<List<String>, Boolean> listener) {}

    private static <T> Future<T> readOnly() {
        return Future.failedFuture("this view of the store is read-only");
    }
}
