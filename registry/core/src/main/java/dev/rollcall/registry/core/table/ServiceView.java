package dev.rollcall.registry.core.table;

import dev.rollcall.registry.core.liveness.CorrectedList;
import dev.rollcall.registry.core.table.ranks.Ranks;
import dev.rollcall.registry.core.table.ranks.SiteMerge;
import dev.rollcall.registry.model.EmptyReason;
import dev.rollcall.registry.model.Failover;
import dev.rollcall.registry.model.Rank;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.model.Target;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Immutable state of a service at one point in time.
 *
 * @param index revision of the last change to the service, including deregistrations; 0 if the service is unknown. It
 *     can be higher than the store's revision, because suspects are removed without a write
 * @param instances instances in any status, sorted by id
 * @param endpoints instances that may receive traffic, sorted by id, with the weights that the rules give them
 * @param failover empty unless the service fails over. Then it has a list with the endpoints of other sites for each tag of the
 *     rule, and for the whole service under the empty text. The other components are always those of one site
 * @param reserve the source of {@link #standby}. It changes without a new index
 * @param absence why there are no instances; without meaning if there are some
 */
public record ServiceView(
        String name,
        long index,
        List<ServiceInstance> instances,
        Endpoints endpoints,
        ServiceRules rules,
        Map<String, ServiceView> failover,
        Reserve reserve,
        EmptyReason absence) {
    private static final EmptyReason NOT_REGISTERED = new EmptyReason(EmptyReason.Kind.NOT_REGISTERED);

    /**
     * The copies that a rule of failover may use.
     *
     * @param sites their lists, in the order of preference; none is empty
     * @param tags see {@link dev.rollcall.registry.model.Failover#tags}
     * @param subset what the view was selected with; null for the whole service
     */
    public record Reserve(
            List<ServiceView> sites,
            List<String> tags,
            @Nullable Target subset) {
        static final Reserve NONE = new Reserve(List.of(), List.of(), null);

        private Reserve of(Target target) {
            boolean named = target.tags().stream().allMatch(tag -> tags.contains(tag.toLowerCase(Locale.ROOT)));
            return sites.isEmpty() || target.staysAtItsSite() || !named ? NONE : new Reserve(sites, tags, target);
        }
    }

    /** Creates a view; the endpoints are selected from the instances. */
    public static ServiceView of(String name, long index, List<ServiceInstance> instances) {
        return of(name, index, instances, ServiceRules.NONE);
    }

    /** Creates a view whose endpoints follow the rules of the service. */
    public static ServiceView of(String name, long index, List<ServiceInstance> instances, ServiceRules rules) {
        List<ServiceInstance> all = List.copyOf(instances);
        return new ServiceView(
                name, index, all, new Endpoints(all, rules), rules, Map.of(), Reserve.NONE, NOT_REGISTERED);
    }

    /** Returns the view of some of the instances. The rules apply as if the others did not exist. */
    public ServiceView with(List<ServiceInstance> some) {
        ServiceView part = of(name, index, some, rules);
        return some.isEmpty()
                ? part.absent(instances.isEmpty() ? absence : new EmptyReason(EmptyReason.Kind.NO_SUCH_SUBSET))
                : part;
    }

    /** Returns the same lists, with another reason for having no instances. */
    public ServiceView absent(EmptyReason reason) {
        return new ServiceView(name, index, instances, endpoints, rules, failover, reserve, reason);
    }

    /** Returns why there are no endpoints; null if there are some. */
    public @Nullable EmptyReason whyEmpty() {
        if (!endpoints.isEmpty()) {
            return null;
        }
        return instances.isEmpty() ? absence : EmptyReason.of(instances);
    }

    /** Returns the subset and the port of a target; always the same object for the plain name of the service. */
    public ServiceView select(Target target) {
        ServiceView all = target.staysAtItsSite() ? this : routed(target.tags());
        if (!target.isWhole()) {
            ServiceView part = all.with(target.select(all.instances)).withSites(Map.of(), reserve.of(target));
            boolean lacksPort = part.instances.isEmpty()
                    && !target.port().isEmpty()
                    && all.instances.stream().anyMatch(target::isInSubset);
            return lacksPort ? part.absent(new EmptyReason(EmptyReason.Kind.NO_SUCH_PORT)) : part;
        }
        return target.site().isEmpty() || reserve.sites.isEmpty() ? all : all.withSites(failover, Reserve.NONE);
    }

    /** Returns the endpoints that a gateway may try when those of this view fail: the usable ones of the next site of the rule. */
    public ServiceView standby() {
        Target target = Objects.requireNonNullElseGet(reserve.subset, () -> Target.of(name));
        return of(name, index, Ranks.standby(list(), listsOf(reserve.sites), target));
    }

    /** Returns the list that the name of the service stands for, which includes other sites while it fails over. */
    public ServiceView routed() {
        return failover.getOrDefault("", this);
    }

    /** Returns the list from which these tags select. It includes other sites only if the rule names all of them. */
    public ServiceView routed(List<String> tags) {
        ServiceView widest = tags.isEmpty() ? routed() : this;
        for (String tag : tags) {
            ServiceView ofTag = failover.get(tag.toLowerCase(Locale.ROOT));
            if (ofTag == null) {
                return this;
            }
            widest = ofTag.instances.size() > widest.instances.size() ? ofTag : widest;
        }
        return widest;
    }

    /** Returns the other sites whose endpoints the service, or one of its subsets, uses now. */
    public List<String> failsOverTo() {
        return failover.values().stream()
                .flatMap(list -> list.endpoints.stream())
                .map(ServiceInstance::site)
                .filter(site -> !site.isEmpty())
                .distinct()
                .sorted()
                .toList();
    }

    /** Whether the name of the service stands for any instance. */
    public boolean exists() {
        return !instances.isEmpty() || !failover.isEmpty();
    }

    ServiceView withSites(Map<String, ServiceView> lists, Reserve next) {
        Map<String, ServiceView> completed = new HashMap<>();
        lists.forEach((tag, list) -> completed.put(tag, list.withSites(Map.of(), next)));
        return new ServiceView(name, index, instances, endpoints, rules, Map.copyOf(completed), next, absence);
    }

    /** Whether both views add the same instances of other sites, whatever their standby is. */
    boolean failsOverLike(ServiceView other) {
        return listsOf(failover).equals(listsOf(other.failover));
    }

    /** Returns the same lists with another index. */
    ServiceView at(long newIndex) {
        Map<String, ServiceView> lists = new HashMap<>();
        failover.forEach((tag, list) -> lists.put(tag, list.at(newIndex)));
        return new ServiceView(name, newIndex, instances, endpoints, rules, Map.copyOf(lists), reserve, absence);
    }

    /** Adds the instances of other sites; see {@link SiteMerge}. */
    ServiceView plus(List<ServiceView> others, long newIndex) {
        return of(name, newIndex, SiteMerge.of(list(), listsOf(others)));
    }

    /** Returns the view as an agent would list it that has these copies, and has not failed over before. */
    public ServiceView failingOver(Failover rule, Map<String, ServiceView> copiesBySite) {
        return of(name, index, Ranks.of(list(), rule, listsOf(copiesBySite), Set.of()), rule, copiesBySite);
    }

    /** Returns the best rank that these instances of one site have in a list. */
    public Rank rankIn(ServiceView local, List<String> tags) {
        return Ranks.rankOf(list(), local.list(), tags);
    }

    /** Returns the number of failing instances that get traffic under {@link ServiceRules#protectBelow}. */
    long kept() {
        return rules.protectBelow() == 0
                ? 0
                : instances.stream().filter(one -> one.evidence().kept()).count();
    }

    CorrectedList list() {
        return new CorrectedList(instances, rules);
    }

    private static List<CorrectedList> listsOf(List<ServiceView> views) {
        return views.stream().map(ServiceView::list).toList();
    }

    static Map<String, CorrectedList> listsOf(Map<String, ServiceView> bySite) {
        return bySite.entrySet().stream()
                .collect(Collectors.toMap(
                        Map.Entry::getKey, site -> site.getValue().list()));
    }

    static ServiceView of(String name, long index, CorrectedList list) {
        return of(name, index, list.instances(), list.rules());
    }

    /** Returns the view of a service that does not fail over. */
    static ServiceView ranked(String name, long index, CorrectedList list) {
        return of(name, index, Ranks.of(list, Failover.OFF, Map.of(), Set.of()).own());
    }

    static ServiceView of(
            String name, long index, Ranks.Result ranked, Failover rule, Map<String, ServiceView> copiesBySite) {
        Map<String, ServiceView> lists = new HashMap<>();
        ranked.failover().forEach((tag, list) -> lists.put(tag, of(name, index, list)));
        List<ServiceView> usable = ranked.usableSites().stream()
                .map(site -> Objects.requireNonNull(copiesBySite.get(site)))
                .toList();
        Reserve reserve = usable.isEmpty() ? Reserve.NONE : new Reserve(usable, rule.tags(), null);
        return of(name, index, ranked.own()).withSites(lists, reserve);
    }

    /** Returns the name as the first instance that has one has registered it; otherwise the label, {@link #name}. */
    public String registeredName() {
        for (ServiceInstance instance : routed().instances) {
            if (!instance.registeredName().equals(name)) {
                return instance.registeredName();
            }
        }
        return name;
    }

    /** Whether instances are listed that have lost their registration; see {@link Status#SUSPECT}. */
    public boolean isProtected() {
        return suspects() > 0;
    }

    /** Returns the number of instances with status {@link Status#SUSPECT}. */
    public int suspects() {
        return endpoints.suspects();
    }
}
