package dev.rollcall.agent.discovery.catalog;

import dev.rollcall.agent.transport.http.request.VoterClient;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Answers {@link InstanceSearch}es for an agent that does not hold all services: from a voter, one after the other, or with one
 * scan of the store for all that wait. Answers for DNS are kept for a moment, because a resolver can get many. A similar
 * name is not worth a scan.
 */
final class RemoteSearches {
    private static final int MAX_WAITING = 256;
    private static final long TIMEOUT_MS = 5_000;
    private static final long MIN_KEPT_NANOS = TimeUnit.SECONDS.toNanos(2);
    /** An answer is kept for this many times as long as it took. */
    private static final int KEPT_FACTOR = 10;

    private static final int ANSWER_BYTES = 200;

    private final EventLoop loop;
    private final Scans scans;
    private final VoterClient voter;
    private final Map<InstanceSearch, Promise<List<ServiceInstance>>> waiting = new LinkedHashMap<>();
    private final Map<InstanceSearch, Answer> kept = new HashMap<>();
    private long keptBytes;
    private int callers;
    private boolean running;

    private record Answer(List<ServiceInstance> instances, long untilNanos) {}

    RemoteSearches(EventLoop loop, Scans scans, VoterClient voter) {
        this.loop = loop;
        this.scans = scans;
        this.voter = voter;
    }

    /** Thread-safe. */
    Future<List<ServiceInstance>> find(InstanceSearch search) {
        return loop.call(() -> {
            Answer known = kept.get(search);
            if (known != null && known.untilNanos() - loop.nanoTime() > 0) {
                return Future.succeededFuture(known.instances());
            }
            if (callers >= MAX_WAITING) {
                throw new CatalogException("too many searches (limit " + MAX_WAITING + "): try again later");
            }
            callers++;
            Future<List<ServiceInstance>> found =
                    waiting.computeIfAbsent(search, first -> Promise.promise()).future();
            next();
            return found.andThen(ended -> callers--);
        });
    }

    private void next() {
        if (running || waiting.isEmpty()) {
            return;
        }
        running = true;
        long startNanos = loop.nanoTime();
        Map<InstanceSearch, Promise<List<ServiceInstance>>> batch = new HashMap<>();
        InstanceSearch first = waiting.keySet().iterator().next();
        batch.put(first, waiting.remove(first));
        ask(first)
                .map(found -> Map.of(first, found))
                .recover(noVoter -> {
                    if (first.by() == InstanceSearch.By.NEAR) {
                        return Future.failedFuture(noVoter);
                    }
                    waiting.forEach((search, promise) -> {
                        if (search.by() != InstanceSearch.By.NEAR) {
                            batch.put(search, promise);
                        }
                    });
                    waiting.keySet().removeAll(batch.keySet());
                    return scan(List.copyOf(batch.keySet()));
                })
                .onComplete(result -> loop.run(() -> {
                    running = false;
                    batch.forEach((search, promise) -> promise.handle(
                            result.map(all -> keep(search, all.getOrDefault(search, List.of()), startNanos))));
                    next();
                }));
    }

    private List<ServiceInstance> keep(InstanceSearch search, List<ServiceInstance> found, long startNanos) {
        if (search.by() != InstanceSearch.By.AGENT) {
            keptBytes += ANSWER_BYTES
                    + found.stream().mapToLong(ServiceInstance::heapBytes).sum();
            if (keptBytes > InstanceSearch.MAX_BYTES) {
                kept.clear();
                keptBytes = 0;
            }
            long now = loop.nanoTime();
            kept.put(search, new Answer(found, now + Math.max(MIN_KEPT_NANOS, KEPT_FACTOR * (now - startNanos))));
        }
        return found;
    }

    private Future<List<ServiceInstance>> ask(InstanceSearch search) {
        String uri = VoterClient.SEARCH_PATH + "?" + search.by().parameter() + "="
                + URLEncoder.encode(search.value(), StandardCharsets.UTF_8);
        return loop.withTimeout(TIMEOUT_MS, voter.get(uri, TIMEOUT_MS))
                .map(body -> body.toJsonObject().getJsonArray("instances").stream()
                        .map(element -> decode((JsonObject) element))
                        .toList());
    }

    /** No stored record has the status of a suspect. */
    private static ServiceInstance decode(JsonObject json) {
        boolean suspect = Status.SUSPECT.text().equals(json.getString("status"));
        String key = InstanceRecord.instanceKey(json.getString("service"), json.getString("id"));
        ServiceInstance instance =
                InstanceRecord.decode(key, (suspect ? json.put("status", Status.PASSING.text()) : json).encode());
        return suspect ? instance.withStatus(Status.SUSPECT) : instance;
    }

    private Future<Map<InstanceSearch, List<ServiceInstance>>> scan(List<InstanceSearch> searches) {
        Map<InstanceSearch, InstanceSearch.Matches> matches = new HashMap<>();
        searches.forEach(search -> matches.put(search, search.new Matches()));
        return scans.forEach(stored -> searches.stream().anyMatch(search -> search.mayMatch(stored)), page -> {
                    matches.values().forEach(some -> some.add(page));
                    scans.requireRoom(matches.values().stream()
                            .mapToLong(some -> some.bytes)
                            .sum());
                })
                .map(read -> matches.entrySet().stream()
                        .collect(Collectors.toMap(Map.Entry::getKey, each -> each.getValue().found)));
    }
}
