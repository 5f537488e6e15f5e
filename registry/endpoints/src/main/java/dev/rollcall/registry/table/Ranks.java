package dev.rollcall.registry.table;

import dev.rollcall.registry.model.Doubt;
import dev.rollcall.registry.model.Failover;
import dev.rollcall.registry.model.Instance;
import dev.rollcall.registry.model.Rank;
import dev.rollcall.registry.model.Split;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.model.Target;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apiguardian.api.API;

/**
 * Decides which sites the lists of a service include. A pure function of the instances, their {@link Doubt}s and the rules, so
 * each agent decides for itself, and a failover needs neither a write nor the link.
 *
 * <p>The whole service, and each subset that the rule names, gets its list in three steps:
 *
 * <ol>
 *   <li>It begins with this site.
 *   <li>While it has fewer reliable endpoints than the rule asks for, the next site adds its {@link Rank#USABLE} endpoints.
 *       Suspects are usable, but not reliable: they stay in the list, and never hold back a failover.
 *   <li>If no site has a usable endpoint, the first site with the best {@link Rank} is the last resort. So probes alone never
 *       empty a list, and an agent that reaches nothing keeps the list of its own site.
 * </ol>
 *
 * <p>The first usable site that a list does not include is its standby.
 */
@API(status = API.Status.INTERNAL)
public final class Ranks {

    private static final String WHOLE = "";

    private Ranks() {}

    /** A site in the list of a tag. */
    record Use(String tag, String site) {}

    /** @param needed the uses without which a list would be too short */
    record Result(ServiceView view, Set<Use> needed) {}

    /** Returns a view with its {@link ServiceView#failover}, as an agent would list it that has not failed over before. */
    public static ServiceView of(ServiceView local, Failover rule, Map<String, ServiceView> copiesBySite) {
        return of(local, rule, copiesBySite, Set.of()).view();
    }

    /** @param staying uses that last although they are no longer needed, as long as their site is usable and its link is up */
    static Result of(ServiceView local, Failover rule, Map<String, ServiceView> copiesBySite, Set<Use> staying) {
        Map<String, ServiceView> sites = inOrder(rule, copiesBySite);
        Set<Use> needed = new HashSet<>();
        Map<String, List<ServiceView>> added = new HashMap<>();
        tagsOf(rule).forEach(tag -> added.put(tag, sitesOf(local, tag, rule.below(), sites, staying, needed)));
        Map<String, ServiceView> lists = new HashMap<>();
        if (!added.values().stream().allMatch(List::isEmpty)) {
            added.forEach((tag, others) -> lists.put(tag, local.plus(others, local.index())));
        }
        List<ServiceView> usable = sites.values().stream()
                .filter(site -> Rank.best(site.instances(), Split.NONE) == Rank.USABLE)
                .toList();
        ServiceView.Reserve reserve =
                usable.isEmpty() ? ServiceView.Reserve.NONE : new ServiceView.Reserve(usable, rule.tags(), null);
        return new Result(local.withSites(lists, reserve), needed);
    }

    /** A lost link hides changes of health, so its site comes last even if probes reach it. */
    private static Map<String, ServiceView> inOrder(Failover rule, Map<String, ServiceView> copiesBySite) {
        Map<String, ServiceView> linked = new LinkedHashMap<>();
        Map<String, ServiceView> lost = new LinkedHashMap<>();
        for (String site : rule.to()) {
            ServiceView copies = copiesBySite.get(site);
            if (copies != null && !copies.endpoints().isEmpty()) {
                (isLost(copies) ? lost : linked).put(site, copies);
            }
        }
        linked.putAll(lost);
        return linked;
    }

    private static boolean isLost(ServiceView copies) {
        return copies.endpoints().get(0).details().doubt().reason() == Doubt.Reason.LINK_LOST;
    }

    /** Returns what other sites add to the list of a tag, and adds to {@code needed}. */
    private static List<ServiceView> sitesOf(
            ServiceView local,
            String tag,
            int below,
            Map<String, ServiceView> sites,
            Set<Use> staying,
            Set<Use> needed) {
        Split split = splitOf(local, List.of(tag));
        List<Instance> own = tagged(local, tag);
        long reliable = reliable(own, split);
        Rank best = Rank.best(own, split);
        List<ServiceView> added = new ArrayList<>();
        List<ServiceView> lastResort = List.of();
        for (Map.Entry<String, ServiceView> site : sites.entrySet()) {
            Use use = new Use(tag, site.getKey());
            boolean stays = staying.contains(use) && !isLost(site.getValue());
            if (reliable >= below && !stays) {
                continue;
            }
            ServiceView offer = offerOf(site.getValue(), tagged(site.getValue(), tag));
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

    /** See {@link ServiceView#standby}. */
    static ServiceView standby(ServiceView list) {
        ServiceView none = ServiceView.of(list.name(), list.index(), List.of(), list.rules());
        ServiceView.Reserve reserve = list.reserve();
        Target target = Objects.requireNonNullElseGet(reserve.subset(), () -> Target.of(list.name()));
        for (ServiceView site : reserve.sites()) {
            String name = site.instances().get(0).site();
            if (list.endpoints().stream().noneMatch(one -> one.site().equals(name))) {
                ServiceView offer = offerOf(site, target.select(site.instances()));
                if (rankOf(offer, list, target.tags()) == Rank.USABLE) {
                    return none.plus(List.of(offer), list.index());
                }
            }
        }
        return none;
    }

    /** Whether the service, or one of the subsets that may fail over, has too few reliable endpoints at this site. */
    static boolean isShort(ServiceView local, Failover rule) {
        return tagsOf(rule).anyMatch(tag -> reliable(tagged(local, tag), splitOf(local, List.of(tag))) < rule.below());
    }

    private static long reliable(List<Instance> instances, Split split) {
        return instances.stream()
                .filter(one -> one.status() != Status.SUSPECT && Rank.of(one, split) == Rank.USABLE)
                .count();
    }

    /** Returns those of the selected copies that would get traffic at their own site, with their own weights. */
    private static ServiceView offerOf(ServiceView site, List<Instance> selected) {
        Set<String> ids =
                site.rules().endpointsOf(selected).stream().map(Instance::id).collect(Collectors.toSet());
        return site.with(selected.stream().filter(one -> ids.contains(one.id())).toList());
    }

    /** Returns the best rank of some instances of one site in a list. The split of either site can withdraw a part. */
    public static Rank rankOf(ServiceView offer, ServiceView local, List<String> tags) {
        Rank there = Rank.best(offer.instances(), splitOf(offer, tags));
        Rank here = Rank.best(offer.instances(), splitOf(local, tags));
        return there.isBetterThan(here) ? here : there;
    }

    /** A client that asks for a part by its tag wants that part, whatever its share is. */
    private static Split splitOf(ServiceView view, List<String> tags) {
        Split split = view.rules().split();
        boolean namesPart = split.percents().keySet().stream()
                .anyMatch(part -> tags.stream().anyMatch(part::equalsIgnoreCase));
        return namesPart ? Split.NONE : split;
    }

    private static Stream<String> tagsOf(Failover rule) {
        return Stream.concat(Stream.of(WHOLE), rule.tags().stream());
    }

    private static List<Instance> tagged(ServiceView view, String tag) {
        return tag.equals(WHOLE)
                ? view.instances()
                : view.instances().stream().filter(one -> one.hasTag(tag)).toList();
    }
}
