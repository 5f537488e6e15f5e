package dev.rollcall.registry.core.store.mirror;

import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Compare;
import dev.rollcall.registry.core.store.KeyValue.Get;
import dev.rollcall.registry.core.store.KeyValue.Op;
import dev.rollcall.registry.core.store.KeyValue.Page;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.store.KeyValue.Range;
import dev.rollcall.registry.core.store.KeyValue.TxnResult;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Calls of a store that have a timeout, and complete on one loop. */
public record TimedStore(EventLoop loop, KeyValue untimed) {
    /**
     * Reads the pairs of a range in pages of the size of its limit, all at the same revision. Returns that revision.
     *
     * @param pairs receives each pair, in key order
     */
    public Future<Long> read(Range range, Consumer<Pair> pairs) {
        return page(range).compose(page -> {
            page.pairs().forEach(pairs);
            long revision = range.revision() == 0 ? page.revision() : range.revision();
            if (!page.more() || page.pairs().isEmpty()) {
                return Future.succeededFuture(revision);
            }
            String last = page.pairs().get(page.pairs().size() - 1).key();
            Range rest =
                    new Range(last + '\0', range.to(), range.limit(), range.keysOnly(), revision, range.serializable());
            return read(rest, pairs);
        });
    }

    /** Reads single keys together. */
    public Future<TxnResult> get(String... keys) {
        return txn(List.of(), Stream.of(keys).<Op>map(Get::new).toList());
    }

    public Future<Optional<Pair>> find(String key) {
        return get(key).map(read -> read.found().stream().findFirst());
    }

    /** Reads a single key as it was at a revision. */
    public Future<Optional<Pair>> find(String key, long revision) {
        return page(new Range(key, key + '\0', 1, false, revision, false))
                .map(page -> page.pairs().stream().findFirst());
    }

    public Future<Page> page(Range range) {
        return loop.timed(untimed.range(range));
    }

    /** Runs the operations if all conditions are true. */
    public Future<TxnResult> txn(List<Compare> conditions, List<Op> operations) {
        return loop.timed(untimed.txn(conditions, operations, List.of()));
    }
}
