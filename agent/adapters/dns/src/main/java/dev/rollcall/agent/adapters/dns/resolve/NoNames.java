package dev.rollcall.agent.adapters.dns.resolve;

import dev.rollcall.agent.discovery.catalog.names.NameCatalog;
import dev.rollcall.registry.model.ServiceInstance;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;

/** A catalog that never answers, for a resolver that must not ask a voter. */
record NoNames() implements NameCatalog {
    static <T> Future<T> never() {
        return Promise.<T>promise().future();
    }

    @Override
    public Future<List<ServiceInstance>> at(String address) {
        return never();
    }

    @Override
    public Future<Boolean> hasTag(String tag) {
        return never();
    }

    @Override
    public Future<List<ServiceInstance>> node(String name) {
        return never();
    }

    @Override
    public Future<List<ServiceInstance>> servers() {
        return never();
    }
}
