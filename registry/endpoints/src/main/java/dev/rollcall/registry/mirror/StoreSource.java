package dev.rollcall.registry.mirror;

import dev.rollcall.common.store.HistoryLostException;
import dev.rollcall.common.store.KeySource;
import dev.rollcall.common.store.Pacing;
import dev.rollcall.registry.port.KeyValue;
import dev.rollcall.registry.port.KeyValue.Change;
import dev.rollcall.registry.port.KeyValue.Get;
import dev.rollcall.registry.port.KeyValue.Op;
import dev.rollcall.registry.port.KeyValue.Pair;
import dev.rollcall.registry.port.KeyValue.Range;
import dev.rollcall.registry.port.KeyValue.TxnResult;
import dev.rollcall.registry.port.KeyValueException;
import io.vertx.core.Future;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Keys of a {@link KeyValue} as the source of a mirror: all with a prefix, or a few single ones. */
public record StoreSource(KeyValue store, List<String> keys, boolean prefix) implements KeySource<Change> {
    /** @param prefix ends with an ASCII character */
    public static StoreSource ofPrefix(KeyValue store, String prefix) {
        return new StoreSource(store, List.of(prefix), true);
    }

    /** The keys are read together, but the changes of different keys may arrive in any order. */
    public static StoreSource ofKeys(KeyValue store, List<String> keys) {
        return new StoreSource(store, List.copyOf(keys), false);
    }

    @Override
    public Future<Long> list(Consumer<List<Change>> pages) {
        Consumer<List<Pair>> pairs = page ->
                pages.accept(page.stream().map(pair -> new Change(pair, false)).toList());
        Future<Long> revision = prefix
                ? store.scan(keys.get(0), false, pairs).map(KeyValue.Scan::revision)
                : get().map(result -> {
                    pairs.accept(result.found());
                    return result.revision();
                });
        return revision;
    }

    private Future<TxnResult> get() {
        return store.txn(List.of(), keys.stream().<Op>map(Get::new).toList(), List.of());
    }

    @Override
    public Future<Sample> sample(Query query) {
        String key = query.key();
        String from = key == null || key.isEmpty() ? keys.get(0) : key;
        String to = key == null ? MovedPrefix.endOf(from) : from + '\0';
        return store.sample(new Range(from, to, query.limit(), false, query.revision(), false), query.minModRevision())
                .map(sample -> new Sample(sample.storeId(), sample.revision(), sample.keys(), versions(sample.pairs())))
                .recover(this::withoutSample);
    }

    private List<Version> versions(List<Pair> pairs) {
        return pairs.stream().map(pair -> version(new Change(pair, false))).toList();
    }

    private Future<Sample> withoutSample(Throwable cause) {
        if (cause instanceof KeyValueException refused && refused.isUnimplemented()) {
            return get().map(result -> new Sample(0, result.revision(), Sample.UNKNOWN, List.of()));
        }
        boolean compacted = cause instanceof KeyValueException refused && refused.isCompacted();
        return Future.failedFuture(compacted ? new HistoryLostException(String.valueOf(cause.getMessage())) : cause);
    }

    @Override
    public Watch watch(long fromRevision, Handler<Change> handler) {
        return asOne(keys.stream()
                .map(key -> store.watch(key, fromRevision, new Events(key, prefix, handler)))
                .toList());
    }

    static Watch asOne(List<KeyValue.Watch> watches) {
        return new Watch() {
            @Override
            public Future<Void> opened() {
                return Future.all(watches.stream().map(KeyValue.Watch::opened).toList())
                        .<Void>mapEmpty();
            }

            @Override
            public void close() {
                watches.forEach(KeyValue.Watch::close);
            }

            @Override
            public void abort() {
                watches.forEach(KeyValue.Watch::abort);
            }
        };
    }

    @Override
    public Version version(Change change) {
        return versionOf(change);
    }

    @Override
    public Pacing pacing() {
        return store.pacing();
    }

    static Version versionOf(Change change) {
        Pair pair = change.pair();
        long created = change.deleted() ? 0 : pair.createRevision();
        String value = pair.value();
        return new Version(pair.key(), created, pair.modRevision(), pair.lease(), value.hashCode(), value.length());
    }

    record Events(String key, boolean prefix, Handler<Change> handler) implements KeyValue.WatchHandler {
        /** Each watch is on a prefix, so that of a single key also delivers longer keys. */
        @Override
        public void changes(long revision, List<Change> changes) {
            Predicate<Change> isOwn = change -> change.pair().key().equals(key);
            handler.changes(
                    revision, prefix ? changes : changes.stream().filter(isOwn).toList());
        }

        @Override
        public void compacted(long compactRevision) {
            handler.closed(new HistoryLostException("the missed changes are no longer available"));
        }

        @Override
        public void closed(Throwable cause) {
            handler.closed(cause);
        }
    }
}
