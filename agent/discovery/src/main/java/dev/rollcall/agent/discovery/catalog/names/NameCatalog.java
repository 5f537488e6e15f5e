package dev.rollcall.agent.discovery.catalog.names;

import dev.rollcall.registry.core.table.AllServices;
import dev.rollcall.registry.model.ServiceInstance;
import io.vertx.core.Future;
import java.util.List;

/** The questions of DNS that concern all services, or nodes. Thread-safe. */
public interface NameCatalog {
    /** Returns the instances at an IP address in its canonical form. */
    Future<List<ServiceInstance>> at(String address);

    /** Whether any instance has a tag or a port of this name, which decides whether a name such as {@code _canary.service} exists. */
    Future<Boolean> hasTag(String tag);

    /** Returns a node as one instance with its address and its metadata; none if it is unknown. */
    default Future<List<ServiceInstance>> node(String name) {
        return Future.succeededFuture(List.of());
    }

    /** Returns the instances of the service {@code consul} that have no record: the agents that hold the store. */
    default Future<List<ServiceInstance>> servers() {
        return Future.succeededFuture(List.of());
    }

    /** Answers from a table that holds all services. */
    static NameCatalog of(AllServices table) {
        return new TableNames(table::snapshot);
    }
}
