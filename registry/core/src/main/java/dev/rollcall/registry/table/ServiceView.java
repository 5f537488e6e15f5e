package dev.rollcall.registry.table;

import dev.rollcall.registry.model.Instance;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.model.Target;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Immutable state of a service at one point in time.
 *
 * @param index revision of the last change to the service, including deregistrations; 0 if the service is unknown. It
 *     can be higher than the store's revision, because suspects are removed without a write
 * @param instances instances in any status, sorted by id
 * @param endpoints instances that may receive traffic, sorted by id, with the weights that the rules give them
 * @param suspects number of endpoints with status {@link Status#SUSPECT}
 */
@SuppressWarnings("InlineMeSuggester")
public record ServiceView(
        String name, long index, List<Instance> instances, List<Instance> endpoints, int suspects, ServiceRules rules) {
    /** Creates a view without rules. */
    public ServiceView(String name, long index, List<Instance> instances, List<Instance> endpoints, int suspects) {
        this(name, index, instances, endpoints, suspects, ServiceRules.NONE);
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
        return new ServiceView(name, index, List.copyOf(instances), rules.endpointsOf(instances), suspects, rules);
    }

    /** Returns the view of some of the instances. The rules apply as if the others did not exist. */
    public ServiceView with(List<Instance> some) {
        return of(name, index, some, rules);
    }

    /** Returns the subset and the port of a target; this object if the target is the whole service. */
    @API(status = API.Status.INTERNAL)
    public ServiceView select(Target target) {
        return target.isWhole() ? this : with(target.select(instances));
    }

    /** Returns the name as the first instance that has one has registered it; otherwise the label, {@link #name}. */
    public String registeredName() {
        for (Instance instance : instances) {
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
