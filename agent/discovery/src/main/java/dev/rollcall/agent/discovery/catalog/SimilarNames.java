package dev.rollcall.agent.discovery.catalog;

import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds the services that a client may have meant by an unknown name. That is only advice, and clients can ask for any number of names.
 * So the searches have a budget, and a lookup hardly waits for one. Thread-safe.
 */
public final class SimilarNames {
    private static final int MAX_SEARCHES = 32;
    private static final long PERIOD_MS = 2_000;
    /** All agents of a fleet may miss the same service. */
    private static final long PERIOD_WITH_VOTER_MS = 60_000;

    private static final long WAIT_MS = 250;
    private static final Future<List<ServiceInstance>> NONE = Future.succeededFuture(List.of());

    private final Vertx vertx;
    private final EventLoop loop;
    private final Catalog catalog;
    private final Map<String, Search> ofPeriod = new HashMap<>();
    private long periodStartMs;

    /** @param inTime the same result, or none after the wait */
    private record Search(Future<List<ServiceInstance>> found, Future<List<ServiceInstance>> inTime) {}

    SimilarNames(Vertx vertx, Catalog catalog) {
        this.vertx = vertx;
        this.loop = new VertxEventLoop(vertx);
        this.catalog = catalog;
    }

    /** Returns one instance of each similar service, the nearest first. It never fails, and completes on the caller's event loop. */
    public synchronized Future<List<ServiceInstance>> of(String name) {
        long now = loop.monotonicMs();
        if (ofPeriod.isEmpty() || now - periodStartMs > (catalog.isLocal() ? PERIOD_MS : PERIOD_WITH_VOTER_MS)) {
            ofPeriod.clear();
            periodStartMs = now;
        }
        Search search =
                ofPeriod.size() < MAX_SEARCHES ? ofPeriod.computeIfAbsent(name, this::start) : ofPeriod.get(name);
        if (search == null) {
            return NONE;
        }
        Future<List<ServiceInstance>> best = search.found().isComplete() ? search.found() : search.inTime();
        return best.isComplete()
                ? Future.succeededFuture(best.result())
                : VertxEventLoop.completeOn(vertx.getOrCreateContext(), best);
    }

    private Search start(String name) {
        InstanceSearch search = new InstanceSearch(InstanceSearch.By.NEAR, name);
        Future<List<ServiceInstance>> found = catalog.search(search)
                .recover(noVoter -> catalog.run(
                        deadline -> search.new Matches().add(catalog.held().services()).found))
                .otherwise(List.of());
        return new Search(found, loop.withTimeout(WAIT_MS, found).otherwise(List.of()));
    }
}
