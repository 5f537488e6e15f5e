package dev.rollcall.registry.core.history;

import dev.rollcall.registry.core.history.HistoryReader.Query;
import dev.rollcall.registry.core.store.KeyValueException;
import dev.rollcall.registry.core.store.mirror.TimedStore;
import dev.rollcall.registry.core.table.AllServices;
import dev.rollcall.registry.core.table.Suspects;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceInstance;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds the instances that other agents have listed as suspects since before this agent started, and adds them to its
 * endpoint table. The history tells which instances expired, and an earlier revision of the store has their records.
 *
 * <p>Only services without endpoints are completed. For the others, agents that have probed the lost instances may know
 * that they are gone, and this agent would send requests to them.
 */
public final class EarlierLosses {
    /** Leases that are lost together expire within their TTL, which is seldom longer. */
    private static final long WINDOW_MS = 60_000;

    private final TimedStore store;
    private final HistoryReader history;
    private final AllServices table;
    private final Suspects suspects;
    private final long nowMs;
    /** The last event of each instance by its key, newest first. */
    private final Map<String, HistoryEvent> last = new LinkedHashMap<>();

    private long lostBytes;

    public EarlierLosses(HistoryReader history, AllServices table, Suspects suspects) {
        this.nowMs = history.loop().currentTimeMillis();
        this.store = new TimedStore(history.loop(), history.store());
        this.history = history;
        this.table = table;
        this.suspects = suspects;
    }

    /** Completes the table, which must have its first lists. */
    Future<Void> restore() {
        Future<Void> read = table.snapshot().holdsAll()
                ? readEvents(null, Long.MAX_VALUE)
                : inTurn(table.snapshot().withoutEndpoints(), service -> readEvents(service, Long.MAX_VALUE));
        return restoreAfter(read);
    }

    /** Completes one service, which the table must hold. */
    public Future<Void> restoreService(String service) {
        return restoreAfter(readEvents(service, Long.MAX_VALUE));
    }

    private Future<Void> restoreAfter(Future<Void> read) {
        return read.compose(ignored -> {
            Map<String, List<HistoryEvent>> services = last.values().stream()
                    .filter(EarlierLosses::isLoss)
                    .collect(Collectors.groupingBy(event -> event.change().service()));
            return inTurn(services.values(), this::restore);
        });
    }

    private static boolean isLoss(HistoryEvent event) {
        return event.change().type() == EventType.EXPIRED
                && event.change().status().getsTraffic();
    }

    private static <T> Future<Void> inTurn(Iterable<T> items, Function<T, Future<Void>> step) {
        Future<Void> done = Future.succeededFuture();
        for (T item : items) {
            done = done.compose(previous -> step.apply(item));
        }
        return done;
    }

    private Future<Void> readEvents(@Nullable String service, long before) {
        long sinceMs = nowMs - Suspects.MAX_SUSPECT_MS;
        Query query = new Query(service, null, sinceMs, Long.MAX_VALUE, before, HistoryReader.MAX_EVENTS);
        return history.read(query).compose(result -> {
            result.events().forEach(event -> last.putIfAbsent(event.change().key(), event));
            boolean done = result.next() == 0 || last.size() >= HistoryMemory.MAX_ENTRIES;
            return done ? Future.succeededFuture() : readEvents(service, result.next());
        });
    }

    /** @param losses the expirations of one service, newest first */
    private Future<Void> restore(List<HistoryEvent> losses) {
        String service = losses.get(0).change().service();
        long lostMs = losses.get(0).timeMs();
        long revision = losses.stream()
                .filter(event -> lostMs - event.timeMs() <= WINDOW_MS)
                .mapToLong(event -> event.change().revision())
                .min()
                .orElseThrow();
        if (!table.snapshot().service(service).endpoints().isEmpty()) {
            return Future.succeededFuture();
        }
        // This key says that an operator has confirmed that the lost instances are gone.
        return store.find(InstanceRecord.INSTANCES + service)
                .compose(key -> key.isPresent() ? Future.succeededFuture(Map.of()) : lostAfter(service, revision - 1))
                .compose(lost -> suspects.restoreLosses(service, lost));
    }

    /**
     * Returns the instances of a revision that are lost now, with the time since then in milliseconds; none if the revision
     * is compacted.
     */
    private Future<Map<ServiceInstance, Long>> lostAfter(String service, long revision) {
        Map<ServiceInstance, Long> lost = new HashMap<>();
        return store.read(HistoryLoader.instances(service + "/", revision), pair -> {
                    HistoryEvent event = last.get(pair.key());
                    ServiceInstance instance = InstanceTracker.decode(pair);
                    if (instance != null
                            && event != null
                            && isLoss(event)
                            && !instance.details().imported()
                            && !instance.liveness().handedOver()
                            && lostBytes < HistoryMemory.MAX_BYTES) {
                        lostBytes += instance.heapBytes();
                        lost.put(instance, Math.max(0, nowMs - event.timeMs()));
                    }
                })
                .map(lost)
                .recover(cause -> cause instanceof KeyValueException refused && refused.isCompacted()
                        ? Future.succeededFuture(Map.of())
                        : Future.failedFuture(cause));
    }
}
