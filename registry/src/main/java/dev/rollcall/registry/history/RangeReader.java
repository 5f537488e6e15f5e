package dev.rollcall.registry.history;

import dev.rollcall.registry.loop.EventLoopExecutor;
import dev.rollcall.registry.port.KeyValue;
import dev.rollcall.registry.port.KeyValue.Get;
import dev.rollcall.registry.port.KeyValue.Page;
import dev.rollcall.registry.port.KeyValue.Pair;
import dev.rollcall.registry.port.KeyValue.Range;
import dev.rollcall.registry.port.KeyValue.TxnResult;
import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Reads all pairs with a prefix in pages, all at the same revision. */
record RangeReader(EventLoopExecutor loop, KeyValue store) {
    private static final long CALL_TIMEOUT_MS = 5_000;

    /**
     * Reads the pairs of a range; its limit is the size of a page. Returns the revision at which they were read.
     *
     * @param pairs receives each pair, in key order
     */
    Future<Long> read(Range range, Consumer<Pair> pairs) {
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

    /** Reads a single key. */
    Future<TxnResult> get(String key) {
        return loop.withTimeout(CALL_TIMEOUT_MS, store.txn(List.of(), List.of(new Get(key)), List.of()));
    }

    /** Reads a single key as it was at a revision. */
    Future<Optional<Pair>> get(String key, long revision) {
        return page(new Range(key, key + '\0', 1, false, revision, false))
                .map(page -> page.pairs().stream().findFirst());
    }

    Future<Page> page(Range range) {
        return loop.withTimeout(CALL_TIMEOUT_MS, store.range(range));
    }
}
