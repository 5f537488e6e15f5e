package dev.rollcall.agent.discovery.catalog;

import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.core.table.ranks.Ranks;
import dev.rollcall.registry.model.Evidence;
import dev.rollcall.registry.model.Failover;
import dev.rollcall.registry.model.InstanceOrigin;
import dev.rollcall.registry.model.Rank;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.model.Target;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Predicts the lists of a service after the loss of some zones of this site. It removes instances and lets {@link Ranks} decide,
 * twice: the expected case lacks the instances in these zones, and the worst case also lacks those with a {@link Risk}. Pure.
 *
 * @param agents the names of the agents in these zones
 */
public record ZoneLoss(Set<String> zones, Set<String> agents) {

    /** What a list consists of. */
    public enum Outcome {
        LOCAL,
        FAILS_OVER,
        LAST_RESORT,
        NOTHING_LEFT
    }

    /** Why an instance outside of the lost zones may not serve either. */
    public enum Risk {
        NO_ZONE,
        AGENT_LOST,
        SUSPECT,
        LINK_LOST
    }

    /** @param sites the other sites among the endpoints */
    public record Result(Outcome outcome, int endpoints, List<String> sites) {}

    /**
     * @param target the service, or its subset with one tag
     * @param splitOnly whether only the split names that tag
     * @param risks empty unless the worst case has another outcome or other sites
     */
    public record Effect(
            Target target, boolean splitOnly, Result now, Result expected, Result worst, List<Risk> risks) {}

    /** Returns the lists that would change or be empty, among those of a service and of the tags in its rules. */
    public List<Effect> effects(ServiceView local, Failover rule, Map<String, ServiceView> copies) {
        ServiceView left = only(local, one -> !zones.contains(one.zone()));
        Predicate<ServiceInstance> isSafe = one -> riskOf(one).isEmpty();
        Map<String, ServiceView> safeCopies = new HashMap<>(copies);
        safeCopies.replaceAll((site, view) -> only(view, isSafe));
        ServiceView whole = only(local, one -> true).failingOver(rule, copies);
        ServiceView reduced = left.failingOver(rule, copies);
        ServiceView safe = only(left, isSafe).failingOver(rule, safeCopies);

        List<Effect> effects = new ArrayList<>();
        for (Target target : targets(local, rule)) {
            Result now = result(whole, target, copies);
            Result expected = result(reduced, target, copies);
            Result worst = result(safe, target, copies);
            boolean certain =
                    worst.outcome() == expected.outcome() && worst.sites().equals(expected.sites());
            // A default rule names tags that most services do not have.
            boolean empty = target.isWhole() && expected.endpoints() == 0;
            if (!expected.equals(now) || !certain || empty) {
                List<Risk> risks = certain ? List.of() : risksOf(reduced.select(target));
                effects.add(new Effect(target, !rule.tags().containsAll(target.tags()), now, expected, worst, risks));
            }
        }
        return effects;
    }

    private static ServiceView only(ServiceView view, Predicate<ServiceInstance> kept) {
        return ServiceView.of(
                view.name(),
                view.index(),
                view.instances().stream().filter(kept).toList(),
                view.rules());
    }

    private static List<Target> targets(ServiceView local, Failover rule) {
        Stream<Target> subsets = Stream.concat(rule.tags().stream(), local.rules().split().percents().keySet().stream())
                .map(tag -> tag.toLowerCase(Locale.ROOT))
                .distinct()
                .sorted()
                .map(tag -> new Target(local.name(), List.of(tag), List.of(), List.of(), ""));
        return Stream.concat(Stream.of(Target.of(local.name())), subsets).toList();
    }

    private static Result result(ServiceView ranked, Target target, Map<String, ServiceView> copies) {
        List<ServiceInstance> endpoints = ranked.select(target).endpoints();
        List<String> sites = endpoints.stream()
                .map(ServiceInstance::site)
                .filter(site -> !site.isEmpty())
                .distinct()
                .sorted()
                .toList();
        Predicate<ServiceInstance> isUsable = one -> {
            ServiceView offer = copies.getOrDefault(one.site(), ranked).with(List.of(one));
            return one.status() != Status.CRITICAL && offer.rankIn(ranked, target.tags()) == Rank.USABLE;
        };
        if (endpoints.stream().noneMatch(isUsable)) {
            return new Result(
                    endpoints.isEmpty() ? Outcome.NOTHING_LEFT : Outcome.LAST_RESORT, endpoints.size(), sites);
        }
        return new Result(sites.isEmpty() ? Outcome.LOCAL : Outcome.FAILS_OVER, endpoints.size(), sites);
    }

    private List<Risk> risksOf(ServiceView list) {
        return list.endpoints().stream()
                .flatMap(one -> riskOf(one).stream())
                .distinct()
                .sorted()
                .toList();
    }

    private Optional<Risk> riskOf(ServiceInstance instance) {
        if (instance.status() == Status.SUSPECT) {
            return Optional.of(Risk.SUSPECT);
        }
        if (!instance.site().isEmpty()) {
            boolean lost = instance.evidence().reason() == Evidence.Reason.LINK_LOST;
            return lost ? Optional.of(Risk.LINK_LOST) : Optional.empty();
        }
        if (instance.details().origin() == InstanceOrigin.AGENT
                && agents.contains(instance.agent().id())) {
            return Optional.of(Risk.AGENT_LOST);
        }
        return instance.zone().isEmpty() ? Optional.of(Risk.NO_ZONE) : Optional.empty();
    }
}
