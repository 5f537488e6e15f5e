package dev.rollcall.agent.discovery.catalog;

import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.fixture.InMemoryKeyValue;
import dev.rollcall.registry.core.fixture.Tables;
import dev.rollcall.registry.core.table.EndpointTable;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceInstance;
import io.vertx.core.Vertx;
import java.util.List;

/** An endpoint table on an in-memory store. */
final class InstanceStore {
    private final InMemoryKeyValue store;
    private final EndpointTable table;

    /** Creates and starts an endpoint table with these instances. */
    InstanceStore(Vertx vertx, List<ServiceInstance> instances) {
        store = new InMemoryKeyValue(vertx);
        instances.forEach(this::write);
        table = Tables.unprotected(vertx, store);
        table.start();
        Await.value(table.status().ready());
    }

    EndpointTable table() {
        return table;
    }

    /** Writes an instance and waits until the table contains it. */
    void put(ServiceInstance instance) {
        write(instance);
        Await.value(table.barrier().awaitRevision(store.revision(), 60_000));
    }

    /** Deletes an instance and waits until the table no longer contains it. */
    void delete(ServiceInstance instance) {
        store.delete(key(instance));
        Await.value(table.barrier().awaitRevision(store.revision(), 60_000));
    }

    private void write(ServiceInstance instance) {
        store.put(key(instance), InstanceRecord.encode(instance).encode());
    }

    private static String key(ServiceInstance instance) {
        return InstanceRecord.instanceKey(instance.service(), instance.id());
    }
}
