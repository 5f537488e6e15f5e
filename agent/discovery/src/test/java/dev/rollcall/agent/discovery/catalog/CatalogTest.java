package dev.rollcall.agent.discovery.catalog;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.discovery.catalog.CatalogStatus.State;
import dev.rollcall.agent.discovery.catalog.filter.FilterException;
import dev.rollcall.agent.transport.http.request.VoterClient;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.client.fixture.RetainedHeap;
import dev.rollcall.registry.core.fixture.InMemoryKeyValue;
import dev.rollcall.registry.core.table.EndpointTable;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.ServiceInstance;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class CatalogTest {
    private static final long LONG_MS = 3_600_000;
    private static final Catalog.Limits DEFAULT_LIMITS = new Catalog.Limits(1_000, LONG_MS, 0);

    private final Vertx vertx = Vertx.vertx();
    private final InstanceStore store =
            new InstanceStore(vertx, List.of(instance("web", "a", "eu"), instance("web", "b", "us")));
    private @Nullable Catalog catalog;

    @AfterEach
    void close() {
        if (catalog != null) {
            catalog.close();
        }
        Await.value(vertx.close());
    }

    private Catalog catalog(Supplier<InstanceIndex> factory, Catalog.Limits limits) {
        Catalog created = new Catalog(
                vertx, store.table().all(), true, new Catalog.Indexing(limits, () -> null, factory), noVoter(), null);
        catalog = created;
        return created;
    }

    static ServiceInstance instance(String service, String id, String zone) {
        return ServiceInstance.builder(service, id, new AgentIdentity("a", 1))
                .address("10.0.0.1", 80)
                .zone(zone)
                .weight(100)
                .ttlSeconds(10)
                .build();
    }

    private static List<String> ids(Catalog catalog, String filter) {
        return Await.value(catalog.query(filter)).services().stream()
                .flatMap(view -> view.instances().stream())
                .map(found -> found.service() + "/" + found.id())
                .toList();
    }

    private static Throwable failure(Future<?> query) {
        return Await.value(query.map(result -> (Throwable) new AssertionError("unexpected result: " + result))
                .otherwise(failed -> failed));
    }

    @Test
    void queriesReturnLatestStateOfTable() {
        Catalog created = catalog(IndexLoader::start, DEFAULT_LIMITS);
        assertEquals(List.of("web/b"), ids(created, "zone == us"));
        for (int round = 0; round < 20; round++) {
            String zone = "z" + round;
            store.put(instance("web", "b", zone));
            assertEquals(List.of("web/b"), ids(created, "zone == " + zone));
            store.put(instance("s" + round, "x", "new"));
            assertEquals(List.of("s" + round + "/x"), ids(created, "zone == new"));
            store.delete(instance("s" + round, "x", "new"));
            assertEquals(List.of(), ids(created, "zone == new"));
        }
        assertEquals(2, created.status().instances());
        assertEquals(61, created.indexedQueries());
        assertEquals(
                store.table().all().snapshot().index(),
                Await.value(created.query("zone == us")).index());
    }

    @Test
    void startsIndexWithFirstQuery() {
        AtomicInteger starts = new AtomicInteger();
        Catalog created = catalog(
                () -> {
                    starts.incrementAndGet();
                    return IndexLoader.start();
                },
                DEFAULT_LIMITS);
        assertEquals(State.IDLE, created.status().state());
        assertInstanceOf(FilterException.class, failure(created.query("zone =")));
        assertEquals(0, starts.get());
        ids(created, "zone == us");
        ids(created, "zone == us");
        assertEquals(1, starts.get());
        assertEquals(State.RUNNING, created.status().state());
    }

    @Test
    void scansAllInstancesWhileIndexStarts() {
        CompletableFuture<Void> go = new CompletableFuture<>();
        Catalog created = catalog(
                () -> {
                    go.join();
                    return IndexLoader.start();
                },
                new Catalog.Limits(1_000, 1, 0));
        assertEquals(List.of("web/a"), ids(created, "zone == eu"));
        assertEquals(State.STARTING, created.status().state());
        assertEquals(1, created.scannedQueries());
        go.complete(null);
    }

    @Test
    void reportsFailedStartAndRetriesLater() {
        AtomicInteger starts = new AtomicInteger();
        Supplier<InstanceIndex> factory = () -> {
            if (starts.incrementAndGet() == 1) {
                throw new NoClassDefFoundError("com/hazelcast/Gone");
            }
            return IndexLoader.start();
        };
        Catalog withLongRetryDelay = catalog(factory, new Catalog.Limits(1_000, LONG_MS, LONG_MS));
        for (int query = 0; query < 3; query++) {
            String message = String.valueOf(
                    assertInstanceOf(CatalogException.class, failure(withLongRetryDelay.query("zone == eu")))
                            .getMessage());
            assertTrue(message.contains("com/hazelcast/Gone"), message);
        }
        assertEquals(1, starts.get());
        assertEquals(State.FAILED, withLongRetryDelay.status().state());
        starts.set(0);
        Catalog withoutRetryDelay = catalog(factory, DEFAULT_LIMITS);
        assertInstanceOf(CatalogException.class, failure(withoutRetryDelay.query("zone == eu")));
        assertEquals(List.of("web/a"), ids(withoutRetryDelay, "zone == eu"));
        assertNull(withoutRetryDelay.status().problem());
    }

    @Test
    void scansAllInstancesWithoutMemoryForIndex() {
        Catalog created = new Catalog(
                vertx,
                store.table().all(),
                true,
                new Catalog.Indexing(DEFAULT_LIMITS, () -> "too little", () -> {
                    throw new AssertionError();
                }),
                noVoter(),
                null);
        assertEquals(List.of("web/a"), ids(created, "zone == eu"));
        assertEquals(State.LIMITED, created.status().state());
        assertEquals("too little", created.status().problem());
    }

    @Test
    void clearsIndexThatExceedsLimit() {
        Catalog created = catalog(IndexLoader::start, new Catalog.Limits(2, LONG_MS, 0));
        assertEquals(List.of("web/a"), ids(created, "zone == eu"));
        assertEquals(2, created.status().instances());
        store.put(instance("web", "c", "eu"));
        assertEquals(List.of("web/a", "web/c"), ids(created, "zone == eu"));
        assertEquals(0, created.status().instances());
        store.delete(instance("web", "a", "eu"));
        assertEquals(List.of("web/c"), ids(created, "zone == eu"));
        assertEquals(2, created.status().instances());
    }

    @Test
    void instanceWithManyTagsCountsWithItsSize() {
        Catalog created = catalog(IndexLoader::start, new Catalog.Limits(100, LONG_MS, 0));
        ServiceInstance small = instance("web", "c", "eu");
        store.put(ServiceInstance.builder("web", "c", small.agent())
                .address(small.address(), small.port())
                .tags(IntStream.range(0, 1_000).mapToObj(i -> "t" + i).toList())
                .build());
        assertEquals(List.of("web/c"), ids(created, "t7 in tags"));
        assertEquals(0, created.status().instances());
        assertEquals(State.LIMITED, created.status().state());
    }

    @Test
    void rejectsTooManyQueries() {
        CompletableFuture<Void> go = new CompletableFuture<>();
        Catalog created = new Catalog(
                vertx,
                store.table().all(),
                true,
                new Catalog.Indexing(
                        DEFAULT_LIMITS,
                        () -> {
                            go.join();
                            return "too little";
                        },
                        IndexLoader::start),
                noVoter(),
                null);
        List<Future<Selection>> waiting = IntStream.range(0, Catalog.MAX_QUERIES)
                .mapToObj(i -> created.query("zone == eu"))
                .toList();
        assertEquals(Catalog.MAX_QUERIES, created.queries());
        assertInstanceOf(CatalogException.class, failure(created.query("zone == eu")));
        go.complete(null);
        waiting.forEach(Await::value);
        assertEquals(List.of("web/a"), ids(created, "zone == eu"));
    }

    @Test
    void indexRequiresMemoryOutsideHeap() {
        assertNull(MemoryCheck.obstacle(1L << 30, 512L << 20));
        assertEquals(
                "an index requires 256 MiB of memory outside the heap, available are 128",
                MemoryCheck.obstacle(256L << 20, 128L << 20));
    }

    @Test
    void countsItsRealMemoryAfterChurn() {
        Catalog created = catalog(IndexLoader::start, DEFAULT_LIMITS);
        ids(created, "zone == us");
        long emptyBytes = created.status().bytes();
        RetainedHeap heap = new RetainedHeap(
                created,
                Vertx.class,
                Context.class,
                EndpointTable.class,
                InMemoryKeyValue.class,
                ServiceInstance.class);
        for (int round = 0; round < 4; round++) {
            for (int i = 0; i < 900; i++) {
                store.delete(instance("s" + i % 50, "i" + (round - 1) + "-" + i, ""));
                store.put(instance("s" + i % 50, "i" + round + "-" + i, "z" + round));
            }
            assertEquals(900, ids(created, "zone == z" + round).size());
        }
        heap.assertWithin(created.status().bytes() - emptyBytes);
    }

    private VoterClient noVoter() {
        return new VoterClient(vertx, () -> null, null, 1, () -> null);
    }
}
