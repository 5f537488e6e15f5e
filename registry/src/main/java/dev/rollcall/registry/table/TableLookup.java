package dev.rollcall.registry.table;

import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/** Looks services up in a table that holds all of them. */
record TableLookup(EndpointTable table) implements Lookup {
    @Override
    public Future<Found> find(String service) {
        return table.ready().succeeded()
                ? Future.succeededFuture(table.snapshot().find(service))
                : Future.failedFuture(new NotLoadedException());
    }

    @Override
    public Subscription subscribe(String service, EndpointListener listener) {
        return table.subscribe(service, listener);
    }

    @Override
    public @Nullable Version version() {
        return table.ready().succeeded() ? table.snapshot().version() : null;
    }

    @Override
    public long ageMs() {
        return table.ageMs();
    }

    @Override
    public boolean isOutdated() {
        return table.isOutdated();
    }

    @Override
    public boolean isStale() {
        return table.isStale();
    }

    @Override
    public Future<Void> confirm() {
        return table.confirm();
    }
}
