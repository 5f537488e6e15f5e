package dev.rollcall.registry.core.table.ranks;

import dev.rollcall.registry.core.liveness.CorrectedList;
import dev.rollcall.registry.model.Failover;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Adds time to {@link Ranks}: a site stays in a list for {@link Failover#returnAfter} after it was last needed, so that an
 * instance that flaps does not move the traffic back and forth. Has no I/O, and is confined to one thread.
 */
public final class Failovers {

    private final Map<String, Uses> byService = new HashMap<>();

    /** @param leavingAtMs the uses that are no longer needed */
    private record Uses(Set<Ranks.Use> needed, Map<Ranks.Use, Long> leavingAtMs) {
        static final Uses NONE = new Uses(Set.of(), Map.of());
    }

    /** Forgets the services that the table has dropped, and returns those with a site whose time is over. */
    public List<String> due(Predicate<String> isHeld, long nowMs) {
        byService.keySet().removeIf(isHeld.negate());
        return byService.entrySet().stream()
                .filter(uses -> uses.getValue().leavingAtMs().values().stream().anyMatch(atMs -> atMs <= nowMs))
                .map(Map.Entry::getKey)
                .toList();
    }

    /** @param loading whether copies are still missing. A site that only stands in for them does not stay */
    public Ranks.Result apply(
            String service,
            CorrectedList local,
            Failover rule,
            Map<String, CorrectedList> copiesBySite,
            boolean loading,
            long nowMs) {
        Uses before = Objects.requireNonNullElse(byService.remove(service), Uses.NONE);
        if (rule.to().isEmpty()) {
            return Ranks.of(local, rule, Map.of(), Set.of());
        }
        long latestMs = nowMs + rule.returnAfter().toMillis();
        Map<Ranks.Use, Long> leavingAtMs = new HashMap<>();
        before.leavingAtMs().forEach((use, atMs) -> leavingAtMs.put(use, Math.min(atMs, latestMs)));
        before.needed().forEach(use -> leavingAtMs.put(use, latestMs));
        leavingAtMs.values().removeIf(atMs -> atMs <= nowMs);

        Ranks.Result result = Ranks.of(local, rule, copiesBySite, leavingAtMs.keySet());
        leavingAtMs.keySet().removeAll(result.needed());
        if (!result.failover().isEmpty()) {
            byService.put(service, loading ? before : new Uses(result.needed(), leavingAtMs));
        }
        return result;
    }
}
