package dev.rollcall.registry.table;

import dev.rollcall.registry.model.Failover;
import dev.rollcall.registry.model.Instance;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides which other sites the list of a service includes. Each agent decides for itself, in the same step that changes the
 * local instances, so a failover needs neither a write nor the link. Has no I/O, and is confined to one thread.
 */
final class Failovers {
    private static final long NEEDED = Long.MAX_VALUE;
    private static final String WHOLE = "";

    private final BiFunction<String, String, ServiceView> copies;
    private final Predicate<String> isLost;
    /** When each site leaves the lists of a service that fails over. */
    private final Map<String, Map<Use, Long>> untilMs = new HashMap<>();

    private record Use(String tag, String site) {}

    /** @param copies returns the list of a site and a service */
    Failovers(BiFunction<String, String, ServiceView> copies, Predicate<String> isLost) {
        this.copies = copies;
        this.isLost = isLost;
    }

    /** Whether the service, or one of the subsets that may fail over, has too few local endpoints. */
    static boolean isShort(ServiceView local, Failover rule) {
        return count(local, WHOLE) < rule.below()
                || rule.tags().stream().anyMatch(tag -> count(local, tag) < rule.below());
    }

    private static long count(ServiceView view, String tag) {
        return tag.equals(WHOLE)
                ? view.endpoints().size()
                : view.rules().endpointsOf(tagged(view, tag)).size();
    }

    private static List<Instance> tagged(ServiceView view, String tag) {
        return view.instances().stream()
                .filter(one -> tag.equals(WHOLE) || one.hasTag(tag))
                .toList();
    }

    /** Forgets the services that the table has dropped, and returns those with a site whose time is over. */
    List<String> due(Predicate<String> isHeld, long nowMs) {
        untilMs.keySet().removeIf(isHeld.negate());
        return untilMs.entrySet().stream()
                .filter(uses -> Collections.min(uses.getValue().values()) <= nowMs)
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Returns a view with its {@link ServiceView#failover}. */
    ServiceView apply(ServiceView local, Failover rule, long nowMs) {
        Map<Use, Long> before = Objects.requireNonNullElse(untilMs.remove(local.name()), Map.of());
        if (rule.to().isEmpty() || (before.isEmpty() && !isShort(local, rule))) {
            return local.withFailover(Map.of());
        }
        long latestMs = nowMs + rule.returnAfter().toMillis();
        Map<Use, Long> uses = new HashMap<>();
        Map<String, ServiceView> lists = new HashMap<>();
        // The instances of a site whose link is lost are probably unreachable too.
        List<String> sites =
                rule.to().stream().sorted(Comparator.comparing(isLost::test)).toList();
        for (String tag : Stream.concat(Stream.of(WHOLE), rule.tags().stream()).toList()) {
            List<ServiceView> added = new ArrayList<>();
            long endpoints = count(local, tag);
            for (String site : sites) {
                Use use = new Use(tag, site);
                long leavesMs = Math.min(before.getOrDefault(use, nowMs), latestMs);
                boolean needed = endpoints < rule.below();
                boolean stays = needed || (leavesMs > nowMs && !isLost.test(site));
                ServiceView other = stays ? endpointsAt(site, local.name(), tag) : null;
                if (other != null && other.exists()) {
                    uses.put(use, needed ? NEEDED : leavesMs);
                    added.add(other);
                    endpoints += other.endpoints().size();
                }
            }
            lists.put(tag, local.plus(added, local.index()));
        }
        if (!uses.isEmpty()) {
            untilMs.put(local.name(), uses);
        }
        return local.withFailover(uses.isEmpty() ? Map.of() : Map.copyOf(lists));
    }

    /** Returns the instances that get traffic at their own site, with their own weights. */
    private ServiceView endpointsAt(String site, String service, String tag) {
        ServiceView all = copies.apply(site, service);
        Set<String> ids = all.rules().endpointsOf(tagged(all, tag)).stream()
                .map(Instance::id)
                .collect(Collectors.toSet());
        return all.with(
                all.instances().stream().filter(one -> ids.contains(one.id())).toList());
    }
}
