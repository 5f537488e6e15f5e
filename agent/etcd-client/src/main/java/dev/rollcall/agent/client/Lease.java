package dev.rollcall.agent.client;

import dev.rollcall.common.store.EventLoop;
import dev.rollcall.common.store.LeaseKeeper;
import io.vertx.core.Future;
import io.vertx.core.Promise;

/** A granted lease that is renewed three times per TTL until it is closed. Thread-safe. */
public final class Lease {
    private final EtcdClient client;
    private final long id;
    private final long ttlSeconds;
    private final LeaseKeeper keeper;
    private final Promise<Void> expired = Promise.promise();

    Lease(EtcdClient client, EventLoop loop, long id, long ttlSeconds) {
        this.client = client;
        this.id = id;
        this.ttlSeconds = ttlSeconds;
        this.keeper = new LeaseKeeper(loop, ttlSeconds, () -> client.renew(id), expired::complete);
        loop.run(keeper::start);
    }

    /** The id to which keys are attached. */
    public long id() {
        return id;
    }

    /** The granted TTL in seconds; the server may grant more than was requested. */
    public long ttlSeconds() {
        return ttlSeconds;
    }

    /** Completes if the lease expires in spite of the renewals, for example after a long network failure. */
    public Future<Void> expired() {
        return expired.future();
    }

    /** Revokes the lease, which deletes its keys. */
    public Future<Void> close() {
        keeper.close();
        return client.revoke(id).mapEmpty();
    }
}
