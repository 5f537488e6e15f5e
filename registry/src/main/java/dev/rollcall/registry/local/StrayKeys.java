package dev.rollcall.registry.local;

import dev.rollcall.registry.loop.EventLoopExecutor;
import dev.rollcall.registry.port.KeyValue;
import dev.rollcall.registry.port.KeyValue.Compare;
import dev.rollcall.registry.port.KeyValue.Delete;
import dev.rollcall.registry.port.KeyValue.Get;
import dev.rollcall.registry.port.KeyValue.Op;
import dev.rollcall.registry.port.KeyValue.Pair;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Deletes keys if they are attached to a lease that stays, a few at a time. Confined to its loop. */
final class StrayKeys {
    private static final Logger LOG = LoggerFactory.getLogger(StrayKeys.class);
    private static final long CALL_TIMEOUT_MS = 5_000;
    /** Their values are read, and each can have hundreds of kilobytes. */
    private static final int BATCH = 16;

    private final EventLoopExecutor loop;
    private final KeyValue store;
    private final LongSupplier lease;
    private final Set<String> unwanted = new LinkedHashSet<>();
    private Future<Void> deleted = Future.succeededFuture();

    /** @param lease returns the current id of the lease, 0 if it is gone or its keys have to stay */
    StrayKeys(EventLoopExecutor loop, KeyValue store, LongSupplier lease) {
        this.loop = loop;
        this.store = store;
        this.lease = lease;
    }

    /** Completes when the keys are deleted, or after the first error. Never fails. */
    Future<Void> delete(Collection<String> keys) {
        unwanted.addAll(keys);
        if (deleted.isComplete() && !unwanted.isEmpty()) {
            Promise<Void> all = Promise.promise();
            deleted = all.future();
            // Deferred, because the other holders may leave too.
            loop.run(() -> deleteNext(all));
        }
        return deleted;
    }

    /** The keys are wanted again. */
    void keep(List<String> keys) {
        keys.forEach(unwanted::remove);
    }

    private void deleteNext(Promise<Void> all) {
        long id = lease.getAsLong();
        if (id == 0 || unwanted.isEmpty()) {
            unwanted.clear();
            all.complete();
            return;
        }
        List<String> keys = unwanted.stream().limit(BATCH).toList();
        Future<Boolean> unchanged = store.txn(
                        List.of(), keys.stream().<Op>map(Get::new).toList(), List.of())
                .compose(read -> deleteUnchanged(read.found().stream()
                        .filter(pair -> pair.lease() == id && unwanted.contains(pair.key()))
                        .toList()));
        loop.withTimeout(CALL_TIMEOUT_MS, unchanged).onComplete(result -> {
            if (result.failed()) {
                LOG.debug("cannot delete {}: {}", keys, String.valueOf(result.cause()));
                unwanted.clear();
            } else if (result.result()) {
                keep(keys);
            }
            deleteNext(all);
        });
    }

    private Future<Boolean> deleteUnchanged(List<Pair> pairs) {
        if (pairs.isEmpty()) {
            return Future.succeededFuture(true);
        }
        return store.txn(
                        pairs.stream()
                                .map(pair -> new Compare(pair.key(), pair.modRevision()))
                                .toList(),
                        pairs.stream().<Op>map(pair -> new Delete(pair.key())).toList(),
                        List.of())
                .map(KeyValue.TxnResult::succeeded);
    }
}
