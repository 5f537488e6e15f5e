package dev.rollcall.registry.mirror;

import dev.rollcall.common.store.KeySource;
import dev.rollcall.common.store.Pacing;
import dev.rollcall.registry.port.KeyValue;
import dev.rollcall.registry.port.KeyValue.Change;
import io.vertx.core.Future;
import java.util.List;
import java.util.function.Consumer;

/**
 * The keys of a lease as the source of a mirror of keys. Their holder knows them, so a list has none.
 *
 * @param states receives the state of the lease in place of each list, before that completes; on any thread
 */
public record LeaseSource(KeyValue store, long leaseId, Consumer<KeyValue.LeaseState> states)
        implements KeySource<Change> {
    @Override
    public Future<Long> list(Consumer<List<Change>> pages) {
        return store.leaseState(leaseId).map(state -> {
            states.accept(state);
            return state.revision();
        });
    }

    @Override
    public Future<Sample> sample(Query query) {
        return store.leaseState(leaseId)
                .map(state -> new Sample(state.storeId(), state.revision(), Sample.UNKNOWN, List.of()));
    }

    @Override
    public Watch watch(long fromRevision, Handler<Change> handler) {
        return StoreSource.asOne(
                List.of(store.watchLease(leaseId, fromRevision, new StoreSource.Events("", true, handler))));
    }

    @Override
    public Pacing pacing() {
        return store.pacing();
    }

    @Override
    public Version version(Change change) {
        return StoreSource.versionOf(change);
    }
}
