package dev.rollcall.registry.core.table;

import dev.rollcall.registry.core.liveness.CorrectedList;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.table.records.NotLoadedException;
import dev.rollcall.registry.core.table.records.RecordReader;
import dev.rollcall.registry.core.table.records.TableScope;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Reads all instances from the store page by page, at one revision and in the order of their keys. A service can continue on the
 * next page. The store knows no suspects. For one caller at a time, on any event loop.
 */
public final class InstancePages {
    private static final int PAGE_KEYS = 1_000;
    private static final long CALL_TIMEOUT_MS = 10_000;

    private final EventLoop loop;
    private final KeyValue store;
    private final Predicate<String> candidates;
    private final RecordReader records;
    private final Map<String, ServiceRules> failovers = new HashMap<>();
    private String from = InstanceRecord.INSTANCES;
    private long revision;

    /** The rules that apply to the next page: those of the last service that had any. */
    private Map<String, ServiceRules> lastRules = Map.of();

    private Map<String, ServiceRules> rulesOfPage = Map.of();
    private boolean more = true;

    InstancePages(EventLoop loop, KeyValue store, Predicate<String> candidates, RecordReader records) {
        this.records = records;
        this.loop = loop;
        this.store = store;
        this.candidates = candidates;
    }

    /** Returns the rules of failover on the pages so far, by service. */
    public Map<String, ServiceRules> failovers() {
        return failovers;
    }

    /** Returns the rules on the last page, by service, also those of services without instances. */
    public Map<String, ServiceRules> rules() {
        return rulesOfPage;
    }

    public boolean hasNext() {
        return more;
    }

    /** Fails with {@link NotLoadedException}. */
    public Future<List<ServiceView>> next() {
        KeyValue.Range rest = new KeyValue.Range(from, RecordReader.END, PAGE_KEYS, false, revision, false);
        return loop.withTimeout(CALL_TIMEOUT_MS, store.range(rest))
                .recover(cause -> Future.failedFuture(new NotLoadedException("the services", cause)))
                .map(page -> {
                    List<Pair> pairs = page.pairs();
                    revision = revision == 0 ? page.revision() : revision;
                    more = page.more() && !pairs.isEmpty();
                    from = more ? pairs.get(pairs.size() - 1).key() + "\0" : from;
                    return views(pairs);
                });
    }

    private List<ServiceView> views(List<Pair> pairs) {
        Map<String, List<ServiceInstance>> services = new LinkedHashMap<>();
        Map<String, ServiceRules> rules = new HashMap<>(lastRules);
        for (Pair pair : pairs) {
            String ruled = ServiceRules.serviceOf(pair.key());
            if (ruled != null) {
                ServiceRules read = ServiceRules.decode(pair.value());
                lastRules = Map.of(ruled, read);
                if (read.failover() != null && failovers.size() < TableScope.MAX_SERVICES) {
                    failovers.put(ruled, ServiceRules.NONE.withFailover(read.failover(), ""));
                }
                rules.putAll(lastRules);
                continue;
            }
            ServiceInstance instance =
                    candidates.test(pair.value()) ? InstanceRecord.decodeOrNull(pair.key(), pair.value()) : null;
            if (instance != null) {
                services.computeIfAbsent(instance.service(), name -> new ArrayList<>())
                        .add(records.adapt(pair.value(), instance));
            }
        }
        rulesOfPage = rules;
        List<ServiceView> views = new ArrayList<>();
        services.forEach((name, instances) -> views.add(ServiceView.ranked(
                name, revision, new CorrectedList(instances, rules.getOrDefault(name, ServiceRules.NONE)))));
        return List.copyOf(views);
    }
}
