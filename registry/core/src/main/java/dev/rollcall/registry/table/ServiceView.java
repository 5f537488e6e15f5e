package dev.rollcall.registry.table;

import dev.rollcall.registry.model.Instance;
import dev.rollcall.registry.model.Status;
import java.util.List;

/**
 * Immutable state of a service at one point in time.
 *
 * @param index revision of the last change to the service, including deregistrations; 0 if the service is unknown. It
 *     can be higher than the store's revision, because suspects are removed without a write
 * @param instances instances in any status, sorted by id
 * @param endpoints instances that may receive traffic, sorted by id
 * @param suspects number of endpoints with status {@link Status#SUSPECT}
 */
@SuppressWarnings("InlineMeSuggester")
public record ServiceView(String name, long index, List<Instance> instances, List<Instance> endpoints, int suspects) {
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
        int suspects = 0;
        for (Instance instance : instances) {
            suspects += instance.status() == Status.SUSPECT ? 1 : 0;
        }
        return new ServiceView(
                name,
                index,
                List.copyOf(instances),
                instances.stream().filter(Instance::isEndpoint).toList(),
                suspects);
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
