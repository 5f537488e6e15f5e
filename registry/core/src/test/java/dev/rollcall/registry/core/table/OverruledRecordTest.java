package dev.rollcall.registry.core.table;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.fixture.InMemoryKeyValue;
import dev.rollcall.registry.core.fixture.ManualLoop;
import dev.rollcall.registry.core.fixture.Records;
import dev.rollcall.registry.core.fixture.Tables;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.model.Failover;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.SiteCopy;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.model.Status;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The results of an agent's own checks, which its table lists in place of those in the store. */
class OverruledRecordTest {
    private final Vertx vertx = Vertx.vertx();
    private final ManualLoop clock = new ManualLoop(vertx, 1_000_000_000L);
    private final InMemoryKeyValue store = new InMemoryKeyValue(vertx, () -> clock::run);

    @AfterEach
    void close() {
        Await.value(vertx.close());
    }

    @ParameterizedTest
    @CsvSource({"CRITICAL,PASSING", "PASSING,CRITICAL"})
    void listsResultThatArrivesWhileTheTableWaitsForAnotherSite(Status first, Status latest) {
        Records.put(store, "orders", "o1");
        store.put(SiteDirectory.NAME_KEY, "east");
        store.put(SiteDirectory.LINKS + "west", "{\"state\":\"up\"}");
        Failover toWest = new Failover(List.of("west"), 1, ofSeconds(30), List.of());
        store.put(
                ServiceRules.key("orders"),
                ServiceRules.NONE.withFailover(toWest, "").encode().encode());
        EndpointTable table = Tables.unprotected(clock, withoutCopies());
        table.review().overrule(Records.instance("orders", "o1", first), false);
        table.start();
        clock.advance(ofMillis(500));
        assertEquals(List.of(first), statuses(table));
        assertFalse(table.status().ready().isComplete());

        table.review().overrule(Records.instance("orders", "o1", latest), false);
        clock.advance(ofSeconds(10));
        Await.value(table.status().ready());
        assertEquals(List.of(latest), statuses(table));
    }

    private static List<Status> statuses(EndpointTable table) {
        return table.snapshot().service("orders").instances().stream()
                .map(ServiceInstance::status)
                .toList();
    }

    /** Returns the store, except that reads of the other site's copies never end. */
    private KeyValue withoutCopies() {
        return (KeyValue) Proxy.newProxyInstance(
                KeyValue.class.getClassLoader(), new Class<?>[] {KeyValue.class}, (proxy, method, arguments) -> {
                    boolean ofCopies = Arrays.toString(arguments).contains(SiteCopy.prefix("west"));
                    return ofCopies && method.getReturnType() == Future.class
                            ? Promise.promise().future()
                            : method.invoke(store, arguments);
                });
    }
}
