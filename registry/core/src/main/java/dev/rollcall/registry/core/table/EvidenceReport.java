package dev.rollcall.registry.core.table;

import dev.rollcall.registry.model.Evidence;
import dev.rollcall.registry.model.Rank;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Split;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tells operators where the lists of this agent differ from the store: one log line for each change, and numbers for metrics. */
public final class EvidenceReport {

    private static final Logger LOG = LoggerFactory.getLogger(EvidenceReport.class);

    /** A difference is logged when it has lasted this long, so that a write that is only slow causes no line. */
    private static final long LOG_DELAY_MS = 2_000;

    /** The last line about each list that differs. */
    private Map<String, String> logged = Map.of();

    private long nextLogMs = Long.MAX_VALUE;
    private volatile Map<Evidence.Reason, Integer> unconfirmed = Map.of();
    private volatile long unreachable;

    EvidenceReport() {}

    /** Returns the number of suspects, of overruled records, or of the other unconfirmed endpoints that are probed. Thread-safe. */
    public int unconfirmed(Evidence.Reason reason) {
        return unconfirmed.getOrDefault(reason, 0);
    }

    /** Returns the number of instances whose last probe has failed. Thread-safe. */
    public long unreachable() {
        return unreachable;
    }

    void update(List<TableReview.Reviewed> sources, long nowMs) {
        Map<Evidence.Reason, Integer> counts = new EnumMap<>(Evidence.Reason.class);
        Map<String, String> lines = new TreeMap<>();
        long failed = 0;
        for (TableReview.Reviewed source : sources) {
            for (String service : source.records().services()) {
                ServiceView view = source.table().snapshot().view(service);
                List<ServiceInstance> differing = new ArrayList<>();
                for (ServiceInstance instance : view.instances()) {
                    Evidence evidence = instance.evidence();
                    counts.merge(evidence.reason(), 1, Integer::sum);
                    failed += evidence.finding().hasFailed() ? 1 : 0;
                    if (isDemoted(instance) || evidence.reason() == Evidence.Reason.OWN_CHECK) {
                        differing.add(instance);
                    }
                }
                if (!differing.isEmpty()) {
                    lines.put(
                            source.site().isEmpty() ? service : service + "@" + source.site(),
                            describe(view, differing));
                }
            }
        }
        unconfirmed = counts;
        unreachable = failed;
        log(lines, nowMs);
    }

    private static boolean isDemoted(ServiceInstance instance) {
        Evidence evidence = instance.evidence();
        return evidence.finding().hasFailed() || evidence.restsOnOpenPort();
    }

    private static String describe(ServiceView view, List<ServiceInstance> differing) {
        ServiceInstance first = differing.get(0);
        Evidence evidence = first.evidence();
        String why = isDemoted(first)
                ? Rank.explain(first, Split.NONE)
                : "it is " + first.status().text() + ", and "
                        + evidence.reason().explanation();
        String line = differing.size() + " of " + view.instances().size() + " instances, first " + first.id() + " at "
                + first.hostPort() + ": " + why;
        if (view.routed().endpoints().stream()
                .anyMatch(one -> one.evidence().finding().hasFailed())) {
            return line + "; no endpoint is reachable, so they stay listed as the last resort";
        }
        return view.failover().isEmpty() ? line : line + "; failing over to " + String.join(", ", view.failsOverTo());
    }

    /** Whether a change waits to be logged. */
    boolean isPending() {
        return nextLogMs != Long.MAX_VALUE;
    }

    private void log(Map<String, String> lines, long nowMs) {
        nextLogMs = lines.equals(logged) ? Long.MAX_VALUE : Math.min(nextLogMs, nowMs + LOG_DELAY_MS);
        if (nowMs < nextLogMs) {
            return;
        }
        lines.forEach((list, line) -> {
            if (!line.equals(logged.get(list))) {
                LOG.warn(
                        "{}: this agent differs from the store about {}; see: rollcall instances {}", list, line, list);
            }
        });
        logged.keySet().stream()
                .filter(list -> !lines.containsKey(list))
                .forEach(list -> LOG.info("{}: probes and checks of this agent no longer change the list", list));
        logged = lines;
        nextLogMs = Long.MAX_VALUE;
    }
}
