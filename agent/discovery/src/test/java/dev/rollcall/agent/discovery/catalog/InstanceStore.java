package dev.rollcall.agent.discovery.catalog;

import dev.rollcall.registry.fixture.Await;
import dev.rollcall.registry.fixture.Tables;
import dev.rollcall.registry.model.Instance;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.port.KeyValue;
import dev.rollcall.registry.table.EndpointTable;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** In-memory key-value store for an endpoint table, without leases and transactions. */
final class InstanceStore implements KeyValue {
    private final Map<String, Pair> pairs = new TreeMap<>();
    private final EndpointTable table;
    private long revision = 1;
    private @Nullable Context context;
    private @Nullable WatchHandler watcher;

    /** Creates and starts an endpoint table with these instances. */
    InstanceStore(Vertx vertx, List<Instance> instances) {
        instances.forEach(instance -> pairs.put(key(instance), pair(instance)));
        table = Tables.unprotected(vertx, this);
        table.start();
        Await.value(table.status().ready());
    }

    EndpointTable table() {
        return table;
    }

    private static String key(Instance instance) {
        return InstanceRecord.instanceKey(instance.service(), instance.id());
    }

    private Pair pair(Instance instance) {
        return new Pair(key(instance), InstanceRecord.encode(instance).encode(), revision, revision, 0);
    }

    /** Writes an instance and waits until the table contains it. */
    void put(Instance instance) {
        change(instance, false);
    }

    /** Deletes an instance and waits until the table no longer contains it. */
    void delete(Instance instance) {
        change(instance, true);
    }

    private void change(Instance instance, boolean deleted) {
        long changed;
        synchronized (this) {
            revision++;
            changed = revision;
            Pair pair = pair(instance);
            if (deleted) {
                pairs.remove(pair.key());
            } else {
                pairs.put(pair.key(), pair);
            }
            WatchHandler handler = watcher;
            if (handler != null && context != null) {
                context.runOnContext(v -> handler.changes(changed, List.of(new Change(pair, deleted))));
            }
        }
        Await.value(table.barrier().awaitRevision(changed, 60_000));
    }

    @Override
    public synchronized Future<Listing> list(String prefix) {
        return Future.succeededFuture(new Listing(revision, List.copyOf(pairs.values())));
    }

    @Override
    public Future<StaleListing> listStale(String prefix) {
        return list(prefix).map(listing -> new StaleListing(listing, 0));
    }

    @Override
    public Future<Page> range(Range range) {
        throw new UnsupportedOperationException();
    }

    @Override
    public synchronized Watch watch(String prefix, long fromRevision, WatchHandler handler) {
        context = Vertx.currentContext();
        watcher = handler;
        return () -> {};
    }

    @Override
    public synchronized Future<TxnResult> txn(List<Compare> compares, List<Op> success, List<Op> failure) {
        return Future.succeededFuture(new TxnResult(true, revision, List.of()));
    }

    @Override
    public Future<Grant> grant(long ttlSeconds) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Future<Long> renew(long leaseId) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Future<Boolean> leaseExists(long leaseId) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Future<Void> revoke(long leaseId) {
        throw new UnsupportedOperationException();
    }
}
