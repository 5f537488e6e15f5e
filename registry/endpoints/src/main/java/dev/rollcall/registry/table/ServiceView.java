package dev.rollcall.registry.table;

import dev.rollcall.registry.model.Instance;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.SiteCopy;
import dev.rollcall.registry.model.Split;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.model.Target;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Immutable state of a service at one point in time.
 *
 * @param index revision of the last change to the service, including deregistrations; 0 if the service is unknown. It
 *     can be higher than the store's revision, because suspects are removed without a write
 * @param instances instances in any status, sorted by id
 * @param endpoints instances that may receive traffic, sorted by id, with the weights that the rules give them
 * @param suspects number of endpoints with status {@link Status#SUSPECT}
 * @param failover empty unless the service fails over. Then it has a list with the endpoints of other sites for each tag of the
 *     rule, and for the whole service under the empty text. The other components are always those of one site
 * @param reserve the source of {@link #standby}. It changes without a new index
 */
@SuppressWarnings("InlineMeSuggester")
public record ServiceView(
        String name,
        long index,
        List<Instance> instances,
        List<Instance> endpoints,
        int suspects,
        ServiceRules rules,
        Map<String, ServiceView> failover,
        Reserve reserve) {

    /**
     * The copies that a rule of failover may use.
     *
     * @param sites their lists, in the order of preference; none is empty
     * @param tags see {@link dev.rollcall.registry.model.Failover#tags}
     * @param subset what the view was selected with; null for the whole service
     */
    @API(status = API.Status.INTERNAL)
    public record Reserve(
            List<ServiceView> sites,
            List<String> tags,
            @Nullable Target subset) {
        public static final Reserve NONE = new Reserve(List.of(), List.of(), null);

        private Reserve of(Target target) {
            boolean named = target.tags().stream().allMatch(tag -> tags.contains(tag.toLowerCase(Locale.ROOT)));
            return sites.isEmpty() || target.staysAtItsSite() || !named ? NONE : new Reserve(sites, tags, target);
        }
    }

    /** Creates a view without a standby. */
    public ServiceView(
            String name,
            long index,
            List<Instance> instances,
            List<Instance> endpoints,
            int suspects,
            ServiceRules rules,
            Map<String, ServiceView> failover) {
        this(name, index, instances, endpoints, suspects, rules, failover, Reserve.NONE);
    }
    /** Creates a view without rules. */
    public ServiceView(String name, long index, List<Instance> instances, List<Instance> endpoints, int suspects) {
        this(name, index, instances, endpoints, suspects, ServiceRules.NONE, Map.of());
    }

    /**
     * Creates a view without suspects.
     *
     * @deprecated use {@link #of}
     */
    @Deprecated(since = "0.2.0")
    public ServiceView(String name, long index, List<Instance> instances, List<Instance> endpoints) {
        this(name, index, instances, endpoints, 0);
    }

    /** Creates a view; the endpoints are selected from the instances. */
    public static ServiceView of(String name, long index, List<Instance> instances) {
        return of(name, index, instances, ServiceRules.NONE);
    }

    /** Creates a view whose endpoints follow the rules of the service. */
    public static ServiceView of(String name, long index, List<Instance> instances, ServiceRules rules) {
        int suspects = 0;
        for (Instance instance : instances) {
            suspects += instance.status() == Status.SUSPECT ? 1 : 0;
        }
        return new ServiceView(
                name, index, List.copyOf(instances), rules.endpointsOf(instances), suspects, rules, Map.of());
    }

    /** Returns the view of some of the instances. The rules apply as if the others did not exist. */
    public ServiceView with(List<Instance> some) {
        return of(name, index, some, rules);
    }

    /** Returns the subset and the port of a target; always the same object for the plain name of the service. */
    @API(status = API.Status.INTERNAL)
    public ServiceView select(Target target) {
        ServiceView all = target.staysAtItsSite() ? this : routed(target.tags());
        if (!target.isWhole()) {
            return all.with(target.select(all.instances)).withSites(Map.of(), reserve.of(target));
        }
        return target.site().isEmpty() || reserve.sites.isEmpty() ? all : all.withSites(failover, Reserve.NONE);
    }

    /** Returns the endpoints that a gateway may try when those of this view fail: the usable ones of the next site of the rule. */
    @API(status = API.Status.INTERNAL)
    public ServiceView standby() {
        return Ranks.standby(this);
    }

    /** Returns the list that the name of the service stands for, which includes other sites while it fails over. */
    public ServiceView routed() {
        return failover.getOrDefault("", this);
    }

    /** Returns the list from which these tags select. It includes other sites only if the rule names all of them. */
    @API(status = API.Status.INTERNAL)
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
                .map(Instance::site)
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
        return new ServiceView(name, index, instances, endpoints, suspects, rules, Map.copyOf(completed), next);
    }

    /** Whether both views add the same instances of other sites, whatever their standby is. */
    boolean failsOverLike(ServiceView other) {
        return withSites(failover, Reserve.NONE).failover.equals(withSites(other.failover, Reserve.NONE).failover);
    }

    /**
     * Adds the instances of other sites, under another id if theirs is taken. The local split applies to all. Without one, the split
     * of each site divides its own part.
     */
    ServiceView plus(List<ServiceView> others, long newIndex) {
        Map<String, Instance> byId = new TreeMap<>();
        instances.forEach(instance -> byId.put(instance.id(), instance));
        boolean replaced = rules.split().isEmpty() && endpoints.isEmpty() && others.size() == 1;
        Split split = (replaced ? others.get(0).rules : rules).split();
        for (ServiceView other : others) {
            for (Instance copy : split.isEmpty() ? other.withSharesAsWeights() : other.instances) {
                Instance added = copy;
                while (byId.putIfAbsent(added.id(), added) != null) {
                    added = SiteCopy.renamed(added);
                }
            }
        }
        return of(name, newIndex, List.copyOf(byId.values()), rules.withSplit(split, rules.user()));
    }

    /** The sum of the weights stays, so that the split does not change the share of the whole list beside others. */
    private List<Instance> withSharesAsWeights() {
        if (rules.split().isEmpty()) {
            return instances;
        }
        double own = weightOf(instances.stream().filter(Instance::isEndpoint));
        double scale = Math.min(1, own / weightOf(endpoints.stream()));
        Stream<Instance> scaled = endpoints.stream()
                .map(one -> one.toBuilder()
                        .weight((int) Math.max(1, Math.round(one.weight() * scale)))
                        .build());
        return Stream.concat(scaled, instances.stream().filter(one -> !one.isEndpoint()))
                .toList();
    }

    private static double weightOf(Stream<Instance> some) {
        return some.mapToDouble(Instance::effectiveWeight).sum();
    }

    /** Returns the name as the first instance that has one has registered it; otherwise the label, {@link #name}. */
    public String registeredName() {
        for (Instance instance : routed().instances) {
            if (!instance.registeredName().equals(name)) {
                return instance.registeredName();
            }
        }
        return name;
    }

    /** Whether instances are listed that have lost their registration; see {@link Status#SUSPECT}. */
    public boolean isProtected() {
        return suspects > 0;
    }
}
