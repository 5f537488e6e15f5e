package dev.rollcall.registry.core.register;

import dev.rollcall.registry.core.store.CompareAndRetry;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Compare;
import dev.rollcall.registry.core.store.KeyValue.Delete;
import dev.rollcall.registry.core.store.KeyValue.Get;
import dev.rollcall.registry.core.store.KeyValue.Op;
import dev.rollcall.registry.platform.loop.EventLoop;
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
    /** Their values are read, and each can have hundreds of kilobytes. */
    private static final int BATCH = 16;

    private static final CompareAndRetry RETRY =
            new CompareAndRetry(10, () -> new IllegalStateException("the keys keep changing"));

    private final EventLoop loop;
    private final KeyValue store;
    private final LongSupplier lease;
    private final Set<String> unwanted = new LinkedHashSet<>();
    private Future<Void> deleted = Future.succeededFuture();

    /** @param lease returns the current id of the lease, 0 if it is gone or its keys have to stay */
    StrayKeys(EventLoop loop, KeyValue store, LongSupplier lease) {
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
        if (lease.getAsLong() == 0 || unwanted.isEmpty()) {
            unwanted.clear();
            all.complete();
            return;
        }
        List<String> keys = unwanted.stream().limit(BATCH).toList();
        loop.timed(RETRY.run(() -> deleteAttached(keys))).onComplete(result -> {
            if (result.failed()) {
                LOG.debug("cannot delete {}: {}", keys, String.valueOf(result.cause()));
                unwanted.clear();
            }
            keep(keys);
            deleteNext(all);
        });
    }

    private Future<Boolean> deleteAttached(List<String> keys) {
        List<Op> reads = keys.stream().<Op>map(Get::new).toList();
        return store.txn(List.of(), reads, List.of()).compose(read -> {
            List<Compare> unchanged = read.found().stream()
                    .filter(pair -> pair.lease() != 0 && pair.lease() == lease.getAsLong())
                    .filter(pair -> unwanted.contains(pair.key()))
                    .map(pair -> new Compare(pair.key(), pair.modRevision()))
                    .toList();
            List<Op> deletes =
                    unchanged.stream().<Op>map(key -> new Delete(key.key())).toList();
            return deletes.isEmpty()
                    ? Future.succeededFuture(false)
                    : store.txn(unchanged, deletes, List.of())
                            .compose(result -> CompareAndRetry.ifWritten(result.succeeded(), true));
        });
    }
}
