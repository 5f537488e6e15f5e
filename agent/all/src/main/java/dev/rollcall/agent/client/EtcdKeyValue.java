package dev.rollcall.agent.client;

import dev.rollcall.agent.call.Backend;
import dev.rollcall.registry.port.KeyValue;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Random;

/**
 * The registry's store on an etcd API.
 *
 * @deprecated use {@link dev.rollcall.agent.keyvalue.EtcdKeyValue} with an {@link EtcdClient}
 */
@Deprecated(since = "0.2.0")
public final class EtcdKeyValue implements KeyValue {
    private final EtcdClient client;
    private final KeyValue store;

    /** @param random not used: the client has its own source of jitter */
    public EtcdKeyValue(Vertx vertx, Backend backend, Random random) {
        this.client = new EtcdClient(vertx, backend);
        this.store = new dev.rollcall.agent.keyvalue.EtcdKeyValue(client);
    }

    @Override
    public Future<Listing> list(String prefix) {
        return store.list(prefix);
    }

    @Override
    public Future<StaleListing> listStale(String prefix) {
        return store.listStale(prefix);
    }

    @Override
    public Future<Page> range(Range range) {
        return store.range(range);
    }

    @Override
    public Future<TxnResult> txn(List<Compare> compares, List<Op> success, List<Op> failure) {
        return store.txn(compares, success, failure);
    }

    @Override
    public Future<Grant> grant(long ttlSeconds) {
        return store.grant(ttlSeconds);
    }

    @Override
    public Future<Long> renew(long leaseId) {
        return store.renew(leaseId);
    }

    @Override
    public Future<Boolean> leaseExists(long leaseId) {
        return store.leaseExists(leaseId);
    }

    @Override
    public Future<List<String>> leaseKeys(long leaseId) {
        return store.leaseKeys(leaseId);
    }

    @Override
    public Future<Void> revoke(long leaseId) {
        return store.revoke(leaseId);
    }

    @Override
    public KeyValue.Watch watch(String prefix, long fromRevision, WatchHandler handler) {
        return store.watch(prefix, fromRevision, handler);
    }

    /** Closes its watches and the stream of renewals, but not the backend. */
    public Future<Void> close() {
        return client.close();
    }
}
