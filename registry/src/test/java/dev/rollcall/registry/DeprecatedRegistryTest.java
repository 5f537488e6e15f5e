package dev.rollcall.registry;

import static dev.rollcall.registry.fixture.Await.until;
import static dev.rollcall.registry.fixture.Await.value;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.rollcall.registry.fixture.InMemoryKeyValue;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.port.KeyValue;
import dev.rollcall.registry.resolver.ServiceAddress;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

@SuppressWarnings("deprecation")
class DeprecatedRegistryTest {
    private final Vertx vertx = Vertx.vertx();

    /** Implements none of the optional methods. */
    private record MinimalStore(KeyValue store) implements KeyValue {
        @Override
        public Future<Listing> list(String prefix) {
            return store.list(prefix);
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
        public Future<Void> revoke(long leaseId) {
            return store.revoke(leaseId);
        }

        @Override
        public Watch watch(String prefix, long fromRevision, WatchHandler handler) {
            return store.watch(prefix, fromRevision, handler);
        }
    }

    @AfterEach
    void close() {
        value(vertx.close());
    }

    @Test
    void registersAndDeregistersInStoreWithoutOptionalMethods() {
        InMemoryKeyValue store = new InMemoryKeyValue(vertx);
        int port = value(vertx.createNetServer().connectHandler(socket -> {}).listen(0, "127.0.0.1"))
                .actualPort();
        ServiceDefinition web = ServiceDefinition.named("web")
                .address("127.0.0.1")
                .port(port)
                .check(CheckDefinition.tcp("127.0.0.1:" + port).withRise(1))
                .build();
        Registry registry = Registry.create(
                vertx, new MinimalStore(store), new AgentIdentity("n1", 1), List.of(web), Duration.ZERO);
        registry.start();
        until(
                "web gets traffic",
                () -> value(registry.table().service("web")).endpoints().size() == 1);
        assertEquals(1, store.leases().size());
        value(registry.stop());
        assertEquals(List.of(), value(store.list("rollcall/endpoints/")).pairs());
    }

    @Test
    void resolverThrowsTheExceptionOfTheRegistry() {
        assertThrows(InvalidServiceException.class, () -> ServiceAddress.of("No label"));
    }
}
