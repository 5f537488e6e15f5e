package dev.rollcall.agent.adapters.dns.resolve;

import dev.rollcall.agent.discovery.catalog.names.NameCatalog;
import dev.rollcall.registry.model.ServiceInstance;
import io.vertx.core.Future;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;

/** The part of a catalog whose services pass a test. */
record ReadableNames(NameCatalog all, Function<String, Future<Boolean>> readable) implements NameCatalog {
    @Override
    public Future<List<ServiceInstance>> at(String address) {
        return all.at(address)
                .compose(found -> Future.all(found.stream()
                                .map(ServiceInstance::service)
                                .map(readable)
                                .toList())
                        .map(shown -> IntStream.range(0, found.size())
                                .filter(shown::<Boolean>resultAt)
                                .mapToObj(found::get)
                                .toList()));
    }

    @Override
    public Future<List<ServiceInstance>> node(String name) {
        return readable.apply(QueryData.SERVERS)
                .compose(shown -> shown ? all.node(name) : Future.succeededFuture(List.of()));
    }

    @Override
    public Future<List<ServiceInstance>> servers() {
        return readable.apply(QueryData.SERVERS)
                .compose(shown -> shown ? all.servers() : Future.succeededFuture(List.of()));
    }

    /** Every tag seems to exist, so that the answer tells nothing about other services. */
    @Override
    public Future<Boolean> hasTag(String tag) {
        return Future.succeededFuture(true);
    }
}
