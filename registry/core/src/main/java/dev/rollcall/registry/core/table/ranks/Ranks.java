package dev.rollcall.registry.core.table.ranks;

import dev.rollcall.registry.core.liveness.CorrectedList;
import dev.rollcall.registry.model.Evidence;
import dev.rollcall.registry.model.Failover;
import dev.rollcall.registry.model.Rank;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Split;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.model.Target;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides which sites the lists of a service include. A pure function of the corrected lists and their rules, so each agent decides for
 * itself, and a failover needs neither a write nor the link.
 *
 * <p>The whole service, and each subset that the rule names, gets its list in four steps:
 *
 * <ol>
 *   <li>It begins with this site.
 *   <li>While it has fewer reliable endpoints than the rule asks for, the next site adds its {@link Rank#USABLE} endpoints.
 *       Suspects are usable, but not reliable: they stay in the list, and never hold back a failover.
 *   <li>If no other site has added any, failing instances may be {@link KeptInstances kept}. They are not reliable either.
 *   <li>If no site has a usable endpoint, the first site with the best {@link Rank} is the last resort. So probes alone never
 *       empty a list, and an agent that reaches nothing keeps the list of its own site.
 * </ol>
 *
 * <p>The first usable site that a list does not include is its standby.
 */
public final class Ranks {
    private static final String WHOLE = "";

    private Ranks() {}

    /** A site in the list of a tag. */
    public record Use(String tag, String site) {}

    /**
     * The lists of a service.
     *
     * @param own that of this site alone
     * @param failover empty unless the service fails over. Then it has the list of each tag of the rule, and that of the whole service
     *     under the empty text
     * @param usableSites the other sites that can be a standby, in the order of preference
     * @param needed the uses without which a list would be too short
     */
    public record Result(
            CorrectedList own, Map<String, CorrectedList> failover, List<String> usableSites, Set<Use> needed) {}

    /** @param staying uses that last although they are no longer needed, as long as their site is usable and its link is up */
    public static Result of(
            CorrectedList listed, Failover rule, Map<String, CorrectedList> copiesBySite, Set<Use> staying) {
        CorrectedList local = KeptInstances.without(listed);
        CorrectedList keeping = KeptInstances.in(local);
        if (rule.to().isEmpty()) {
            return new Result(keeping, Map.of(), List.of(), Set.of());
        }
        Map<String, CorrectedList> sites = inOrder(rule, copiesBySite);
        Set<Use> needed = new HashSet<>();
        Map<String, List<CorrectedList>> added = new HashMap<>();
        tagsOf(rule).forEach(tag -> added.put(tag, sitesOf(keeping, tag, rule.below(), sites, staying, needed)));
        Function<String, CorrectedList> own = tag -> added.getOrDefault(tag, List.of()).stream()
                        .anyMatch(offer -> rankOf(offer, local, List.of(tag)) == Rank.USABLE)
                ? local
                : keeping;
        Map<String, CorrectedList> lists = new HashMap<>();
        if (!added.values().stream().allMatch(List::isEmpty)) {
            added.forEach((tag, others) -> lists.put(tag, SiteMerge.of(own.apply(tag), others)));
        }
        List<String> usable = sites.entrySet().stream()
                .filter(site -> Rank.best(site.getValue().instances(), Split.NONE) == Rank.USABLE)
                .map(Map.Entry::getKey)
                .toList();
        return new Result(own.apply(WHOLE), lists, usable, needed);
    }

    /** A lost link hides changes of health, so its site comes last even if probes reach it. */
    private static Map<String, CorrectedList> inOrder(Failover rule, Map<String, CorrectedList> copiesBySite) {
        Map<String, CorrectedList> linked = new LinkedHashMap<>();
        Map<String, CorrectedList> lost = new LinkedHashMap<>();
        for (String site : rule.to()) {
            CorrectedList copies =
                    copiesBySite.containsKey(site) ? KeptInstances.without(copiesBySite.get(site)) : null;
            if (copies != null && copies.instances().stream().anyMatch(ServiceInstance::isEndpoint)) {
                (isLost(copies) ? lost : linked).put(site, copies);
            }
        }
        linked.putAll(lost);
        return linked;
    }

    /** All endpoints of a site have that reason, or none. */
    private static boolean isLost(CorrectedList copies) {
        return copies.instances().stream()
                .filter(ServiceInstance::isEndpoint)
                .limit(1)
                .anyMatch(one -> one.evidence().reason() == Evidence.Reason.LINK_LOST);
    }

    /** Returns what other sites add to the list of a tag, and adds to {@code needed}. */
    private static List<CorrectedList> sitesOf(
            CorrectedList local,
            String tag,
            int below,
            Map<String, CorrectedList> sites,
            Set<Use> staying,
            Set<Use> needed) {
        Split split = splitOf(local, List.of(tag));
        List<ServiceInstance> own = tagged(local, tag);
        long reliable = reliable(own, split);
        Rank best = Rank.best(own, split);
        List<CorrectedList> added = new ArrayList<>();
        List<CorrectedList> lastResort = List.of();
        for (Map.Entry<String, CorrectedList> site : sites.entrySet()) {
            Use use = new Use(tag, site.getKey());
            boolean stays = staying.contains(use) && !isLost(site.getValue());
            if (reliable >= below && !stays) {
                continue;
            }
            CorrectedList offer = offerOf(site.getValue(), tagged(site.getValue(), tag));
            Rank rank = rankOf(offer, local, List.of(tag));
            if (rank == Rank.USABLE) {
                if (reliable < below) {
                    needed.add(use);
                }
                added.add(offer);
                reliable += reliable(offer.instances(), split);
            } else if (rank.isBetterThan(best)) {
                best = rank;
                lastResort = List.of(offer);
            }
        }
        return added.isEmpty() ? lastResort : added;
    }

    /**
     * Returns the standby of a list: the usable endpoints of the first site that the list does not include.
     *
     * @param usableSites the lists of {@link Result#usableSites}
     * @param target what the list was selected with
     */
    public static CorrectedList standby(CorrectedList list, List<CorrectedList> usableSites, Target target) {
        CorrectedList none = list.with(List.of());
        List<ServiceInstance> endpoints =
                usableSites.isEmpty() ? List.of() : list.rules().endpointsOf(list.instances());
        for (CorrectedList site : usableSites) {
            String name = site.instances().get(0).site();
            if (endpoints.stream().noneMatch(one -> one.site().equals(name))) {
                CorrectedList offer =
                        offerOf(site, target.select(KeptInstances.without(site).instances()));
                if (rankOf(offer, list, target.tags()) == Rank.USABLE) {
                    return SiteMerge.of(none, List.of(offer));
                }
            }
        }
        return none;
    }

    /** Whether the service, or one of the subsets that may fail over, has too few reliable endpoints at this site. */
    public static boolean isShort(CorrectedList local, Failover rule) {
        return tagsOf(rule).anyMatch(tag -> reliable(tagged(local, tag), splitOf(local, List.of(tag))) < rule.below());
    }

    private static long reliable(List<ServiceInstance> instances, Split split) {
        return instances.stream()
                .filter(one -> one.status().getsTraffic()
                        && one.status() != Status.SUSPECT
                        && Rank.of(one, split) == Rank.USABLE)
                .count();
    }

    /** Returns those of the selected copies that would get traffic at their own site, with their own weights. */
    private static CorrectedList offerOf(CorrectedList site, List<ServiceInstance> selected) {
        Set<String> ids = site.rules().endpointsOf(selected).stream()
                .map(ServiceInstance::id)
                .collect(Collectors.toSet());
        return site.with(selected.stream().filter(one -> ids.contains(one.id())).toList());
    }

    /** Returns the best rank of some instances of one site in a list. The split of either site can withdraw a part. */
    public static Rank rankOf(CorrectedList offer, CorrectedList local, List<String> tags) {
        Rank there = Rank.best(offer.instances(), splitOf(offer, tags));
        Rank here = Rank.best(offer.instances(), splitOf(local, tags));
        return there.isBetterThan(here) ? here : there;
    }

    /** A client that asks for a part by its tag wants that part, whatever its share is. */
    private static Split splitOf(CorrectedList list, List<String> tags) {
        Split split = list.rules().split();
        boolean namesPart = split.percents().keySet().stream()
                .anyMatch(part -> tags.stream().anyMatch(part::equalsIgnoreCase));
        return namesPart ? Split.NONE : split;
    }

    private static Stream<String> tagsOf(Failover rule) {
        return Stream.concat(Stream.of(WHOLE), rule.tags().stream());
    }

    private static List<ServiceInstance> tagged(CorrectedList list, String tag) {
        return tag.equals(WHOLE)
                ? list.instances()
                : list.instances().stream().filter(one -> one.hasTag(tag)).toList();
    }
}
