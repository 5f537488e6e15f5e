package dev.rollcall.registry.core.history;

import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.mirror.TimedStore;
import dev.rollcall.registry.core.table.AllServices;
import dev.rollcall.registry.core.table.TableSnapshot;
import dev.rollcall.registry.core.table.records.Freshness;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a key for each service that fails over at the recorder, because a failover itself writes nothing. Only the recorder
 * watches these keys. It records their changes like any other, so its successor repeats none. Thread-safe.
 */
public final class ActiveFailovers {
    static final String PREFIX = Position.WATCHED + "-failover/";
    static final int MAX_KEYS = 1_000;

    private static final KeyValue.Range KEYS = new KeyValue.Range(PREFIX, PREFIX + '~', MAX_KEYS, false, 0, false);
    private static final int MAX_WRITES = 100;
    private static final long TICK_MS = 500;

    private final TimedStore store;
    private final AllServices table;
    private volatile KeyValue.@Nullable Compare recorder;

    public ActiveFailovers(TimedStore store, AllServices table) {
        this.store = store;
        this.table = table;
    }

    /** @param elected condition that is true while this agent is the recorder */
    public void start(KeyValue.Compare elected) {
        recorder = elected;
        store.loop().run(() -> tick(elected, null));
    }

    public void stop() {
        recorder = null;
    }

    /** @param stored the sites by key that need no further write; null if they are unknown */
    private void tick(KeyValue.Compare elected, @Nullable Map<String, String> stored) {
        if (!elected.equals(recorder)) {
            return;
        }
        boolean known = table.sites().directory().inUse() && table.status().freshness() == Freshness.CURRENT;
        Future<@Nullable Map<String, String>> step = known ? update(elected, stored) : Future.succeededFuture();
        step.onComplete(done -> store.loop().after(TICK_MS, () -> tick(elected, done.result())));
    }

    private Future<@Nullable Map<String, String>> update(
            KeyValue.Compare elected, @Nullable Map<String, String> stored) {
        TableSnapshot snapshot = table.snapshot();
        Map<String, String> active = new TreeMap<>();
        snapshot.withFailover()
                .forEach(view -> active.put(PREFIX + view.name(), String.join(", ", view.failsOverTo())));
        active.values().removeIf(String::isEmpty);
        if (active.equals(stored)) {
            return Future.succeededFuture(stored);
        }
        return store.page(KEYS)
                .map(page -> differences(page.pairs(), active, snapshot))
                .compose(writes -> writes.isEmpty()
                        ? Future.succeededFuture(active)
                        : store.txn(List.of(elected), writes).mapEmpty());
    }

    private static List<KeyValue.Op> differences(
            List<KeyValue.Pair> stored, Map<String, String> active, TableSnapshot snapshot) {
        List<KeyValue.Op> writes = new ArrayList<>();
        Map<String, String> missing = new TreeMap<>(active);
        for (KeyValue.Pair pair : stored) {
            String sites = missing.remove(pair.key());
            if (!pair.value().equals(sites) && snapshot.holds(pair.key().substring(PREFIX.length()))) {
                writes.add(sites == null ? new KeyValue.Delete(pair.key()) : new KeyValue.Put(pair.key(), sites, 0));
            }
        }
        missing.entrySet().stream()
                .limit(MAX_KEYS - stored.size())
                .forEach(added -> writes.add(new KeyValue.Put(added.getKey(), added.getValue(), 0)));
        return writes.subList(0, Math.min(writes.size(), MAX_WRITES));
    }
}
